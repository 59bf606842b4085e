/*
 * spin: finds processes that poll, by virtual time, or that never stop computing, by CPU time.
 *
 * The runs of --seeds share a sparse file with their parent.  It starts with a hint, which the parent prints once.  A
 * seed that reaches the CPU limit then has a slot with a lower limit, which makes its later runs short.
 */
#include "lib/netfault/lockstep/inside.h"
#include "lib/base/clock.h"
#include "lib/base/cli/duration.h"
#include "lib/netfault/kit/failure.h"
#include "lib/netfault/maelstrom/maelstrom.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

enum {
	MS = 1000000, HINT_BYTES = 512, SLOTS = 1 << 16,
	REST_NS = 250000,               /* a shorter wait is part of a polling loop; a line of input excuses as much */
	WAKE_NS = 50000,                /* the polling that a wake-up in lockstep counts for */
	REPLY_MS = 100,                 /* the CPU time that a reply excuses: a saturated node never waits either */
	PROBE_TICKS = 10, PROBE_US = 40000, PROBE_HITS = 5, SLOW_EVENTS_PER_TICK = 200,
	POLLING_MS = 1000, ALL_POLLING_MS = 4000, LIMIT_MS = 30000, AGAIN_MS = 500,
};

static int shared;
static bool prints;                     /* no parent prints the hint, and it has not been printed */

int spin_open(void)
{
	const char *path = getenv(SPIN_ENV);

	prints = !path;
	shared = path ? open(path, O_RDWR | O_CLOEXEC) : memfd_create("netfault", MFD_CLOEXEC);
	unsetenv(SPIN_ENV);
	return shared;
}

void spin_print(void)
{
	char text[HINT_BYTES] = "";

	if (prints && pread(shared, text, sizeof(text) - 1, 0) > 0 && *text) {
		fputs(isatty(STDERR_FILENO) ? "\r\033[K" : "", stderr);         /* erases a progress line */
		warn("%s", text);
		prints = false;
	}
}

static void hint(struct party *p, const char *under_virtual, const char *in_lockstep)
{
	char text[HINT_BYTES] = "";

	snprintf(text, sizeof(text), "%s %s", p->end.label, p->talk >= 0 ? under_virtual : in_lockstep);
	p->l->hinted = p->l->hinted || pwrite(shared, text, sizeof(text), 0) > 0;
	spin_print();
}

void spin_idle(struct party *p, uint64_t from_ns, bool got_line)
{
	struct spin *s = &p->spin;
	const uint64_t most_ns = least(POLLING_MS, ALL_POLLING_MS / (p->member->initialized ? p->l->nodes : 1)) * MS;
	/* More than a slice passes only if simtime skips time for a thread that computes. */
	const uint64_t ran_ns = least(p->shown_ns - from_ns, LOCKSTEP_SLICE_NS);
	const uint64_t wait_ns = later(p->wake_shown_ns, p->shown_ns) - p->shown_ns;
	/* Only a reply excuses CPU time, or a loop that sends forever would never reach the limit. */
	const char *reply = p->l->options->virtual_time.hosts ? "\"data\":" : "in_reply_to";
	const bool replied = p->turn_end && memmem(p->output.at, p->turn_end, reply, strlen(reply));

	if (wait_ns) {
		p->l->longest_ms = later(p->l->longest_ms, s->used_ms);
		*s = (struct spin){ .polled_ns = s->polled_ns };
	}
	s->excused_ns += (p->turn_end ? 0 : ran_ns) + (s->asked && replied ? REPLY_MS * MS : 0);
	s->asked = got_line || (s->asked && !replied);
	s->polled_ns = wait_ns > REST_NS && !p->polls ? 0 : s->polled_ns + (p->talk >= 0 ? ran_ns + wait_ns : WAKE_NS);
	s->polled_ns -= got_line ? least(s->polled_ns, REST_NS) : 0;
	if (s->polled_ns > most_ns && p->l->options->virtual_time.look_ns < REST_NS / 2 && !p->l->hinted)
		hint(p, p->l->options->virtual_time.hosts ?
		     "polls without waiting, which slows virtual time: turn off busy polling in its settings" :
		     "polls without waiting, which slows virtual time: use a blocking read, or --look-cost 1ms",
		     "keeps asking to be woken within 250us, which slows virtual time: send a later \"wake\", or none");
}

