/*
 * stores: the lin-kv, txn-list-append and txn-rw-register workloads, whose histories lincheck checks.
 *
 * A key gets each value once, so a read identifies its write. Unless they are spread, half of the operations use the
 * first key, a quarter the second, and so on, as in Maelstrom: some keys are contended and others are rarely used. A
 * key is replaced after WRITES_MAX writes, which keeps lists short.
 */
#include "cmd/netfault/maelstrom/inside.h"
#include "lib/base/err.h"
#include "lib/base/json/canon.h"
#include "lib/base/cli/value.h"
#include "lib/format/names.h"

#include <stdlib.h>

enum { WRITES_MAX = 16, RECENT = 6, FINAL_KEYS_MAX = 100, REFUSALS_MAX = 5 };

/* An active key. */
struct slot {
	int64_t key, writes;
	int64_t written, before;        /* the last two acknowledged values, or -1 */
};

struct store {
	struct slot *slot;
	int64_t keys, values;
	size_t recent[RECENT], acknowledged;    /* the slots of the last acknowledged writes; the number of all */
	uint32_t *writer;               /* transactions: by value, the node that was asked to write it */
	size_t writer_room;
	/* Reads that could have returned a write, and whether one did: of another transaction; of another node. */
	struct { uint64_t chances; bool seen; } stored, replicated;
};

static void open_store(struct maelstrom *m)
{
	struct store *s = m->self;

	s->slot = must_calloc(m->options.keys, sizeof(*s->slot));
	for (uint64_t i = 0; i < m->options.keys; i++)
		s->slot[i] = (struct slot){ .key = s->keys++, .written = -1, .before = -1 };
}

static void close_store(struct maelstrom *m)
{
	struct store *s = m->self;

	free(s->slot);
	free(s->writer);
}

/*
 * Chooses one of the active keys, and counts the write if `writes`. Later writes soon hide a lost write to a contended
 * key. With `spread`, a write therefore goes to any key, and a read to the key of a recent write.
 */
static const struct slot *choose_slot(struct maelstrom *m, bool writes, bool spread)
{
	struct store *s = m->self;
	size_t i = !spread ? 0 : writes ? maelstrom_random(m, m->options.keys) : s->recent[maelstrom_random(m, RECENT)];

	while (!spread && i + 1 < m->options.keys && maelstrom_random(m, 2))
		i++;
	if (writes && !is_probing(m) && s->slot[i].writes++ == WRITES_MAX)
		s->slot[i] = (struct slot){ .key = s->keys++, .writes = 1, .written = -1, .before = -1 };
	return &s->slot[i];
}

/* Returns nullptr if the key has been replaced. */
static struct slot *slot_of(const struct maelstrom *m, int64_t key)
{
	const struct store *s = m->self;

	for (uint64_t i = 0; i < m->options.keys; i++)
		if (s->slot[i].key == key)
			return &s->slot[i];
	return nullptr;
}

static void acknowledge(struct store *s, struct slot *slot, int64_t value)
{
	if (!slot)
		return;
	s->recent[s->acknowledged++ % RECENT] = (size_t)(slot - s->slot);
	slot->before = slot->written;
	slot->written = value;
}

/* --- Final reads --- */

/* Returns the next active key with an acknowledged write, or nullptr if the client has read them all. */
static const struct slot *unread_slot(const struct maelstrom *m, const struct op *op)
{
	const struct store *s = m->self;
	size_t written = 0;

	for (uint64_t i = 0; i < m->options.keys && op->keys_read < FINAL_KEYS_MAX; i++)
		if (s->slot[i].written >= 0 && written++ == op->keys_read)
			return &s->slot[i];
	return nullptr;
}

/* A node that has served requests may be recovering. Any other is probably a follower that refuses all of them. */
static bool always_refuses(const struct op *op)
{
	return !op->has_served && op->refusals >= REFUSALS_MAX;
}

