/*
 * replicas: lww-kv. A random replica serves each request, and stamps a write with its Lamport clock. Per request, one
 * random replica gossips to another, and the value with the later timestamp wins.
 *
 * Gossip is lazy: a request for a key first runs the rounds that the key has missed. After TELLS_MAX rounds, the
 * replicas have almost certainly converged.
 */
#include "lib/netfault/maelstrom/service/inside.h"

#include <string.h>

enum { TELLS_MAX = 64 };

/* A key is stored as an array: the request count at its last access, then null or [time, value] per replica. */

static json_int_t time_of(const json_t *version)
{
	return json_integer_value(json_array_get(version, 0));
}

/* Any tie-break is correct, provided that all replicas use the same one. */
static bool is_later(const json_t *a, const json_t *b)
{
	if (json_is_null(a) || json_is_null(b) || time_of(a) != time_of(b))
		return !json_is_null(a) && (json_is_null(b) || time_of(a) > time_of(b));
	return strcmp(json_string_value(json_array_get(a, 1)), json_string_value(json_array_get(b, 1))) > 0;
}

static json_t *key_of(struct service *s, const char *key)
{
	json_t *k = json_object_get(s->keys, key);

	if (k)
		return k;
	k = json_pack("[I,n,n,n,n,n]", (json_int_t)s->count);
	json_object_set_new_nocheck(s->keys, key, k);
	return k;
}

static void hear(struct service *s, json_t *k)
{
	uint64_t tells = s->count - (uint64_t)json_integer_value(json_array_get(k, 0));

	for (uint64_t i = 0; i < tells && i < TELLS_MAX; i++) {
		size_t from = 1 + service_draw(s, REPLICAS), to = 1 + service_draw(s, REPLICAS);
		json_t *version = json_array_get(k, from);

		if (is_later(version, json_array_get(k, to)))
			json_array_set(k, to, version);
	}
	json_array_set_new(k, 0, json_integer((json_int_t)s->count));
}

static void tell_time(struct service *s)
{
	uint64_t from = service_draw(s, REPLICAS), to = service_draw(s, REPLICAS);

	if (s->clock[to] < s->clock[from])
		s->clock[to] = s->clock[from];
}

void service_lww_kv(struct service *s, const struct service_request *r, struct buf *answer)
{
	struct service_request asked = *r;
	json_t *k, *now, *next;
	size_t replica;

	asked.create = false;
	s->count++;
	tell_time(s);
	k = key_of(s, r->key);
	hear(s, k);
	replica = service_draw(s, REPLICAS);
	now = json_array_get(k, replica + 1);
	next = service_act(&asked, json_array_get(now, 1), answer);
	if (!next)
		return;
	/* The write must be later than the value that it replaces, whose timestamp may be ahead of this clock. */
	if (!json_is_null(now) && s->clock[replica] <= (uint64_t)time_of(now))
		s->clock[replica] = (uint64_t)time_of(now) + 1;
	json_array_set_new(k, replica + 1, json_pack("[I,o]", (json_int_t)s->clock[replica]++, next));
}
