/* Collects the keys that a tick deletes, for the witness. */
#include "lib/node/keys/state.h"
#include "tests/node/search/virtual/virtual.h"

WRAP(tick_handler);
WRAP(state_delete);

struct buf expired_keys;

static bool in_tick;

static void apply_tick(struct kv *kv, uint64_t index, const struct request *q, struct buf *answer)
{
	in_tick = true;
	real_tick_handler.apply(kv, index, q, answer);
	in_tick = false;
}

const struct request_handler wrap_tick_handler = { .apply = apply_tick };

void wrap_state_delete(struct kv *kv, uint64_t index, const struct key *key, struct record *r)
{
	if (in_tick)
		buf_printf(&expired_keys, "%s%.*s", expired_keys.len ? "," : "", (int)key->text.len, key->text.p);
	real_state_delete(kv, index, key, r);
}
