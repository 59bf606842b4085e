/* process: see process.h */
#include "cmd/netfault/lockstep/process/process.h"
#include "lib/base/os/aslr.h"
#include "lib/format/notice.h"
#include "lib/format/unsynced/unsynced.h"
#include "lib/format/virtual.h"
#include "cmd/netfault/sandbox/programs.h"
#include "cmd/netfault/sandbox/scratch.h"
#include "cmd/netfault/sandbox/signals.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
	TALK_FD = 198,                  /* the socket's number in simtime, far from the programs' own */
	EXIT_WAIT_MS = 1000,
};

/* Both runs of --twice share it, because its number is part of the programs' environment. */
static int notice_pipe[2] = { -1, -1 };

/* --- The table --- */

/* For simtime, newer files belong to the run.  File times advance only every few milliseconds, so wait for that. */
static void export_start_time(void)
{
	const uint64_t began_ns = clock_read_ns(CLOCK_REALTIME_COARSE);

	setenv(VIRTUAL_BEGAN_ENV, scratch_text("%ju", (uintmax_t)began_ns), 1);
	for (int i = 0; i < 100 && clock_read_ns(CLOCK_REALTIME_COARSE) == began_ns; i++)
		usleep(500);
}

void processes_open(struct processes *all, struct run *run, struct cluster *cluster)
{
	const struct net_options *o = run->options;

	*all = (struct processes){ .run = run, .cluster = cluster, .nodes = o->topology.nodes };
	all->process = must_calloc(o->topology.nodes + o->topology.clients, sizeof(*all->process));
	if (o->virtual_time.simtime) {
		aslr_disable();
		export_start_time();
		all->inodes = inodes_open(-1);
	}
	if (o->virtual_time.scratch)
		all->directory = scratch_fresh("run");
	if (o->virtual_time.hosts)
		all->root = isolation_open(all->directory);
}

void processes_close(struct processes *all)
{
	for (size_t i = 0; i < all->count; i++) {
		assert(!all->process[i].pid);
		buf_release(&all->process[i].time.past_clocks);
	}
	inodes_close(all->inodes);
	free(all->process);
}

/* Returns the command with paths that are valid in its working directory. */
static char **command_of(const struct processes *all, const struct net_node *given)
{
	char **argv = net_argv(all->run->options, given);

	if (all->root)
		isolation_rewrite(argv, all->run->options->trial.judge);
	else if (all->directory && !given->command)
		scratch_words(argv);
	return argv;
}

struct process *processes_register(struct processes *all, struct router_end *end, bool nodes_need_journal)
{
	const size_t i = all->count;
	const bool is_node = i < all->nodes, has_journal = is_node && nodes_need_journal;
	const struct net_node *given = net_process(all->run->options, i);
	struct process *p = &all->process[i];

	end->role = is_node ? ROUTER_NODE : ROUTER_CLIENT;
	end->name = given->name;
	if (!is_node)
		end->label = scratch_text("client '%s'", given->name);
	*p = (struct process){
		.all = all, .run = all->run, .end = end, .index = i, .pipes = { .in = -1, .out = -1, .err = -1, .talk = -1 },
		.time = { .clock.drift = 1, .keeps_past = has_journal, .wake_shown_ns = FAULT_NEVER },
	};
	p->member = members_register(&all->cluster->members, end, command_of(all, given), all->directory);
	if (has_journal)
		p->journal = scratch_fresh(scratch_text("unsynced.%zu", i + 1));
	all->count++;
	return p;
}

int processes_notice_fd(void)
{
	return notice_pipe[0];
}

struct isolation_host process_host(const struct process *p)
{
	return (struct isolation_host){ .name = p->end->name, .index = p->index, .has_scratch = p->all->directory };
}

/* --- Starting --- */

static char *notice_variable(const struct process *p)
{
	if (notice_pipe[0] < 0 && pipe2(notice_pipe, O_CLOEXEC | O_NONBLOCK))
		die(EXIT_SYSTEM, "cannot create a pipe: %s", strerror(errno));
	return scratch_text(NOTICE_ENV "=%d:%zu", notice_pipe[1], p->index);
}

static void fill_environment(char **word, const struct process *p)
{
	const struct net_virtual_time *o = &p->run->options->virtual_time;
	const char *root = p->all->root;
	const struct processes *all = p->all;
	struct fault_stream draws = fault_stream(all->cluster->network.seed, "virtual", p->end->name, strlen(p->end->name), "", 0);
	const uint64_t start_unix_ns = (o->start_s ? o->start_s : NET_START_S) * 1000000000;
	struct buf names = { 0 };

	if (o->simtime)
		unsetenv("FAULTLINE_LOCKSTEP");         /* of a netfault that we run under */
	else
		*word++ = scratch_text("FAULTLINE_LOCKSTEP=1");
	*word++ = scratch_text("FAULTLINE_SEED=%ju", (uintmax_t)all->cluster->network.seed);
	if (p->run->options->trial.strict)
		*word++ = scratch_text("FAULTLINE_STRICT=1");
	if (o->simtime || p->journal)
		*word++ = scratch_text(VIRTUAL_ENV "=%d:%ju:%ju:%ju%s", o->simtime ? TALK_FD : -1,
				       (uintmax_t)fault_bits(draws, p->starts), (uintmax_t)o->look_ns,
				       (uintmax_t)start_unix_ns, net_has_stalls(p->run->options) ? ":1" : "");
	if (all->inodes)
		*word++ = scratch_text(INODES_ENV "=%d", inodes_descriptor(all->inodes));
	for (size_t i = 0; root && i < all->count; i++)
		buf_printf(&names, ",%s", all->process[i].end->name);
	if (root)
		*word++ = scratch_text(VIRTUAL_HOSTS_ENV "=%s%.*s", p->end->name, (int)names.len, names.at);
	buf_release(&names);
	if (p->journal)
		*word = scratch_text(UNSYNCED_ENV "=%s%s", root ? root : "",
				     root ? strrchr(p->journal, '/') : p->journal);
}