/* Returns the CPU time of a process and its descendants. */
static uint64_t cpu_ns(pid_t pid)
{
	clockid_t clock;
	uint64_t ns = clock_getcpuclockid(pid, &clock) ? 0 : clock_read_ns(clock);
	char text[64];
	FILE *children;

	snprintf(text, sizeof(text), "/proc/%d/task/%d/children", pid, pid);
	for (children = fopen(text, "re"); children && fscanf(children, "%20s", text) == 1;)
		ns += cpu_ns((pid_t)strtol(text, NULL, 10));
	if (children)
		fclose(children);
	return ns;
}

void spin_probe(struct lockstep *l)
{
	static unsigned last, suspect, hits;
	struct party *p = &l->party[suspect % l->parties];
	uint64_t ns;

	if (signals_ticks() < last + PROBE_TICKS || l->options->virtual_time.simtime || l->hinted)
		return;
	last = signals_ticks();
	ns = p->pid && l->numbers / last < SLOW_EVENTS_PER_TICK ? cpu_ns(p->pid) : 0;
	if (!ns || usleep(PROBE_US) || cpu_ns(p->pid) < ns + MS) {
		hits -= hits > 0;
		suspect++;
	} else if (++hits > PROBE_HITS) {
		hint(p, "", "polls or computes between its turns, which is slow: block on stdin, in every thread");
	}
}

static off_t slot(const struct lockstep *l)
{
	return (off_t)(HINT_BYTES + l->cluster.network.seed % SLOTS * sizeof(uint64_t));
}

void spin_fail(struct party *p)
{
	struct lockstep *l = p->l;
	const uint64_t again_ms = AGAIN_MS + 2 * l->longest_ms;
	char at[DURATION_BYTES];

	(void)!pwrite(shared, &again_ms, sizeof(again_ms), slot(l));
	duration_write(at, l->run.now_ns / MS * MS);
	if (!l->run.quiet)
		failure_warn(p->end.role == ROUTER_NODE ? FAILURE_NODE : FAILURE_CLIENT, p->end.label,
			     "%s never stops computing at virtual time %s", p->end.label, at);
	if (l->options->cluster.workload)
		maelstrom_failed(l->options->cluster.workload, l->run.now_ns, p->end.name, "never stops computing");
	kill(-p->pid, SIGKILL);
	run_stop(&l->run, EXIT_NO);
}

void spin_sample(struct lockstep *l)
{
	const char *given = getenv("FAULTLINE_COMPUTE_MS");
	uint64_t limit_ms = given ? strtoull(given, NULL, 10) : 0, again_ms = 0, all_ms = 0;

	(void)!pread(shared, &again_ms, sizeof(again_ms), slot(l));
	limit_ms = limit_ms ? limit_ms : LIMIT_MS;
	for (struct party *p = l->party; p < l->party + l->parties && !l->run.over; p++) {
		struct spin *s = &p->spin;
		const uint64_t ns = p->pid && s->busy ? cpu_ns(p->pid) : 0;

		s->from_ns = s->from_ns ? s->from_ns : ns;
		s->used_ms = (ns - least(ns, s->from_ns + s->excused_ns)) / MS;
		/* Nodes that spin take turns, so their times add up.  Nodes that are only starting do not count. */
		all_ms += p->member->initialized ? s->used_ms : 0;
		if (s->used_ms > least(limit_ms, again_ms ? again_ms : UINT64_MAX))
			spin_fail(p);
		else if (s->used_ms && later(s->used_ms, all_ms) > limit_ms / 6)
			hint(p, "keeps computing without waiting: make each loop block or sleep, in every thread",
			     "keeps computing without waiting: end each turn with idle, or use --virtual");
	}
}
