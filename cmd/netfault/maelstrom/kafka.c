/*
 * kafka: the clients of the kafka workload, which append messages to logs and poll the logs.
 *
 *     assign  subscribes to logs, starting at their committed offsets
 *     poll    reads more messages, and commits their offsets
 *     send    appends a message, and receives its offset
 */
#include "cmd/netfault/maelstrom/kafka.h"
#include "lib/base/err.h"
#include "lib/base/cli/value.h"

#include <stdlib.h>

enum {
	MESSAGES_MAX = 64,              /* per log; then a new log replaces it */
	ASSIGNED_MAX = 4,               /* logs that a client subscribes to */
};

static void open_kafka(struct maelstrom *m)
{
	struct kafka *k = m->self;

	k->open = must_calloc(m->options.keys, sizeof(*k->open));
	k->reader = must_calloc(m->clients, sizeof(*k->reader));
	for (uint64_t i = 0; i < m->options.keys; i++)
		k->open[i] = kafka_log(k);
}

static void close_kafka(struct maelstrom *m)
{
	struct kafka *k = m->self;

	for (size_t i = 0; i < m->clients; i++)
		free(k->reader[i].place);
	free(k->reader);
	memory_release(&k->memory);
	free(k->log);
	free(k->open);
}

static struct reader *reader_of(struct maelstrom *m, const struct op *op)
{
	struct kafka *k = m->self;

	return &k->reader[op - m->client];
}

static void assign_log(struct reader *r, int64_t log)
{
	MUST_RESERVE(r->place, r->room, r->places + 1);
	r->place[r->places++] = (struct place){ .log = log };
}

static struct place *place_in(struct reader *r, struct wire_text log)
{
	struct wire_walk name = { log.p, log.p + log.len };
	uint64_t number;

	if (!wire_take_u64(&name, &number) || !wire_walk_ended(&name))
		return nullptr;
	/* In a final read, each log's index is its number. */
	if (number < r->places && r->place[number].log == (int64_t)number)
		return &r->place[number];
	for (size_t i = 0; i < r->places; i++)
		if (r->place[i].log == (int64_t)number)
			return &r->place[i];
	return nullptr;
}

/* --- Operations --- */

/* A commit has the logs that its poll advanced. A final read leaves out the logs that have no known message. */
static void request_offsets(struct maelstrom *m, struct op *op, bool commit)
{
	const struct reader *r = reader_of(m, op);
	struct kafka *k = m->self;
	const char *comma = "";

	op->next = commit ? "commit_offsets" : "poll";
	buf_puts(&m->request, ",\"offsets\":{");
	for (size_t i = 0; i < r->places; i++) {
		const struct place *p = &r->place[i];

		if (commit ? !p->moved : r->last && !k->log[i].end)
			continue;
		buf_printf(&m->request, "%s\"%jd\":%jd", comma, (intmax_t)p->log, (intmax_t)p->next - commit);
		comma = ",";
		if (commit && p->next > k->log[p->log].committed)
			k->log[p->log].committed = p->next;
	}
	buf_putc(&m->request, '}');
}

static void generate_assign(struct maelstrom *m, struct op *op)
{
	uint64_t keys = m->options.keys, count = 1 + maelstrom_random(m, keys < ASSIGNED_MAX ? keys : ASSIGNED_MAX);
	uint64_t first = maelstrom_random(m, keys);
	struct reader *r = reader_of(m, op);
	struct kafka *k = m->self;

	op->f = "assign";
	r->places = 0;
	buf_puts(&op->invoke, "\"value\":[");
	for (uint64_t i = 0; i < count; i++) {
		assign_log(r, k->open[(first + i) % keys]);
		buf_printf(&op->invoke, "%s\"%jd\"", i ? "," : "", (intmax_t)r->place[i].log);
	}
	buf_putc(&op->invoke, ']');
	op->next = "list_committed_offsets";
	buf_printf(&m->request, ",\"keys\":%.*s", WHOLE(invoke_value(op)));
}

