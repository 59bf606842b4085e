/* scheduler: see scheduler.h */
#include "cmd/netfault/realtime/scheduler.h"
#include "cmd/netfault/realtime/port/backpressure.h"

#include <errno.h>
#include <string.h>
#include <sys/timerfd.h>
#include <unistd.h>

enum {
	FLUSH_MS = 1000,                /* between flushes of the trace */
	EVENTS_MAX = 256,               /* per turn, in addition to the messages in flight */
	FAULT_STEPS_MAX = 32,           /* per turn */
	FAULT_LAG_NS = 1000000000,      /* other events do not wait for a backlog of faults that is older */
};

static void on_due(void *owner)
{
	struct scheduler *s = owner;
	uint64_t times;

	/* scheduler_turn runs the events at the end of the turn. */
	if (read(s->due->fd, &times, sizeof(times)) == sizeof(times))
		s->due_ns = FAULT_NEVER;
}

/* Wakes the loop no later than `ns`. An earlier timer stays set, because an extra wake-up is harmless. */
static void wake_at(struct scheduler *s, uint64_t ns)
{
	uint64_t at = ns < FAULT_NEVER - s->run->started_ns ? s->run->started_ns + ns : FAULT_NEVER;
	struct itimerspec when = { .it_value = { (time_t)(at / 1000000000), (long)(at % 1000000000) } };

	if (ns >= s->due_ns)
		return;
	if (timerfd_settime(s->due->fd, TFD_TIMER_ABSTIME, &when, nullptr))
		die(EXIT_SYSTEM, "cannot set a timer: %s", strerror(errno));
	s->due_ns = ns;
}

static void arrive(struct scheduler *s)
{
	struct traffic *t = s->cluster->network.traffic;
	bool of_clients = traffic_clients_under_way(t);

	router_arrival(&s->cluster->router);
	/* A client whose input has ended may have been waiting for this last message. */
	if (of_clients && !traffic_clients_under_way(t))
		ports_touch_clients(s->ports);
}

/* A filter drops nothing: messages that are due stay in flight while stdout is full. */
static bool can_deliver(const struct scheduler *s)
{
	struct port *out = s->ports->stdio;

	if (!s->cluster->router.filter.end || !out)
		return true;
	if (out->queue.len > s->ports->hold_bytes && !out->full)
		port_flush(out, false);
	return out->queue.len <= s->ports->hold_bytes;
}

/* Returns the time of the next event that is not a fault. */
static uint64_t next_other(const struct scheduler *s)
{
	uint64_t arrival = can_deliver(s) ? traffic_next(s->cluster->network.traffic) : FAULT_NEVER;

	return least(least(s->until_ns, cluster_deadline(s->cluster)), arrival);
}

/* Runs the next event. Returns false if none can run in this turn. `clock` caches the time. */
static bool run_next(struct scheduler *s, uint64_t *clock)
{
	uint64_t fault = faults_deadline(&s->cluster->faults), next;

	if (!s->cluster->faults.steps_left && fault < *clock && *clock - fault > FAULT_LAG_NS)
		fault = FAULT_NEVER;
	next = least(fault, next_other(s));
	if (next == FAULT_NEVER)
		return false;
	if (next > *clock)
		*clock = monotonic_ns() - s->run->started_ns;
	if (next > *clock || (next == fault && !s->cluster->faults.steps_left))
		return false;
	run_advance(s->run, next);
	if (next == fault) {
		faults_apply_due(&s->cluster->faults);
	} else if (next == cluster_deadline(s->cluster)) {
		cluster_turn(s->cluster);
	} else if (next == s->until_ns) {
		s->until_ns = FAULT_NEVER;
		run_end(s->run);
	} else {
		arrive(s);
	}
	return true;
}

void scheduler_turn(struct scheduler *s)
{
	uint64_t clock = 0;

	if (!s->due)
		return;                 /* the run is ending before it started */
	s->cluster->faults.steps_left = FAULT_STEPS_MAX;
	for (size_t left = s->cluster->network.traffic->queue.count + EVENTS_MAX; left; left--)
		if (!run_next(s, &clock))
			break;
	backpressure_relax_crowd(s->ports);
	wake_at(s, least(faults_deadline(&s->cluster->faults), next_other(s)));
}

static void on_flush(void *owner)
{
	struct scheduler *s = owner;

	network_flush(&s->cluster->network);
}

void scheduler_start(struct scheduler *s, struct cluster *cluster, struct ports *ports)
{
	int fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);

	if (fd < 0)
		die(EXIT_SYSTEM, "cannot make a timer: %s", strerror(errno));
	*s = (struct scheduler){ .run = cluster->run, .cluster = cluster, .ports = ports };
	s->due = watch_new(s->ports->loop, fd, on_due, s);
	watch_for(s->due, UV_READABLE);
	s->due_ns = FAULT_NEVER;
	s->until_ns = s->run->options->until_ns;
	s->run->started_ns = monotonic_ns();
	if (s->cluster->network.trace)
		timer_set(&s->flush, s->ports->loop, FLUSH_MS, true, on_flush, s);
}

void scheduler_stop(struct scheduler *s)
{
	watch_free(&s->due);
	timer_free(&s->flush);
}
