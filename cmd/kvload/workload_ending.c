/* workload_ending: the operations that follow the load, which are final reads and probes.  See workload.h. */
#include "cmd/kvload/workload_state.h"

enum { PROBE_VALUES = 50000000 };       /* added to a probe's value, because the next load may continue the numbering */
enum { PROBE_KEYS_MAX = 8 };

static uint32_t count_lists(const struct workload *w, uint32_t key)
{
	if (!w->appends)
		return 0;
	return w->appends[key] ? (w->appends[key] - 1) / list_appends(w) + 1 : 1;
}

static uint32_t count_counters(const struct workload *w, uint32_t key)
{
	return w->counters ? w->counters[key] + 1 : 0;
}

/* Returns the kind that reads a key's register, set, queue or stream, or WORKLOAD_KINDS if the mix has none. */
static enum workload_kind plain_reader(const struct workload_options *o)
{
	if (workload_has_queues(o))
		return WORKLOAD_DEQUEUE;
	if (workload_has_streams(o))
		return WORKLOAD_POLL;
	for (enum workload_kind kind = 0; kind < WORKLOAD_KINDS; kind++)
		if (o->weight[kind] && (workload_is_register(kind) || kind == WORKLOAD_ADD))
			return WORKLOAD_READ;
	return o->weight[WORKLOAD_TXN] || o->weight[WORKLOAD_CHECK] ? WORKLOAD_TXN : WORKLOAD_KINDS;
}

uint32_t workload_objects(const struct workload *w, uint32_t key)
{
	return count_lists(w, key) + count_counters(w, key) + !!w->options.weight[WORKLOAD_LOCK] +
	       (plain_reader(&w->options) != WORKLOAD_KINDS);
}

/* A transaction gets `step` as its only step.  Any other kind takes its key and value. */
static void make_single(struct op *op, enum workload_kind kind, struct micro step)
{
	*op = (struct op){ .kind = kind, .key = step.key, .to = step.to, .micro = op->micro, .client = op->client };
	if (workload_is_txn(kind))
		op->micro[op->micros++] = step;
}

void workload_read(struct workload *w, struct op *op, uint32_t key, uint32_t object)
{
	uint32_t lists = count_lists(w, key), counters = count_counters(w, key);

	if (object < lists) {
		make_single(op, WORKLOAD_APPEND, (struct micro){ .key = key, .list = object });
	} else if (object < lists + counters) {
		make_single(op, WORKLOAD_CHECK, (struct micro){ .key = key, .list = object - lists, .counter = true });
	} else if (object == lists + counters && w->options.weight[WORKLOAD_LOCK]) {
		make_single(op, WORKLOAD_LOCK, (struct micro){ .key = key });
		op->owner = ++w->value;
	} else {
		make_single(op, plain_reader(&w->options), (struct micro){ .key = key });
	}
}

bool workload_probe(struct workload *w, struct op *op, uint32_t number, const uint32_t *suspect)
{
	static const struct { enum workload_kind mixed, probe; } kinds[] = {
		{ WORKLOAD_WRITE, WORKLOAD_WRITE }, { WORKLOAD_CAS, WORKLOAD_WRITE }, { WORKLOAD_TXN, WORKLOAD_TXN },
		{ WORKLOAD_CHECK, WORKLOAD_TXN }, { WORKLOAD_APPEND, WORKLOAD_APPEND }, { WORKLOAD_ADD, WORKLOAD_ADD },
		{ WORKLOAD_ENQUEUE, WORKLOAD_ENQUEUE }, { WORKLOAD_PUBLISH, WORKLOAD_PUBLISH },
	};
	const uint32_t keys = w->options.keys < PROBE_KEYS_MAX ? w->options.keys : PROBE_KEYS_MAX;

	/* The cas expects the value of the previous probe.  A mismatch is a result too. */
	if (number == keys && w->options.weight[WORKLOAD_CAS]) {
		if (op->kind != WORKLOAD_CAS)
			op->from = op->to;
		op->kind = WORKLOAD_CAS;
		op->to = ++w->value + PROBE_VALUES;
		return true;
	}
	for (size_t i = 0; i < sizeof(kinds) / sizeof(*kinds) && number < keys; i++) {
		/* An adapter's queues or streams may exist only for the load's keys. */
		uint32_t key = number + (w->options.adapter && kinds[i].probe != WORKLOAD_WRITE ? 0 : WORKLOAD_PROBE_KEY);

		if (!w->options.weight[kinds[i].mixed])
			continue;
		if (suspect && number == keys - 1 && kinds[i].probe == WORKLOAD_WRITE)
			key = *suspect;
		make_single(op, kinds[i].probe, (struct micro){ .does = MICRO_WRITES, .key = key, .to = ++w->value + PROBE_VALUES });
		return true;
	}
	return false;
}
