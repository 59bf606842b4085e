/* leftovers: see leftovers.h */
#include "cmd/kvload/leftovers.h"
#include "lib/base/err.h"
#include "lib/base/cli/value.h"

#include <stdlib.h>

void leftovers_init(struct leftovers *s, const struct load_options *o)
{
	*s = (struct leftovers){ .least = UINT64_MAX };
	/* In virtual time and with adapters, several loads usually share the keys and are checked together. */
	if (o->transcript && !o->lockstep && !o->exec && !o->workload.weight[WORKLOAD_LOCK])
		s->changes = must_calloc(o->workload.keys, sizeof(*s->changes));
}

void leftovers_release(struct leftovers *s)
{
	free(s->changes);
}

/* number: the value that the change writes, or 0. */
static void note_change(struct leftovers *s, uint32_t key, uint64_t number)
{
	s->changes[key] += s->changes[key] < 2;
	if (number && number < s->least)
		s->least = number;
	if (number > s->most)
		s->most = number;
}

void leftovers_start(struct leftovers *s, const struct op *op)
{
	if (!s->changes || op->kind == WORKLOAD_READ || op->phase == PHASE_PROBE)
		return;
	if (!workload_is_txn(op->kind)) {
		note_change(s, op->key, op->to);
		return;
	}
	for (const struct micro *m = op->micro; m < op->micro + op->micros; m++)
		if (m->does == MICRO_WRITES)
			note_change(s, m->key, m->to);
}

/* True if no change of this run can have stored the value.  Of a list, the first element is the oldest. */
static bool is_foreign(const struct leftovers *s, uint32_t key, struct wire_value value)
{
	struct wire_value first;
	uint64_t number;

	if (!value.kind || wire_text_is(value.json, "null"))
		return false;
	if (*value.json.p == '[' && !value_elements(value, &first, 1))
		return false;
	if (*value.json.p == '[')
		value = first;
	return !s->changes[key] || (wire_u64(&value, &number) && (number < s->least || number > s->most));
}

static bool txn_reads_foreign(const struct leftovers *s, const struct op *op, struct wire_text results)
{
	struct wire_value result, word[3];
	struct wire_walk walk;

	if (!wire_walk_init(&walk, results))
		return false;
	for (const struct micro *m = op->micro; m < op->micro + op->micros && wire_walk_next(&walk, &result); m++)
		if (m->does == MICRO_READS && value_elements(result, word, 3) == 3 && is_foreign(s, m->key, word[2]))
			return true;
	return false;
}

void leftovers_check(struct leftovers *s, const struct op *op, const struct answer *a)
{
	struct json_scan why;

	/* Only the final read of a counter is a check, and a sum is not one of the written values. */
	if (!s->changes || s->found || op->phase == PHASE_PROBE || (op->phase == PHASE_FINAL && op->kind == WORKLOAD_CHECK))
		return;
	if (op->kind == WORKLOAD_READ && a->read.p)
		s->found = is_foreign(s, op->key, wire_alone(a->read.p, a->read.len, &why));
	else if (workload_is_txn(op->kind) && a->read.p)
		s->found = txn_reads_foreign(s, op, a->read);
	else if (op->kind == WORKLOAD_CAS)      /* the key exists, though the only change so far is this one */
		s->found = a->code == WIRE_PRECONDITION && s->changes[op->key] == 1;
	else if (op->kind == WORKLOAD_DELETE)
		s->found = a->code == ANSWER_OK && s->changes[op->key] == 1;
}
