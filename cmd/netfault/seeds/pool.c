/*
 * pool: runs netfault processes in parallel, and finds the first run that matches.
 *
 * Each run is pinned to one processor, because its nodes act one at a time. Its stderr, plan, stdin and failure record
 * are anonymous files, inherited or opened through /proc, so no exit leaves files behind.
 */
#include "cmd/netfault/seeds/inside.h"
#include "lib/base/write.h"
#include "lib/base/os/spawn.h"
#include "lib/core/kit/sort.h"
#include "cmd/netfault/lockstep/observers/spin.h"
#include "cmd/netfault/sandbox/scratch.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

enum { SHOW_MS = 250, PATH_BYTES = 64, LOG_BYTES_MAX = 1 << 20 };

static const uint64_t ECHO_NS = 500000000;      /* timeout(1) signals both its child and the child's group */
static const uint64_t REPEAT_GRACE_NS = 5000000000;

struct job {
	pid_t pid;                      /* 0: none */
	uint64_t number, started_ns;
	int log, plan, failure;
};

void pool_open(struct pool *p, unsigned jobs)
{
	static const int stop_signals[] = { SIGTERM, SIGINT, SIGHUP };
	struct sigaction old;
	cpu_set_t cpus;

	setenv(SPIN_ENV, memfd_path(spin_open()), 1);
	*p = (struct pool){
		.jobs = jobs, .input = -1, .shows = isatty(STDERR_FILENO), .started_ns = monotonic_ns(), .budget_end_ns = FAULT_NEVER,
	};
	if (!jobs)
		p->jobs = sched_getaffinity(0, sizeof(cpus), &cpus) ? 1 :
			  (unsigned)least((uint64_t)CPU_COUNT(&cpus), SEEDS_JOBS_MAX);
	net_raise_descriptor_limit();           /* each job holds three descriptors */
	signal(SIGCHLD, SIG_DFL);
	sigemptyset(&p->signals);
	sigaddset(&p->signals, SIGCHLD);
	for (size_t i = 0; i < sizeof(stop_signals) / sizeof(*stop_signals); i++)
		if (!sigaction(stop_signals[i], nullptr, &old) && old.sa_handler != SIG_IGN)
			sigaddset(&p->signals, stop_signals[i]);
	sigprocmask(SIG_BLOCK, &p->signals, nullptr);
}

/* --- The progress line --- */

static void show(const struct pool *p, uint64_t count)
{
	const uintmax_t spent_s = (monotonic_ns() - p->started_ns) / 1000000000, done = p->runs;
	const uintmax_t left_s = done ? spent_s * (count - done) / done : 0;

	/* Only shrinking has a deadline. */
	if (p->until_ns)
		fprintf(stderr, "\rseed %ju fails; shrinking for %ju s", (uintmax_t)p->seed, spent_s);
	else if (p->failures)
		fprintf(stderr, "\r%ju of %ju seeds, %ju failed", done, (uintmax_t)count, (uintmax_t)p->failures);
	else
		fprintf(stderr, "\r%ju of %ju seeds, none fails", done, (uintmax_t)count);
	if (!p->until_ns && done && spent_s)
		fprintf(stderr, "; %ju:%02ju left ", left_s / 60, left_s % 60);
	fputs("\033[K", stderr);
}

void pool_hide(struct pool *p)
{
	if (p->shows)
		fputs("\r\033[K", stderr);
	p->shows = false;
}

/* --- A run --- */

int must_memfd(void)
{
	int fd = memfd_create("netfault", MFD_CLOEXEC);

	if (fd < 0)
		die(EXIT_SYSTEM, "no memory for a file of a run: %s", strerror(errno));
	return fd;
}

const char *memfd_path(int fd)
{
	static char path[PATH_BYTES];

	snprintf(path, sizeof(path), "/proc/%d/fd/%d", (int)getpid(), fd);
	return path;
}

/* Runs in the child.  The processes of a run act one at a time, so they share the processor of the job's slot. */
static void pin(void *slot)
{
	cpu_set_t cpus;

	if (sched_getaffinity(0, sizeof(cpus), &cpus))
		return;
	for (size_t cpu = 0, seen = 0, chosen = *(size_t *)slot % (size_t)CPU_COUNT(&cpus); cpu < CPU_SETSIZE; cpu++)
		if (CPU_ISSET(cpu, &cpus) && seen++ != chosen)
			CPU_CLR(cpu, &cpus);
	(void)!sched_setaffinity(0, sizeof(cpus), &cpus);
}

