/*
 * lock: acquire, release, by the process that has it; nobody has it at the beginning.
 *
 * An acquire that is answered with a number got a fencing token: each is greater than those before it.  A release that failed with
 * code 20 saw that nobody had the lock.  Where a lock goes with a lease, `expire` of a token is its end: it takes the lock from whoever
 * got that token.  A state is who has it, and in its upper half the thing that got the last token.
 *
 * A lease can end before its holder hears of the lock.  Who writes the history knows the token only then; so an expire may happen from
 * the call of its acquire on, and stands behind that.
 */
#include "lib/lincheck/model/inside.h"

enum { ACQUIRE = 1, RELEASE, NOBODY, EXPIRE };

static const struct named_word words[] = { { "acquire", ACQUIRE }, { "release", RELEASE }, { "expire", EXPIRE }, { 0 } };

static bool may_expire(const struct named *n, const struct history_call *call, struct thing *t)
{
	*t = (struct thing){ .kind = EXPIRE };
	return call->outcome != HISTORY_FAIL && history_call_is(n->c->history, call, "expire") &&
	       named_amount(history_text(n->c->history, call->argument), &t->amount);
}

/* Notes where the expire of each token is. */
static int begin(struct named *n, struct wire_text initial)
{
	struct thing t;

	if (initial.len)
		return named_refuse(n, NULL, "nobody has a lock at the beginning");
	for (uint32_t i = 0; i < n->c->calls_count; i++) {
		if (!may_expire(n, &n->c->calls[i], &t))
			continue;
		t.from = i;
		if (named_thing(n, &t) == OBJECT_IDLE)
			return -2;
	}
	return 0;
}

/* Who says so is not the holder. */
static int read_expire(struct named *n, const struct history_call *call)
{
	uint32_t what;
	struct thing t;

	if (!may_expire(n, call, &t))
		return named_refuse(n, call, "the value of an expire is not a token, a whole number");
	what = named_find_thing(n, &t);
	if (!n->thing[what].to || &n->c->calls[n->thing[what].from] != call)
		model_add(n->c, call, what, what);
	return 0;
}

/* The expire of the token that this acquire got, if there is one that is not placed yet. */
static void add_expire(struct named *n, const struct history_call *acquire, int64_t token)
{
	uint32_t what = named_find_thing(n, &(struct thing){ .kind = EXPIRE, .amount = token });
	const struct history_call *call = what == OBJECT_IDLE ? NULL : &n->c->calls[n->thing[what].from];

	if (!call || n->thing[what].to || call->called < acquire->called)
		return;
	n->thing[what].to = 1;
	model_add(n->c, call, what, what)->called = acquire->called;
}

static int read_call(struct named *n, const struct history_call *call, int kind)
{
	struct thing t = { .kind = kind, .value = call->process }, lost = t;
	bool nobody = kind == RELEASE && call->outcome == HISTORY_FAIL;
	uint32_t what, without;

	if (kind != RELEASE && call->outcome == HISTORY_FAIL)
		return 0;
	if (kind == EXPIRE)
		return read_expire(n, call);
	if (kind == ACQUIRE && call->outcome == HISTORY_OK)
		t.other = named_amount(history_text(n->c->history, call->answer), &t.amount);
	if (nobody)
		t = (struct thing){ .kind = NOBODY };
	what = named_thing(n, &t);
	without = named_thing(n, &lost);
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
	const struct thing *t = &n->thing[what];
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
		return holder && last && n->thing[last - 1].amount == t->amount;
	}
	/* t->other: it got a token. */
	if (holder || (t->other && last && n->thing[last - 1].amount >= t->amount))
		return 0;
	next[0] = (uint64_t)(t->other ? what + 1 : last) << 32 | t->value;
	return 1;
}

const struct named_model model_lock = {
	.model = NAMED("lock"), .words = words, .begin = begin, .read = read_call, .initial = initial_state, .step = step,
};
