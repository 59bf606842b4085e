/*
 * kafka: the clients of the kafka workload, which append messages to logs and poll the logs.
 *
 *     assign  subscribes to logs, starting at their committed offsets
 *     poll    reads more messages, and commits their offsets
 *     send    appends a message, and receives its offset
 *
 * Offsets may have gaps, and new messages may appear late. But a reader must get every message of a log once and in
 * order. The checker therefore records each gap in a poll, and in the end no message may lie in a gap.
 */
#include "lib/netfault/maelstrom/kafka.h"
#include "lib/base/err.h"

#include <stdlib.h>

enum {
	MESSAGES_MAX = 64,              /* per log; then a new log replaces it */
	ASSIGNED_MAX = 4,               /* logs that a client subscribes to */
};

static void *open_kafka(struct maelstrom *m)
{
	struct kafka *k = must_calloc(1, sizeof(*k));

	k->open = must_calloc(m->options.keys, sizeof(*k->open));
	k->reader = must_calloc(m->clients, sizeof(*k->reader));
	k->readers = m->clients;
	for (uint64_t i = 0; i < m->options.keys; i++)
		k->open[i] = kafka_log(k);
	return k;
}

static void close_kafka(void *self)
{
	struct kafka *k = self;

	for (size_t i = 0; i < k->readers; i++)
		free(k->reader[i].place);
	free(k->reader);
	free(k->message);
	free(k->gap);
	free(k->log);
	free(k->open);
	free(k);
}

static struct reader *reader_of(struct maelstrom *m, const struct op *op)
{
	struct kafka *k = m->self;

	return &k->reader[op - m->client];
}

static void take_up(struct reader *r, int64_t log)
{
	MUST_RESERVE(r->place, r->room, r->places + 1);
	r->place[r->places++] = (struct place){ .log = log };
}

static struct place *place_in(struct reader *r, struct wire_text log)
{
	struct wire_walk name = { log.p, log.p + log.len };
	uint64_t number;

	if (!wire_take_u64(&name, &number) || !wire_walk_ended(&name))
		return NULL;
	/* In a final read, each log's index is its number. */
	if (number < r->places && r->place[number].log == (int64_t)number)
		return &r->place[number];
	for (size_t i = 0; i < r->places; i++)
		if (r->place[i].log == (int64_t)number)
			return &r->place[i];
	return NULL;
}

/* --- Operations --- */

static void draw_assign(struct maelstrom *m, struct op *op)
{
	uint64_t keys = m->options.keys, count = 1 + maelstrom_draw(m, keys < ASSIGNED_MAX ? keys : ASSIGNED_MAX);
	uint64_t first = maelstrom_draw(m, keys);
	struct reader *r = reader_of(m, op);
	struct kafka *k = m->self;

	op->f = "assign";
	r->places = 0;
	buf_puts(&op->asked, "\"value\":[");
	for (uint64_t i = 0; i < count; i++) {
		take_up(r, k->open[(first + i) % keys]);
		buf_printf(&op->asked, "%s\"%jd\"", i ? "," : "", (intmax_t)r->place[i].log);
	}
	buf_putc(&op->asked, ']');
}

static void draw_send(struct maelstrom *m, struct op *op)
{
	struct kafka *k = m->self;
	int64_t *log = &k->open[maelstrom_draw(m, m->options.keys)];

	if (k->log[*log].sent++ == MESSAGES_MAX) {
		*log = kafka_log(k);
		k->log[*log].sent = 1;
	}
	op->f = "send";
	op->key = *log;
	op->value = kafka_message(k, *log, op->process);
	buf_printf(&op->asked, "\"value\":[[\"send\",\"%jd\",%jd]]", (intmax_t)op->key, (intmax_t)op->value);
}

