/*
 * logs: see kafka.h. Detects the anomalies of Jepsen's Kafka tests: inconsistent offsets, duplicates, aborted reads,
 * nonmonotonic polls and sends, and skipped, lost and unseen messages.
 */
#include "lib/netfault/maelstrom/kafka.h"
#include "lib/base/err.h"

int64_t kafka_log(struct kafka *k)
{
	MUST_RESERVE(k->log, k->log_room, k->logs + 1);
	memset(&k->log[k->logs], 0, sizeof(*k->log));
	return (int64_t)k->logs++;
}

int64_t kafka_message(struct maelstrom *m, const struct op *op)
{
	struct kafka *k = m->self;

	MUST_RESERVE(k->message, k->message_room, k->messages + 1);
	k->message[k->messages] = (struct kafka_message){
		.log = op->key, .value = (int64_t)k->messages + 1, .offset = -1, .process = op->process,
		.sent = m->lines + 1, .older = k->log[op->key].newest,
	};
	return k->log[op->key].newest = (int64_t)++k->messages;
}

void kafka_place(struct maelstrom *m, const struct op *op, int64_t value, int64_t offset)
{
	struct kafka *k = m->self;
	struct kafka_message *message = &k->message[value - 1];
	struct kafka_log *log = &k->log[message->log];

	if (!op->last && offset >= log->end)
		log->end = offset + 1;
	if (message->offset < 0) {
		message->offset = offset;
		message->placed = op->line;
	} else if (message->offset != offset) {
		maelstrom_violation(m, "duplicate message", LINES(message->sent, message->placed, op->line),
				    "message %jd is at offsets %jd and %jd of log %jd", (intmax_t)message->value,
				    (intmax_t)message->offset, (intmax_t)offset, (intmax_t)message->log);
	}
}

static void add_gap(struct kafka *k, const struct op *op, int64_t log, int64_t next, int64_t offset)
{
	if (offset <= next)
		return;
	MUST_RESERVE(k->gap, k->gap_room, k->gaps + 1);
	k->gap[k->gaps++] = (struct kafka_gap){
		.log = log, .after = next - 1, .before = offset, .line = op->line, .node = op->node,
		.committed = *op->f == 'a',
	};
}

void kafka_read(struct maelstrom *m, const struct op *op, struct place *place, int64_t offset,
		const struct wire_value *value)
{
	struct kafka *k = m->self;
	struct kafka_message *message;
	uint64_t number;

	if (offset < place->next)
		maelstrom_violation(m, "nonmonotonic poll", LINES(op->line),
				    "%s returned offset %jd of log %jd %s offset %jd", node_of(m, op), (intmax_t)offset,
				    (intmax_t)place->log, place->moved ? "after" : "to a poll from",
				    (intmax_t)place->next - place->moved);
	add_gap(k, op, place->log, place->next, offset);
	place->next = offset + 1;
	place->moved = true;
	if (!wire_u64(value, &number) || !number || number > k->messages || k->message[number - 1].log != place->log) {
		maelstrom_violation(m, "garbage read", LINES(op->line),
				    "%s returned %s, which no client sent to log %jd",
				    node_of(m, op), SHOWN(value->json), (intmax_t)place->log);
		return;
	}
	message = &k->message[number - 1];
	message->seen = message->seen ? message->seen : op->line;
	kafka_place(m, op, message->value, offset);
}

/* An offset may be too low, since the client then reads messages again. It must not pass an uncommitted message. */
void kafka_list(struct maelstrom *m, const struct op *op, struct place *place, int64_t offset)
{
	struct kafka *k = m->self;

	add_gap(k, op, place->log, k->log[place->log].committed, offset);
	place->next = offset < 0 ? 0 : offset;
	k->listed |= offset > 1;
}

/* --- Final checks --- */

/* Skips the messages whose offsets are unknown. A log is short, so the checks simply walk it, newest message first. */
static const struct kafka_message *known_from(const struct kafka *k, int64_t value)
{
	while (value && k->message[value - 1].offset < 0)
		value = k->message[value - 1].older;
	return value ? &k->message[value - 1] : NULL;
}

