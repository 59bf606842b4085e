/*
 * effects: what the protocol wants done to the log: records appended, entries by index.  entry.c finds them again.
 */
#include "lib/base/err.h"
#include "lib/node/consensus/commit_record.h"
#include "lib/node/inside.h"
#include "lib/node/kit/repair.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

uint64_t node_now(const struct node *n)
{
	return n->now_ns;
}

const char *node_id(const struct node *n)
{
	return n->id;
}

void node_die(enum store_error error, const char *fmt, ...)
{
	static const enum exit_status status[] = {
		[-STORE_ESYSTEM] = EXIT_SYSTEM, [-STORE_ECORRUPT] = EXIT_DATA, [-STORE_ELOCKED] = EXIT_SYSTEM,
		[-STORE_EOTHER] = EXIT_USAGE, [-STORE_EFULL] = EXIT_SYSTEM, [-STORE_ENONE] = EXIT_DATA,
	};
	char text[1024];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	if (status[-error] == EXIT_DATA)
		repair_die(text);
	die(status[-error], "%s", text);
}

/* --- Appending --- */

bool node_fresh(const struct node *n)
{
	return store_fresh(n->store);
}

struct store_pos node_record(struct node *n, const struct store_part *parts, size_t count)
{
	bool rotated = false;
	struct store_pos pos = store_append(n->store, parts, count, &rotated);

	assert(pos.segment);    /* no line that is taken makes a record too large */
	n->rotated |= rotated;
	n->records++;
	return pos;
}

void node_record_number(struct node *n, const char *begin, uint64_t number, const char *end)
{
	char text[96];
	int len = snprintf(text, sizeof(text), "%s%" PRIu64 "%s", begin, number, end);

	node_record(n, &(struct store_part){ text, (size_t)len }, 1);
}

uint64_t node_records(const struct node *n)
{
	return n->records;
}

uint64_t node_records_durable(const struct node *n)
{
	return n->records_durable;
}

void node_append(struct node *n, uint64_t index, const struct store_part *parts, size_t count, size_t command)
{
	struct store_pos pos = node_record(n, parts, count);

	log_put(&n->log, index, (struct wire_text){ parts[command].p, parts[command].len }, pos);
	n->appended = index;
}

void node_loaded(struct node *n, uint64_t index, struct wire_text command, struct store_pos pos)
{
	identity_loaded(&n->identity, index, command);
	log_put(&n->log, index, command, pos);
	log_evict(&n->log, NODE_CACHE_BYTES, index);
	n->appended = n->persisted = index;
}

/* Of the texts read from the disk, this one does not count any more; those behind it do. */
static void forget_cold(struct node *n, uint64_t index)
{
	uint64_t end = n->cold_first + n->cold_count;

	if (index < n->cold_first || index >= end)
		return;
	n->cold_first = index + 1;
	n->cold_count = end - n->cold_first;
}

void node_place(struct node *n, uint64_t index, struct wire_text command, struct store_pos pos)
{
	log_place(&n->log, index, command, pos);
	forget_cold(n, index);
	if (n->open) {
		n->appended = n->log.last;
		return;
	}
	identity_loaded(&n->identity, index, command);
	log_evict(&n->log, NODE_CACHE_BYTES, n->log.last);
	n->appended = n->persisted = n->log.last;
}

static void at_most(uint64_t *x, uint64_t max)
{
	if (*x > max)
		*x = max;
}

void node_truncate(struct node *n, uint64_t from)
{
	assert(from > n->applied);
	log_truncate(&n->log, from);
	at_most(&n->appended, from - 1);
	at_most(&n->flushing_index, from - 1);
	at_most(&n->persisted, from - 1);
	/* A release without commit records may have overwritten committed entries after a rollback. */
	at_most(&n->protocol->commit_record(n->p)->stored, from - 1);
	n->cold_count = 0;
	request_truncated(n, from);
}

void node_reset(struct node *n, uint64_t index)
{
	log_reset(&n->log, index);
	n->appended = n->flushing_index = n->persisted = index;
	n->cold_count = 0;
	request_truncated(n, index + 1);
}
