/* identify_sample: see identify_sample.h */
#include "cmd/hashring/identify/identify_sample.h"

#include <math.h>
#include <string.h>

#include "lib/core/ring/hash.h"
#include "cmd/hashring/input/flow.h"

static const double SIGNIFICANCE = 0.001;

void sample_add(struct sample *s, struct ring_key key, uint32_t owner, uint64_t line)
{
	static const uint8_t no_secret[16];
	const uint64_t hash = siphash(no_secret, key.p, key.len);
	const uint32_t earlier = numbering_find(&s->seen, hash);
	uint8_t *copy;

	if (earlier != INDEX_NONE && s->owner[earlier] != owner && !s->conflict[0] && key.len) {
		s->conflict[0] = s->line[earlier];
		s->conflict[1] = line;
	}
	if (earlier != INDEX_NONE || s->n == SAMPLE_KEYS_MAX || s->bytes >= SAMPLE_BYTES_MAX)
		return;
	if (!MEMORY_NEW(&s->memory, copy, key.len + FLOW_SLACK) || numbering_add(&s->seen, &s->memory, hash) == INDEX_NONE)
		die_of_memory(key.len + FLOW_SLACK);
	s->key[s->n] = (struct ring_key){ memcpy(copy, key.p, key.len), key.len };
	s->owner[s->n] = owner;
	s->line[s->n] = line;
	s->n++;
	s->bytes += key.len;
}

void sample_release(struct sample *s)
{
	memory_release(&s->memory);
}

/* A layout may follow the weights or ignore them, so each owner gets the greater of the two probabilities. */
struct chance sample_chance(const struct sample *s, const struct nodes *nodes)
{
	const double weight = (double)nodes_weight(nodes);
	struct chance chance = {};
	uint32_t live = 0;

	for (uint32_t i = 0; i < nodes->n; i++)
		live += nodes->at[i].weight > 0;
	for (uint32_t i = 0; i < s->n; i++) {
		double probability = fmax(nodes->at[s->owner[i]].weight / weight, 1.0 / live);

		chance.fraction += probability / s->n;
		chance.log_all += log(probability);
	}
	return chance;
}

bool chance_ruled_out(struct chance chance, double log_attempts)
{
	return chance.log_all + log_attempts < log(SIGNIFICANCE);
}
