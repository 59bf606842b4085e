/*
 * states: lin-kv, and seq-kv: the same changes in the same order, but what changes nothing happens in an older state.
 *
 * State n is what there is after n changes.  Of the last ones it is kept what each changed key had before.
 */
#include "lib/netfault/maelstrom/service/inside.h"
#include "lib/base/err.h"

#include <stdlib.h>
#include <string.h>

enum { STATES = 32 };

struct states {
	json_t *seen;                   /* by client: the newest state that it knows of */
	struct { char *key; json_t *before; } change[STATES];   /* that led to state n, at n % STATES */
};

static void set(struct service *s, const char *key, json_t *value)
{
	s->count++;
	if (s->states) {
		json_t *before = json_object_get(s->keys, key);
		size_t at = s->count % STATES;

		free(s->states->change[at].key);
		json_decref(s->states->change[at].before);
		s->states->change[at].key = must_strdup(key);
		s->states->change[at].before = json_incref(before);
	}
	json_object_set_new_nocheck(s->keys, key, value);
}

void service_lin_kv(struct service *s, const struct service_request *r, struct buf *answer)
{
	json_t *next = service_act(r, json_object_get(s->keys, r->key), answer);

	if (next)
		set(s, r->key, next);
}

/* What the key had in that state. */
static const json_t *value_in(const struct service *s, const char *key, uint64_t state)
{
	const json_t *value = json_object_get(s->keys, key);

	for (uint64_t n = s->count; n > state; n--)
		if (!strcmp(s->states->change[n % STATES].key, key))
			value = s->states->change[n % STATES].before;
	return value;
}

/* One that the client may see: as far back as it can be, and the newest only if it knows of the one before. */
static uint64_t draw_state(struct service *s, const char *client)
{
	uint64_t least = (uint64_t)json_integer_value(json_object_get(s->states->seen, client));

	if (s->count >= STATES && least < s->count - STATES + 1)
		least = s->count - STATES + 1;
	return least < s->count ? least + service_draw(s, s->count - least) : least;
}

void service_seq_kv(struct service *s, const struct service_request *r, struct buf *answer)
{
	char client[WIRE_NAME_BYTES_MAX + 1];
	size_t begin = answer->len;
	const json_t *then;
	uint64_t state;
	json_t *next;

	if (!s->states) {
		s->states = must_calloc(1, sizeof(*s->states));
		s->states->seen = json_object();
	}
	memcpy(client, r->src.p, r->src.len);
	client[r->src.len] = '\0';
	state = draw_state(s, client);
	then = value_in(s, r->key, state);
	next = service_act(r, then, answer);
	/* What would change something happens now; to write what was there already is no change. */
	if (next && !json_equal(next, then)) {
		answer->len = begin;
		json_decref(next);
		service_lin_kv(s, r, answer);
		next = NULL;
		state = s->count;
	}
	json_decref(next);
	json_object_set_new_nocheck(s->states->seen, client, json_integer((json_int_t)state));
}

void service_free_states(struct states *s)
{
	if (!s)
		return;
	json_decref(s->seen);
	for (int i = 0; i < STATES; i++) {
		free(s->change[i].key);
		json_decref(s->change[i].before);
	}
	free(s);
}
