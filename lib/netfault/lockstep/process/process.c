/* process: the processes of parties: how they start and how they end. */
#include "lib/netfault/lockstep/inside.h"
#include "lib/base/os/spawn.h"
#include "lib/format/virtual.h"
#include "lib/format/unsynced/unsynced.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
	TALK_FD = 198,                  /* under `virtual`: the socket's number, where no program has its own */
	WORDS_BYTES_MAX = 1 << 20,      /* read of a stderr at once: what it left behind may speak on and on */
	ABOUT_TO_MS = 1000,             /* from the end of its output to its own */
};

/* --- The environment --- */

static void fill_in(char **word, const struct party *p, const char *root)
{
	const struct lockstep *l = p->l;
	struct fault_stream draws = fault_stream(l->cluster.network.seed, "virtual", p->end.name, strlen(p->end.name), "", 0);
	const uint64_t start_unix_ns = (l->options->virtual_time.start_s ? l->options->virtual_time.start_s : NET_START_S) * 1000000000;
	struct buf names = { 0 };

	if (l->options->virtual_time.simtime)
		unsetenv("FAULTLINE_LOCKSTEP");         /* of a netfault that we run under */
	else
		*word++ = scratch_text("FAULTLINE_LOCKSTEP=1");
	*word++ = scratch_text("FAULTLINE_SEED=%ju", (uintmax_t)l->cluster.network.seed);
	if (p->talk >= 0 || p->journal)
		*word++ = scratch_text(VIRTUAL_ENV "=%d:%ju:%ju:%ju", p->talk >= 0 ? TALK_FD : -1,
				       (uintmax_t)fault_bits(draws, p->starts), (uintmax_t)l->options->virtual_time.look_ns,
				       (uintmax_t)start_unix_ns);
	if (l->inodes)
		*word++ = scratch_text(INODES_ENV "=%d", inodes_descriptor(l->inodes));
	for (size_t i = 0; root && i < l->parties; i++)
		buf_printf(&names, ",%s", l->party[i].end.name);
	if (root)
		*word++ = scratch_text(VIRTUAL_HOSTS_ENV "=%s%.*s", p->end.name, (int)names.len, names.at);
	buf_release(&names);
	if (p->journal)
		*word = scratch_text(UNSYNCED_ENV "=%s%s", root ? root : "",
				     root ? strrchr(p->journal, '/') : p->journal);
}

/* --- Start --- */

static void set_flags(struct party *p, const struct spawned *s)
{
	p->pid = s->pid;
	p->in = s->in;
	p->out = s->out;
	p->err = s->err;
	fcntl(p->in, F_SETFL, O_WRONLY | O_NONBLOCK);
	fcntl(p->err, F_SETFL, O_RDONLY | O_NONBLOCK);
	p->words.name = p->l->run.quiet ? NULL : p->end.name;
	p->line = p->seen = p->turn_end = p->turn_next = 0;
	p->blocks = true;
	p->spin = (struct spin){ 0 };
	p->starts++;
	p->end.up = true;
}

static void close_one(int *fd)
{
	if (*fd >= 0)
		close(*fd);
	*fd = -1;
}

/* Beside our own file: installed, or in build/. */
char *process_simtime(void)
{
	static char path[PATH_MAX];
	ssize_t len = *path ? 0 : readlink("/proc/self/exe", path, sizeof(path) - sizeof("simtime"));

	if (len < 0)
		die(EXIT_SYSTEM, "cannot find simtime, which runs the nodes: '/proc/self/exe': %s", strerror(errno));
	if (len)
		memcpy(strrchr(path, '/') + 1, "simtime", sizeof("simtime"));
	return path;
}

void process_require_simtime(enum exit_status status)
{
	if (access(process_simtime(), F_OK))
		die(status, "this run needs simtime, but '%s' is missing: build it with 'make simtime', or with 'make static' for a "
		    "system without glibc", process_simtime());
}

const char *process_find(const char *program, const char *path)
{
	int why = ENOENT;

	for (const char *end; path; path = *end ? end + 1 : NULL) {
		const char *file = scratch_text("%.*s/%s", (int)((end = strchrnul(path, ':')) - path), path, program);

		if (!access(file, X_OK))
			return file;
		why = errno == EACCES ? EACCES : why;
	}
	errno = why;
	return NULL;
}

/* simtime would find out itself, but then a process has begun.  Sets errno if it returns false. */
static bool can_run(const char *program, const char *directory, const char *root)
{
	if (root && !strncmp(program, root, strlen(root)))
		return true;    /* isolation_open has found it */
	if (*program == '/')
		return !access(program, X_OK);
	if (strchr(program, '/'))
		return process_find(program, directory && !root ? directory : ".");
	return process_find(program, root ? isolation_path(scratch_path(".")) : getenv("PATH"));
}

/* Runs in the new process. */
static void prepare_child(void *party)
{
	const struct party *p = party;

	if (p->l->inodes)
		fcntl(inodes_descriptor(p->l->inodes), F_SETFD, 0);
	if (p->unconfirmed)
		notices_inherit();
	if (p->l->options->virtual_time.hosts)
		isolation_enter(party);
}

