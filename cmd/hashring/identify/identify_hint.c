/* identify_hint: see identify_hint.h */
#include "cmd/hashring/identify/identify_hint.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/hashring/route/emit.h"
#include "cmd/hashring/identify/identify_owner.h"
#include "cmd/hashring/input/progress.h"

enum { IMPROVEMENT = 10, ATTEMPTS = 200 /* about the layouts times the changes */ };

/* The nodes and the sample's keys after one change. */
struct variant {
	const struct sample *sample;
	struct trial_conf conf;
	struct ring_node *nodes;
	struct ring_key key[SAMPLE_KEYS_MAX];
	struct nodes names;                     /* owns the changed names */
	size_t misses;                          /* without the change */
};

/* Each change returns false if it changed nothing. */
typedef bool change_fn(struct variant *);

static struct wire_text host_of(const struct ring_node *node)
{
	return owners_host((struct wire_text){ node->name, node->name_len });
}

static bool remove_ports(struct variant *v)
{
	bool changed = false;

	for (struct ring_node *node = v->nodes; node < v->nodes + v->conf.n; node++) {
		uint16_t len = (uint16_t)host_of(node).len;

		changed |= len < node->name_len;
		node->name_len = len;
	}
	return changed;
}

static bool add_ports(struct variant *v)
{
	const size_t port_len = sizeof MEMCACHED_PORT - 1;
	bool changed = false;

	for (struct ring_node *node = v->nodes; node < v->nodes + v->conf.n; node++) {
		char *name;

		if (host_of(node).len < node->name_len || *node->name == '/')
			continue;
		name = nodes_room(&v->names, node->name_len + port_len);
		memcpy(mempcpy(name, node->name, node->name_len), MEMCACHED_PORT, port_len);
		node->name = name;
		node->name_len = (uint16_t)(node->name_len + port_len);
		changed = true;
	}
	return changed;
}

static bool remove_weights(struct variant *v)
{
	bool changed = false;

	for (struct ring_node *node = v->nodes; node < v->nodes + v->conf.n; node++) {
		changed |= node->weight != 1;
		node->weight = 1;
	}
	return changed;
}

static bool remove_idle_nodes(struct variant *v)
{
	bool *busy = must_calloc(v->conf.n, sizeof *busy), changed = false;

	for (uint32_t i = 0; i < v->sample->n; i++)
		busy[v->sample->owner[i]] = true;
	for (uint32_t i = 0; i < v->conf.n; i++) {
		if (busy[i] || !v->nodes[i].weight)
			continue;
		v->nodes[i].weight = 0;
		changed = true;
	}
	free(busy);
	return changed;
}

static bool apply_hash_tags(struct variant *v)
{
	bool changed = false;

	for (uint32_t i = 0; i < v->sample->n; i++) {
		v->key[i] = keys_tag(v->key[i]);
		changed |= v->key[i].len != v->sample->key[i].len;
	}
	return changed;
}

/* A dump of a server shows the client's namespace before each key, but libmemcached does not hash it by default. */
static bool remove_prefixes(struct variant *v)
{
	for (struct ring_key *key = v->key; key < v->key + v->sample->n; key++) {
		const uint8_t *colon = memchr(key->p, ':', key->len);

		if (!colon)
			return false;
		*key = (struct ring_key){ colon + 1, key->len - (size_t)(colon + 1 - key->p) };
	}
	return true;
}

static void variant_reset(struct variant *v, const struct nodes *given)
{
	memcpy(v->nodes, given->at, given->n * sizeof *v->nodes);
	memcpy(v->key, v->sample->key, v->sample->n * sizeof *v->key);
}

/* Returns how many keys of the sample the layout explains, or 0 if it does not accept the nodes. */
static size_t explained_by(const struct variant *v, const struct ring_algo *algo, const uint32_t *order)
{
	struct trial_conf conf = v->conf;
	struct trial trial;
	size_t explained;

	progress_show("searching for the cause with the layout %s", ring_algo_name(algo));
	conf.order = order;
	if (!trial_init(&trial, algo, &conf))
		return 0;
	explained = trial_explained(&trial, v->key, v->sample->owner, v->sample->n);
	trial_release(&trial);
	return explained;
}

static bool is_improvement(const struct variant *v, size_t explained)
{
	return (v->sample->n - explained) * IMPROVEMENT < v->misses;
}

static void print_hint(const struct variant *v, const struct ring_algo *algo, size_t explained, const char *condition)
{
	progress_erase();
	warn("hint: %s explains %zu of %u sampled keys %s", ring_algo_name(algo), explained, v->sample->n, condition);
}