/* A final read polls all logs from the start. */
static void draw(struct maelstrom *m, struct op *op)
{
	struct reader *r = reader_of(m, op);
	const struct kafka *k = m->self;

	if (!op->last && (!r->places || !maelstrom_draw(m, 16))) {
		draw_assign(m, op);
		return;
	}
	if (!op->last && maelstrom_draw(m, 2)) {
		draw_send(m, op);
		return;
	}
	op->f = "poll";
	buf_puts(&op->asked, "\"value\":[[\"poll\"]]");
	if (!op->last)
		return;
	r->places = 0;
	for (size_t i = 0; i < k->logs; i++)
		take_up(r, (int64_t)i);
}

/* --- Requests --- */

static void ask_poll(const struct reader *r, struct buf *body)
{
	buf_puts(body, "\"type\":\"poll\",\"offsets\":{");
	for (size_t i = 0; i < r->places; i++)
		buf_printf(body, "%s\"%jd\":%jd", i ? "," : "", (intmax_t)r->place[i].log, (intmax_t)r->place[i].next);
	buf_putc(body, '}');
}

static void ask_commit(struct kafka *k, const struct reader *r, struct buf *body)
{
	const char *comma = "";

	buf_puts(body, "\"type\":\"commit_offsets\",\"offsets\":{");
	for (size_t i = 0; i < r->places; i++) {
		const struct place *p = &r->place[i];

		if (!p->moved)
			continue;
		buf_printf(body, "%s\"%jd\":%jd", comma, (intmax_t)p->log, (intmax_t)p->next - 1);
		comma = ",";
		if (p->next > k->log[p->log].committed)
			k->log[p->log].committed = p->next;
	}
	buf_putc(body, '}');
}

static void ask(struct maelstrom *m, const struct op *op, struct buf *body)
{
	const size_t value = sizeof("\"value\":") - 1;

	if (*op->f == 's') {
		buf_printf(body, "\"type\":\"send\",\"key\":\"%jd\",\"msg\":%jd", (intmax_t)op->key, (intmax_t)op->value);
	} else if (*op->f == 'a') {
		buf_puts(body, "\"type\":\"list_committed_offsets\",\"keys\":");
		buf_add(body, op->asked.at + value, op->asked.len - value);
	} else if (op->last || !op->step) {
		ask_poll(reader_of(m, op), body);
	} else {
		ask_commit(m->self, reader_of(m, op), body);
	}
}

/* --- Answers --- */

static const char *take_send(struct maelstrom *m, const struct op *op, const struct wire_line *line, struct buf *answered)
{
	struct wire_value member = maelstrom_member(line, "offset");
	uint64_t offset;

	if (!wire_u64(&member, &offset))
		return "offset has to be a whole number from 0 on";
	kafka_acknowledge(m, op->value, (int64_t)offset);
	buf_printf(answered, "\"value\":[[\"send\",\"%jd\",[%ju,%jd]]]", (intmax_t)op->key, (uintmax_t)offset, (intmax_t)op->value);
	return NULL;
}

/*
 * A committed offset that is too high would make the client skip unread messages. Nodes report "no commit" in several
 * ways: a missing key, null, 0 or -1.
 */
static const char *take_assign(struct maelstrom *m, const struct op *op, const struct wire_line *line, struct buf *answered)
{
	struct wire_value offsets = maelstrom_member(line, "offsets"), value;
	struct kafka *k = m->self;
	struct wire_text name;
	struct wire_walk walk;
	struct place *place;
	int64_t offset;

	if (offsets.kind != WIRE_OTHER || !wire_walk_object(&walk, offsets.json))
		return "offsets, an object of keys and offsets, is missing";
	while (wire_walk_member(&walk, &name, &value)) {
		place = place_in(reader_of(m, op), name);
		if (!place || wire_null(&value))
			continue;
		if (!wire_i64(&value, &offset))
			return "offsets has to have whole numbers";
		if (offset > k->log[place->log].committed)
			maelstrom_wrong(m, "%s says that offset %jd of log %jd is committed, which is beyond all that was",
					m->options.node[op->node], (intmax_t)offset, (intmax_t)place->log);
		place->next = offset < 0 ? 0 : offset;
	}
	buf_add(answered, op->asked.at, op->asked.len);
	return NULL;
}

