/*
 * ending: what follows the load.  A run of --exec has final reads.  A strict run has final reads at every node, and then
 * probes, which are writes that show whether the system accepts changes again.
 *
 * No probe starts before all reads have ended, because a write can repair a replica that has diverged.  A standby may
 * refuse every probe.  So a run has a gap only if no probe succeeds, or if a node accepts one probe and then keeps failing.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "cmd/kvload/inside.h"
#include "lib/format/phrases.h"

#include <stdio.h>
#include <stdlib.h>

enum {
	LANE_KEYS = 100, LANES_MAX = 64,        /* a node gets one client per LANE_KEYS keys */
	PROBE_MS = 3000, PROBE_ATTEMPTS = 5,    /* the least for a node that refuses its probes */
	SUSPECT_FAILURES = 8,           /* of the last writes: the load's own keys may be what refuses them */
	STUCK_MS = 7000,                /* without a result, after an earlier probe has succeeded */
};

/* The probes of one node or adapter. */
struct prober {
	struct client *client;
	uint32_t attempts, successes;
	uint64_t retry_ns;
	bool unserved;                  /* its final reads were given up */
	bool probing, done;
};

struct probing {
	struct load *load;
	struct prober *prober;
	size_t count;
	uint64_t brief_ns, limit_ns;    /* the end of the attempts once a probe has succeeded, and in any case */
	bool succeeded;
};

/* --- Probes --- */

static uint64_t deadline_ns(const struct probing *all, const struct prober *p)
{
	return all->succeeded && !p->successes && (p->unserved || p->attempts > PROBE_ATTEMPTS) ? all->brief_ns : all->limit_ns;
}

static void start_probe(struct load *l, struct prober *p)
{
	const bool has_suspect = l->failed_writes >= SUSPECT_FAILURES;

	p->probing = workload_probe(l->workload, &p->client->op, p->successes, has_suspect ? &l->failed_key : nullptr);
	p->done = !p->probing;
	p->attempts++;
	if (p->probing)
		operation_start_unmeasured(l, p->client);
}

/* Starts the probes that are due.  Returns the time of the next step, or LOAD_NEVER at the end. */
static uint64_t step(struct probing *all)
{
	struct load *l = all->load;
	uint64_t due_ns = LOAD_NEVER;

	for (struct prober *p = all->prober; p < all->prober + all->count; p++) {
		if (!p->probing || client_is_busy(p->client))
			continue;
		p->probing = false;
		p->successes += !p->client->failing;
		p->retry_ns = l->now + (p->client->failing ? FINAL_RETRY_MS * LOAD_MS : 0);
		all->succeeded |= p->successes > 0;
	}
	for (struct prober *p = all->prober; p < all->prober + all->count; p++) {
		if (p->done || l->now >= deadline_ns(all, p))
			continue;
		if (!p->probing && l->now >= p->retry_ns)
			start_probe(l, p);
		if (!p->done)
			due_ns = earlier(due_ns, p->probing ? deadline_ns(all, p) : earlier(p->retry_ns, deadline_ns(all, p)));
	}
	return due_ns;
}

/* A slow node may only have run out of time. */
static bool is_failing(const struct load *l, const struct prober *p)
{
	return !p->successes || p->client->failing || l->now >= p->retry_ns + STUCK_MS * LOAD_MS;
}

static void warn_refused(const struct probing *all)
{
	const struct load *l = all->load;

	if (!all->succeeded) {
		warn("no write succeeded after the load, so the system has not recovered; read the servers' logs, or wait "
		     "longer with --recovery");
		if (l->options->exec && all->prober->client->op.key == WORKLOAD_PROBE_KEY)
			warn("'%s': the probes write to key %d and above: does the adapter accept such keys?", l->options->exec, WORKLOAD_PROBE_KEY);
		return;
	}
	for (const struct prober *p = all->prober; p < all->prober + all->count; p++) {
		if (p->done || p->unserved)
			continue;
		if (!is_failing(l, p)) {
			warn("the time ran out after %ju probes of a node; wait longer with --recovery", (uintmax_t)p->successes);
			continue;
		}
		l->result->has_gap |= p->successes > 0;
		if (p->successes)
			warn("the probe '%s' of key %ju kept failing, although other probes succeeded; read the servers' logs",
			     workload_kind_name[p->client->op.kind], (uintmax_t)p->client->op.key);
		else if (l->lanes)
			warn("node '%s' accepted no write after the load, which is correct only for a standby",
			     l->dest[p->client->dest].node);
		else
			warn("'%s': client %ju completed no write after the load, which is correct only if its server is "
			     "a standby", l->options->exec, (uintmax_t)client_number(l, p->client));
	}
}

