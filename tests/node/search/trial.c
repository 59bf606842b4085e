/* See trial.h. */
#include "tests/node/search/trial.h"
#include "lib/base/err.h"

#include <errno.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

enum { PROCESSOR_SECONDS_MAX = 90 };    /* of the conductor or a node in one run: beyond that it loops */

double trial_seconds(void)
{
	double seconds = 0;

	for (int i = 0; i < 2; i++) {
		struct rusage used;

		getrusage(i ? RUSAGE_CHILDREN : RUSAGE_SELF, &used);
		seconds += (double)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
			   (double)(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6;
	}
	return seconds;
}

/* Only one process of a run works at a time, and they wake each other fastest on one processor. */
static void enter(const char *directory)
{
	cpu_set_t one;

	CPU_ZERO(&one);
	CPU_SET(sched_getcpu(), &one);
	sched_setaffinity(0, sizeof(one), &one);
	sched_setscheduler(0, SCHED_BATCH, &(struct sched_param){});
	setrlimit(RLIMIT_CPU, &(struct rlimit){ PROCESSOR_SECONDS_MAX, PROCESSOR_SECONDS_MAX + 1 });
	setrlimit(RLIMIT_CORE, &(struct rlimit){ 0, 0 });
	signal(SIGPIPE, SIG_IGN);
	signal(SIGTERM, SIG_DFL);
	if (chdir(directory))
		die(EXIT_SYSTEM, "cannot enter '%s': %s", directory, strerror(errno));
}

const struct outcome *trial(const char *plan, uint64_t seed)
{
	static struct outcome *outcome;
	char directory[32];
	int status = 0;
	pid_t pid;

	if (!outcome)
		outcome = mmap(nullptr, sizeof(*outcome), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	snprintf(directory, sizeof(directory), "%s/search.XXXXXX", access("/dev/shm", W_OK) ? "/tmp" : "/dev/shm");
	if (outcome == MAP_FAILED || !mkdtemp(directory))
		die(EXIT_SYSTEM, "cannot prepare a run: %s", strerror(errno));
	memset(outcome, 0, offsetof(struct outcome, plan) + 1);
	fflush(stdout);
	pid = fork();
	if (!pid) {
		enter(directory);
		run(plan, seed, outcome);
	}
	if (pid < 0 || waitpid(pid, &status, 0) < 0)
		die(EXIT_SYSTEM, "cannot run: %s", strerror(errno));
	directory_remove(directory);
	if (status && outcome->findings < FINDINGS_MAX) {
		snprintf(outcome->finding[outcome->findings].kind, KIND_BYTES, "the conductor fails");
		snprintf(outcome->finding[outcome->findings++].detail, KIND_BYTES, "wait status %d", status);
	}
	return outcome;
}

/* --- Shrinking --- */

struct lines {
	char **line;
	size_t count;
};

/* Without `skipped` lines from `from` on. */
static char *join(const struct lines *all, size_t from, size_t skipped)
{
	struct buf text = {};

	for (size_t i = 0; i < all->count; i++)
		if (i < from || i >= from + skipped)
			buf_printf(&text, "%s\n", all->line[i]);
	buf_putc(&text, '\0');
	return text.at;
}

static bool try_without(struct lines *all, size_t from, size_t skipped, const char *kind)
{
	char *plan = join(all, from, skipped);
	const struct outcome *outcome = trial(plan, 0);
	bool same = false;

	free(plan);
	for (unsigned i = 0; i < outcome->findings; i++)
		same |= !strcmp(outcome->finding[i].kind, kind);
	if (same) {
		all->count -= skipped;
		memmove(all->line + from, all->line + from + skipped, (all->count - from) * sizeof(*all->line));
	}
	return same;
}

/* Tries to leave out each stretch of actions, the last first, or with a length of 1 each line. */
static bool shrink_by(struct lines *all, size_t length, const char *kind, double end)
{
	size_t first = 0, before = all->count;

	while (length > 1 && first < all->count && (*all->line[first] == 's' || *all->line[first] == 'k'))
		first++;
	for (size_t upto = all->count; upto > first && trial_seconds() < end;) {
		size_t skipped = upto - first < length ? upto - first : length;

		upto -= skipped;
		try_without(all, upto, skipped, kind);
	}
	return all->count < before;
}

char *trial_shrink(const char *plan, const char *kind, double seconds)
{
	double end = trial_seconds() + seconds;
	char *copy = must_strdup(plan), *rest, *shrunk;
	struct lines all = {};
	size_t room = 0;

	for (char *line = strtok_r(copy, "\n", &rest); line; line = strtok_r(nullptr, "\n", &rest)) {
		MUST_RESERVE(all.line, room, all.count + 1);
		all.line[all.count] = line;
		all.count += *line != '#';
	}
	for (bool shrinks = true; shrinks && trial_seconds() < end;) {
		shrinks = false;
		for (size_t length = all.count / 2; length; length /= 2)
			shrinks |= shrink_by(&all, length, kind, end);
	}
	shrunk = join(&all, 0, 0);
	free(all.line);
	free(copy);
	return shrunk;
}
