/*
 * lock: acquire, and release by the holder.  The lock starts free.
 *
 * An acquire that returns a number got a fencing token, which must exceed all earlier tokens.  A release that failed
 * with code 20 observed a free lock.  For a lock with a lease, `expire` of a token takes the lock from the holder of
 * that token.  The lower half of a state is the holder; the upper half is the action that got the last token.
 *
 * A lease can expire before its holder receives the reply, and the recorder learns the token only from that reply.  An
 * expire may therefore take effect from the call of its acquire on, and is placed directly after that acquire.
 */
#include "lib/lincheck/model/inside.h"

enum { ACQUIRE = 1, RELEASE, NOBODY, EXPIRE };

static const struct named_word words[] = { { "acquire", ACQUIRE }, { "release", RELEASE }, { "expire", EXPIRE }, { 0 } };

static bool may_expire(const struct named *n, const struct history_call *call, struct action *t)
{
	*t = (struct action){ .kind = EXPIRE };
	return call->outcome != HISTORY_FAIL && history_call_is(n->c->history, call, "expire") &&
	       named_amount(history_text(n->c->history, call->argument), &t->amount);
}

/* Notes where the expire of each token is. */
static int begin(struct named *n, struct wire_text initial)
{
	struct action t;

	if (initial.len)
		return named_refuse(n, NULL, "nobody has a lock at the beginning");
	for (uint32_t i = 0; i < n->c->calls_count; i++) {
		if (!may_expire(n, &n->c->calls[i], &t))
			continue;
		t.from = i;
		if (named_action(n, &t) == OBJECT_IDLE)
			return -2;
	}
	return 0;
}

/* The process that records an expire is not the holder. */
static int read_expire(struct named *n, const struct history_call *call)
{
	uint32_t what;
	struct action t;

	if (!may_expire(n, call, &t))
		return named_refuse(n, call, "the value of an expire is not a token, a whole number");
	what = named_find_action(n, &t);
	if (!n->action[what].to || &n->c->calls[n->action[what].from] != call)
		model_add(n->c, call, what, what);
	return 0;
}

/* The expire of the token that this acquire got, if there is one that is not placed yet. */
static void add_expire(struct named *n, const struct history_call *acquire, int64_t token)
{
	uint32_t what = named_find_action(n, &(struct action){ .kind = EXPIRE, .amount = token });
	const struct history_call *call = what == OBJECT_IDLE ? NULL : &n->c->calls[n->action[what].from];

	if (!call || n->action[what].to || call->called < acquire->called)
		return;
	n->action[what].to = 1;
	model_add(n->c, call, what, what)->called = acquire->called;
}

static int read_call(struct named *n, const struct history_call *call, int kind)
{
	struct action t = { .kind = kind, .value = call->process }, lost = t;
	bool nobody = kind == RELEASE && call->outcome == HISTORY_FAIL;
	uint32_t what, without;

	if (kind != RELEASE && call->outcome == HISTORY_FAIL)
		return 0;
	if (kind == EXPIRE)
		return read_expire(n, call);
	if (kind == ACQUIRE && call->outcome == HISTORY_OK)
		t.other = named_amount(history_text(n->c->history, call->answer), &t.amount);
	if (nobody)
		t = (struct action){ .kind = NOBODY };
	what = named_action(n, &t);
	without = named_action(n, &lost);
	if (what == OBJECT_IDLE || without == OBJECT_IDLE)
		return -2;
	model_add(n->c, call, what, without)->sees = nobody;
	if (t.other)
		add_expire(n, call, t.amount);
	return 0;
}

static uint64_t initial_state(struct named *n)
{
	(void)n;
	return 0;
}

static uint32_t step(void *self, uint64_t state, uint32_t what, uint64_t next[OBJECT_NEXT_MAX])
{
	const struct named *n = self;
	const struct action *t = &n->action[what];
	uint32_t holder = (uint32_t)state, last = state >> 32;

	next[0] = state;
	if (t->kind == NOBODY)
		return !holder;
	if (t->kind == RELEASE) {
		next[0] = state - holder;
		return holder == t->value;
	}
	if (t->kind == EXPIRE) {
		next[0] = state - holder;
		return holder && last && n->action[last - 1].amount == t->amount;
	}
	/* t->other: it got a token. */
	if (holder || (t->other && last && n->action[last - 1].amount >= t->amount))
		return 0;
	next[0] = (uint64_t)(t->other ? what + 1 : last) << 32 | t->value;
	return 1;
}

const struct named_model model_lock = {
	.model = NAMED("lock"), .words = words, .begin = begin, .read = read_call, .initial = initial_state, .step = step,
};
