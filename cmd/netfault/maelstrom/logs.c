/* logs: see kafka.h. Passes each log to lib/core/stream, and explains its anomalies in Kafka's terms. */
#include "cmd/netfault/maelstrom/kafka.h"
#include "lib/base/err.h"
#include "lib/core/kit/lower_bound.h"

static enum stream_result need_memory(enum stream_result result)
{
	if (result == STREAM_NO_MEMORY)
		die(EXIT_SYSTEM, "out of memory");
	return result;
}

int64_t kafka_log(struct kafka *k)
{
	MUST_RESERVE(k->log, k->log_room, k->logs + 1);
	k->log[k->logs] = (struct kafka_log){ .stream.memory = &k->memory };
	return (int64_t)k->logs++;
}

int64_t kafka_message(struct maelstrom *m, const struct op *op)
{
	struct kafka *k = m->self;

	if (!stream_publish(&k->log[op->key].stream, ++k->messages, op->process, m->lines + 1))
		die(EXIT_SYSTEM, "out of memory");
	return (int64_t)k->messages;
}

struct stream_message *kafka_find(const struct kafka *k, int64_t log, uint64_t value)
{
	const struct stream *s = &k->log[log].stream;
	size_t i = LOWER_BOUND(s->message, 0, s->messages, value, value);

	return i < s->messages && s->message[i].value == value ? &s->message[i] : nullptr;
}

void kafka_place(struct maelstrom *m, const struct op *op, int64_t log, struct stream_message *message, int64_t offset)
{
	struct kafka *k = m->self;

	if (!op->last && offset >= k->log[log].end)
		k->log[log].end = offset + 1;
	if (stream_place(message, (uint64_t)offset, op->line) == STREAM_DUPLICATE)
		maelstrom_violation(m, stream_anomaly(STREAM_DUPLICATE), LINES(message->sent, message->placed, op->line),
				    "message %ju is at offsets %ju and %jd of log %jd", (uintmax_t)message->value,
				    (uintmax_t)message->position, (intmax_t)offset, (intmax_t)log);
}

static enum stream_result move_reader(struct kafka *k, const struct op *op, int64_t log, int64_t from, int64_t to)
{
	const struct stream_move move = {
		.from = (uint64_t)from, .to = (uint64_t)to, .operation = op->line, .server = op->node,
		.committed = *op->f == 'a',
	};

	return need_memory(stream_move(&k->log[log].stream, &move));
}

void kafka_read(struct maelstrom *m, const struct op *op, struct place *place, int64_t offset,
		const struct wire_value *value)
{
	struct kafka *k = m->self;
	uint64_t number;
	struct stream_message *message = wire_u64(value, &number) ? kafka_find(k, place->log, number) : nullptr;

	if (move_reader(k, op, place->log, place->next, offset) == STREAM_WENT_BACK)
		maelstrom_violation(m, stream_anomaly(STREAM_WENT_BACK), LINES(op->line),
				    "%s returned offset %jd of log %jd %s offset %jd", node_of(m, op), (intmax_t)offset,
				    (intmax_t)place->log, place->moved ? "after" : "to a poll from",
				    (intmax_t)place->next - place->moved);
	place->next = offset + 1;
	place->moved = true;
	if (message)
		kafka_place(m, op, place->log, message, offset);
	else
		maelstrom_violation(m, "garbage read", LINES(op->line),
				    "%s returned %s, which no client sent to log %jd",
				    node_of(m, op), SHOWN(value->json), (intmax_t)place->log);
}

/* An offset may be too low, since the client then reads messages again. It must not pass an uncommitted message. */
void kafka_list(struct maelstrom *m, const struct op *op, struct place *place, int64_t offset)
{
	struct kafka *k = m->self;

	place->next = offset < 0 ? 0 : offset;
	move_reader(k, op, place->log, k->log[place->log].committed, place->next);
	k->listed |= offset > 1;
}

/* --- Final checks --- */