static bool hint_change(const struct variant *v, const char *condition)
{
	const struct ring_algo *algo, *best = nullptr;
	size_t most = 0;

	for (size_t i = 0; most < v->sample->n && (algo = ring_algo_at(i)); i++) {
		size_t explained = explained_by(v, algo, nullptr);

		if (explained > most) {
			most = explained;
			best = algo;
		}
	}
	if (!best || !is_improvement(v, most))
		return false;
	print_hint(v, best, most, condition);
	return true;
}

/* Finds, for each place in the list, the observed owner of most of its keys (Boyer and Moore's majority vote). */
static void vote(const struct variant *v, const struct trial *trial, uint32_t *order)
{
	uint32_t *lead = must_calloc(v->conf.n, sizeof *lead);
	uint32_t place[SAMPLE_KEYS_MAX];

	for (uint32_t i = 0; i < v->conf.n; i++)
		order[i] = RING_NONE;
	trial_owners(trial, v->key, v->sample->n, place);
	for (uint32_t i = 0; i < v->sample->n; i++) {
		if (!lead[place[i]])
			order[place[i]] = v->sample->owner[i];
		if (order[place[i]] == v->sample->owner[i])
			lead[place[i]]++;
		else
			lead[place[i]]--;
	}
	free(lead);
}

/* Gives the places without a vote to the remaining nodes.  Returns false if a node has won two places. */
static bool complete_order(uint32_t *order, uint32_t n)
{
	bool *placed = must_calloc(n, sizeof *placed), distinct = true;

	for (uint32_t i = 0; i < n; i++) {
		if (order[i] == RING_NONE)
			continue;
		distinct &= !placed[order[i]];
		placed[order[i]] = true;
	}
	for (uint32_t i = 0, next = 0; i < n; i++) {
		if (order[i] != RING_NONE)
			continue;
		while (placed[next])
			next++;
		order[i] = next++;
	}
	free(placed);
	return distinct;
}

static bool infer_order(const struct variant *v, const struct ring_algo *algo, uint32_t *order)
{
	struct trial trial;

	if (!(ring_algo_traits(algo) & (RING_LISTED | RING_NUMBERED)) || !trial_init(&trial, algo, &v->conf))
		return false;
	vote(v, &trial, order);
	trial_release(&trial);
	return complete_order(order, v->conf.n);
}

static void print_order(const struct variant *v, const struct ring_algo *algo, size_t explained, const uint32_t *order)
{
	char *condition = must_calloc((size_t)v->conf.n + 1, RING_NAME_BYTES_MAX + 1);

	emit_names(stpcpy(condition, "if the nodes are in the order "), v->nodes, order, v->conf.n);
	print_hint(v, algo, explained, condition);
	free(condition);
}

static bool hint_order(const struct variant *v)
{
	uint32_t *order = must_calloc(v->conf.n, sizeof *order);
	const struct ring_algo *algo;
	bool found = false;

	for (size_t i = 0; !found && (algo = ring_algo_at(i)); i++) {
		size_t explained = infer_order(v, algo, order) ? explained_by(v, algo, order) : 0;

		found = is_improvement(v, explained);
		if (found)
			print_order(v, algo, explained, order);
	}
	free(order);
	return found;
}

bool identify_hint(const struct sample *sample, const struct nodes *given, const struct ring_conf *ring, size_t misses)
{
	static const struct {
		change_fn *apply;
		const char *condition;
	} changes[] = {
		{ remove_ports, "if the nodes are written without their ports" },
		{ add_ports, "if the nodes are written with the port, as HOST" MEMCACHED_PORT },
		{ remove_weights, "if the nodes have no weights" },
		{ remove_idle_nodes, "without the nodes that own no key in the input, which may be down" },
		{ apply_hash_tags, "with --hash-tag" },
		{ remove_prefixes, "if each key's prefix, up to and including its first colon, is removed" },
	};
	const struct chance chance = sample_chance(sample, given);
	struct variant *v;
	bool found = false;

	if (!misses || !chance_ruled_out(chance, log(ATTEMPTS)))
		return false;
	v = must_calloc(1, sizeof *v);
	v->sample = sample;
	v->misses = misses;
	v->nodes = must_calloc(given->n, sizeof *v->nodes);
	v->conf = (struct trial_conf){ .nodes = v->nodes, .n = given->n, .ring = *ring };
	for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
		variant_reset(v, given);
		if (changes[i].apply(v) && hint_change(v, changes[i].condition))
			found = true;
	}
	variant_reset(v, given);
	/* Each of the n! orders is one more attempt to fit the sample by chance. */
	if (chance_ruled_out(chance, log(ATTEMPTS) + lgamma(given->n + 1.0)) && hint_order(v))
		found = true;
	progress_erase();
	nodes_release(&v->names);
	free(v->nodes);
	free(v);
	return found;
}
