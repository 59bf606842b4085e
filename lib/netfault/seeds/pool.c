/*
 * pool: runs netfault processes in parallel, and finds the first run that matches.
 *
 * Each run is pinned to one processor, because its nodes act one at a time. Its stderr, plan, stdin and failure record
 * are anonymous files, inherited or opened through /proc, so no exit leaves files behind.
 */
#include "lib/netfault/seeds/inside.h"
#include "lib/base/write.h"
#include "lib/base/spawn.h"
#include "lib/netfault/lockstep/lockstep.h"
#include "lib/netfault/router/router.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

enum { SHOW_MS = 250, LOG_BYTES_MAX = 1 << 20 };

struct job {
	pid_t pid;                      /* 0: none */
	uint64_t number;
	int log, plan, failure;
};

static const int stop_signals[] = { SIGTERM, SIGINT, SIGHUP };

/* --- Signals are blocked and waited for, so they interrupt nothing --- */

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
	char path[NAMELESS_PATH_BYTES];
	sigset_t set;

	setenv(SPIN_ENV, nameless_path(path, spin_open()), 1);
	*p = (struct pool){ .jobs = jobs, .input = -1 };
	if (sched_getaffinity(0, sizeof(p->cpus), &p->cpus))
		CPU_ZERO(&p->cpus);
	if (!p->jobs)
		p->jobs = CPU_COUNT(&p->cpus) ? (unsigned)CPU_COUNT(&p->cpus) : 1;
	router_raise_limit();           /* each job holds three descriptors */
	signal(SIGCHLD, SIG_DFL);
	waited_for(&set);
	sigprocmask(SIG_BLOCK, &set, NULL);
}

/* --- A run --- */

int nameless_new(void)
{
	int fd = memfd_create("netfault", MFD_CLOEXEC);

	if (fd < 0)
		die(EXIT_SYSTEM, "no memory for a file of a run: %s", strerror(errno));
	return fd;
}

const char *nameless_path(char path[NAMELESS_PATH_BYTES], int fd)
{
	snprintf(path, NAMELESS_PATH_BYTES, "/proc/%d/fd/%d", (int)getpid(), fd);
	return path;
}

/* Runs in the child.  The processes of a run act one at a time, so they share one processor. */
static void pin(void *cpu)
{
	(void)!sched_setaffinity(0, sizeof(cpu_set_t), cpu);
}

static cpu_set_t cpu_of(const struct pool *p, size_t slot)
{
	size_t count = (size_t)CPU_COUNT(&p->cpus), nth = count ? slot % count : 0;
	cpu_set_t one;

	CPU_ZERO(&one);
	for (size_t cpu = 0; count && cpu < CPU_SETSIZE; cpu++)
		if (CPU_ISSET(cpu, &p->cpus) && !nth--)
			CPU_SET(cpu, &one);
	return one;
}

static void start(const struct pool *p, size_t slot, struct job *j, uint64_t number, const struct recipe *r)
{
	char path[NAMELESS_PATH_BYTES], variable[sizeof(FAILURE_ENV "=") + sizeof(path)];
	cpu_set_t cpu = cpu_of(p, slot);
	struct spawn s = {
		.program = "/proc/self/exe", .function = pin, .with = &cpu, .more = (char *[]){ variable, NULL },
		.out = SPAWN_NULL, .death_signal = SIGTERM,
	};
	char **words;

	*j = (struct job){ .number = number, .log = nameless_new(), .plan = nameless_new(), .failure = nameless_new() };
	if (!write_all(j->plan, r->plan.at, r->plan.len))
		die(EXIT_SYSTEM, "no memory for a plan: %s", strerror(errno));
	snprintf(variable, sizeof(variable), FAILURE_ENV "=%s", nameless_path(path, j->failure));
	s.argv = words = recipe_words(r, nameless_path(path, j->plan));
	s.err = j->log;
	/* Each run opens the input again, for a position of its own. */
	s.in = open(p->input < 0 ? "/dev/null" : nameless_path(path, p->input), O_RDONLY | O_CLOEXEC);
	if (s.in < 0)
		die(EXIT_SYSTEM, "cannot start a run: %s", strerror(errno));
	j->pid = spawn_must_start(&s, "start a run");
	close(s.in);
	router_free_words(words);
}

static void read_verdict(const struct job *j, struct verdict *v)
{
	off_t size = lseek(j->log, 0, SEEK_END), skipped = size > LOG_BYTES_MAX ? size - LOG_BYTES_MAX : 0;
	ssize_t got = pread(j->log, buf_room(&v->log, LOG_BYTES_MAX + 1), LOG_BYTES_MAX, skipped);
	struct failure *f = &v->failure;

	v->log.len = got > 0 ? (size_t)got : 0;
	v->log.at[v->log.len] = '\0';
	if (read(j->failure, f, sizeof(*f)) != sizeof(*f))
		*f = (struct failure){ .source = FAILURE_NONE };
	f->log_bytes -= skipped;
	if (f->log_bytes < 0 || f->log_bytes > got)
		f->log_bytes = 0;
}

/* Reaps a run that has exited or is about to, and reads its verdict. */
static void bury(struct job *j, struct verdict *v)
{
	int status = spawn_wait(j->pid);

	*v = (struct verdict){ .status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status) };
	read_verdict(j, v);
	close(j->failure);
	close(j->log);
	close(j->plan);
	j->pid = 0;
}

/* Cancels the runs from `number` on. Each run stops its own nodes. */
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

/* --- Many runs --- */

/* Waits until a run exits, or for SHOW_MS. A stop signal cancels all runs and ends this process. */
static void wait_for_some(struct pool *p, struct job *job)
{
	struct timespec moment = { .tv_nsec = SHOW_MS * 1000000L };
	sigset_t set;
	int sig;

	waited_for(&set);
	sig = sigtimedwait(&set, NULL, &moment);
	spin_print();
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
	uint64_t next, found, done;     /* found: the lowest match so far, or the number of runs */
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
	if (number > s->found || (s->is && !s->is(s->what, number, &v))) {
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
		if (p->until_ns && monotonic_ns() >= p->until_ns)
			break;
	}
	end_from(p, s.job, 0);
	free(s.job);
	return s.found;
}