static void generate_send(struct maelstrom *m, struct op *op)
{
	struct kafka *k = m->self;
	int64_t *log = &k->open[maelstrom_random(m, m->options.keys)];

	if (!op->is_probe && k->log[*log].sent++ == MESSAGES_MAX) {
		*log = kafka_log(k);
		k->log[*log].sent = 1;
	}
	op->f = "send";
	op->key = *log;
	op->value = kafka_message(m, op);
	buf_printf(&op->invoke, "\"value\":[[\"send\",\"%jd\",%jd]]", (intmax_t)op->key, (intmax_t)op->value);
	buf_printf(&m->request, ",\"key\":\"%jd\",\"msg\":%jd", (intmax_t)op->key, (intmax_t)op->value);
}

/* As in Maelstrom, a client may poll before it has any log. The final reads poll all logs from the start. */
static void generate(struct maelstrom *m, struct op *op)
{
	struct reader *r = reader_of(m, op);
	const struct kafka *k = m->self;

	if (!op->last && !maelstrom_random(m, r->places ? 16 : 2)) {
		generate_assign(m, op);
		return;
	}
	if (!op->last && maelstrom_random(m, 2)) {
		generate_send(m, op);
		return;
	}
	op->f = "poll";
	buf_puts(&op->invoke, "\"value\":[[\"poll\"]]");
	if (op->last && !r->last) {
		r->last = true;
		r->places = 0;
		for (size_t i = 0; i < k->logs; i++)
			assign_log(r, (int64_t)i);
	}
	request_offsets(m, op, false);
}

/* --- Replies --- */

/* Offsets may be sparse, such as a clock's nanoseconds, so they can exceed the 53 bits of wire_i64. */
static bool read_offset(const struct wire_value *value, int64_t *offset)
{
	char *end;

	if (value->kind != WIRE_NUMBER)
		return false;
	*offset = strtoll(value->json.p, &end, 10);
	return end == value->json.p + value->json.len && *offset < INT64_MAX;
}

static const char *handle_send(struct maelstrom *m, struct op *op, const struct wire_line *line, struct buf *completion)
{
	struct wire_value member = maelstrom_result(op, line, "offset");
	int64_t offset;

	if (!read_offset(&member, &offset) || offset < 0)
		return "offset must be an integer from 0 to 2^63 - 2";
	kafka_place(m, op, op->key, kafka_find(m->self, op->key, (uint64_t)op->value), offset);
	buf_printf(completion, "\"value\":[[\"send\",\"%jd\",[%jd,%jd]]]", (intmax_t)op->key, (intmax_t)offset,
		   (intmax_t)op->value);
	return nullptr;
}

/* Starts iterating over a map in a reply. Go writes an empty map as null. */
static bool walk_map(struct wire_walk *walk, struct wire_value *map)
{
	if (wire_null(map))
		map->json = (struct wire_text){ "{}", 2 };
	return map->kind == WIRE_OTHER && wire_walk_object(walk, map->json);
}

/* Nodes report "no commit" in several ways: a missing key, null, 0 or -1. */
static const char *handle_assign(struct maelstrom *m, struct op *op, const struct wire_line *line)
{
	struct wire_value offsets = maelstrom_result(op, line, "offsets"), value;
	struct reader *r = reader_of(m, op);
	struct kafka *k = m->self;
	struct wire_text name;
	struct wire_walk walk;
	struct place *place;
	int64_t offset;

	if (!walk_map(&walk, &offsets))
		return "offsets must be an object";
	while (wire_walk_member(&walk, &name, &value)) {
		place = place_in(r, name);
		if (!place || wire_null(&value))
			continue;
		if (!read_offset(&value, &offset))
			return "each offset must be an integer";
		kafka_list(m, op, place, offset);
	}
	for (size_t i = 0; i < r->places; i++)
		k->chances += k->log[r->place[i].log].has_commit;
	return nullptr;
}

