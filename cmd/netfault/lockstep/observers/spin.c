/* spin: see spin.h */
#include "cmd/netfault/lockstep/observers/spin.h"
#include "lib/base/clock.h"
#include "lib/base/cli/duration.h"
#include "cmd/netfault/kit/failure.h"
#include "cmd/netfault/maelstrom/maelstrom.h"
#include "cmd/netfault/sandbox/signals.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

enum {
	MS = 1000000, SLOTS = 1 << 16,
	REST_NS = 250000,               /* a shorter wait is part of a polling loop; a line of input excuses as much */
	WAKE_NS = 50000,                /* the polling that a wake-up in lockstep counts for */
	REPLY_MS = 100,                 /* the CPU time that a reply excuses: a saturated node never waits either */
	PROBE_TICKS = 10, PROBE_US = 40000, PROBE_HITS = 5, SLOW_EVENTS_PER_TICK = 200,
	POLLING_MS = 1000, ALL_POLLING_MS = 4000, LIMIT_MS = 30000, AGAIN_MS = 500,
};

static int shared;
static bool prints;                     /* no parent prints the hints */
static bool is_printed[SPIN_HINTS];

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
	for (off_t i = 0; i < SPIN_HINTS && prints; i++) {
		char text[SPIN_HINT_BYTES] = "";

		if (is_printed[i] || pread(shared, text, sizeof(text) - 1, i * SPIN_HINT_BYTES) <= 0 || !*text)
			continue;
		fputs(isatty(STDERR_FILENO) ? "\r\033[K" : "", stderr);         /* erases a progress line */
		warn("%s", text);
		is_printed[i] = true;
	}
}

void spin_hint(enum spin_hint which, const char text[static SPIN_HINT_BYTES])
{
	(void)!pwrite(shared, text, SPIN_HINT_BYTES, (off_t)which * SPIN_HINT_BYTES);
	spin_print();
}

static off_t slot(const struct processes *all, enum spin_limit which)
{
	const uint64_t index = all->cluster->network.seed % SLOTS * SPIN_LIMITS + which;

	return (off_t)SPIN_HINTS * SPIN_HINT_BYTES + (off_t)(index * sizeof(uint64_t));
}

uint64_t spin_limit(const struct processes *all, enum spin_limit which, uint64_t usual)
{
	uint64_t limit = 0;

	(void)!pread(shared, &limit, sizeof(limit), slot(all, which));
	return limit ? least(limit, usual) : usual;
}

void spin_lower_limit(const struct processes *all, enum spin_limit which, uint64_t limit)
{
	(void)!pwrite(shared, &limit, sizeof(limit), slot(all, which));
}

static void hint(struct spins *spins, const struct process *p, const char *under_virtual, const char *in_lockstep)
{
	char text[SPIN_HINT_BYTES] = "";

	if (spins->hinted)
		return;
	snprintf(text, sizeof(text), "%s %s", p->end->label, p->pipes.talk >= 0 ? under_virtual : in_lockstep);
	spin_hint(SPIN_HINT_PROCESS, text);
	spins->hinted = true;
}