/* Under simtime, a missing program would look like a node that has exited.  Sets errno if it returns false. */
static bool can_run(const char *program, const char *directory, const char *root)
{
	if (root && !strncmp(program, root, strlen(root)))
		return true;    /* isolation_rewrite has found it */
	if (*program == '/')
		return !access(program, X_OK);
	if (strchr(program, '/'))
		return program_find(program, directory && !root ? directory : ".");
	return program_find(program, root ? isolation_path(scratch_path(".")) : getenv("PATH"));
}

/* Runs in the new process. */
static void prepare_child(void *process)
{
	const struct process *p = process;
	const struct isolation_host host = process_host(p);

	if (p->all->inodes)
		fcntl(inodes_descriptor(p->all->inodes), F_SETFD, 0);
	if (p->unconfirmed)
		fcntl(notice_pipe[1], F_SETFD, 0);
	if (p->run->options->virtual_time.hosts)
		isolation_enter(&host);
}

int process_launch(struct process *p)
{
	const struct processes *all = p->all;
	char *more[8] = { NULL };
	struct buf argv = { 0 };
	const bool traced = all->run->options->virtual_time.simtime || p->journal;
	struct spawn s = { .more = more, .directory = all->directory, .same_addresses = true,
			   .function = prepare_child, .with = p };
	struct spawned spawned;
	int pair[2] = { -1, -1 }, why;

	assert(!p->pid);
	if ((traced && !can_run(p->member->argv[0], all->directory, all->root)) ||
	    (all->run->options->virtual_time.simtime && socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair)))
		return errno;
	s.inherited = pair[1];
	s.inherited_as = pair[1] >= 0 ? TALK_FD : 0;
	if (traced) {
		program_require_simtime(EXIT_USAGE);
		more[0] = notice_variable(p);
		p->unconfirmed = true;
	}
	fill_environment(more + traced, p);
	if (traced)
		buf_add(&argv, (const char *[]){ program_simtime(), "--" }, 2 * sizeof(char *));
	for (char **word = p->member->argv; *word; word++)
		buf_add(&argv, word, sizeof(*word));
	buf_add(&argv, &(char *){ NULL }, sizeof(char *));
	s.argv = (void *)argv.at;
	why = spawn_process(&s, &spawned);
	buf_release(&argv);
	pipe_close(&pair[1]);
	if (why) {
		pipe_close(&pair[0]);
		return why;
	}
	pipes_open(&p->pipes, &spawned, pair[0], p->run->quiet ? NULL : p->end->name);
	p->pid = spawned.pid;
	p->starts++;
	p->end->up = true;
	return 0;
}

/* --- Ending --- */

bool process_has_exited(const struct process *p)
{
	siginfo_t what = { .si_pid = 0 };

	return waitid(P_PID, (id_t)p->pid, &what, WEXITED | WNOHANG | WNOWAIT) || what.si_pid;
}

bool process_await_exit(const struct process *p)
{
	for (int ms = 0; ms < EXIT_WAIT_MS && !process_has_exited(p) && !signals_came(); ms++)
		usleep(1000);
	return process_has_exited(p);
}

void process_check_last_line(const struct process *p)
{
	if (p->pipes.output.len && p->pipes.output.at[p->pipes.output.len - 1] != '\n')
		losses_warn_partial_line(&p->all->cluster->router.losses, p->end);
}

/* Returns the last of this process's children, unless there are fewer than `at_least`.  Orphans come last. */
static int last_child(size_t at_least, size_t *count)
{
	FILE *f = fopen("/proc/thread-self/children", "re");
	char id[16] = "";

	for (*count = 0; f && fscanf(f, "%15s", id) == 1;)
		++*count;
	if (f)
		fclose(f);
	return *count < at_least ? 0 : (int)strtol(id, NULL, 10);
}

int process_reap(struct process *p)
{
	size_t children = 0, left;
	int status, orphan = p->run->options->virtual_time.hosts ? last_child(0, &children) : 0;

	assert(p->pid);
	/* Kill the group before reaping its leader, while the id cannot be reused.  netfault inherits its orphans. */
	kill(-p->pid, SIGKILL);
	status = spawn_wait(p->pid);
	while (waitpid(-p->pid, NULL, 0) >= 0 || errno == EINTR)
		;
	/* A host's daemons have left its group.  Their locks must be released before it restarts. */
	while (orphan && (orphan = last_child(children, &left)) && !kill(orphan, SIGKILL))
		spawn_wait(orphan);
	pipe_read_stderr(&p->pipes);
	words_end(&p->pipes.words);
	return status;
}

void process_close(struct process *p)
{
	assert(p->end->up);
	process_check_last_line(p);
	pipes_close(&p->pipes);
	p->pid = 0;
	p->end->up = p->paused = false;
}