static bool parse_pairs(struct maelstrom *m, const struct op *op, struct place *place, struct wire_text list)
{
	struct wire_value pair, part[3];        /* offset and message; a third element makes the pair invalid */
	struct wire_walk pairs;
	int64_t at;

	if (!wire_walk_init(&pairs, list))
		return false;
	while (wire_walk_next(&pairs, &pair)) {
		if (value_elements(pair, part, 3) != 2 || !read_offset(&part[0], &at) || at < 0)
			return false;
		kafka_read(m, op, place, at, &part[1]);
	}
	return true;
}

/*
 * A poll that returned messages continues with their commit. A final read instead polls until it has all known
 * messages. A node may deliver late, so an empty reply only makes the client pause.
 */
static void continue_poll(struct maelstrom *m, struct op *op)
{
	const struct reader *r = reader_of(m, op);
	const struct kafka *k = m->self;
	bool moved = false, behind = false;

	for (size_t i = 0; i < r->places; i++) {
		moved |= r->place[i].moved;
		behind |= r->place[i].next < k->log[r->place[i].log].end;
	}
	if (moved && (behind || !op->last))
		request_offsets(m, op, !op->last);
	if (op->last)
		op->again = behind && m->now_ns < m->since_ns + m->options.rest_ns + m->options.timeout_ns;
}

/* The history records a poll even if its commit fails. Keys that the client did not request are ignored. */
static const char *handle_poll(struct maelstrom *m, struct op *op, const struct wire_line *line)
{
	struct wire_value msgs = maelstrom_result(op, line, "msgs"), list;
	struct reader *r = reader_of(m, op);
	struct wire_text name;
	struct wire_walk logs;

	if (!walk_map(&logs, &msgs))
		return "msgs must be an object";
	for (size_t i = 0; i < r->places; i++)
		r->place[i].moved = false;
	while (wire_walk_member(&logs, &name, &list)) {
		struct place *place = place_in(r, name);

		if (place && !wire_null(&list) && !parse_pairs(m, op, place, list.json))
			return "each value of msgs must be a list of [offset, message]";
	}
	if (op->step) {
		op->invoke.len--;
		buf_puts(&op->invoke, ",[\"poll\",");
	} else {
		buf_clear(&op->invoke, SIZE_MAX);
		buf_puts(&op->invoke, "\"value\":[[\"poll\",");
	}
	buf_printf(&op->invoke, "%.*s]]", WHOLE(msgs.json));
	continue_poll(m, op);
	return nullptr;
}

static bool is_committing(const struct op *op)
{
	return op->step && !op->last;
}

static const char *handle_reply(struct maelstrom *m, struct op *op, const struct wire_line *line,
				struct buf *completion)
{
	const struct reader *r = reader_of(m, op);
	struct kafka *k = m->self;

	if (is_committing(op))
		k->reader[op->node].failed_commits = 0;
	/* The probes continue until a commit has succeeded. */
	op->again = op->is_probe && k->reader[op->node].failed_commits;
	if (*op->f == 's')
		return handle_send(m, op, line, completion);
	if (!is_committing(op))
		return *op->f == 'a' ? handle_assign(m, op, line) : handle_poll(m, op, line);
	for (size_t i = 0; i < r->places; i++)
		k->log[r->place[i].log].has_commit |= r->place[i].moved && r->place[i].next - 1 > 1;
	return nullptr;
}

/* After an unknown outcome the client is a new process, which has no logs. After a failed assign, it polls from 0. */
static void handle_failure(struct maelstrom *m, const struct op *op, bool is_unknown)
{
	struct kafka *k = m->self;

	k->reader[op->node].failed_commits += is_committing(op);
	if (is_unknown && !op->last)
		reader_of(m, op)->places = 0;
	if (*op->f == 's' && !is_unknown)
		kafka_find(k, op->key, (uint64_t)op->value)->failed = true;
}

const struct maelstrom_workload maelstrom_kafka = {
	.name = "kafka", .self_bytes = sizeof(struct kafka), .open = open_kafka, .close = close_kafka,
	.generate = generate, .handle_reply = handle_reply, .handle_failure = handle_failure, .check = kafka_check,
	.last = true,
};
