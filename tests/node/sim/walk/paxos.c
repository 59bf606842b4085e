/* Walks over the Paxos core: see walk.h. */
#include "tests/node/sim/walk/holds.h"

#include <errno.h>
#include <math.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/node/unit/paxos_words.h"
#include "tests/node/unit/paxos_invariants.h"

enum { REGISTERS = 2 };

static uint32_t lives[SHELL_NODES_MAX];

static uint32_t shell_life(int n)
{
	return lives[n];
}

#include "tests/node/sim/walk/disks.h"

static void watch_command(const struct command *command, char **word)
{
	int n = word[0] && word[0][0] == 'n' && !word[0][2] ? shell_number(word[0]) : 0;

	if (!command->before && known.initial.count == 0) {
		known.initial = world.shell[1].options.initial;
		known.quorums = world.shell[1].options.quorums;
	}
	if (command->f == do_crash)
		lives[n]++;
	note_spare(command, n, config_before(known.chosen_max + 1));
	if (command->f == do_set)
		note_request(&world.shell[n], word[1], 0, atol(word[2]));
	if (command->f == do_change)
		note_request(&world.shell[n], word[1], atol(word[2]), atol(word[3]));
}

static void act_register(void);
static void act_quorums(void);

#define OWN_ACTS { act_register, 10, false }, { act_quorums, 1, false },
#include "tests/node/sim/walk/walk.h"
#include "tests/node/sim/walk/acts.h"

/* --- What Paxos has besides --- */

static void act_register(void)
{
	int n = any_up(), r = (int)below(REGISTERS);
	long seen = known.chain[r].at_depth[known.chain[r].depth_done], next = done.count;

	if (!n)
		return;
	if (one_in(4))
		say_line("set n%d p%d %ld", n, r, next);
	else if (seen)
		say_line("change n%d c%d %ld %ld", n, r, seen, next);
	else
		say_line("change n%d c%d - %ld", n, r, next);
}

/* Whether this walk changes options. */
static bool requests_quorums;

/* One node, or every node that is up, restarts with other options. */
static void act_quorums(void)
{
	int only = one_in(3) ? any_up() : 0, voters = 2 + (int)below(4), phase2 = (int)below((uint64_t)voters + 1);

	for (int n = 1; n <= world.nodes && requests_quorums; n++) {
		if ((only && n != only) || !world.shell[n].disk.votes || !say_line("crash n%d", n))
			continue;
		say_line("quorums n%d %d %d", n, phase2 ? voters + 1 - phase2 : 0, phase2);
		say_line("restart n%d", n);
	}
}

static void begin(void)
{
	int nodes = one_in(6) ? 2 + (int)below(4) : one_in(2) ? 3 : 5, phase2 = 1 + (int)below((uint64_t)nodes);
	bool counted = one_in(8), fresh = one_in(8);

	requests_quorums = one_in(6);
	if (one_in(4))
		perform("option lease_reads on");
	if (one_in(3))
		say_line("option window %d", 1 + (int)below(3));
	if (one_in(3))
		say_line("option bytes %d", 10 + (int)below(60));
	if (counted) {
		say_line("option quorum1 %d", nodes + 1 - phase2);
		say_line("option quorum2 %d", phase2);
	}
	say_line("nodes %d", nodes);
	if (one_in(3))
		say_line("node n%d", ++nodes);
	/* One, where the others are a quorum. */
	if (!counted && nodes > 2 && one_in(8))
		say_line("role n%d %s", nodes, one_in(2) ? "proposer" : "learner");
	/* So many that the acceptors may be no quorum. */
	else if (one_in(12))
		for (int n = 2 + (int)below(3); n <= nodes; n++)
			say_line("role n%d %s", n, one_in(2) ? "proposer" : "learner");
	/* One or two that may lead. */
	else if (one_in(12))
		for (int n = 2 + (int)below(2); n <= nodes; n++)
			say_line("role n%d acceptor", n);
	if (fresh)
		perform("fresh");
	perform(fresh ? "run 1s" : "timeout n1");
	perform("stabilize");
}

/* Else lines were left out. */
static bool quorums_meet(uint32_t nodes)
{
	const struct paxos_quorums *q = &world.options.quorums;
	uint32_t most = nodes / 2 + 1;

	return (q->count1 ? q->count1 : most) + (q->count2 ? q->count2 : most) > nodes;
}

static bool may_now(const struct command *command, char **word)
{
	const struct shell *s = &world.shell[word[0] && word[0][0] == 'n' && !word[0][2] ? shell_number(word[0]) : 0];

	if (word[0] && command->f == do_nodes)
		return quorums_meet((uint32_t)atoi(word[0]));
	if (command->f == do_set || command->f == do_change)
		return s->request[(s->requests + 1) % SHELL_REQUESTS_MAX].number == 0;
	return true;
}

static void clear(void)
{
	invariants_clear();
	known.initial.count = 0;
	memset(lives, 0, sizeof(lives));
	watch_answer = check_answer;
}

static uint64_t last_of(const struct shell *s)
{
	return paxos_last_slot(s->paxos);
}

static uint64_t epoch_of(const struct shell *s)
{
	struct paxos_ballot b = paxos_ballot(s->paxos);

	return b.round * SHELL_NODES_MAX + (b.round ? (uint64_t)shell_number(b.node) : 0);
}

/* Where it is no acceptor; or where quorums are given, and it would have to be in them. */
static bool stays_learner(const struct shell *s)
{
	return !(s->options.roles & PAXOS_ACCEPTOR) || known.quorums.rows || known.quorums.count1 ||
	       paxos_quorums_now(s->paxos)->count1;
}

static bool is_heard(const struct shell *s)
{
	(void)s;
	return true;
}

static const struct walker walker = {
	.name = "paxos", .scenarios = &paxos_scenarios, .begin = begin, .clear = clear, .may = may_now, .last = last_of,
	.epoch = epoch_of, .stays_learner = stays_learner, .is_heard = is_heard,
};
