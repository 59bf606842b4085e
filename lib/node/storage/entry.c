/*
 * entry: looks up log entries by index, in memory or on disk.
 *
 * Disk reads fetch a window of entries, because most readers are sequential: a new leader, a follower that catches up,
 * the state machine after a start.
 */
#include "lib/base/err.h"
#include "lib/node/inside.h"

#include <assert.h>

enum { WINDOW_ENTRIES = 1024 };
#define WINDOW_BYTES KNOB(ENTRY_WINDOW_BYTES, 1 << 17)

struct window {
	struct node *n;
	const struct log_mark *placed, *placed_end;     /* the remaining entries that are stored out of log order */
	size_t mark;                    /* the last mark at or before the current record */
	size_t offset[WINDOW_ENTRIES];  /* of the texts in n->cold */
};

static bool is_stale(struct window *w, uint64_t index, struct store_pos pos)
{
	const struct log *l = &w->n->log;

	while (w->mark + 1 < l->marks &&
	       (pos.segment > l->mark[w->mark + 1].pos.segment ||
		(pos.segment == l->mark[w->mark + 1].pos.segment && pos.offset >= l->mark[w->mark + 1].pos.offset)))
		w->mark++;
	/* The record was truncated if its index was written again from the next mark on. */
	return w->mark + 1 < l->marks && index >= l->mark[w->mark + 1].index;
}

/* Copies the command into the window.  Returns true if the window has room for more. */
static bool keep(struct window *w, struct wire_text command)
{
	struct node *n = w->n;

	w->offset[n->cold_count] = n->cold.len;
	n->cold_text[(n->cold_first + n->cold_count++) % WINDOW_ENTRIES].len = command.len;
	buf_add(&n->cold, command.p, command.len);
	return n->cold_count < WINDOW_ENTRIES && n->cold.len < WINDOW_BYTES;
}

static int take_record(void *ctx, const char *json, size_t len, struct store_pos pos, const char **why)
{
	struct window *w = ctx;
	struct node *n = w->n;
	struct wire_text command;
	uint64_t index;

	(void)why;
	if (!n->protocol->entry_of((struct wire_text){ json, len }, &index, &command) || is_stale(w, index, pos) ||
	    index != n->cold_first + n->cold_count)
		return 0;
	if (index > n->log.last)
		return 1;
	return !keep(w, command) || index == n->log.last || (w->placed && index + 1 == w->placed->index);
}

/* True if b is the entry after a, and lies less than a window after it in the same segment. */
static bool follows(const struct log_mark *a, const struct log_mark *b)
{
	return b->index == a->index + 1 && b->pos.segment == a->pos.segment && b->pos.offset > a->pos.offset &&
		b->pos.offset - a->pos.offset < WINDOW_BYTES;
}

/* Reads entries that are stored out of log order, each from its recorded position. */
static int take_placed(void *ctx, const char *json, size_t len, struct store_pos pos, const char **why)
{
	struct window *w = ctx;
	struct node *n = w->n;
	struct wire_text command;
	uint64_t index;

	(void)why;
	if (pos.offset != w->placed->pos.offset)
		return 0;
	if (!n->protocol->entry_of((struct wire_text){ json, len }, &index, &command) || index != w->placed->index || !keep(w, command))
		return 1;
	w->placed++;
	return w->placed == w->placed_end || !follows(w->placed - 1, w->placed);
}

static void read_window(struct node *n, uint64_t index)
{
	const struct log *l = &n->log;
	struct window w = { .n = n, .placed = log_placed_from(l, index), .placed_end = l->placed + l->placed_count };
	struct store_report report;
	int rc;

	if (!n->cold_text)
		n->cold_text = must_calloc(WINDOW_ENTRIES, sizeof(*n->cold_text));
	n->cold_first = index;
	n->cold_count = 0;
	n->cold.len = 0;
	if (w.placed && w.placed->index == index) {
		rc = store_read(n->store, w.placed->pos, take_placed, &w, &report);
	} else {
		w.mark = log_mark_of(l, index);
		rc = store_read(n->store, l->mark[w.mark].pos, take_record, &w, &report);
	}
	if (rc < 0)
		node_die(rc, "%s", report.text);
	for (size_t i = 0; i < n->cold_count; i++)
		n->cold_text[(index + i) % WINDOW_ENTRIES].p = n->cold.at + w.offset[i];
}

struct wire_text node_entry_at_hand(const struct node *n, uint64_t index)
{
	if (index <= n->log.last && log_cached(&n->log, index))
		return log_text(&n->log, index);
	if (index < n->cold_first || index >= n->cold_first + n->cold_count)
		return (struct wire_text){ 0 };
	return n->cold_text[index % WINDOW_ENTRIES];
}

struct wire_text node_entry(struct node *n, uint64_t index)
{
	assert(index >= n->log.first && index <= n->log.last);
	if (log_cached(&n->log, index))
		return log_text(&n->log, index);
	if (index < n->cold_first || index >= n->cold_first + n->cold_count)
		read_window(n, index);
	if (!n->cold_count)
		node_die(STORE_ECORRUPT, "entry %llu is missing in the log", (unsigned long long)index);
	return n->cold_text[index % WINDOW_ENTRIES];
}