/* Returns pointers to the words, with nullptr at the end.  The caller frees the array. */
static char **split_words(const struct buf *words)
{
	char **argv = nullptr, *word = nullptr;
	size_t count = 0, room = 0;

	do {
		word = buf_next_string(words, word);
		MUST_RESERVE(argv, room, count + 1);
		argv[count++] = word;
	} while (word);
	return argv;
}

/* Takes the recipe. */
static struct job start(const struct pool *p, size_t slot, uint64_t number, struct recipe r)
{
	struct job j = {
		.number = number, .started_ns = monotonic_ns(), .log = must_memfd(), .plan = must_memfd(), .failure = must_memfd(),
	};
	char variable[sizeof(FAILURE_ENV "=") + PATH_BYTES], **argv;
	struct spawn s = {
		.program = "/proc/self/exe", .function = pin, .with = &slot, .more = (char *[]){ variable, nullptr },
		.out = SPAWN_NULL, .err = j.log, .death_signal = SIGTERM,
	};
	struct buf words = {};

	if (!write_all(j.plan, r.plan.at, r.plan.len))
		die(EXIT_SYSTEM, "no memory for a plan: %s", strerror(errno));
	if (r.plan.len)
		recipe_add(&r, "plan", memfd_path(j.plan));
	/* No run may touch the user's files.  The shrinking can remove the option that has implied a scratch directory. */
	if (!recipe_find(&r, "scratch workload judge"))
		recipe_add(&r, "scratch", nullptr);
	snprintf(variable, sizeof(variable), FAILURE_ENV "=%s", memfd_path(j.failure));
	recipe_words(&words, &r);
	s.argv = argv = split_words(&words);
	/* Each run opens the input again, for a position of its own. */
	s.in = open(p->input < 0 ? "/dev/null" : memfd_path(p->input), O_RDONLY | O_CLOEXEC);
	if (s.in < 0)
		die(EXIT_SYSTEM, "cannot start a run: %s", strerror(errno));
	j.pid = spawn_must_start(&s, "start a run");
	close(s.in);
	free(argv);
	buf_release(&words);
	recipe_release(&r);
	return j;
}

static bool has_exited(const struct job *j)
{
	siginfo_t info = { .si_pid = 0 };

	return j->pid && !waitid(P_PID, (id_t)j->pid, &info, WEXITED | WNOHANG | WNOWAIT) && info.si_pid;
}

static void read_log(const struct job *j, struct verdict *v)
{
	off_t size = lseek(j->log, 0, SEEK_END), skipped = size > LOG_BYTES_MAX ? size - LOG_BYTES_MAX : 0;
	struct failure *f = &v->failure;
	ssize_t got;

	v->log.len = 0;
	got = pread(j->log, buf_room(&v->log, LOG_BYTES_MAX + 1), LOG_BYTES_MAX, skipped);
	v->log.len = got > 0 ? (size_t)got : 0;
	v->log.at[v->log.len] = '\0';
	f->log_bytes -= skipped;
	if (f->log_bytes < 0 || f->log_bytes > got)
		f->log_bytes = 0;
}

/* Reaps a run that has exited, and fills the verdict. */
static void reap(const struct job *j, struct verdict *v)
{
	const int status = spawn_wait(j->pid);

	v->status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
	v->spent_ns = monotonic_ns() - j->started_ns;
	/* The record may be missing, or cut short by `ulimit -f`. */
	v->failure = (struct failure){ .source = FAILURE_NONE };
	(void)!read(j->failure, &v->failure, sizeof(v->failure));
	read_log(j, v);
}

static void release(struct job *j)
{
	close(j->failure);
	close(j->log);
	close(j->plan);
	j->pid = 0;
}

/* --- Many runs --- */

/* Cancels the runs from `number` on. Each run stops its own nodes. */
static void cancel_from(const struct pool *p, struct job *job, uint64_t number)
{
	for (size_t i = 0; i < p->jobs; i++)
		if (job[i].pid && job[i].number >= number)
			kill(job[i].pid, SIGTERM);
	for (size_t i = 0; i < p->jobs; i++)
		if (job[i].pid && job[i].number >= number) {
			spawn_wait(job[i].pid);
			release(&job[i]);
		}
}