static bool take_pair(struct maelstrom *m, const struct op *op, struct place *place, struct wire_text pair)
{
	struct wire_value offset, value;
	uint64_t at, message;
	struct wire_walk walk;

	if (!wire_walk_init(&walk, pair) || !wire_walk_next(&walk, &offset) || !wire_walk_next(&walk, &value) || !wire_u64(&offset, &at))
		return false;
	if (wire_u64(&value, &message))
		kafka_read(m, op->node, place, (int64_t)at, (int64_t)message);
	else
		maelstrom_wrong(m, "%s has %.*s in log %jd, which nobody has sent", m->options.node[op->node],
				(int)(value.json.len < 40 ? value.json.len : 40), value.json.p, (intmax_t)place->log);
	return true;
}

static const char *take_messages(struct maelstrom *m, const struct op *op, struct wire_text msgs)
{
	struct reader *r = reader_of(m, op);
	struct wire_walk logs, pairs;
	struct wire_value list, pair;
	struct wire_text name;

	for (size_t i = 0; i < r->places; i++)
		r->place[i].moved = false;
	for (bool more = wire_walk_object(&logs, msgs); more && wire_walk_member(&logs, &name, &list);) {
		struct place *place = place_in(r, name);

		if (!place)
			return "msgs has a key that was not asked for";
		if (wire_null(&list))
			continue;
		if (list.kind != WIRE_OTHER || !wire_walk_init(&pairs, list.json))
			return "msgs has to have a list for each key";
		while (wire_walk_next(&pairs, &pair))
			if (pair.kind != WIRE_OTHER || !take_pair(m, op, place, pair.json))
				return "msgs has to have lists of [offset, message]";
	}
	return NULL;
}

static bool has_moved(const struct reader *r)
{
	for (size_t i = 0; i < r->places; i++)
		if (r->place[i].moved)
			return true;
	return false;
}

/* The history records a poll even if its commit fails. A final read polls until nothing new arrives. */
static const char *take_poll(struct maelstrom *m, struct op *op, const struct wire_line *line)
{
	struct wire_value msgs = maelstrom_member(line, "msgs");
	const char *wrong;

	if (msgs.kind != WIRE_OTHER || *msgs.json.p != '{')
		return "msgs, an object of keys and messages, is missing";
	wrong = take_messages(m, op, msgs.json);
	if (wrong)
		return wrong;
	if (op->step) {
		op->asked.len--;
		buf_puts(&op->asked, ",[\"poll\",");
	} else {
		buf_clear(&op->asked, SIZE_MAX);
		buf_puts(&op->asked, "\"value\":[[\"poll\",");
	}
	buf_add(&op->asked, msgs.json.p, msgs.json.len);
	buf_puts(&op->asked, "]]");
	op->more = has_moved(reader_of(m, op));
	return NULL;
}

static const char *take(struct maelstrom *m, struct op *op, const struct wire_line *line, struct buf *answered)
{
	const char *wrong = NULL;

	if (*op->f == 's')
		return take_send(m, op, line, answered);
	if (*op->f == 'a')
		return take_assign(m, op, line, answered);
	if (op->last || !op->step)
		wrong = take_poll(m, op, line);
	if (!wrong && !op->more)
		buf_add(answered, op->asked.at, op->asked.len);
	return wrong;
}

/* After an unknown outcome the client is a new process, and must assign again. So must one whose assign failed. */
static void lose(struct maelstrom *m, const struct op *op, bool is_unknown)
{
	struct kafka *k = m->self;

	if (is_unknown || *op->f == 'a')
		reader_of(m, op)->places = 0;
	if (*op->f == 's' && !is_unknown)
		k->message[op->value].failed = true;
}

const struct maelstrom_workload maelstrom_kafka = {
	.name = "kafka", .open = open_kafka, .close = close_kafka, .draw = draw, .ask = ask, .take = take, .lose = lose, .judge = kafka_judge,
	.last = true,
};