/* `start_ns` is the end of the load. */
static void probe(struct load *l, uint64_t start_ns, const sigset_t *signals)
{
	const uint64_t patience_ns = latest(FINAL_MS * LOAD_MS, l->options->recovery_ns);
	const uint32_t lanes = l->lanes ? l->lanes : 1;
	struct probing all = { .load = l, .count = l->options->clients / lanes, .brief_ns = l->now + PROBE_MS * LOAD_MS };

	if (!workload_probe(l->workload, &l->finder->op, 0, nullptr))
		return;
	all.limit_ns = latest(earlier(l->now, start_ns + patience_ns) + patience_ns, all.brief_ns);
	all.prober = must_calloc(all.count, sizeof(*all.prober));
	for (uint32_t i = 0; i < l->options->clients; i++) {
		all.prober[i / lanes].client = &l->client[i];
		all.prober[i / lanes].unserved |= l->client[i].failing;
	}
	l->phase = PHASE_PROBE;
	for (uint64_t due_ns; !load_is_broken_off(l) && (due_ns = step(&all)) != LOAD_NEVER;)
		final_await(l, due_ns, signals);
	if (!load_is_broken_off(l))
		warn_refused(&all);
	l->result->has_gap |= !all.succeeded;
	free(all.prober);
}

/* --- The whole --- */

static bool has_writes(const struct workload_options *w)
{
	return w->weight[WORKLOAD_WRITE] || w->weight[WORKLOAD_CAS] || w->weight[WORKLOAD_ADD] ||
	       w->weight[WORKLOAD_APPEND] || w->weight[WORKLOAD_ENQUEUE] || w->weight[WORKLOAD_PUBLISH];
}

static bool uses_keys(const struct workload_options *w)
{
	for (enum workload_kind kind = 0; kind < WORKLOAD_KINDS; kind++)
		if (w->weight[kind] && kind != WORKLOAD_ADMIN)
			return true;
	return false;
}

static const char *end_adapters(struct load *l, const sigset_t *signals)
{
	static char trouble[160];
	const struct workload_options *w = &l->options->workload;
	const uint64_t start_ns = l->now;
	const char *why = nullptr;

	if (has_writes(w) && !l->writes)
		why = PHRASE_NO_WRITE ", so the run proves nothing";
	if (w->weight[WORKLOAD_LOCK] && !l->writes)
		why = "no lock was acquired, so the run proves nothing";
	if (!why && uses_keys(w) && !final_reads(l, signals))
		why = "the system did not recover: no final read succeeded within 15 s";
	if (!why && l->cursors && !l->has_events && !load_stopped)
		warn("'%s': no poll returned an event, so the run proves little", l->options->exec);
	if (!why && l->options->strict)
		probe(l, start_ns, signals);
	snprintf(trouble, sizeof(trouble), "%s%s%s", why ? why : "", l->failure ? "; the adapter last " : "",
		 l->failure ? l->failure : "");
	return why && !load_stopped ? trouble : nullptr;
}

static void end_at_nodes(struct load *l, const sigset_t *signals)
{
	const uint64_t start_ns = l->now, lanes = (l->options->workload.keys + LANE_KEYS - 1) / LANE_KEYS;

	if (!load_is_broken_off(l)) {
		members_assign(l, (uint32_t)earlier(lanes, LANES_MAX), signals);
		final_reads(l, signals);
		probe(l, start_ns, signals);
	}
	if (load_is_broken_off(l) && !load_stopped) {
		warn("the final reads and probes are incomplete: %s", l->trouble ? l->trouble : "the input ended");
		l->result->has_gap = true;
	}
}

const char *ending_run(struct load *l, const sigset_t *signals)
{
	l->over = true;
	if (l->options->strict)
		l->phase = PHASE_FINAL;
	if (l->options->exec)
		return end_adapters(l, signals);
	end_at_nodes(l, signals);
	return nullptr;
}