void pool_raise(struct pool *p)
{
	if (!p->signal)
		return;
	fflush(stdout);
	signal(p->signal, SIG_DFL);
	raise(p->signal);
	sigprocmask(SIG_UNBLOCK, &p->signals, nullptr);
}

static void halt(struct pool *p, struct job *job, uint64_t next)
{
	struct progress progress = { .next = next };

	for (size_t i = 0; i < p->jobs; i++)
		if (job[i].pid)
			progress.running[progress.count++] = job[i].number;
	qsort(progress.running, progress.count, sizeof(*progress.running), sort_compare_u64);
	cancel_from(p, job, 0);
	pool_hide(p);
	if (!p->halted_ns)
		p->on_halt(p->context, &progress);
	p->halted_ns = monotonic_ns();
}

/* Waits up to `ms` for a run to exit.  Returns false if a stop signal or the end of the budget has cancelled all runs. */
static bool wait_for_signal(struct pool *p, struct job *job, uint64_t next, long ms)
{
	const int sig = sigtimedwait(&p->signals, nullptr, &(struct timespec){ .tv_nsec = ms * 1000000 });
	const bool stops = sig > 0 && sig != SIGCHLD;
	const bool aborts = stops && p->signal && monotonic_ns() > p->halted_ns + ECHO_NS;

	spin_print();
	if (!stops && (p->halted_ns || monotonic_ns() < p->budget_end_ns))
		return true;
	if (stops && !p->signal)
		p->signal = sig;
	halt(p, job, next);
	if (aborts) {
		p->on_abort(p->context);
		pool_raise(p);
	}
	return false;
}

/* A broken run does not show whether the failure has remained, so the deadline of the shrinking moves to now. */
static void stop_shrinking(struct pool *p, const struct verdict *v)
{
	p->broken.len = 0;
	verdict_obstacle(v, &p->broken);
	p->until_ns = monotonic_ns();
}

static uint64_t find_first(struct pool *p, uint64_t count, pool_make *make, pool_is *is, void *what, struct verdict *first)
{
	struct job *job = must_calloc(p->jobs, sizeof(*job));
	struct verdict v = { .status = 0 };
	uint64_t next = 0, found = count;
	bool reaped = false;            /* the check for a stop signal may have consumed the SIGCHLD of another run */
	bool continues = true;

	do {
		bool runs = false;

		for (size_t i = 0; i < p->jobs; i++) {
			if (!job[i].pid && next < found) {
				job[i] = start(p, i, next, make(what, next));
				next++;
			}
			runs |= job[i].pid != 0;
		}
		if (!runs)
			break;
		if (!reaped)
			continues = wait_for_signal(p, job, least(next, found), SHOW_MS);
		reaped = false;
		for (struct job *j = job; j < job + p->jobs; j++) {
			if (!has_exited(j))
				continue;
			/* A signal to the process group also ends the runs, and that is not their verdict. */
			if (!(continues = wait_for_signal(p, job, least(next, found), 0)))
				break;
			reap(j, &v);
			reaped = true;
			p->runs++;
			p->failures += v.status == EXIT_NO;
			if (!is || is(what, j->number, &v))
				found = j->number;
			if (first && found == j->number)
				verdict_copy(first, &v);
			if (p->until_ns && verdict_is_broken(&v))
				stop_shrinking(p, &v);
			release(j);
			cancel_from(p, job, found);
		}
		if (p->shows)
			show(p, count);
	} while (continues && (!p->until_ns || monotonic_ns() < p->until_ns));
	cancel_from(p, job, 0);
	buf_release(&v.log);
	free(job);
	return found;
}

uint64_t pool_first(struct pool *p, uint64_t count, pool_make *make, pool_is *is, void *what, struct verdict *first)
{
	return p->halted_ns ? count : find_first(p, count, make, is, what, first);
}

static struct recipe copy(void *recipe, uint64_t i)
{
	(void)i;
	return recipe_copy(recipe);
}

bool pool_repeat(struct pool *p, const struct recipe *r, struct verdict *v)
{
	struct recipe own = *r;
	uint64_t halted_ns;
	bool finished;

	/* A halt cancels this run too, so it starts again. */
	do {
		halted_ns = p->halted_ns;
		p->until_ns = halted_ns ? monotonic_ns() + 3 * v->spent_ns + REPEAT_GRACE_NS : 0;
		finished = !find_first(p, 1, copy, nullptr, &own, v);
	} while (!finished && p->halted_ns != halted_ns);
	p->until_ns = 0;
	return finished;
}
