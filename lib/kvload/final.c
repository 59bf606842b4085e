/*
 * final: the final reads of --exec, which show that the system has recovered and which changes it has kept.
 *
 * A queue is read by dequeues, and a lock by an attempt to acquire and release it.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/kvload/inside.h"

#include <stdio.h>

enum { FINAL_MS = 15000, FINAL_RETRY_MS = 200 };

/* Reads the key or its list from `next_ns` on, until a read succeeds.  Each retry uses the next client and its server. */
static bool read_finally(struct load *l, uint32_t key, uint32_t list, uint64_t next_ns, const sigset_t *signals)
{
	uint64_t before = l->succeeded[true], until_ns = next_ns + FINAL_MS * LOAD_MS;

	if (until_ns < l->now + l->options->timeout_ns)
		until_ns = l->now + l->options->timeout_ns;
	for (uint32_t i = 0; l->succeeded[true] == before; i = (i + 1) % l->options->clients) {
		while (l->now < next_ns && !load_stopped)
			adapter_await(l, next_ns, signals);
		if (l->now >= until_ns || load_stopped)
			return false;
		l->thinkers = 0;
		workload_read(l->workload, &l->client[i].op, key, list);
		l->client[i].measured = false;
		operation_start(l, &l->client[i]);
		for (; l->client[i].state == CLIENT_ASKING && l->now < until_ns && !load_stopped; operation_turn(l))
			adapter_await(l, earlier(until_ns, operation_due(l)), signals);
		next_ns = l->now + FINAL_RETRY_MS * LOAD_MS;
	}
	return true;
}

static bool has_changes(const struct workload_options *w)
{
	return w->weight[WORKLOAD_WRITE] || w->weight[WORKLOAD_CAS] || w->weight[WORKLOAD_ADD] || w->weight[WORKLOAD_APPEND];
}

const char *final_reads(struct load *l, const sigset_t *signals)
{
	static char trouble[160];
	const struct workload_options *w = &l->options->workload;
	const char *why = NULL;

	if (has_changes(w) && !l->succeeded[false])
		why = "no write succeeded, so the run proves nothing";
	for (uint32_t key = 0; key < w->keys && !why; key++)
		for (uint32_t list = 0; list < workload_lists(l->workload, key) && !why; list++)
			if (!read_finally(l, key, list, key || list || l->options->ops ? l->now : l->end_ns, signals))
				why = "the system did not recover: no final read succeeded within 15 s";
	snprintf(trouble, sizeof(trouble), "%s%s%s", why ? why : "", l->failure ? "; the adapter last " : "",
		 l->failure ? l->failure : "");
	return why && !load_stopped ? trouble : NULL;
}
