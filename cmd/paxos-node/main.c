/*
 * paxos-node: a member of a Paxos cluster, on stdin and stdout.  The options and how they are wired; the runtime is
 * lib/node, the protocol is lib/core/paxos.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/err.h"
#include "lib/base/line.h"
#include "lib/base/cli/opt.h"
#include "lib/base/os/init.h"
#include "lib/node/options.h"
#include "cmd/paxos-node/driver.h"

enum { QUORUM1 = NODE_OPT_OWN, QUORUM2, GRID, ROLES, FOUNDING };
enum { GRID_LINE_BYTES = 16384 };

static const struct opt options[] = {
	NODE_OPTIONS("paxos"),
	{ QUORUM1, "quorum1", "N", "require N promises in phase 1 (default: a majority)", OPT_TEXT, NULL, "Quorums" },
	{ QUORUM2, "quorum2", "N", "require N acceptances in phase 2 (default: a majority)", OPT_TEXT, NULL, NULL },
	{ GRID, "quorum-grid", "FILE",
	  "read a grid of names: phase 1 needs one row, and phase 2 one node of each row", OPT_FILE, NULL, NULL },
	{ ROLES, "roles", "LIST", "take only these roles (default proposer,acceptor,learner)", OPT_LIST, NULL, NULL },
	{ FOUNDING, "founding", NULL, "create the directory of an initial member that has never run, and exit", OPT_TEXT, NULL, NULL },
};

static const struct opt_tool tool = {
	.name = "paxos-node",
	.usage = "paxos-node [--id NAME (--nodes LIST | --join)] [options]\n"
		 "paxos-node --salvage DIR... >BACKUP",
	.purpose = "Run one node of a key-value store that is replicated with Paxos, with registers that need no leader.  "
		   "The node exchanges JSON lines on standard input and output, and a router such as netfault delivers them.",
	.options = options,
	.count = sizeof options / sizeof *options,
	.ending = "Exit status: 0 end of input, 2 invalid usage or configuration, 3 damaged, deleted or diverged data, "
		  "4 disk, system or state machine failure.  See paxos-node(1), faultline-cluster(7) and faultline-recovery(7).",
	.guesses = node_guesses,
	.brief = NODE_BRIEF("paxos-node", "Paxos"),
};

#define BETWEEN " \t,\r"

/* One row of the grid; names are set apart by blanks or commas. */
static void take_row(struct paxos_quorums *q, char *line, const char *path, unsigned number)
{
	uint32_t count = 0;

	for (char *name = strtok(line, BETWEEN); name; name = strtok(NULL, BETWEEN)) {
		uint32_t at = q->rows * q->columns + count++;

		if (strlen(name) > PAXOS_NAME_BYTES_MAX)
			die(EXIT_USAGE, "'%s', line %u: a name is longer than %d bytes",
			    path, number, PAXOS_NAME_BYTES_MAX);
		if (at >= PAXOS_MEMBERS_MAX)
			die(EXIT_USAGE, "'%s', line %u: more than %d names", path, number, PAXOS_MEMBERS_MAX);
		memcpy(q->grid[at], name, strlen(name) + 1);
		for (uint32_t i = 0; i < at; i++)
			if (!strcmp(q->grid[i], name))
				die(EXIT_USAGE, "'%s', line %u: '%s' is listed twice", path, number, name);
	}
	if (!count)
		return;
	if (q->columns && count != q->columns)
		die(EXIT_USAGE, "'%s', line %u: this row has %u names, but the previous row has %u",
		    path, number, count, q->columns);
	q->columns = count;
	q->rows++;
}

