/*
 * judge_locks: what clients saw of counters and of locks.
 *
 *	counters        each sum is that of the one before it and what was added; or of adds, too, that nobody was answered
 *	locks           tokens grow, each is of one lease, and between an answer that a client has the lock and its release nobody else
 *	                is told that
 */
#include "tests/node/sim/world.h"

#include <assert.h>
#include <stdlib.h>

/* --- Counters --- */

static int by_sum(const void *a, const void *b)
{
	const struct op *x = *(const struct op *const *)a, *y = *(const struct op *const *)b;

	return (x->value > y->value) - (x->value < y->value);
}

void judge_counter(int key)
{
	const struct op **ops = calloc(world.ops + 1, sizeof(*ops));
	uint64_t called_last = 0;
	long sum = 0, lost = 0;
	size_t count = 0;

	assert(ops);
	for (uint32_t i = 0; i < world.ops; i++) {
		const struct op *op = &world.op[i];

		if (judge_wants(op, SIM_ADD, SIM_ADD, key) && op->state == OP_DONE)
			ops[count++] = op;
		else if (judge_wants(op, SIM_ADD, SIM_ADD, key))
			lost += op->intent->value;
	}
	qsort(ops, count, sizeof(*ops), by_sum);
	for (size_t i = 0; i < count; i++) {
		long before = ops[i]->value - ops[i]->intent->value;

		lost -= before - sum;
		if (before < sum || lost < 0 || ops[i]->returned < called_last) {
			free(ops);
			world_fail("counters are linearizable", "a sum is not that of what was added");
		}
		sum = ops[i]->value;
		called_last = ops[i]->called > called_last ? ops[i]->called : called_last;
	}
	free(ops);
}

/* --- Locks --- */

static bool has_lock(const struct op *op, int key)
{
	return judge_wants(op, SIM_LOCK, SIM_LOCK, key) && op->state == OP_DONE && op->value;
}

static bool is_same_lease(const struct op *a, const struct op *b)
{
	return a->intent->client == b->intent->client && a->from == b->from;
}

/*
 * When the client began to give it up, which it was then told that it had done; 0: it did not.  Who asks again for a lease that had
 * ended has another one, of the same name.
 */
static uint64_t released(const struct op *lock)
{
	for (const struct op *op = lock; op < world.op + world.ops; op++) {
		if (op->intent->key != lock->intent->key || !is_same_lease(op, lock) || op->state != OP_DONE)
			continue;
		if (op->intent->f == SIM_LOCK && op->value != lock->value)
			return 0;
		if (op->intent->f == SIM_RELEASE)
			return op->code ? 0 : op->called;
	}
	return 0;
}

void judge_lock(int key)
{
	for (const struct op *a = world.op; a < world.op + world.ops; a++) {
		uint64_t until = has_lock(a, key) ? released(a) : 0;

		for (const struct op *b = world.op; b < world.op + world.ops && has_lock(a, key); b++) {
			if (!has_lock(b, key))
				continue;
			holds(a->value != b->value || is_same_lease(a, b), "a token is of one lease");
			holds(a->returned > b->called || a->value <= b->value, "the tokens of a lock grow");
			holds(a->returned > b->called || b->returned > until || a->value == b->value, "a lock has one holder");
		}
	}
}