/* The weaker levels allow stale reads, so final reads would prove nothing there. */
static bool has_unread(const struct maelstrom *m, const struct op *op)
{
	return !m->options.level && m->options.mix[MIX_READ] && !always_refuses(op) && unread_slot(m, op);
}

static void generate_final_read(struct maelstrom *m, struct op *op)
{
	op->key = unread_slot(m, op)->key;
	op->from = op->value = 0;
	if (m->workload == &maelstrom_lin_kv) {
		op->f = "read";
		buf_printf(&op->invoke, "\"key\":%jd,\"value\":null", (intmax_t)op->key);
		buf_printf(&m->request, ",\"key\":%jd", (intmax_t)op->key);
	} else {
		op->f = "txn";
		buf_printf(&op->invoke, "\"value\":[[\"r\",%jd,null]]", (intmax_t)op->key);
		buf_printf(&m->request, ",\"txn\":%.*s", WHOLE(invoke_value(op)));
	}
}

/* --- lin-kv --- */

const char *const maelstrom_mix_name[MIX_KINDS] = { [MIX_READ] = "read", [MIX_WRITE] = "write", [MIX_CAS] = "cas" };

static enum maelstrom_mix choose_kind(struct maelstrom *m)
{
	const uint64_t *weight = m->options.mix;
	const uint64_t x = maelstrom_random(m, weight[MIX_READ] + weight[MIX_WRITE] + weight[MIX_CAS]);

	return x < weight[MIX_READ] ? MIX_READ : x < weight[MIX_READ] + weight[MIX_WRITE] ? MIX_WRITE : MIX_CAS;
}

/*
 * One cas in four expects an old value, so that it fails. Like Maelstrom, the clients also send a cas for a key that
 * may not exist, and use the value 0: once per key. Both find programs that confuse 0 with a missing key.
 */
static void generate_lin_kv(struct maelstrom *m, struct op *op)
{
	struct store *s = m->self;
	const struct slot *slot;

	op->f = maelstrom_mix_name[choose_kind(m)];
	slot = choose_slot(m, *op->f != 'r', maelstrom_random(m, 4));
	op->new_key = slot->written < 0;
	if (*op->f == 'c' && op->new_key && maelstrom_random(m, 2))
		op->f = "write";
	op->key = slot->key;
	op->value = slot->writes == WRITES_MAX / 2 ? 0 : ++s->values;
	op->from = op->new_key ? 0 : slot->before >= 0 && !maelstrom_random(m, 4) ? slot->before : slot->written;
	buf_printf(&op->invoke, "\"key\":%jd,\"value\":", (intmax_t)op->key);
	buf_printf(&m->request, ",\"key\":%jd", (intmax_t)op->key);
	if (*op->f == 'r') {
		buf_puts(&op->invoke, "null");
	} else if (*op->f == 'w') {
		buf_printf(&op->invoke, "%jd", (intmax_t)op->value);
		buf_printf(&m->request, ",\"value\":%jd", (intmax_t)op->value);
	} else {
		buf_printf(&op->invoke, "[%jd,%jd]", (intmax_t)op->from, (intmax_t)op->value);
		buf_printf(&m->request, ",\"from\":%jd,\"to\":%jd", (intmax_t)op->from, (intmax_t)op->value);
	}
}

static const char *handle_lin_kv(struct maelstrom *m, struct op *op, const struct wire_line *line,
				 struct buf *completion)
{
	struct store *s = m->self;
	struct wire_value value;

	if (*op->f != 'r') {
		acknowledge(m->self, slot_of(m, op->key), op->value);
		return nullptr;
	}
	value = maelstrom_result(op, line, "value");
	if (value.kind == WIRE_ABSENT)
		return "the value field is missing";
	s->stored.seen |= !wire_null(&value);
	buf_printf(completion, "\"key\":%jd,\"value\":%.*s", (intmax_t)op->key, WHOLE(value.json));
	return nullptr;
}