static void take_grid(struct paxos_quorums *q, const char *path)
{
	char row[GRID_LINE_BYTES], *line;
	struct line_reader r;
	enum line_status status;
	unsigned number = 0;
	size_t len;
	ssize_t n;
	int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		die(EXIT_USAGE, "cannot open '%s': %s", path, strerror(errno));
	q->rows = q->columns = 0;
	line_init(&r, sizeof row - 1);
	r.edited = true;
	do {
		n = line_read(&r, fd);
		if (n < 0)
			die(EXIT_SYSTEM, "cannot read '%s': %s", path, strerror(errno));
		while ((status = line_next(&r, &line, &len)) != LINE_NONE) {
			number++;
			if (status == LINE_TOO_LONG || memchr(line, '\0', len))
				die(EXIT_USAGE, "'%s', line %u: %s", path, number,
				    status == LINE_WHOLE ? "the line contains a NUL byte" :
				    "the line is longer than 16383 bytes");
			memcpy(row, line, len);
			row[len] = '\0';
			if (*row != '#')
				take_row(q, row, path, number);
		}
	} while (n);
	line_release(&r);
	close(fd);
	if (!q->rows)
		die(EXIT_USAGE, "'%s': the quorum grid is empty", path);
}

static unsigned take_roles(const struct opt_state *state)
{
	static const struct { const char *name; unsigned role; } known[] = {
		{ "proposer", PAXOS_PROPOSER }, { "acceptor", PAXOS_ACCEPTOR }, { "learner", PAXOS_LEARNER },
	};
	char *list = must_strdup(state->argument), *rest = list, *name;
	unsigned roles = 0;

	while ((name = strsep(&rest, ","))) {
		unsigned role = 0;

		for (size_t i = 0; i < sizeof(known) / sizeof(*known); i++)
			if (!strcmp(name, known[i].name))
				role = known[i].role;
		if (!role)
			die_usage("%s '%s': a role must be proposer, acceptor or learner", state->given, name);
		roles |= role;
	}
	free(list);
	return roles;
}

static void take_own(struct paxos_own *own, int id, const struct opt_state *state)
{
	switch (id) {
	case QUORUM1:
		own->quorums.count1 = (uint32_t)opt_number(state, 1, PAXOS_MEMBERS_MAX);
		break;
	case QUORUM2:
		own->quorums.count2 = (uint32_t)opt_number(state, 1, PAXOS_MEMBERS_MAX);
		break;
	case GRID:
		take_grid(&own->quorums, state->argument);
		break;
	case ROLES:
		own->roles = take_roles(state);
		break;
	case FOUNDING:
		own->founding = true;
		break;
	}
}

/* As a node whose input is over and whom nobody hears: what else the options ask for is for the starts to come. */
static void found(struct node_options *o)
{
	int nothing = open("/dev/null", O_RDWR | O_CLOEXEC);

	if (o->salvage.on)
		die_usage("--founding and --salvage are mutually exclusive");
	if (!o->id || !o->member_count)
		die_usage("--founding needs --id and --nodes");
	if (o->is_volatile || o->restore)
		die_usage("--founding and %s are mutually exclusive", o->restore ? "--restore" : "--volatile");
	if (nothing < 0 || dup2(nothing, STDIN_FILENO) < 0 || dup2(nothing, STDOUT_FILENO) < 0)
		die(EXIT_SYSTEM, "cannot open '/dev/null': %s", strerror(errno));
	close(nothing);
	o->machine = o->metrics = NULL;
	o->lockstep = false;
	o->quiet = true;
	o->notify_fd = -1;
}

int main(int argc, char **argv)
{
	static struct paxos_own own = { .roles = PAXOS_ALL_ROLES };
	struct opt_state state;
	struct node_options o;
	int id, sig;

	hold_descriptors();
	init_if_first(argv);
	opt_init(&state, &tool, argc, argv);
	node_options_init(&o, &paxos_protocol);
	o.own = &own;
	while ((id = opt_next(&state)) != -1)
		if (!node_options_take(&o, id, &state))
			take_own(&own, id, &state);
	node_options_take_operands(&o, argv + state.operand, argc - state.operand);
	if (own.quorums.rows && (own.quorums.count1 || own.quorums.count2))
		die_usage("--quorum-grid cannot be used with --quorum1 or --quorum2");
	if (o.start_with_majority)
		die_usage("--start-with-majority applies only to raft-node: create the directory of each present member with --founding");
	node_options_end(&o);
	if (own.founding)
		found(&o);
	sig = node_run(&o);
	if (sig) {
		signal(sig, SIG_DFL);
		raise(sig);
	}
	finish(EXIT_DONE);
}
