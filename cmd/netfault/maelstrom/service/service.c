/* service: see service.h */
#include "cmd/netfault/maelstrom/service/service.h"
#include "lib/base/err.h"
#include "lib/base/json/answer.h"
#include "lib/base/json/canon.h"
#include "lib/core/fault/fault.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

enum { STATES = 32, REPLICAS = 5, EXCHANGES_MAX = 64 };

struct service {
	enum { LIN_KV, SEQ_KV, LWW_KV, LIN_TSO } kind;  /* the index in service_name */
	struct fault_stream random;
	uint64_t random_index;
	json_t *keys;                   /* maps canonical keys to strings with the values' original JSON */
	uint64_t count;                 /* changes, requests or timestamps, depending on the service */
	json_t *seen;                   /* seq-kv: per client, the newest state that it has seen */
	struct { char *key; json_t *before; } change[STATES];   /* seq-kv: n % STATES led to state n */
	uint64_t clock[REPLICAS];       /* lww-kv: of each replica */
};

/* Slices of the line. A missing field is null. */
struct service_request {
	struct wire_text src, type, value, from, to;
	const char *key;                /* in canonical form, with a NUL */
	bool create;
};

struct service *service_new(const char *name, uint64_t seed)
{
	struct service *s = must_calloc(1, sizeof(*s));

	while (strcmp(service_name[s->kind], name) != 0)
		s->kind++;
	s->random = fault_stream(seed, "service", name, strlen(name), "", 0);
	s->keys = json_object();
	s->seen = json_object();
	return s;
}

void service_free(struct service *s)
{
	json_decref(s->keys);
	json_decref(s->seen);
	for (int i = 0; i < STATES; i++) {
		free(s->change[i].key);
		json_decref(s->change[i].before);
	}
	free(s);
}

/* Returns a uniform random number below `bound`. */
static uint64_t service_random(struct service *s, uint64_t bound)
{
	return fault_below(s->random, s->random_index++, bound);
}

/* --- What a request does to its key --- */

/* Returns the JSON text of a stored value. */
static struct wire_text service_text(const json_t *value)
{
	return (struct wire_text){ json_string_value(value), json_string_length(value) };
}

static json_t *changed(struct wire_text value)
{
	json_t *text = json_stringn_nocheck(value.p, value.len);

	if (!text)
		die(EXIT_SYSTEM, "out of memory");
	return text;
}

/* The text is Maelstrom's, because some programs parse the current value out of it. */
static void other_value(struct wire_text from, struct wire_text now, struct buf *answer)
{
	struct buf text = {};

	buf_puts(&text, "current value ");
	answer_shown(&text, now);
	buf_puts(&text, " is not ");
	answer_shown(&text, from);
	buf_putc(&text, '\0');
	answer_error(answer, WIRE_PRECONDITION, text.at);
	buf_release(&text);
}

static json_t *cas(const struct service_request *r, const json_t *now, struct buf *answer)
{
	if (!now && !r->create) {
		answer_constant(answer, ANSWER_NO_KEY);
		return nullptr;
	}
	if (now && !canon_equal(r->from, service_text(now))) {
		other_value(r->from, service_text(now), answer);
		return nullptr;
	}
	answer_constant(answer, ANSWER_CAS_OK);
	return changed(r->to);
}

/*
 * Writes the reply to a request for a key whose value is `now`, or nullptr if it does not exist. Returns the new value,
 * which the caller owns, or nullptr if the request writes nothing.
 */
static json_t *service_act(const struct service_request *r, const json_t *now, struct buf *answer)
{
	if (wire_text_is(r->type, "cas"))
		return cas(r, now, answer);
	if (wire_text_is(r->type, "write")) {
		answer_constant(answer, ANSWER_WRITE_OK);
		return changed(r->value);
	}
	if (now) {
		answer_constant(answer, "\"type\":\"read_ok\",\"value\":");
		answer_text(answer, service_text(now));
	} else {
		answer_constant(answer, ANSWER_NO_KEY);
	}
	return nullptr;
}

/* --- lin-kv and seq-kv --- */

/*
 * Both apply writes in one order, but seq-kv serves other requests from an older state.
 *
 * State n is the state after n changes. An undo log has the previous value for each of the last STATES changes.
 */

static void lin_kv(struct service *s, const struct service_request *r, struct buf *answer)
{
	json_t *before = json_object_get(s->keys, r->key), *next = service_act(r, before, answer);

	if (!next)
		return;
	s->count++;
	if (s->kind == SEQ_KV) {
		size_t at = s->count % STATES;

		free(s->change[at].key);
		json_decref(s->change[at].before);
		s->change[at].key = must_strdup(r->key);
		s->change[at].before = json_incref(before);
	}
	json_object_set_new_nocheck(s->keys, r->key, next);
}

/* Returns the key's value in that state. */
static const json_t *value_in(const struct service *s, const char *key, uint64_t state)
{
	const json_t *value = json_object_get(s->keys, key);

	for (uint64_t n = s->count; n > state; n--)
		if (!strcmp(s->change[n % STATES].key, key))
			value = s->change[n % STATES].before;
	return value;
}

/* Chooses a state from the last one that the client saw to the newest one. */
static uint64_t choose_state(struct service *s, const char *client)
{
	uint64_t least = (uint64_t)json_integer_value(json_object_get(s->seen, client));

	if (s->count >= STATES && least < s->count - STATES + 1)
		least = s->count - STATES + 1;
	return least + service_random(s, s->count - least + 1);
}