void spin_idle(struct spins *spins, const struct process *p, const struct spin_turn *turn)
{
	struct spin *s = &spins->spin[p->index];
	const uint64_t most_ns = least(POLLING_MS, ALL_POLLING_MS / (p->member->initialized ? p->all->nodes : 1)) * MS;
	/* More than a slice passes only if simtime skips time for a thread that computes. */
	const uint64_t ran_ns = least(p->time.shown_ns - turn->from_ns, PROCESS_SLICE_NS);
	const uint64_t wait_ns = later(p->time.wake_shown_ns, p->time.shown_ns) - p->time.shown_ns;
	/* Only a reply excuses CPU time, or a loop that sends forever would never reach the limit. */
	const char *reply = p->run->options->virtual_time.hosts ? "\"data\":" : "in_reply_to";
	const bool replied = turn->printed && memmem(p->pipes.output.at, turn->printed, reply, strlen(reply));

	if (wait_ns) {
		spins->longest_ms = later(spins->longest_ms, s->used_ms);
		*s = (struct spin){ .polled_ns = s->polled_ns };
	}
	s->excused_ns += (turn->printed ? 0 : ran_ns) + (s->asked && replied ? REPLY_MS * MS : 0);
	s->asked = turn->got_line || (s->asked && !replied);
	s->polled_ns = wait_ns > REST_NS && !turn->polls ? 0 : s->polled_ns + (p->pipes.talk >= 0 ? ran_ns + wait_ns : WAKE_NS);
	s->polled_ns -= turn->got_line ? least(s->polled_ns, REST_NS) : 0;
	if (s->polled_ns > most_ns && p->run->options->virtual_time.look_ns < REST_NS / 2 && !spins->hinted)
		hint(spins, p, p->run->options->virtual_time.hosts ?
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
		ns += cpu_ns((pid_t)strtol(text, nullptr, 10));
	if (children)
		fclose(children);
	return ns;
}

void spins_probe(struct spins *spins, uint64_t events)
{
	const struct processes *all = spins->all;
	struct process *p = &all->process[spins->suspect % all->count];
	uint64_t ns;

	if (signals_ticks() < spins->probed_tick + PROBE_TICKS || all->run->options->virtual_time.simtime || spins->hinted)
		return;
	spins->probed_tick = signals_ticks();
	ns = p->pid && events / spins->probed_tick < SLOW_EVENTS_PER_TICK ? cpu_ns(p->pid) : 0;
	if (!ns || usleep(PROBE_US) || cpu_ns(p->pid) < ns + MS) {
		spins->hits -= spins->hits > 0;
		spins->suspect++;
	} else if (++spins->hits > PROBE_HITS) {
		hint(spins, p, "", "polls or computes between its turns, which is slow: block on stdin, in every thread");
	}
}

void spin_fail(const struct spins *spins, const struct process *p)
{
	struct processes *all = p->all;
	char at[DURATION_BYTES];

	spin_lower_limit(all, SPIN_LIMIT_CPU_MS, AGAIN_MS + 2 * spins->longest_ms);
	duration_write(at, all->run->now_ns / MS * MS);
	if (!all->run->quiet)
		failure_warn(p->end->role == ROUTER_NODE ? FAILURE_NODE : FAILURE_CLIENT, p->end->label,
			     "%s never stops computing at virtual time %s", p->end->label, at);
	if (all->run->options->cluster.workload)
		maelstrom_failed(all->run->options->cluster.workload, all->run->now_ns, p->end->name, "never stops computing");
	kill(-p->pid, SIGKILL);
	run_stop(all->run, EXIT_NO);
}

void spins_sample(struct spins *spins)
{
	const struct processes *all = spins->all;
	const char *given = getenv("FAULTLINE_COMPUTE_MS");
	uint64_t limit_ms = given ? strtoull(given, nullptr, 10) : 0, again_ms, all_ms = 0;

	limit_ms = limit_ms ? limit_ms : LIMIT_MS;
	again_ms = spin_limit(all, SPIN_LIMIT_CPU_MS, limit_ms);
	for (struct process *p = all->process; p < all->process + all->count && !all->run->over; p++) {
		struct spin *s = &spins->spin[p->index];
		const uint64_t ns = p->pid && s->busy ? cpu_ns(p->pid) : 0;

		s->from_ns = s->from_ns ? s->from_ns : ns;
		s->used_ms = (ns - least(ns, s->from_ns + s->excused_ns)) / MS;
		/* Nodes that spin take turns, so their times add up.  Nodes that are only starting do not count. */
		all_ms += p->member->initialized ? s->used_ms : 0;
		if (s->used_ms > again_ms)
			spin_fail(spins, p);
		else if (s->used_ms && later(s->used_ms, all_ms) > limit_ms / 6)
			hint(spins, p, "keeps computing without waiting: make each loop block or sleep, in every thread",
			     "keeps computing without waiting: end each turn with idle, or use --virtual");
	}
}

void spins_init(struct spins *spins, const struct processes *all)
{
	*spins = (struct spins){ .all = all, .spin = must_calloc(all->count, sizeof(*spins->spin)) };
}

void spins_release(struct spins *spins)
{
	free(spins->spin);
}
