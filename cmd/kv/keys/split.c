/* split: see split.h */
#include "cmd/kv/keys/split.h"
#include "cmd/kv/keys/data.h"
#include "lib/format/operation_table.h"

#include <stdio.h>

/* A node checks the markers once per txn, so long ones are cheaper. */
enum { TXN_OPERATIONS = 4000, TXN_BYTES = 250 << 10 };

struct operation {
	struct wire_text json, key;
	uint64_t shard;
	enum { WAITING, SENT, DONE } state;
};

struct split {
	struct command *command;
	struct pipeline *pipeline;
	struct operation *operation;
	size_t count, room;
	const char *next_refusal;       /* why the operation at `count` cannot run, or nullptr */
	bool is_located;
	uint64_t progress_ns;
	struct split_result result;
};

bool split_is_needed(const struct wire_line *reply)
{
	return wire_reason_of(reply) == REASON_SEVERAL_OWNERS;
}

static void fail(struct split *s, enum exit_status status, const char *why)
{
	s->result.status = status;
	snprintf(s->result.why, sizeof(s->result.why), "%s", why);
}

/* `reply` is nullptr after a timeout. */
static void fail_with_reply(struct split *s, const struct wire_line *reply)
{
	const char *why = s->command->client.why;

	if (reply) {
		s->result.status = command_exit(command_code(s->command, reply, s->result.why));
		return;
	}
	if (client_why_reason(&s->command->client) == REASON_MISSING_NEEDS)
		why = "a move is running or was interrupted";
	s->result.status = EXIT_SYSTEM;
	snprintf(s->result.why, sizeof(s->result.why), "a group was unavailable for %s: %.400s", s->command->timeout, why ? why : "no reply");
}

/* --- Locating --- */

static bool is_independent(const struct wire_value *name)
{
	return wire_is(name, "w") || wire_is(name, "d") || wire_is(name, "add") || wire_is(name, "append") || wire_is(name, "ttl");
}

/* A condition also guards the operations before it, so none of them may run. */
size_t split_find_dependent(struct wire_text operations)
{
	struct wire_value word[2];
	struct wire_text json;
	struct wire_walk walk;
	size_t position = 0;

	for (bool more = wire_walk_init(&walk, operations); more && !wire_walk_ended(&walk); position++)
		if (wire_walk_tuple(&walk, &json, word, 2) < 2 || !is_independent(&word[0]))
			return position;
	return SIZE_MAX;
}

/* Stops before an operation without a key. */
static void parse_operations(struct split *s, struct wire_text array)
{
	struct wire_value word[2];
	struct wire_text json;
	struct wire_walk walk;

	for (bool more = wire_walk_init(&walk, array); more && !wire_walk_ended(&walk);) {
		if (wire_walk_tuple(&walk, &json, word, 2) < 2)
			return;
		MUST_RESERVE(s->operation, s->room, s->count + 1);
		s->operation[s->count++] = (struct operation){ .json = json, .key = word[1].json };
	}
}

static void assign_owners(struct split *s, const struct wire_line *reply)
{
	struct wire_walk owners = data_array(s->command, reply, "owners");
	struct wire_value owner;

	for (size_t i = s->result.done; i < s->count; i++) {
		if (!wire_walk_next(&owners, &owner))
			command_strange(s->command, reply);
		if (wire_u64(&owner, &s->operation[i].shard))
			continue;
		s->count = i;
		s->next_refusal = "only keys that are strings or whole numbers can be routed; store others with kv --to GROUP";
	}
	s->is_located = true;
}

static void locate(struct split *s)
{
	struct request r = { .type = "shards" };
	struct buf *keys = request_field(&r, "keys");
	const struct wire_line *reply;

	for (size_t i = s->result.done; i < s->count; i++) {
		buf_putc(keys, i == s->result.done ? '[' : ',');
		buf_add(keys, s->operation[i].key.p, s->operation[i].key.len);
	}
	buf_putc(keys, ']');
	pipeline_send(s->pipeline, r);
	reply = pipeline_receive(s->pipeline);
	if (reply && client_is(reply, "shards_ok"))
		assign_owners(s, reply);
	else
		fail_with_reply(s, reply);
}

