/*
 * scheduler: the real-time scheduler for message arrivals, the starts and ends of faults, and the end of the run.
 *
 * Due events run in time order at the end of each turn of the loop. One timerfd wakes the loop for the next event,
 * because libuv's timers have only millisecond resolution.
 *
 * Events can become due faster than they run. Each turn therefore runs a bounded number of them, and leaves the rest to
 * the next turn. The loop handles requests and signals in between.
 */
#include "lib/base/clock.h"
#include "lib/netfault/realtime/inside.h"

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
	struct net *n = owner;
	uint64_t times;

	/* net_scheduler_turn runs the events at the end of the turn. */
	if (read(n->due->fd, &times, sizeof(times)) == sizeof(times))
		n->due_ns = FAULT_NEVER;
}

/* Wakes the loop no later than `ns`. An earlier timer stays set, because an extra wake-up is harmless. */
static void wake_at(struct net *n, uint64_t ns)
{
	uint64_t at = ns < FAULT_NEVER - n->run.started_ns ? n->run.started_ns + ns : FAULT_NEVER;
	struct itimerspec when = { .it_value = { (time_t)(at / 1000000000), (long)(at % 1000000000) } };

	if (ns >= n->due_ns)
		return;
	if (timerfd_settime(n->due->fd, TFD_TIMER_ABSTIME, &when, NULL))
		die(EXIT_SYSTEM, "cannot set a timer: %s", strerror(errno));
	n->due_ns = ns;
}

/* Resumes reading from clients once the congestion has cleared. */
static void resume_clients(struct net *n)
{
	if (!n->crowded || n->cluster.network.traffic->bytes > n->crowd_bytes / 2)
		return;
	n->crowded = false;
	for (struct port *p = n->clients; p; p = p->next)
		if (p->in)
			watch_for(p->in, UV_READABLE);
}

static void arrive(struct net *n)
{
	struct traffic *t = n->cluster.network.traffic;
	bool of_clients = traffic_clients_under_way(t);

	router_arrival(&n->cluster.router);
	/* A client whose input has ended may have been waiting for this last message. */
	if (of_clients && !traffic_clients_under_way(t))
		for (struct port *p = n->clients; p; p = p->next)
			port_touch(p);
}

/* A wire drops nothing: messages that are due stay in flight while stdout is full. */
static bool can_deliver(const struct net *n)
{
	if (!n->cluster.router.filter.end || !n->own)
		return true;
	if (n->own->queue.len > n->hold_bytes && !n->own->full)
		port_flush(n->own, false);
	return n->own->queue.len <= n->hold_bytes;
}

/* Returns the time of the next event that is not a fault. */
static uint64_t next_other(const struct net *n)
{
	uint64_t arrival = can_deliver(n) ? traffic_next(n->cluster.network.traffic) : FAULT_NEVER;

	return least(least(n->until_ns, cluster_deadline(&n->cluster)), arrival);
}

/* Runs the next event. Returns false if none can run in this turn. `clock` caches the time. */
static bool run_next(struct net *n, uint64_t *clock)
{
	uint64_t fault = faults_deadline(&n->cluster.faults), next;

	if (!n->cluster.faults.steps_left && fault < *clock && *clock - fault > FAULT_LAG_NS)
		fault = FAULT_NEVER;
	next = least(fault, next_other(n));
	if (next == FAULT_NEVER)
		return false;
	if (next > *clock)
		*clock = monotonic_ns() - n->run.started_ns;
	if (next > *clock || (next == fault && !n->cluster.faults.steps_left))
		return false;
	n->run.now_ns = later(n->run.now_ns, next);
	if (next == fault) {
		faults_apply_due(&n->cluster.faults);
	} else if (next == cluster_deadline(&n->cluster)) {
		cluster_turn(&n->cluster);
	} else if (next == n->until_ns) {
		n->until_ns = FAULT_NEVER;
		run_end(&n->run);
	} else {
		arrive(n);
	}
	return true;
}

void net_scheduler_turn(struct net *n)
{
	uint64_t clock = 0;

	if (!n->due)
		return;                 /* the run is ending before it started */
	n->cluster.faults.steps_left = FAULT_STEPS_MAX;
	for (size_t left = n->cluster.network.traffic->queue.count + EVENTS_MAX; left; left--)
		if (!run_next(n, &clock))
			break;
	resume_clients(n);
	wake_at(n, least(faults_deadline(&n->cluster.faults), next_other(n)));
}

static void on_flush(void *owner)
{
	struct net *n = owner;

	network_flush(&n->cluster.network);
}

void net_scheduler_start(struct net *n)
{
	int fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);

	if (fd < 0)
		die(EXIT_SYSTEM, "cannot make a timer: %s", strerror(errno));
	n->due = watch_new(&n->loop, fd, on_due, n);
	watch_for(n->due, UV_READABLE);
	n->due_ns = FAULT_NEVER;
	n->until_ns = n->options->until_ns;
	n->run.started_ns = monotonic_ns();
	if (n->cluster.network.trace)
		timer_set(&n->flush, &n->loop, FLUSH_MS, true, on_flush, n);
}

void net_scheduler_stop(struct net *n)
{
	watch_free(&n->due);
	timer_free(&n->flush);
}
