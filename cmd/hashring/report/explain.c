/* explain: see explain.h */
#include "cmd/hashring/report/explain.h"

#include <inttypes.h>
#include <stdio.h>

#include "cmd/hashring/route/emit.h"

static void explain_json(FILE *out, const struct fleet *fl, const struct route *route, const struct ring_key *key,
			 const struct ring_why *why, const uint32_t *owner, uint32_t owners)
{
	int digits = (int)(why->hash_bits + 3) / 4;

	if (!json_utf8((const char *)key->p, key->len))
		die(EXIT_DATA, "the key is not UTF-8, which --json needs");
	fprintf(out, "{\"key\":");
	emit_json_string(out, (const char *)key->p, key->len);
	fprintf(out, ",\"algorithm\":\"%s\",\"hash\":\"0x%0*" PRIx64 "\"", ring_algo_name(fl->state.algo), digits, why->hash);
	if (why->has_point)
		fprintf(out, ",\"point\":\"0x%0*" PRIx64 "\"", digits, why->point);
	if (why->is_signed)
		fprintf(out, ",\"token\":\"%" PRId64 "\"", (int64_t)why->hash);
	if (why->has_slot)
		fprintf(out, ",\"slot\":%u,\"slots\":%u", why->slot, why->slots);
	fprintf(out, ",\"nodes\":[");
	for (uint32_t i = 0; i < owners; i++) {
		const struct ring_node *node = &route->nodes->at[owner[i]];

		if (i)
			putc(',', out);
		emit_json_string(out, node->name, node->name_len);
	}
	fprintf(out, "],\"why\":\"%s\"}\n", why->text);
}

/* A number in hexadecimal, and as the layout's program prints it. */
static void print_place(FILE *out, const char *what, uint64_t place, const struct ring_why *why, const char *after)
{
	fprintf(out, why->is_signed ? "%-10s 0x%0*" PRIx64 " (%" PRId64 "%s)\n" : "%-10s 0x%0*" PRIx64 " (%" PRIu64 "%s)\n", what,
		(int)(why->hash_bits + 3) / 4, place, place, after);
}

static void explain_text(FILE *out, const struct fleet *fl, const struct route *route, const struct ring_key *key,
			 const struct ring_why *why, const uint32_t *owner, uint32_t owners)
{
	char bits[16];

	snprintf(bits, sizeof bits, ", %u bits", why->hash_bits);
	fprintf(out, "key        ");
	fwrite(key->p, 1, key->len, out);
	fprintf(out, "\nalgorithm  %s: %s\n", ring_algo_name(fl->state.algo),
		*fl->state.like.summary ? fl->state.like.summary : ring_algo_summary(fl->state.algo));
	print_place(out, "hash", why->hash, why, bits);
	if (why->has_point)
		print_place(out, "point", why->point, why, "");
	if (why->has_slot)
		fprintf(out, "slot       %u of %u\n", why->slot, why->slots);
	for (uint32_t i = 0; i < owners; i++) {
		const struct ring_node *node = &route->nodes->at[owner[i]];
		const char *zone = nodes_zone(route->nodes, owner[i]);

		fprintf(out, "%-10s %.*s (weight %u%s%s)\n", i ? "then" : "node", (int)node->name_len, node->name, node->weight,
		       *zone ? ", zone " : "", zone);
		if (!i)
			fprintf(out, "why        %s\n", why->text);
	}
}

void explain_key(FILE *out, const struct fleet *fl, const struct route *route, const struct ring_key *key, bool json)
{
	uint32_t owner[RING_REPLICAS_MAX], owners = 1;
	struct ring_key hashed = *key;
	struct ring_picker *picker;
	struct ring_why why;
	struct buf decoded = { 0 };
	const char *error;
	uint64_t hash;

	encoding_reserve(route->keys.encoding, &decoded, key, 1);
	error = keys_hashed(&route->keys, &decoded, &hashed);
	if (error)
		die(EXIT_DATA, "%s", error);
	route_hash(route, &hashed, 1, &hash);
	buf_release(&decoded);
	route_prepare(route, &hash, 1);
	ring_explain(fl->ring, hash, &why);
	owner[0] = why.owner;
	if (route->replicas > 1 || route->placed) {
		if (ring_picker_new(&picker, fl->ring))
			die(EXIT_SYSTEM, "out of memory for the replicas of %u nodes", route->nodes->n);
		owners = ring_pick(picker, hash, why.owner, NULL, owner, route->replicas);
		ring_picker_free(picker);
	}
	if (json)
		explain_json(out, fl, route, key, &why, owner, owners);
	else
		explain_text(out, fl, route, key, &why, owner, owners);
}
