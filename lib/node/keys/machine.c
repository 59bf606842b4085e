/* kv_machine: lib/node/keys behind machine.h. */
#include "lib/node/keys/kv.h"
#include "lib/base/err.h"
#include "lib/node/keys/state.h"
#include "lib/node/machine.h"

#include <stdlib.h>

struct kv_state {
	struct kv *kv;
	uint64_t seed;
};

static struct kv_class classify(void *m, struct wire_text type, struct wire_text body, const char **error)
{
	(void)m;
	return kv_classify(type.p, type.len, body.p, body.len, error);
}

static struct kv_class classify_line(void *m, const struct wire_line *line, struct kv_places *places, const char **error)
{
	(void)m;
	return kv_classify_line(line, places, error);
}

static bool apply(void *m, uint64_t index, struct wire_text command, struct buf *answer)
{
	struct kv_state *s = m;

	kv_apply(s->kv, index, command.p, command.len, answer);
	return true;
}

static void expect(void *m, uint64_t index, struct wire_text command, const struct kv_places *places)
{
	struct kv_state *s = m;

	kv_expect(s->kv, index, command.p, command.len, places);
}

static void read_now(void *m, struct wire_text body, struct buf *answer)
{
	struct kv_state *s = m;

	kv_read(s->kv, body.p, body.len, answer);
}

static bool ready(void *m)
{
	(void)m;
	return true;
}

static void snapshot_begin(void *m)
{
	struct kv_state *s = m;

	kv_snapshot_begin(s->kv);
}

static enum machine_more snapshot_next(void *m, size_t bytes, struct buf *lines)
{
	struct kv_state *s = m;

	return kv_snapshot_next(s->kv, bytes, lines) ? MACHINE_MORE : MACHINE_END;
}

static void snapshot_abandon(void *m)
{
	struct kv_state *s = m;

	kv_snapshot_abandon(s->kv);
}

static void reset(void *m)
{
	struct kv_state *s = m;

	kv_free(s->kv);
	s->kv = kv_new(s->seed);
}

static bool load(void *m, const char *line, size_t len)
{
	struct kv_state *s = m;

	return kv_snapshot_load(s->kv, line, len);
}

static void loaded(void *m, uint64_t index)
{
	struct kv_state *s = m;

	kv_loaded(s->kv, index);
}

static struct kv *store(void *m)
{
	struct kv_state *s = m;

	return s->kv;
}

static uint32_t version(void *m)
{
	struct kv_state *s = m;

	return kv_version(s->kv);
}

static void status(void *m, json_t *o)
{
	struct kv_state *s = m;

	json_object_set_new(o, "store_version", json_integer(kv_version(s->kv)));
	json_object_set_new(o, "keys", json_integer((json_int_t)kv_keys(s->kv)));
	json_object_set_new(o, "state_bytes", json_integer((json_int_t)kv_bytes(s->kv)));
	json_object_set_new(o, "sessions", json_integer((json_int_t)kv_sessions(s->kv)));
	json_object_set_new(o, "stamp", json_integer((json_int_t)kv_stamp(s->kv)));
	json_object_set_new(o, "leases", json_integer((json_int_t)kv_leases(s->kv)));
	if (s->kv->rules.has_timers)
		json_object_set_new(o, "timers", json_integer((json_int_t)kv_timers(s->kv)));
}

static void close_kv(void *m)
{
	struct kv_state *s = m;

	kv_free(s->kv);
	free(s);
}

void *kv_machine_open(uint64_t seed)
{
	struct kv_state *s = must_calloc(1, sizeof(*s));

	s->seed = seed;
	s->kv = kv_new(seed);
	return s;
}

const struct machine kv_machine = {
	.classify = classify, .classify_line = classify_line, .apply = apply, .expect = expect, .read = read_now, .ready = ready,
	.snapshot_begin = snapshot_begin, .snapshot_next = snapshot_next, .snapshot_abandon = snapshot_abandon,
	.reset = reset, .load = load, .loaded = loaded,
	.store = store, .version = version,
	.status = status, .close = close_kv,
};
