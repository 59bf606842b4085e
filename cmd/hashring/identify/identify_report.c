/* identify_report: see identify_report.h */
#include "cmd/hashring/identify/identify_report.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "cmd/hashring/input/flow.h"
#include "cmd/hashring/identify/identify_hint.h"
#include "cmd/hashring/input/flow_io.h"

enum { MILLION = 1000000, DEVIATIONS = 5, PROBES = 1 << 14 };

static const char *name_of(const struct score *s)
{
	return ring_algo_name(s->trial->state.algo);
}

static int best_first(const void *left, const void *right)
{
	const struct score *a = left, *b = right;

	if (a->explained != b->explained)
		return a->explained > b->explained ? -1 : 1;
	return (a->rank > b->rank) - (a->rank < b->rank);
}

static bool beats_chance(const struct evidence *e, struct chance chance, const struct score *s)
{
	double deviation;

	if (!e->sample.n)
		return false;
	deviation = sqrt(fmax(chance.fraction * (1 - chance.fraction), 0) / e->sample.n);
	return (double)s->explained > (chance.fraction + DEVIATIONS * deviation) * (double)(e->keys - e->unknown);
}

/* The fraction is rounded down, so that 1.000000 means all keys. */
static void print_score(const struct evidence *e, const struct score *s, bool json, char end)
{
	const unsigned millionths = (unsigned)((unsigned __int128)s->explained * MILLION / e->keys);
	char line[200];
	int len;

	if (json)
		len = snprintf(line, sizeof line,
			       "{\"algorithm\":\"%s\",\"fraction\":%u.%06u,\"explained\":%" PRIu64 ",\"keys\":%" PRIu64 "}%c",
			       name_of(s), millionths / MILLION, millionths % MILLION, s->explained, e->keys, end);
	else
		len = snprintf(line, sizeof line, "%s\t%u.%06u\t%" PRIu64 "/%" PRIu64 "%c", name_of(s), millionths / MILLION,
			       millionths % MILLION, s->explained, e->keys, end);
	flow_print(line, (size_t)len);
}

/* Estimates, from generated keys, the fraction of all keys to which two layouts give different owners. */
static double difference(const struct trial *a, const struct trial *b)
{
	char text[FLOW_BATCH][32 + FLOW_SLACK] = {};
	struct ring_key key[FLOW_BATCH];
	uint32_t owner[FLOW_BATCH];
	size_t same = 0;

	for (unsigned probe = 0; probe < PROBES; probe += FLOW_BATCH) {
		for (unsigned i = 0; i < FLOW_BATCH; i++) {
			int len = snprintf(text[i], sizeof text[i], "%" PRIx64, splitmix_mix(probe + i));

			key[i] = (struct ring_key){ (const uint8_t *)text[i], (size_t)len };
		}
		trial_owners(a, key, FLOW_BATCH, owner);
		same += trial_explained(b, key, owner, FLOW_BATCH);
	}
	return 1 - (double)same / PROBES;
}

/* Several layouts can explain all keys because they are equivalent for these nodes, or because the keys are too few. */
static void warn_of_ties(const struct evidence *e)
{
	const struct score *best = e->score;
	uint32_t tied = 1;

	for (; tied < e->scores && e->score[tied].explained == e->keys; tied++) {
		double differ = difference(best->trial, e->score[tied].trial);

		if (differ > 0) {
			warn("too few keys to distinguish %s from %s, which differ on about %.3g %% of all keys: "
			     "observe more keys", name_of(best), name_of(&e->score[tied]), 100 * differ);
			return;
		}
	}
	if (tied > 1)
		warn("%u layouts explain all keys; they appear to be equivalent for these nodes, but may differ for other nodes",
		     tied);
}

static void warn_if_inconclusive(const struct evidence *e, struct chance chance)
{
	if (chance.log_all == 0)
		warn("only one node has weight, so every layout explains all keys: list all nodes of the fleet");
	else if (!chance_ruled_out(chance, log(e->scores)))
		warn("too few keys to rule out chance: a wrong layout may explain %u distinct key%s; observe a few hundred",
		     e->sample.n, e->sample.n == 1 ? "" : "s");
	else
		warn_of_ties(e);
}

static size_t fewest_misses(const struct evidence *e)
{
	const struct sample *sample = &e->sample;
	size_t fewest = sample->n;

	for (uint32_t i = 0; i < e->scores; i++) {
		size_t misses = sample->n - trial_explained(e->score[i].trial, sample->key, sample->owner, sample->n);

		if (misses < fewest)
			fewest = misses;
	}
	return fewest;
}

static void warn_of_failure(const struct evidence *e, const struct ring_conf *ring, struct chance chance)
{
	const struct score *best = e->score;

	if (best->explained == e->keys - e->unknown) {
		warn("no layout explains all keys, because %" PRIu64 " of %" PRIu64 " have an owner that is not among the nodes",
		     e->unknown, e->keys);
		return;
	}
	if (beats_chance(e, chance, best))
		warn("no layout explains all keys: the best, %s, misses %" PRIu64 " of %" PRIu64, name_of(best),
		     e->keys - best->explained, e->keys);
	else
		warn("no layout explains all keys, and none is clearly better than chance, which explains about %.3g %%",
		     100 * chance.fraction);
	if (e->sample.conflict[0])
		warn("stdin:%" PRIu64 ": this key has another owner on line %" PRIu64 ": the fleet may have changed, "
		     "or its clients may use different layouts", e->sample.conflict[1], e->sample.conflict[0]);
	if (!identify_hint(&e->sample, e->nodes, ring, fewest_misses(e)))
		warn("hint: compare with the client's configuration: missing nodes, node order, names with or without port, "
		     "weights, a key prefix, a hash tag (--hash-tag)");
}

bool identify_report(struct evidence *e, const struct ring_conf *ring, bool json, char end)
{
	const struct chance chance = sample_chance(&e->sample, e->nodes);
	const struct score *best = e->score;

	qsort(e->score, e->scores, sizeof *e->score, best_first);
	for (const struct score *s = best; s < best + e->scores && s->explained; s++)
		if (s->explained == best->explained || beats_chance(e, chance, s))
			print_score(e, s, json, end);
	if (best->explained < e->keys) {
		warn_of_failure(e, ring, chance);
		return false;
	}
	warn_if_inconclusive(e, chance);
	return true;
}