static void seq_kv(struct service *s, const struct service_request *r, struct buf *answer)
{
	char client[WIRE_NAME_BYTES_MAX + 1];
	size_t begin = answer->len;
	const json_t *then;
	uint64_t state;
	json_t *next;

	memcpy(client, r->src.p, r->src.len);
	client[r->src.len] = '\0';
	state = choose_state(s, client);
	then = value_in(s, r->key, state);
	next = service_act(r, then, answer);
	/* A change is executed on the newest state. Writing the value that the old state has is not a change. */
	if (next && !(then && canon_equal(service_text(next), service_text(then)))) {
		answer->len = begin;
		lin_kv(s, r, answer);
		state = s->count;
	}
	json_decref(next);
	json_object_set_new_nocheck(s->seen, client, json_integer((json_int_t)state));
}

/* --- lww-kv --- */

/*
 * A random replica serves each request, and stamps a write with its Lamport clock. Per request, one random replica
 * gossips to another, and the value with the later timestamp wins.
 *
 * Gossip is lazy: a request for a key first runs the rounds that the key has missed. After EXCHANGES_MAX rounds, the
 * replicas have almost certainly converged.
 *
 * A key is stored as an array: the request count at its last access, then null or [time, value] per replica.
 */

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

static void gossip_versions(struct service *s, json_t *k)
{
	uint64_t exchanges = s->count - (uint64_t)json_integer_value(json_array_get(k, 0));

	for (uint64_t i = 0; i < exchanges && i < EXCHANGES_MAX; i++) {
		size_t from = 1 + service_random(s, REPLICAS), to = 1 + service_random(s, REPLICAS);
		json_t *version = json_array_get(k, from);

		if (is_later(version, json_array_get(k, to)))
			json_array_set(k, to, version);
	}
	json_array_set_new(k, 0, json_integer((json_int_t)s->count));
}

static void gossip_clock(struct service *s)
{
	uint64_t from = service_random(s, REPLICAS), to = service_random(s, REPLICAS);

	if (s->clock[to] < s->clock[from])
		s->clock[to] = s->clock[from];
}

static void lww_kv(struct service *s, const struct service_request *r, struct buf *answer)
{
	json_t *k, *now, *next;
	size_t replica;

	s->count++;
	gossip_clock(s);
	k = key_of(s, r->key);
	gossip_versions(s, k);
	replica = service_random(s, REPLICAS);
	now = json_array_get(k, replica + 1);
	next = service_act(r, json_array_get(now, 1), answer);
	if (!next)
		return;
	/* The write must be later than the value that it replaces, whose timestamp may be ahead of this clock. */
	if (!json_is_null(now) && s->clock[replica] <= (uint64_t)time_of(now))
		s->clock[replica] = (uint64_t)time_of(now) + 1;
	json_array_set_new(k, replica + 1, json_pack("[I,o]", (json_int_t)s->clock[replica]++, next));
}

/* --- Requests --- */

static bool is_supported(const struct service *s, struct wire_text type)
{
	if (s->kind == LIN_TSO)
		return wire_text_is(type, "ts");
	return wire_text_is(type, "read") || wire_text_is(type, "write") || wire_text_is(type, "cas");
}

/* Maelstrom reads a missing field as null. */
static struct wire_text or_null(struct wire_value value)
{
	return value.kind == WIRE_ABSENT ? (struct wire_text){ "null", 4 } : value.json;
}

void service_handle(struct service *s, const struct wire_line *line, struct buf *lines)
{
	struct wire_value member[5];
	struct service_request r = { .src = line->src, .type = line->type };
	bool supported = is_supported(s, line->type);
	struct buf key = {};

	/* Such a line may be a reply, and an error for it could start an endless exchange. */
	if (!supported && (line->msg_id.kind == WIRE_ABSENT || !wire_text_is(or_null(line->in_reply_to), "null")))
		return;
	wire_line_body(WIRE_NAMES("key", "value", "from", "to", "create_if_not_exists"), line, member);
	canon_add(&key, or_null(member[0]));
	buf_putc(&key, '\0');
	r.key = key.at;
	r.value = or_null(member[1]);
	r.from = or_null(member[2]);
	r.to = or_null(member[3]);
	r.create = s->kind != LWW_KV && !wire_text_is(or_null(member[4]), "null") &&
		   !wire_text_is(member[4].json, "false");
	wire_begin(lines, service_name[s->kind], strlen(service_name[s->kind]), line->src.p, line->src.len);
	if (!supported)
		answer_error(lines, WIRE_NOT_SUPPORTED, wire_code_text(WIRE_NOT_SUPPORTED));
	else if (s->kind == LIN_KV)
		lin_kv(s, &r, lines);
	else if (s->kind == SEQ_KV)
		seq_kv(s, &r, lines);
	else if (s->kind == LWW_KV)
		lww_kv(s, &r, lines);
	else
		buf_printf(lines, "\"type\":\"ts_ok\",\"ts\":%ju", (uintmax_t)s->count++);
	buf_puts(lines, ",\"in_reply_to\":");
	answer_text(lines, or_null(line->msg_id));
	wire_end(lines);
	buf_release(&key);
}
