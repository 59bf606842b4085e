/*
 * pool: runs of netfault side by side, and the first of them that is what is looked for.
 *
 * Each is a process of its own, on a processor of its own, as its nodes act one at a time.  Its stderr, its plan and its stdin
 * are files without a name, which it opens by way of our descriptors: nothing is left over, however we end.
 */
#include "lib/netfault/seeds/inside.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

enum { SHOW_MS = 250, PATH_BYTES = 64, LOG_BYTES_MAX = 1 << 20 };

struct job {
	pid_t pid;                      /* 0: none */
	uint64_t number;
	int log, plan;
};

static const int stop_signals[] = { SIGTERM, SIGINT, SIGHUP };

/* --- Signals: they are waited for, and interrupt nothing --- */

static void waited_for(sigset_t *set)
{
	struct sigaction old;

	sigemptyset(set);
	sigaddset(set, SIGCHLD);
	for (size_t i = 0; i < sizeof(stop_signals) / sizeof(*stop_signals); i++)
		if (!sigaction(stop_signals[i], NULL, &old) && old.sa_handler != SIG_IGN)
			sigaddset(set, stop_signals[i]);
}

void pool_open(struct pool *p, unsigned jobs)
{
	sigset_t set;

	*p = (struct pool){ .jobs = jobs, .input = -1 };
	if (sched_getaffinity(0, sizeof(p->cpus), &p->cpus))
		CPU_ZERO(&p->cpus);
	if (!p->jobs)
		p->jobs = CPU_COUNT(&p->cpus) ? (unsigned)CPU_COUNT(&p->cpus) : 1;
	signal(SIGCHLD, SIG_DFL);
	waited_for(&set);
	sigprocmask(SIG_BLOCK, &set, NULL);
}

void pool_close(struct pool *p)
{
	if (p->input >= 0)
		close(p->input);
}

/* --- A run --- */

static int nameless(const char *what)
{
	int fd = memfd_create(what, MFD_CLOEXEC);

	if (fd < 0)
		die(EXIT_SYSTEM, "no memory for what a run says: %s", strerror(errno));
	return fd;
}

static void write_all(int fd, const struct buf *b)
{
	for (size_t done = 0; done < b->len;) {
		ssize_t put = write(fd, b->at + done, b->len - done);

		if (put < 0 && errno != EINTR)
			die(EXIT_SYSTEM, "no memory for a plan: %s", strerror(errno));
		done += put > 0 ? (size_t)put : 0;
	}
}

/* One that can be run on alone: all others of a run share it. */
static void stay_on(const struct pool *p, size_t slot)
{
	size_t count = (size_t)CPU_COUNT(&p->cpus), nth = count ? slot % count : 0;
	cpu_set_t one;

	CPU_ZERO(&one);
	for (size_t cpu = 0; count && cpu < CPU_SETSIZE; cpu++)
		if (CPU_ISSET(cpu, &p->cpus) && !nth--)
			CPU_SET(cpu, &one);
	if (count)
		(void)!sched_setaffinity(0, sizeof(one), &one);
}

__attribute__((noreturn))
static void become(const struct pool *p, size_t slot, const struct job *j, const struct recipe *r, pid_t parent)
{
	char path[PATH_BYTES];
	char **words;
	sigset_t none;
	int in, out;

	prctl(PR_SET_PDEATHSIG, SIGTERM);
	if (getppid() != parent)
		_exit(EXIT_SYSTEM);
	stay_on(p, slot);
	snprintf(path, sizeof(path), "/proc/%d/fd/%d", (int)parent, j->plan);
	words = recipe_words(r, path);
	snprintf(path, sizeof(path), "/proc/%d/fd/%d", (int)parent, p->input);
	in = open(p->input < 0 ? "/dev/null" : path, O_RDONLY | O_CLOEXEC);
	out = open("/dev/null", O_WRONLY | O_CLOEXEC);
	if (in < 0 || dup2(in, STDIN_FILENO) < 0 || dup2(out, STDOUT_FILENO) < 0 || dup2(j->log, STDERR_FILENO) < 0)
		_exit(EXIT_SYSTEM);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	execv("/proc/self/exe", words);
	warn("cannot run '/proc/self/exe': %s", strerror(errno));
	_exit(EXIT_SYSTEM);
}