/* --- Transactions --- */

/* The transaction writes the values after op->from, up to op->value. */
static void generate_txn(struct maelstrom *m, struct op *op)
{
	const char *write = m->workload == &maelstrom_txn_list_append ? "append" : "w";
	struct store *s = m->self;
	uint64_t count = 1 + maelstrom_random(m, m->options.txn_ops);

	op->f = "txn";
	op->from = s->values;
	MUST_RESERVE(s->writer, s->writer_room, (size_t)s->values + count + 1);
	buf_puts(&op->invoke, "\"value\":[");
	for (uint64_t i = 0; i < count; i++) {
		bool writes = maelstrom_random(m, 2);
		int64_t key = choose_slot(m, writes, false)->key;

		buf_printf(&op->invoke, "%s[\"%s\",%jd,", i ? "," : "", writes ? write : "r", (intmax_t)key);
		if (writes) {
			s->writer[++s->values] = op->node;
			buf_printf(&op->invoke, "%jd]", (intmax_t)s->values);
		} else {
			buf_puts(&op->invoke, "null]");
		}
	}
	op->value = s->values;
	buf_putc(&op->invoke, ']');
	buf_printf(&m->request, ",\"txn\":%.*s", WHOLE(invoke_value(op)));
}

static bool is_own(const struct op *op, int64_t value)
{
	return value > op->from && value <= op->value;
}

/* Notes whose write a read has returned. Returns false if no client has asked to write the value. */
static bool record_read(struct store *s, const struct op *op, const struct wire_value *read)
{
	int64_t value;

	if (!wire_i64(read, &value) || value < 1 || value > s->values)
		return false;
	s->stored.seen |= !is_own(op, value);
	s->replicated.seen |= s->writer[value] != op->node;
	return true;
}

/* Like Maelstrom, this accepts 0 for a missing register, which some languages return. Values start at 1. */
static const char *handle_read(struct maelstrom *m, const struct op *op, const struct slot *slot,
			       struct wire_value *read)
{
	struct store *s = m->self;
	struct wire_value element;
	struct wire_walk walk;

	if (slot && slot->written > 0 && !is_own(op, slot->written)) {
		s->stored.chances++;
		s->replicated.chances += s->writer[slot->written] != op->node;
	}
	if (wire_null(read))
		return nullptr;
	if (m->workload == &maelstrom_txn_list_append) {
		if (!wire_walk_init(&walk, read->json))
			return "a read must return a list or null";
		while (wire_walk_next(&walk, &element))
			record_read(s, op, &element);
	} else if (wire_text_is(read->json, "0")) {
		read->json = (struct wire_text){ "null", 4 };
	} else if (!record_read(s, op, read)) {
		maelstrom_violation(m, "garbage read", LINES(op->line),
				    "%s returned %s, which no client wrote; a missing key reads as null",
				    node_of(m, op), SHOWN(read->json));
	}
	return nullptr;
}

/* A reply for another transaction fits Maelstrom's schema. As an unknown outcome, it would hide its reads. */
static const char *differs(struct maelstrom *m, const struct op *op, struct wire_text reply, const char *rule)
{
	maelstrom_violation(m, "wrong transaction", LINES(op->line), "%s returned %s, but %s", node_of(m, op),
			    SHOWN(reply), rule);
	return rule;
}

/* Adds one operation of a reply to the history. Only the value of a read may differ from the request. */
static const char *handle_micro_op(struct maelstrom *m, const struct op *op, struct wire_value request,
				   struct wire_value reply, struct buf *completion)
{
	const char *rule = nullptr;
	struct wire_value a[3], b[4];   /* function, key and value; a fourth element makes the reply invalid */
	int64_t key = 0, value = 0;

