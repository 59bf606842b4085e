/* Collects the keys that a tick deletes, for the witness. */
#include "lib/node/keys/state.h"
#include "tests/node/search/virtual/virtual.h"

WRAP(expiry_apply_tick);
WRAP(state_delete);

struct buf expired_keys;

static bool in_tick;

void wrap_expiry_apply_tick(struct kv *kv, uint64_t index, struct wire_text command, struct buf *answer)
{
	in_tick = true;
	real_expiry_apply_tick(kv, index, command, answer);
	in_tick = false;
}

void wrap_state_delete(struct kv *kv, uint64_t index, const struct key *key, struct record *r)
{
	if (in_tick)
		buf_printf(&expired_keys, "%s%.*s", expired_keys.len ? "," : "", (int)key->text.len, key->text.p);
	real_state_delete(kv, index, key, r);
}