/* Returns the position of the first operation with such operands, or SIZE_MAX. */
static size_t find_operands(struct wire_text operations, enum op_operands operands)
{
	struct wire_value name;
	struct wire_text json;
	struct wire_walk walk;
	enum op_kind kind;
	size_t position = 0;

	for (bool more = wire_walk_init(&walk, operations); more && !wire_walk_ended(&walk); position++)
		if (wire_walk_tuple(&walk, &json, &name, 1) && op_kind_of(&name, &kind) && op_rows[kind].operands == operands)
			return position;
	return SIZE_MAX;
}

size_t split_find_unroutable(struct command *c, struct pipeline *pipeline, struct wire_text operations)
{
	struct split s = { .command = c, .pipeline = pipeline };
	size_t position = find_operands(operations, OPERANDS_SESSION);

	parse_operations(&s, operations);
	locate(&s);
	free(s.operation);
	if (s.next_refusal && s.count < position)
		return s.count;
	/* Only some routers refuse a log index, so it is to blame only if nothing else is. */
	if (position == SIZE_MAX && s.is_located)
		return find_operands(operations, OPERANDS_KEY_INDEX);
	return position;
}

/* --- Rounds --- */

/* Sends this operation together with the following ones of its shard. */
static void send_txn(struct split *s, struct operation *first)
{
	struct request r = { .type = "txn", .once = true, .is_final = split_is_needed };
	struct buf *txn = request_field(&r, "txn");
	size_t count = 0;

	for (struct operation *op = first; op < s->operation + s->count && count < TXN_OPERATIONS; op++) {
		if (op->state != WAITING || op->shard != first->shard)
			continue;
		if (count && txn->len + op->json.len > TXN_BYTES)
			break;
		buf_putc(txn, count++ ? ',' : '[');
		buf_add(txn, op->json.p, op->json.len);
		op->state = SENT;
	}
	buf_putc(txn, ']');
	request_flag(&r, "brief", true);
	pipeline_send(s->pipeline, r);
}

static void receive_txn(struct split *s, uint64_t shard)
{
	const struct wire_line *reply = pipeline_receive(s->pipeline);
	bool has_run = reply && data_is_stored(reply);

	if (has_run) {
		s->progress_ns = monotonic_ns();
	} else if (reply && split_is_needed(reply) && monotonic_ns() - s->progress_ns < 2 * s->command->timeout_ns) {
		s->is_located = false;
	} else {
		s->result.is_partial = true;
		fail_with_reply(s, reply);
	}
	for (struct operation *op = s->operation + s->result.done; op < s->operation + s->count; op++)
		if (op->state == SENT && op->shard == shard)
			op->state = has_run ? DONE : WAITING;
}

static bool contains(const uint64_t *shards, size_t count, uint64_t shard)
{
	for (size_t i = 0; i < count; i++)
		if (shards[i] == shard)
			return true;
	return false;
}

static void run_round(struct split *s)
{
	uint64_t shards[PIPELINE_MAX];
	size_t count = 0;

	for (struct operation *op = s->operation + s->result.done; op < s->operation + s->count; op++) {
		if (op->state != WAITING || contains(shards, count, op->shard))
			continue;
		if (pipeline_full(s->pipeline))
			break;
		shards[count++] = op->shard;
		send_txn(s, op);
	}
	for (size_t i = 0; i < count && !s->result.status; i++)
		receive_txn(s, shards[i]);
	while (s->result.done < s->count && s->operation[s->result.done].state == DONE)
		s->result.done++;
}

struct split_result split_run(struct command *c, struct pipeline *pipeline, struct wire_text operations)
{
	struct split s = { .command = c, .pipeline = pipeline, .progress_ns = monotonic_ns() };

	parse_operations(&s, operations);
	while (!s.result.status && s.result.done < s.count) {
		if (s.is_located)
			run_round(&s);
		else
			locate(&s);
	}
	for (size_t i = s.result.done; i < s.count; i++)
		s.result.is_partial |= s.operation[i].state == DONE;
	if (!s.result.status && s.next_refusal)
		fail(&s, EXIT_NO, s.next_refusal);
	free(s.operation);
	return s.result;
}
