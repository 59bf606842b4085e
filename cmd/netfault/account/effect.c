/* effect: see effect.h */
#include "cmd/netfault/account/effect.h"

static const char *const reads[] = { "read", "r", "get", "poll", "final-poll", "assign", "dequeue", "pop", "drain", nullptr };
static const char *const writes[] = {
	"write", "w", "put", "cas", "delete", "d", "add", "append", "enqueue", "push", "publish", "send", "broadcast", nullptr,
};

static bool is_listed(const char *const *names, struct wire_text f)
{
	while (*names && !wire_text_is(f, *names))
		names++;
	return *names;
}

static unsigned effect_of_name(struct wire_text f)
{
	return is_listed(reads, f) ? EFFECT_READ : is_listed(writes, f) ? EFFECT_WRITE : EFFECT_BOTH;
}

/* A transaction is a list such as [["r",1,null],["append",1,7]]. */
unsigned effect_of(struct wire_text f, struct wire_text value)
{
	struct wire_walk steps, words;
	struct wire_value step, name;
	unsigned effect = 0;

	if (!wire_text_is(f, "txn") || !value.len || !wire_walk_init(&steps, value))
		return effect_of_name(f);
	while (wire_walk_next(&steps, &step))
		if (wire_walk_init(&words, step.json) && wire_walk_next(&words, &name) && name.kind == WIRE_STRING)
			effect |= effect_of_name((struct wire_text){ name.json.p + 1, name.json.len - 2 });
	return effect ? effect : EFFECT_READ;
}
