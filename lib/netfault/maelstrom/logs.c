/*
 * logs: see kafka.h. Detects the anomalies of Jepsen's Kafka tests: inconsistent offsets, duplicates, aborted reads,
 * nonmonotonic polls and sends, and skipped, lost and unseen messages.
 */
#include "lib/netfault/maelstrom/kafka.h"
#include "lib/base/err.h"

#include <stdlib.h>

int64_t kafka_log(struct kafka *k)
{
	MUST_RESERVE(k->log, k->log_room, k->logs + 1);
	memset(&k->log[k->logs], 0, sizeof(*k->log));
	return (int64_t)k->logs++;
}

int64_t kafka_message(struct kafka *k, int64_t log, uint64_t process)
{
	MUST_RESERVE(k->message, k->message_room, k->messages + 1);
	k->message[k->messages] = (struct kafka_message){ .log = log, .value = (int64_t)k->messages, .offset = -1, .process = process };
	return (int64_t)k->messages++;
}

static void place_message(struct maelstrom *m, struct kafka_message *message, int64_t offset)
{
	if (message->offset >= 0 && message->offset != offset)
		maelstrom_wrong(m, "message %jd is at two offsets of log %jd, %jd and %jd", (intmax_t)message->value, (intmax_t)message->log,
				(intmax_t)message->offset, (intmax_t)offset);
	message->offset = offset;
}

void kafka_acknowledge(struct maelstrom *m, int64_t message, int64_t offset)
{
	struct kafka *k = m->self;

	k->message[message].acknowledged = true;
	place_message(m, &k->message[message], offset);
}

void kafka_read(struct maelstrom *m, uint32_t node, struct place *place, int64_t offset, int64_t message)
{
	const char *name = m->options.node[node];
	struct kafka *k = m->self;

	if (offset < place->next) {
		maelstrom_wrong(m, "%s goes back in log %jd: it gave offset %jd %s", name, (intmax_t)place->log, (intmax_t)offset,
				place->moved ? "after a higher one in the same answer" : "to a poll from a higher one on");
	} else if (offset > place->next) {
		MUST_RESERVE(k->gap, k->gap_room, k->gaps + 1);
		k->gap[k->gaps++] = (struct kafka_gap){ .log = place->log, .after = place->next - 1, .before = offset, .node = node };
	}
	place->next = offset + 1;
	place->moved = true;
	if (message >= (int64_t)k->messages || k->message[message].log != place->log) {
		maelstrom_wrong(m, "%s has %jd in log %jd, which nobody has sent there", name, (intmax_t)message, (intmax_t)place->log);
		return;
	}
	k->message[message].seen = true;
	place_message(m, &k->message[message], offset);
}

/* --- Final checks --- */

static int compare(int64_t a, int64_t b)
{
	return (a > b) - (a < b);
}

static int by_offset(const void *a, const void *b)
{
	const struct kafka_message *x = *(const struct kafka_message *const *)a, *y = *(const struct kafka_message *const *)b;

	return x->log != y->log ? compare(x->log, y->log) : compare(x->offset, y->offset);
}

static int by_sender(const void *a, const void *b)
{
	const struct kafka_message *x = *(const struct kafka_message *const *)a, *y = *(const struct kafka_message *const *)b;

	if (x->process != y->process)
		return compare((int64_t)x->process, (int64_t)y->process);
	return x->log != y->log ? compare(x->log, y->log) : compare(x->value, y->value);
}

/* The messages whose offsets are known. */
struct known {
	const struct kafka_message **message;
	size_t count;
};

static struct known list_known(const struct kafka *k)
{
	struct known all = { .message = must_calloc(k->messages + 1, sizeof(const struct kafka_message *)) };

	for (size_t i = 0; i < k->messages; i++)
		if (k->message[i].offset >= 0)
			all.message[all.count++] = &k->message[i];
	return all;
}