static void start(const struct pool *p, size_t slot, struct job *j, uint64_t number, const struct recipe *r)
{
	pid_t parent = getpid();

	*j = (struct job){ .number = number, .log = nameless("log"), .plan = nameless("plan") };
	write_all(j->plan, &r->plan);
	j->pid = fork();
	if (j->pid < 0)
		die(EXIT_SYSTEM, "cannot start a run: %s", strerror(errno));
	if (!j->pid)
		become(p, slot, j, r, parent);
}

static void read_log(int fd, struct buf *log)
{
	ssize_t got;

	/* It ends with what matters. */
	if (lseek(fd, -LOG_BYTES_MAX, SEEK_END) < 0)
		lseek(fd, 0, SEEK_SET);
	while ((got = read(fd, buf_room(log, LOG_BYTES_MAX), LOG_BYTES_MAX)) > 0)
		log->len += (size_t)got;
	buf_putc(log, '\0');
	log->len--;
}

/* It has ended, or does so at once. */
static void bury(struct job *j, struct verdict *v)
{
	int status = 0;

	while (waitpid(j->pid, &status, 0) < 0 && errno == EINTR)
		;
	*v = (struct verdict){ .status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status) };
	read_log(j->log, &v->log);
	close(j->log);
	close(j->plan);
	j->pid = 0;
}

/* Those from that number on: they end their nodes themselves. */
static void end_from(struct pool *p, struct job *job, uint64_t number)
{
	struct verdict v;

	for (size_t i = 0; i < p->jobs; i++)
		if (job[i].pid && job[i].number >= number)
			kill(job[i].pid, SIGTERM);
	for (size_t i = 0; i < p->jobs; i++)
		if (job[i].pid && job[i].number >= number) {
			bury(&job[i], &v);
			verdict_release(&v);
		}
}

static bool has_ended(const struct job *j)
{
	siginfo_t what = { .si_pid = 0 };

	return j->pid && !waitid(P_PID, (id_t)j->pid, &what, WEXITED | WNOHANG | WNOWAIT) && what.si_pid;
}

/* --- Many --- */

/* Until a run ends, or a moment; who asks us to end is obeyed. */
static void wait_for_some(struct pool *p, struct job *job)
{
	struct timespec moment = { .tv_nsec = SHOW_MS * 1000000L };
	sigset_t set;
	int sig;

	waited_for(&set);
	sig = sigtimedwait(&set, NULL, &moment);
	if (sig <= 0 || sig == SIGCHLD)
		return;
	end_from(p, job, 0);
	signal(sig, SIG_DFL);
	raise(sig);
	sigprocmask(SIG_UNBLOCK, &set, NULL);
}

struct search {
	struct pool *pool;
	struct job *job;
	uint64_t next, found, done;     /* `found`: the lowest so far that is looked for; or their count */
	pool_is *is;
	void *what;
	struct verdict *first;
};

static void start_some(struct search *s, pool_make *make)
{
	for (size_t i = 0; i < s->pool->jobs && s->next < s->found; i++) {
		struct recipe r = { .argv = NULL };

		if (s->job[i].pid)
			continue;
		make(s->what, s->next, &r);
		start(s->pool, i, &s->job[i], s->next++, &r);
		recipe_release(&r);
	}
}

static void take(struct search *s, struct job *j)
{
	uint64_t number = j->number;
	struct verdict v;

	bury(j, &v);
	s->done++;
	s->pool->runs++;
	if (number > s->found || !s->is(s->what, number, &v)) {
		verdict_release(&v);
		return;
	}
	s->found = number;
	verdict_release(s->first);
	*s->first = v;
	end_from(s->pool, s->job, number);
}

static bool some_run(const struct search *s)
{
	for (size_t i = 0; i < s->pool->jobs; i++)
		if (s->job[i].pid)
			return true;
	return false;
}

uint64_t pool_first(struct pool *p, uint64_t count, pool_make *make, pool_is *is, void *what, struct verdict *first)
{
	struct search s = {
		.pool = p, .job = must_calloc(p->jobs, sizeof(*s.job)), .found = count, .is = is, .what = what, .first = first,
	};

	*first = (struct verdict){ .status = 0 };
	for (start_some(&s, make); some_run(&s); start_some(&s, make)) {
		wait_for_some(p, s.job);
		for (size_t i = 0; i < p->jobs; i++)
			if (has_ended(&s.job[i]))
				take(&s, &s.job[i]);
		if (p->show)
			p->show(p->shown, s.done);
		if (!p->until_ns || monotonic_ns() < p->until_ns)
			continue;
		end_from(p, s.job, 0);
		break;
	}
	free(s.job);
	return s.found;
}