	if (value_elements(reply, b, 4) != 3)
		return "each operation must be a list of function, key and value";
	if (value_elements(request, a, 3) != 3 || !canon_equal(a[0].json, b[0].json) ||
	    !canon_equal(a[1].json, b[1].json))
		return differs(m, op, reply.json, "the functions and keys must be those of the request");
	wire_i64(&a[1], &key);
	if (!wire_i64(&a[2], &value))
		rule = handle_read(m, op, slot_of(m, key), &b[2]);
	else if (canon_equal(a[2].json, b[2].json))
		acknowledge(m->self, slot_of(m, key), value);
	else
		return differs(m, op, reply.json, "the written values must be those of the request");
	buf_printf(completion, "[%.*s,%jd,%.*s]", WHOLE(a[0].json), (intmax_t)key, WHOLE(b[2].json));
	return rule;
}

static const char *handle_txn(struct maelstrom *m, struct op *op, const struct wire_line *line, struct buf *completion)
{
	struct wire_value txn = maelstrom_result(op, line, "txn"), a, b;
	struct wire_walk request, done;
	const char *rule = nullptr;

	wire_walk_init(&request, invoke_value(op));
	if (txn.kind != WIRE_OTHER || !wire_walk_init(&done, txn.json))
		return "txn must be a list of operations";
	buf_puts(completion, "\"value\":[");
	for (const char *comma = ""; !rule && wire_walk_next(&request, &a); comma = ",") {
		if (!wire_walk_next(&done, &b))
			return differs(m, op, txn.json, "txn has fewer operations than the request");
		buf_puts(completion, comma);
		rule = handle_micro_op(m, op, a, b, completion);
	}
	buf_putc(completion, ']');
	if (!rule && wire_walk_next(&done, &b))
		return differs(m, op, txn.json, "txn has more operations than the request");
	return rule;
}

/* --- The verdict --- */

static void check(struct maelstrom *m, struct buf *why)
{
	/* A correct store may need this long. Faults hold up its messages, and a chain may do so throughout. */
	const uint64_t second_ns = 1000000000, replicates_ns =
		m->options.faultless || !m->count.messages ? second_ns : m->options.chained ? NEVER : 15 * second_ns;
	const struct store *s = m->self;

	if (!s->stored.seen && m->workload == &maelstrom_lin_kv && m->count.served >= 2 * (uint64_t)CHANCES_MIN)
		maelstrom_warn(m, WARN_GAP, "vacuous pass", "no read returned a value; the store may forget everything");
	if (!s->stored.seen && s->stored.chances >= CHANCES_MIN)
		maelstrom_warn(m, WARN_GAP, "vacuous pass", "no read returned a write of another transaction, although %ju reads "
			       "followed one; the store may forget everything", (uintmax_t)s->stored.chances);
	if (!s->replicated.seen && s->replicated.chances >= CHANCES_MIN && m->count.spent_ns >= replicates_ns)
		maelstrom_warn(m, WARN_GAP, "vacuous pass", "no read returned a write from another node, although %ju reads "
			       "followed one; the store may not replicate", (uintmax_t)s->replicated.chances);
	if (m->options.level)
		buf_printf(why, "--level=%s", judge_level_name[m->options.level]);
}

static void generate(struct maelstrom *m, struct op *op)
{
	if (op->last)
		generate_final_read(m, op);
	else if (m->workload == &maelstrom_lin_kv)
		generate_lin_kv(m, op);
	else
		generate_txn(m, op);
}

#define STORE \
	.self_bytes = sizeof(struct store), .open = open_store, .close = close_store, .check = check, .lincheck = true, \
	.generate = generate, .has_unread = has_unread

const struct maelstrom_workload maelstrom_lin_kv = {
	.name = "lin-kv", STORE, .handle_reply = handle_lin_kv,
};
const struct maelstrom_workload maelstrom_txn_list_append = {
	.name = "txn-list-append", STORE, .handle_reply = handle_txn,
};
const struct maelstrom_workload maelstrom_txn_rw_register = {
	.name = "txn-rw-register", STORE, .handle_reply = handle_txn,
};
