/*
 * states: lin-kv and seq-kv. Both apply writes in one order, but seq-kv serves other requests from an older state.
 *
 * State n is the state after n changes. An undo log has the previous value for each of the last STATES changes.
 */
#include "lib/netfault/maelstrom/service/inside.h"
#include "lib/base/err.h"
#include "lib/base/json/canon.h"

#include <stdlib.h>
#include <string.h>

enum { STATES = 32 };

struct states {
	json_t *seen;                   /* per client: the newest state that it has seen */
	struct { char *key; json_t *before; } change[STATES];   /* n % STATES led to state n */
};

void service_lin_kv(struct service *s, const struct service_request *r, struct buf *answer)
{
	json_t *before = json_object_get(s->keys, r->key), *next = service_act(r, before, answer);

	if (!next)
		return;
	s->count++;
	if (s->states) {
		size_t at = s->count % STATES;

		free(s->states->change[at].key);
		json_decref(s->states->change[at].before);
		s->states->change[at].key = must_strdup(r->key);
		s->states->change[at].before = json_incref(before);
	}
	json_object_set_new_nocheck(s->keys, r->key, next);
}

/* Returns the key's value in that state. */
static const json_t *value_in(const struct service *s, const char *key, uint64_t state)
{
	const json_t *value = json_object_get(s->keys, key);

	for (uint64_t n = s->count; n > state; n--)
		if (!strcmp(s->states->change[n % STATES].key, key))
			value = s->states->change[n % STATES].before;
	return value;
}

/* Chooses a state from the last one that the client saw to the newest one. */
static uint64_t draw_state(struct service *s, const char *client)
{
	uint64_t least = (uint64_t)json_integer_value(json_object_get(s->states->seen, client));

	if (s->count >= STATES && least < s->count - STATES + 1)
		least = s->count - STATES + 1;
	return least + service_draw(s, s->count - least + 1);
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
	/* A change is executed on the newest state. Writing the value that the old state has is not a change. */
	if (next && !(then && canon_equal(service_text(next), service_text(then)))) {
		answer->len = begin;
		service_lin_kv(s, r, answer);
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