static void check_sends(struct maelstrom *m, const struct known *all)
{
	qsort(all->message, all->count, sizeof(const struct kafka_message *), by_sender);
	for (size_t i = 1; i < all->count; i++) {
		const struct kafka_message *a = all->message[i - 1], *b = all->message[i];

		if (a->process == b->process && a->log == b->log && a->offset > b->offset)
			maelstrom_wrong(m, "a client sent message %jd and then %jd to log %jd, and they are at %jd and %jd", (intmax_t)a->value,
					(intmax_t)b->value, (intmax_t)a->log, (intmax_t)a->offset, (intmax_t)b->offset);
	}
}

static void check_offsets(struct maelstrom *m, const struct known *all)
{
	for (size_t i = 0; i < all->count; i++) {
		const struct kafka_message *a = all->message[i], *b = i ? all->message[i - 1] : a;

		if (a != b && !by_offset(&a, &b))
			maelstrom_wrong(m, "messages %jd and %jd are both at offset %jd of log %jd", (intmax_t)b->value, (intmax_t)a->value,
					(intmax_t)a->offset, (intmax_t)a->log);
		if (a->failed && a->seen)
			maelstrom_wrong(m, "message %jd is in log %jd, though to send it had failed", (intmax_t)a->value, (intmax_t)a->log);
	}
}

/* Returns the first message of the log after this offset, or NULL. */
static const struct kafka_message *next_known(const struct known *all, int64_t log, int64_t after)
{
	struct kafka_message want = { .log = log, .offset = after + 1 };
	const struct kafka_message *key = &want;
	size_t low = 0, high = all->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (by_offset(&all->message[middle], &key) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low < all->count && all->message[low]->log == log ? all->message[low] : NULL;
}

static void check_gaps(struct maelstrom *m, const struct known *all)
{
	const struct kafka *k = m->self;

	for (size_t i = 0; i < k->gaps; i++) {
		const struct kafka_gap *gap = &k->gap[i];
		const struct kafka_message *skipped = next_known(all, gap->log, gap->after);

		if (!skipped || skipped->offset >= gap->before)
			continue;
		maelstrom_wrong(m, "%s %s message %jd at offset %jd of log %jd: it gave %jd as the next from %jd on", m->options.node[gap->node],
				skipped->seen ? "skipped" : "lost", (intmax_t)skipped->value, (intmax_t)skipped->offset, (intmax_t)gap->log,
				(intmax_t)gap->before, (intmax_t)gap->after + 1);
	}
}

/* Each node's first client has polled every log to its end, so no known message may lie beyond that. */
static void check_ends(struct maelstrom *m, const struct known *all)
{
	const struct kafka *k = m->self;

	for (size_t node = 0; node < m->options.nodes; node++) {
		for (size_t i = 0; i < k->reader[node].places; i++) {
			const struct place *end = &k->reader[node].place[i];
			const struct kafka_message *missing = next_known(all, end->log, end->next - 1);

			if (missing)
				maelstrom_wrong(m, "message %jd, %s at offset %jd of log %jd, is missing on %s", (intmax_t)missing->value,
						missing->acknowledged ? "acknowledged" : "read", (intmax_t)missing->offset,
						(intmax_t)missing->log, m->options.node[node]);
		}
	}
}

enum maelstrom_verdict kafka_judge(struct maelstrom *m, struct buf *why)
{
	const struct kafka *k = m->self;
	struct known all = list_known(k);

	check_sends(m, &all);
	qsort(all.message, all.count, sizeof(const struct kafka_message *), by_offset);
	check_offsets(m, &all);
	check_gaps(m, &all);
	check_ends(m, &all);
	free(all.message);
	if (*m->wrong) {
		buf_puts(why, m->wrong);
		return MAELSTROM_NO;
	}
	buf_printf(why, "%zu messages are on all nodes, in one order", all.count);
	return MAELSTROM_YES;
}