/* Checks a message against those that were sent to its log before it. */
static void check_message(struct maelstrom *m, const struct kafka_message *b)
{
	for (const struct kafka_message *a = b; (a = known_from(m->self, a->older));) {
		if (a->offset == b->offset)
			maelstrom_violation(m, "inconsistent offsets", LINES(a->sent, a->placed, b->sent, b->placed),
					    "messages %jd and %jd are both at offset %jd of log %jd",
					    (intmax_t)a->value, (intmax_t)b->value, (intmax_t)a->offset,
					    (intmax_t)a->log);
		if (a->process == b->process && a->offset > b->offset)
			maelstrom_violation(m, "nonmonotonic send", LINES(a->sent, a->placed, b->sent, b->placed),
					    "a client sent message %jd and then %jd to log %jd, but their offsets are "
					    "%jd and %jd", (intmax_t)a->value, (intmax_t)b->value, (intmax_t)a->log,
					    (intmax_t)a->offset, (intmax_t)b->offset);
	}
	if (b->failed && b->seen)
		maelstrom_violation(m, "aborted read", LINES(b->sent, b->seen),
				    "a poll of log %jd returned message %jd, whose send failed with a definite error",
				    (intmax_t)b->log, (intmax_t)b->value);
}

/* Returns the first message of the log after this offset, or NULL. */
static const struct kafka_message *next_known(const struct kafka *k, int64_t log, int64_t after)
{
	const struct kafka_message *next = NULL;

	for (const struct kafka_message *a = known_from(k, k->log[log].newest); a; a = known_from(k, a->older))
		if (a->offset > after && (!next || a->offset < next->offset))
			next = a;
	return next;
}

static void check_gaps(struct maelstrom *m)
{
	const struct kafka *k = m->self;

	for (size_t i = 0; i < k->gaps; i++) {
		const struct kafka_gap *gap = &k->gap[i];
		const struct kafka_message *skipped = next_known(k, gap->log, gap->after);

		if (!skipped || skipped->offset >= gap->before)
			continue;
		maelstrom_violation(m, gap->committed ? "uncommitted offset" :
				    skipped->seen ? "poll skip" : "lost write",
				    LINES(skipped->sent, skipped->placed, gap->line),
				    "%s %s offset %jd of log %jd, which skips message %jd at offset %jd",
				    m->options.node[gap->node],
				    gap->committed ? "listed the committed" : "continued a poll at",
				    (intmax_t)gap->before, (intmax_t)gap->log, (intmax_t)skipped->value,
				    (intmax_t)skipped->offset);
	}
}

/*
 * Each node's first client has polled the log as far as it could. Maelstrom has no recency requirement, so it is enough
 * that one node returns a message. Returns false if any node is behind.
 */
static bool check_end(struct maelstrom *m, int64_t log)
{
	const struct kafka *k = m->self;
	const struct kafka_message *missing;
	size_t best = 0, worst = 0;

	for (size_t node = 0; node < m->options.nodes; node++) {
		best = k->reader[node].place[log].next > k->reader[best].place[log].next ? node : best;
		worst = k->reader[node].place[log].next < k->reader[worst].place[log].next ? node : worst;
	}
	if (k->reader[worst].place[log].next >= k->log[log].end)
		return true;
	missing = next_known(k, log, k->reader[best].place[log].next - 1);
	if (missing)
		maelstrom_violation(m, "lost write", LINES(missing->sent, missing->placed, m->client[best].line),
				    "message %jd was %s at offset %jd of log %jd, but no final poll returned it",
				    (intmax_t)missing->value,
				    missing->placed == missing->sent ? "acknowledged" : "read",
				    (intmax_t)missing->offset, (intmax_t)log);
	maelstrom_warn(m, "no convergence", "the final polls of %s did not reach offset %jd of log %jd",
		       m->options.node[worst], (intmax_t)k->log[log].end - 1, (intmax_t)log);
	return false;
}

void kafka_check(struct maelstrom *m, struct buf *why)
{
	const struct kafka *k = m->self;
	bool everywhere = true;
	size_t known = 0;

	for (size_t i = 0; i < k->messages; i++) {
		if (k->message[i].offset < 0)
			continue;
		known++;
		check_message(m, &k->message[i]);
	}
	check_gaps(m);
	for (size_t i = 0; i < k->logs; i++)
		everywhere &= check_end(m, (int64_t)i);
	if (!k->listed && k->chances >= CHANCES_MIN / 2)
		maelstrom_warn(m, "vacuous pass", "list_committed_offsets never returned a commit, although %ju "
			       "requested keys had one; the log may drop all commits", (uintmax_t)k->chances);
	buf_printf(why, "%zu messages are %sin one order", known, everywhere ? "on all nodes, " : "");
}