static void check_log(struct maelstrom *m, size_t log)
{
	struct kafka *k = m->self;
	struct stream_evidence e;
	const enum stream_result result = need_memory(stream_check(&k->log[log].stream, &e));
	const struct stream_message *a = e.earlier, *b = e.message;

	if (result == STREAM_SHARED_POSITION)
		maelstrom_violation(m, stream_anomaly(result), LINES(a->sent, a->placed, b->sent, b->placed),
				    "messages %ju and %ju are both at offset %ju of log %zu",
				    (uintmax_t)a->value, (uintmax_t)b->value, (uintmax_t)a->position, log);
	if (result == STREAM_REORDERED)
		maelstrom_violation(m, stream_anomaly(result), LINES(a->sent, a->placed, b->sent, b->placed),
				    "a client sent message %ju and then %ju to log %zu, but their offsets are "
				    "%ju and %ju", (uintmax_t)a->value, (uintmax_t)b->value, log,
				    (uintmax_t)a->position, (uintmax_t)b->position);
	if (result == STREAM_ABORTED_READ)
		maelstrom_violation(m, stream_anomaly(result), LINES(b->sent, b->seen),
				    "a poll of log %zu returned message %ju, whose send failed with a definite error",
				    log, (uintmax_t)b->value);
	if (result == STREAM_SKIPPED || result == STREAM_LOST)
		maelstrom_violation(m, e.gap->committed ? "uncommitted offset" : stream_anomaly(result),
				    LINES(b->sent, b->placed, e.gap->operation),
				    "%s %s offset %ju of log %zu, which skips message %ju at offset %ju",
				    m->options.node[e.gap->server],
				    e.gap->committed ? "listed the committed" : "continued a poll at",
				    (uintmax_t)e.gap->to, log, (uintmax_t)b->value, (uintmax_t)b->position);
}

/*
 * Each node's first client has polled the log as far as it could. Maelstrom has no recency requirement, so it is enough
 * that one node returns a message. Returns false if any node is behind.
 */
static bool check_end(struct maelstrom *m, int64_t log)
{
	const struct kafka *k = m->self;
	const struct stream_message *missing;
	size_t best = 0, worst = 0;

	for (size_t node = 0; node < m->options.nodes; node++) {
		best = k->reader[node].place[log].next > k->reader[best].place[log].next ? node : best;
		worst = k->reader[node].place[log].next < k->reader[worst].place[log].next ? node : worst;
	}
	if (k->reader[worst].place[log].next >= k->log[log].end)
		return true;
	missing = stream_next(&k->log[log].stream, (uint64_t)k->reader[best].place[log].next);
	if (missing)
		maelstrom_violation(m, "lost write", LINES(missing->sent, missing->placed, m->client[best].line),
				    "message %jd was %s at offset %jd of log %jd, but no final poll returned it",
				    (intmax_t)missing->value,
				    missing->placed == missing->sent ? "acknowledged" : "read",
				    (intmax_t)missing->position, (intmax_t)log);
	maelstrom_warn(m, WARN_GAP, "no convergence", "the final polls of %s did not reach offset %jd of log %jd",
		       m->options.node[worst], (intmax_t)k->log[log].end - 1, (intmax_t)log);
	return false;
}

void kafka_check(struct maelstrom *m, struct buf *why)
{
	const struct kafka *k = m->self;
	bool everywhere = true;
	size_t known = 0;

	for (size_t i = 0; i < k->logs; i++) {
		check_log(m, i);
		known += k->log[i].stream.known_count;
	}
	for (size_t i = 0; i < k->logs; i++)
		everywhere &= check_end(m, (int64_t)i);
	if (!k->listed && k->chances >= CHANCES_MIN / 2)
		maelstrom_warn(m, WARN_GAP, "vacuous pass", "list_committed_offsets never returned a commit, although %ju "
			       "requested keys had one; the log may drop all commits", (uintmax_t)k->chances);
	/* The history does not show this, because a poll without messages needs no commit. */
	for (size_t node = 0; node < m->options.nodes; node++)
		if (k->reader[node].failed_commits >= CHANCES_MIN / 2)
			maelstrom_warn(m, WARN_GAP, "no commit", "the last %ju commit_offsets requests to %s failed: %s",
				       (uintmax_t)k->reader[node].failed_commits, m->options.node[node],
				       m->options.strict ? "look for the cause in the logs" : "use --strict to test the recovery");
	buf_printf(why, "%zu messages are %sin one order", known, everywhere ? "on all nodes, " : "");
}
