/*
 * entry: looks up log entries by index, in memory or on disk.
 *
 * Disk reads fetch a window of entries, because most readers are sequential: a new leader, a follower that catches up,
 * the state machine after a start.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/kit/fatal.h"
#include "lib/node/storage/state.h"

#include <assert.h>
#include <stdio.h>

enum { WINDOW_ENTRIES = 1024, WINDOW_KEEP_BYTES = 1 << 20 };
#define WINDOW_BYTES KNOB(ENTRY_WINDOW_BYTES, 1 << 17)

/* A read from the disk that fills the window. */
struct reader {
	const struct protocol *protocol;
	const struct log *log;
	struct window *window;
	const struct log_mark *placed, *placed_end;     /* the remaining entries that are stored out of log order */
	size_t mark;                    /* the last mark at or before the current record */
	size_t offset[WINDOW_ENTRIES];  /* of the commands in the window's buffer */
};

static bool is_stale(struct reader *r, uint64_t index, struct store_pos pos)
{
	const struct log *l = r->log;

	while (r->mark + 1 < l->marks &&
	       (pos.segment > l->mark[r->mark + 1].pos.segment ||
		(pos.segment == l->mark[r->mark + 1].pos.segment && pos.offset >= l->mark[r->mark + 1].pos.offset)))
		r->mark++;
	/* The record was truncated if its index was written again from the next mark on. */
	return r->mark + 1 < l->marks && index >= l->mark[r->mark + 1].index;
}

/* Copies the command into the window.  Returns true if the window has room for more. */
static bool keep(struct reader *r, struct wire_text command)
{
	struct window *w = r->window;

	r->offset[w->count] = w->bytes.len;
	w->command[(w->first + w->count++) % WINDOW_ENTRIES].len = command.len;
	buf_add(&w->bytes, command.p, command.len);
	return w->count < WINDOW_ENTRIES && w->bytes.len < WINDOW_BYTES;
}

static int read_in_order(void *ctx, const char *json, size_t len, struct store_pos pos, const char **why)
{
	struct reader *r = ctx;
	struct wire_text command;
	uint64_t index;

	(void)why;
	if (!r->protocol->entry_of((struct wire_text){ json, len }, &index, &command) || is_stale(r, index, pos) ||
	    index != r->window->first + r->window->count)
		return 0;
	if (index > r->log->last)
		return 1;
	return !keep(r, command) || index == r->log->last || (r->placed && index + 1 == r->placed->index);
}

/* True if b is the entry after a, and lies less than a window after it in the same segment. */
static bool follows(const struct log_mark *a, const struct log_mark *b)
{
	return b->index == a->index + 1 && b->pos.segment == a->pos.segment && b->pos.offset > a->pos.offset &&
		b->pos.offset - a->pos.offset < WINDOW_BYTES;
}

/* Reads entries that are stored out of log order, each from its recorded position. */
static int read_placed(void *ctx, const char *json, size_t len, struct store_pos pos, const char **why)
{
	struct reader *r = ctx;
	struct wire_text command;
	uint64_t index;

	(void)why;
	if (pos.offset != r->placed->pos.offset)
		return 0;
	if (!r->protocol->entry_of((struct wire_text){ json, len }, &index, &command) || index != r->placed->index ||
	    !keep(r, command))
		return 1;
	r->placed++;
	return r->placed == r->placed_end || !follows(r->placed - 1, r->placed);
}

/* The entries before a damaged record are kept.  Returns false, and sets *damage, if there is one. */
static bool read_window(struct storage *s, uint64_t index, struct store_damage *damage)
{
	const struct log *l = &s->log;
	struct window *w = &s->window;
	struct reader r = {
		.protocol = s->env->options->protocol, .log = l, .window = w,
		.placed = log_placed_from(l, index), .placed_end = l->placed + l->placed_count,
	};
	struct store_report *report = &damage->report;
	int rc;

	if (!w->command)
		w->command = must_calloc(WINDOW_ENTRIES, sizeof(*w->command));
	w->first = index;
	w->count = 0;
	w->bytes.len = 0;
	if (r.placed && r.placed->index == index) {
		rc = store_read(s->store, r.placed->pos, read_placed, &r, report);
	} else {
		r.mark = log_mark_of(l, index);
		rc = store_read(s->store, l->mark[r.mark].pos, read_in_order, &r, report);
	}
	if (rc < 0 && !store_is_damage(rc, report))
		node_die(rc, "%s", report->text);
	for (size_t i = 0; i < w->count; i++)
		w->command[(index + i) % WINDOW_ENTRIES].p = w->bytes.at + r.offset[i];
	damage->segment = report->segment;
	return rc >= 0;
}

static bool window_has(const struct window *w, uint64_t index)
{
	return index >= w->first && index < w->first + w->count;
}

struct wire_text storage_cached_entry(const struct storage *s, uint64_t index)
{
	if (log_cached(&s->log, index))
		return log_text(&s->log, index);
	if (!window_has(&s->window, index))
		return (struct wire_text){};
	return s->window.command[index % WINDOW_ENTRIES];
}

static struct wire_text read_entry(struct storage *s, uint64_t index, bool is_needed)
{
	struct store_damage damage = {};
	bool is_intact = window_has(&s->window, index) || read_window(s, index, &damage);

	if (is_intact && !s->window.count)
		snprintf(damage.report.text, sizeof(damage.report.text), "entry %ju is missing from the log", (uintmax_t)index);
	if (!s->window.count && is_needed)
		node_die(STORE_ECORRUPT, "%s; entry %ju is not applied yet", damage.report.text, (uintmax_t)index);
	if (!is_intact || !s->window.count)
		storage_report_damage(s, &damage);
	if (s->window.count)
		return s->window.command[index % WINDOW_ENTRIES];
	s->unreadable = later(s->unreadable, index);
	return (struct wire_text){};
}

struct wire_text storage_entry(struct storage *s, uint64_t index)
{
	assert(index >= s->log.first);
	assert(index <= s->log.last);
	return log_cached(&s->log, index) ? log_text(&s->log, index) : read_entry(s, index, true);
}

struct wire_text storage_entry_if_intact(struct storage *s, uint64_t index)
{
	assert(index >= s->log.first);
	assert(index <= s->log.last);
	return log_cached(&s->log, index) ? log_text(&s->log, index) : read_entry(s, index, false);
}

uint64_t storage_unreadable_index(const struct storage *s)
{
	return s->unreadable;
}

void storage_evict(struct storage *s, uint64_t applied)
{
	struct window *w = &s->window;

	if (w->bytes.room > WINDOW_KEEP_BYTES && w->first + w->count - 1 <= applied) {
		w->count = 0;
		buf_release(&w->bytes);
	}
	log_evict(&s->log, NODE_CACHE_BYTES, earlier(applied, s->durable.index));
	/* Entries that wait long for a quorum or for the state machine are read back from the disk. */
	log_evict(&s->log, storage_backlog_limit(s), s->durable.index);
}
