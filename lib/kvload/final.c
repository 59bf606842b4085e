/*
 * final: the final reads of --exec, which show that the system has recovered and which changes it has kept.
 *
 * A queue is read by dequeues, and a lock by an attempt to acquire and release it.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/kvload/inside.h"

#include <stdio.h>

enum { FINAL_MS = 15000, UNLOCK_MS = 5000, FINAL_RETRY_MS = 200 };

/* Returns false if the time is up. */
static bool wait_until(struct load *l, uint64_t next_ns, uint64_t until_ns, const sigset_t *signals)
{
	while (l->now < next_ns && !load_stopped)
		adapter_await(l, next_ns, signals);
	return l->now < until_ns && !load_stopped;
}

static void perform(struct load *l, struct client *c, uint64_t until_ns, const sigset_t *signals)
{
	l->thinkers = 0;
	c->measured = false;
	operation_start(l, c);
	for (; c->state == CLIENT_ASKING && l->now < until_ns && !load_stopped; operation_turn(l))
		adapter_await(l, earlier(until_ns, operation_due(l)), signals);
}

/* Repeats the unlocks that had no result when the load ended.  Each runs to its end, so that its client can read afterwards. */
static void finish_unlocks(struct load *l, const sigset_t *signals)
{
	const uint64_t until_ns = l->now + UNLOCK_MS * LOAD_MS;

	for (struct client *c = l->client; c < l->client + l->options->clients; c++) {
		uint64_t next_ns = l->options->ops ? l->now : l->end_ns;

		for (; c->op.stage == LOCK_IN_DOUBT && wait_until(l, next_ns, until_ns, signals); next_ns = l->now + FINAL_RETRY_MS * LOAD_MS)
			perform(l, c, UINT64_MAX, signals);
	}
}

/* Reads the key or its list from `next_ns` on, until a read succeeds.  Each retry uses the next client and its server. */
static bool read_finally(struct load *l, uint32_t key, uint32_t list, uint64_t next_ns, const sigset_t *signals)
{
	uint64_t before = l->other_results, until_ns = next_ns + FINAL_MS * LOAD_MS;

	if (until_ns < l->now + l->options->timeout_ns)
		until_ns = l->now + l->options->timeout_ns;
	for (uint32_t i = 0; l->other_results == before; i = (i + 1) % l->options->clients) {
		if (!wait_until(l, next_ns, until_ns, signals))
			return false;
		workload_read(l->workload, &l->client[i].op, key, list);
		perform(l, &l->client[i], until_ns, signals);
		next_ns = l->now + FINAL_RETRY_MS * LOAD_MS;
	}
	return true;
}

/*
 * Reads until the key has nothing more to show.  A broken queue may never become empty, so a run dequeues at most one
 * element more than it has enqueued.  Runs that share a queue still drain it together.
 */
static bool read_key(struct load *l, uint32_t key, const sigset_t *signals)
{
	const struct workload_options *w = &l->options->workload;
	bool queue = workload_has_queues(w);
	uint64_t reads = queue ? l->enqueues + 1 : workload_lists(l->workload, key);

	for (uint64_t i = 0; i < reads; i++) {
		if (!read_finally(l, key, (uint32_t)i, key || i || l->options->ops ? l->now : l->end_ns, signals))
			return false;
		if (queue && !l->occupied)
			break;
	}
	if (w->weight[WORKLOAD_LOCK] && l->occupied)
		warn("'%s': lock %ju is still held after the load", l->options->exec, (uintmax_t)key);
	return true;
}

static bool has_writes(const struct workload_options *w)
{
	return w->weight[WORKLOAD_WRITE] || w->weight[WORKLOAD_CAS] || w->weight[WORKLOAD_ADD] ||
	       w->weight[WORKLOAD_APPEND] || w->weight[WORKLOAD_ENQUEUE];
}

const char *final_reads(struct load *l, const sigset_t *signals)
{
	static char trouble[160];
	const struct workload_options *w = &l->options->workload;
	const char *why = NULL;

	if (has_writes(w) && !l->writes)
		why = "no write succeeded, so the run proves nothing";
	if (w->weight[WORKLOAD_LOCK] && !l->writes)
		why = "no lock was acquired, so the run proves nothing";
	if (!why)
		finish_unlocks(l, signals);
	for (uint32_t key = 0; key < w->keys && !why; key++)
		if (!read_key(l, key, signals))
			why = "the system did not recover: no final read succeeded within 15 s";
	snprintf(trouble, sizeof(trouble), "%s%s%s", why ? why : "", l->failure ? "; the adapter last " : "",
		 l->failure ? l->failure : "");
	return why && !load_stopped ? trouble : NULL;
}
