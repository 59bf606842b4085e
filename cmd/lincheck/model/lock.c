/*
 * lock: acquire, and release by the holder.  The lock starts free.
 *
 * An acquire that returns a number got a fencing token, which must exceed all earlier tokens.  A release that failed
 * with code 20 observed a free lock.  For a lock with a lease, `expire` of a token takes the lock from the holder of
 * that token.  An acquire of unknown outcome may have got any new token.  The lower half of a state is the holder's
 * acquire; the upper half is the action that showed the last token.
 *
 * A lease can expire before its holder receives the reply, and the recorder learns the token only from that reply.  An
 * expire may therefore take effect from the call of its acquire on, and is placed directly after that acquire.
 */
#include "cmd/lincheck/model/inside.h"

enum { ACQUIRE = 1, RELEASE, NOBODY, EXPIRE };
enum { ANY_TOKEN, TOKEN, NO_TOKEN };            /* action.other of an acquire */

static const struct named_word words[] = { { "acquire", ACQUIRE }, { "release", RELEASE }, { "expire", EXPIRE }, {} };

static bool may_expire(const struct named *n, const struct history_call *call, struct action *t)
{
	*t = (struct action){ .kind = EXPIRE };
	return call->outcome != HISTORY_FAIL && history_call_is(n->c->history, call, "expire") &&
	       named_amount(history_text(n->c->history, call->argument), &t->amount);
}

/* Notes the call that expires each token: the one that succeeded, or else the first. */
static int begin(struct named *n, struct wire_text initial)
{
	struct action t;

	if (initial.len)
		return named_refuse(n, nullptr, "a lock has no initial value: it starts free");
	for (uint32_t i = 0; i < n->c->calls_count; i++) {
		uint32_t known = n->actions, what;

		if (!may_expire(n, &n->c->calls[i], &t))
			continue;
		what = named_action(n, &t);
		if (what == OBJECT_IDLE)
			return -2;
		if (what == known || n->c->calls[i].outcome == HISTORY_OK)
			n->action[what].from = i;
	}
	return 0;
}

/* The process that records an expire is not the holder. */
static int read_expire(struct named *n, const struct history_call *call)
{
	uint32_t what;
	struct action t;

	if (!may_expire(n, call, &t))
		return named_refuse(n, call, "the value of an expire must be a token, which is an integer");
	what = named_find_action(n, &t);
	if (!n->action[what].to || &n->c->calls[n->action[what].from] != call)
		model_add(n->c, call, what, what);
	return 0;
}

/* The expire of the token that this acquire got, if there is one that is not placed yet. */
static void add_expire(struct named *n, const struct history_call *acquire, int64_t token)
{
	uint32_t what = named_find_action(n, &(struct action){ .kind = EXPIRE, .amount = token });
	const struct history_call *call = what == OBJECT_IDLE ? nullptr : &n->c->calls[n->action[what].from];

	if (!call || n->action[what].to || call->called < acquire->called)
		return;
	n->action[what].to = 1;
	model_add(n->c, call, what, what)->called = acquire->called;
}

static int read_call(struct named *n, const struct history_call *call, int kind)
{
	struct action t = { .kind = kind, .value = call->process }, lost = t;
	bool nobody = call->outcome == HISTORY_FAIL;
	uint32_t what, without;

	if (kind == EXPIRE)
		return read_expire(n, call);
	if (kind == ACQUIRE && call->outcome == HISTORY_OK)
		t.other = named_amount(history_text(n->c->history, call->answer), &t.amount) ? TOKEN : NO_TOKEN;
	if (nobody)
		t = (struct action){ .kind = NOBODY };
	what = named_action(n, &t);
	without = named_action(n, &lost);
	if (what == OBJECT_IDLE || without == OBJECT_IDLE)
		return -2;
	model_add(n->c, call, what, without)->sees = nobody;
	if (t.other == TOKEN)
		add_expire(n, call, t.amount);
	return 0;
}

static uint32_t step(void *self, uint64_t state, uint32_t what, uint64_t next[OBJECT_NEXT_MAX])
{
	const struct named *n = self;
	const struct action *t = &n->action[what];
	const struct action *holder = (uint32_t)state ? &n->action[(uint32_t)state - 1] : nullptr;
	uint64_t last = state >> 32, shown = (what + UINT64_C(1)) << 32;
	bool is_new = !last || n->action[last - 1].amount < t->amount;

	next[0] = last << 32;
	if (t->kind == ACQUIRE) {
		next[0] = (t->other == TOKEN ? shown : state) | (what + 1);
		return !holder && (t->other != TOKEN || is_new);
	}
	if (t->kind == NOBODY || !holder)
		return t->kind == NOBODY && !holder;
	if (t->kind == RELEASE)
		return holder->value == t->value;
	next[0] = shown;
	return holder->other == TOKEN ? holder->amount == t->amount : holder->other == ANY_TOKEN && is_new;
}

const struct named_model model_lock = {
	.model = NAMED("lock"), .words = words, .begin = begin, .read = read_call,
	.step = step, .observes = RELEASE,
};