int process_start(struct party *p)
{
	const struct lockstep *l = p->l;
	const char *root = l->options->virtual_time.hosts ? isolation_open(p) : NULL;
	char *more[8] = { NULL };
	struct buf argv = { 0 };
	const bool traced = l->options->virtual_time.simtime || p->journal;
	struct spawn s = { .more = more, .directory = l->directory, .same_addresses = true,
			   .function = prepare_child, .with = p };
	struct spawned spawned;
	int pair[2] = { -1, -1 }, why;

	if ((traced && !can_run(p->member->argv[0], l->directory, root)) ||
	    (l->options->virtual_time.simtime && socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair)))
		return errno;
	p->talk = pair[0];
	s.inherited = pair[1];
	s.inherited_as = pair[1] >= 0 ? TALK_FD : 0;
	if (traced) {
		process_require_simtime(EXIT_USAGE);
		more[0] = notices_variable(p);
	}
	fill_in(more + traced, p, root);
	if (traced)
		buf_add(&argv, (const char *[]){ process_simtime(), "--" }, 2 * sizeof(char *));
	for (char **word = p->member->argv; *word; word++)
		buf_add(&argv, word, sizeof(*word));
	buf_add(&argv, &(char *){ NULL }, sizeof(char *));
	s.argv = (void *)argv.at;
	why = spawn_process(&s, &spawned);
	buf_release(&argv);
	close_one(&pair[1]);
	if (why)
		close_one(&p->talk);
	else
		set_flags(p, &spawned);
	return why;
}

/* --- End --- */

void process_words(struct party *p)
{
	words_drain(&p->words, p->err, WORDS_BYTES_MAX);
}

static bool ended(const struct party *p)
{
	siginfo_t what = { .si_pid = 0 };

	return waitid(P_PID, (id_t)p->pid, &what, WEXITED | WNOHANG | WNOWAIT) || what.si_pid;
}

bool process_gone(const struct party *p, bool about_to)
{
	for (int ms = 0; about_to && ms < ABOUT_TO_MS && !ended(p) && !signals_came(); ms++)
		usleep(1000);
	return ended(p);
}

/* No more comes: the last thing that it said in its turns may lack the newline. */
static void look_at_last(struct party *p)
{
	if (p->output.len && p->output.at[p->output.len - 1] != '\n')
		losses_warn_partial_line(&p->l->cluster.router.losses, &p->end);
}

void process_look_at_last(struct lockstep *l)
{
	for (size_t i = 0; i < l->nodes; i++)
		look_at_last(&l->party[i]);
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

int process_bury(struct party *p)
{
	size_t children = 0, left;
	int status, orphan = p->l->options->virtual_time.hosts ? last_child(0, &children) : 0;

	/* Its group is ended while its number is still taken, so that it is nobody else's; and orphans of it are ours. */
	kill(-p->pid, SIGKILL);
	status = spawn_wait(p->pid);
	while (waitpid(-p->pid, NULL, 0) >= 0 || errno == EINTR)
		;
	/* A host's daemons have left its group.  Their locks must be released before it restarts. */
	while (orphan && (orphan = last_child(children, &left)) && !kill(orphan, SIGKILL))
		spawn_wait(orphan);
	process_words(p);
	words_end(&p->words);
	notices_collect(p, status);
	crash_points_exited(p);
	close_one(&p->in);
	close_one(&p->out);
	close_one(&p->err);
	close_one(&p->talk);
	look_at_last(p);
	buf_release(&p->input);
	p->unannounced = 0;
	buf_release(&p->output);
	buf_release(&p->held);
	p->pid = 0;
	p->end.up = false;
	p->speaks = p->paused = false;
	return status;
}

/* A shell may end before the command that it has started, which has something to write yet: who holds its stdout is waited for. */
static bool all_ended(const struct party *p)
{
	struct pollfd out = { .fd = p->out };

	return ended(p) && (p->out < 0 || (poll(&out, 1, 0) > 0 && out.revents & POLLHUP));
}

/* Buries the processes that have ended.  Returns how many still run. */
static size_t bury_ended(struct lockstep *l)
{
	size_t left = 0;

	for (struct party *p = l->party; p < l->party + l->parties; p++) {
		int status;

		if (!p->pid)
			continue;
		process_words(p);
		pipe_drain(p);
		p->output.len = 0;      /* the run is over */
		if (!all_ended(p))
			left++;
		else if (!exit_is_expected(status = process_bury(p)))
			exit_report(p->member, status, !l->options->cluster.workload, false);
	}
	return left;
}

/* A process may only be slow to exit, for example while it closes its files on a busy disk.  SIGKILL then changes nothing. */
static void kill_overdue(struct party *p)
{
	bool left_children = ended(p) && !all_ended(p);
	int status = process_bury(p);

	if (left_children || (WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL))
		run_warn(&p->l->run, "%s did not end within %d ms of SIGTERM: sending SIGKILL", p->end.label,
			    LOCKSTEP_GRACE_MS);
}

void process_end_all(struct lockstep *l)
{
	unsigned ticks = signals_ticks();

	process_look_at_last(l);
	for (struct party *p = l->party; p < l->party + l->parties; p++) {
		if (!p->pid)
			continue;
		kill(-p->pid, SIGTERM);
		kill(-p->pid, SIGCONT);
	}
	while (bury_ended(l) && !signals_again() && (signals_ticks() - ticks) * LOCKSTEP_TICK_MS < LOCKSTEP_GRACE_MS)
		usleep(1000);
	for (struct party *p = l->party; p < l->party + l->parties && !signals_again(); p++)
		if (p->pid)
			kill_overdue(p);
	process_kill_all(l);
}

void process_kill_all(struct lockstep *l)
{
	for (size_t i = 0; i < l->parties; i++)
		if (l->party[i].pid)
			process_bury(&l->party[i]);
}
