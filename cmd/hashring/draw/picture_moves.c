/*
 * picture_moves: estimates which fraction of the keys moves between which nodes, from a fixed number of samples.
 *
 * If both fleets put a key at the same place of the circle, the samples are places, one from each equal part of it.
 * Otherwise, as when a modulo or the hash function changes, the samples are random keys.
 */
#include "cmd/hashring/draw/picture.h"

#include <stdlib.h>

#include "lib/base/err.h"

enum { BATCH = 256, KEY_BYTES = sizeof "255.255.255.255" };

struct move {
	uint32_t row[2];
};

/*
 * Takes fewer samples if a lookup visits every node, as in rendezvous hashing.  A visit costs about 30 times as much if it
 * hashes the key again with the node's name.
 */
static unsigned sample_bits(const struct picture *p)
{
	const struct ring *was = p->fleet[WAS]->ring, *is = p->fleet[IS]->ring;
	const uint64_t visits_max = UINT64_C(1) << (ring_hashes_alike(was, is) ? 30 : 25);
	unsigned bits = p->comparable ? 20 : 18;
	struct ring_why why;

	ring_explain(is, 0, &why);
	if (why.has_point || why.has_slot)
		return bits;
	while (1U << bits > BATCH && (uint64_t)p->rows << bits > visits_max)
		bits--;
	return bits;
}

static void sample_places(const struct picture *p, uint32_t first, unsigned bits, struct move move[BATCH])
{
	for (uint32_t i = 0; i < BATCH; i++) {
		uint64_t place = picture_place(first + i, bits);

		move[i] = (struct move){ { picture_row_at(p, WAS, place), picture_row_at(p, IS, place) } };
	}
}

/* The keys are IPv4 addresses, because some configurations accept no other keys. */
static void sample_keys(const struct picture *p, uint32_t first, struct move move[BATCH])
{
	char text[BATCH][KEY_BYTES];
	struct ring_key key[BATCH];
	uint64_t hash[BATCH];
	uint32_t owner[BATCH];

	for (uint32_t i = 0; i < BATCH; i++) {
		uint32_t x = (uint32_t)picture_place(first + i, 32);
		int len = snprintf(text[i], KEY_BYTES, "%u.%u.%u.%u", x >> 24, x >> 16 & 255, x >> 8 & 255, x & 255);

		key[i] = (struct ring_key){ (const uint8_t *)text[i], (size_t)len };
	}
	for (int t = WAS; t <= IS; t++) {
		ring_hash(p->fleet[t]->ring, key, BATCH, hash);
		ring_owner(p->fleet[t]->ring, hash, BATCH, owner);
		for (uint32_t i = 0; i < BATCH; i++)
			move[i].row[t] = t == WAS ? p->was_row[owner[i]] : owner[i];
	}
}

/* Returns the number of samples that change their owner, and stores those. */
static uint32_t find_moves(struct picture *p, unsigned bits, struct move *moves)
{
	uint32_t n = 0;

	for (uint32_t done = 0; done < p->samples; done += BATCH) {
		struct move batch[BATCH];

		if (p->comparable)
			sample_places(p, done, bits, batch);
		else
			sample_keys(p, done, batch);
		for (uint32_t i = 0; i < BATCH; i++)
			if (batch[i].row[WAS] != batch[i].row[IS])
				moves[n++] = batch[i];
	}
	return n;
}

/* Lists the rows with the greatest counts.  If there are too many, the last party stands for the rest. */
static void choose_parties(struct side *side, uint32_t *count, uint32_t rows)
{
	uint32_t involved = 0;

	for (uint32_t i = 0; i < rows; i++)
		involved += count[i] > 0;
	side->n = involved < PARTIES_MAX ? involved : PARTIES_MAX;
	side->others = involved > PARTIES_MAX ? involved - (PARTIES_MAX - 1) : 0;
	for (uint32_t k = 0; k < side->n; k++) {
		uint32_t best = 0;

		for (uint32_t i = 1; i < rows; i++)
			if (count[i] > count[best])
				best = i;
		count[best] = 0;
		side->row[k] = side->others && k == side->n - 1 ? RING_NONE : best;
	}
}

static uint32_t party_of(const struct side *side, uint32_t row)
{
	uint32_t k = 0;

	while (k < side->n - 1 && side->row[k] != row)
		k++;
	return k;
}

/* A move is excess if its source lost no weight and its destination gained none. */
static bool is_excess(const struct picture *p, const struct row *from, const struct row *to)
{
	if (p->by_slots)
		return from->share[IS] >= from->share[WAS] && to->share[IS] <= to->share[WAS];
	return from->weight[IS] >= from->weight[WAS] && to->weight[IS] <= to->weight[WAS];
}

static void add_move(struct picture *p, const struct move *move)
{
	const double one = 1.0 / p->samples;
	uint32_t from = party_of(&p->side[WAS], move->row[WAS]), to = party_of(&p->side[IS], move->row[IS]);

	p->moved += one;
	p->side[WAS].total[from] += one;
	p->side[IS].total[to] += one;
	p->transfer[from][to].moved += one;
	if (is_excess(p, &p->row[move->row[WAS]], &p->row[move->row[IS]])) {
		p->excess += one;
		p->transfer[from][to].excess += one;
	}
}

void picture_count_moves(struct picture *p)
{
	const unsigned bits = sample_bits(p);
	struct move *moves = must_calloc((size_t)1 << bits, sizeof *moves);
	uint32_t n;

	p->samples = UINT32_C(1) << bits;
	n = find_moves(p, bits, moves);
	for (int t = WAS; t <= IS; t++) {
		uint32_t *count = must_calloc(p->rows, sizeof *count);

		for (uint32_t i = 0; i < n; i++)
			count[moves[i].row[t]]++;
		choose_parties(&p->side[t], count, p->rows);
		free(count);
	}
	for (uint32_t i = 0; i < n; i++)
		add_move(p, &moves[i]);
	free(moves);
}
