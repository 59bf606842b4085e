/*
 * watch_feed: sends the events of the watches, each watch's in the order of the log.
 *
 * A watch has a position in the sequence of changes that the state machine keeps.  The current watches share the position
 * at its end.  Each new change is looked up in the index, and only the watches that match it cost anything.
 *
 * A watch that started in the past, or whose event found PIECE_BYTES in the outbox, is behind.  Such watches catch up in
 * sweeps.  A sweep reads the changes once for many watches of one client, again through the index.  It starts at the
 * position of the watch that has waited longest.  The clients take turns, and so do the watches of a client.  A turn
 * of the node examines about CHANGES_A_TURN changes in this way.
 *
 * A watch with `for` gets at most AHEAD_BYTES between two renewals, and is then paused.  So a slow client delays nobody else.
 *
 * Invariant: a watch passes a change that it matches only after the event is in the outbox.
 */
#include "lib/node/requests/watch_feed.h"
#include "lib/base/err.h"
#include "lib/node/requests/handover.h"
#include "lib/node/requests/watch.h"

#include <assert.h>

#define PIECE_BYTES KNOB(WATCH_PIECE_BYTES, 1 << 20)    /* of output, after which other work has its turn */
#define AHEAD_BYTES KNOB(WATCH_AHEAD_BYTES, 1 << 20)
#define CHANGES_A_TURN KNOB(CHANGES_A_TURN, 10000)      /* also bounds the members of a sweep, and the expiries of a turn */
enum {
	CHANGE_BYTES = 512,             /* a longer change counts as several, because reading it may decompress the history */
	CHANGES_A_MEMBER = 3,           /* a sweep reads this many more per member, in proportion to the cost of its start */
};

/* --- Gaps --- */

void watch_refuse_at(struct requests *r, const struct origin *to, enum wire_reason reason, const char *text, const char *field,
		     uint64_t index)
{
	struct buf b = {};

	buf_printf(&b, "%s from index %ju onward%c", text, (uintmax_t)index, '\0');
	outbox_reply_failure(r->outbox, to, (struct wire_failure){ WIRE_ABORT, reason, b.at }, field, index);
	buf_release(&b);
}

void watch_refuse_compacted(struct requests *r, const struct origin *to)
{
	struct kv *keys = apply_keys(r->apply);
	uint64_t first = kv_jumped(keys) + 1, position;

	(void)!kv_changes_from(keys, &first, &position);
	watch_refuse_at(r, to, REASON_COMPACTED, "this node retains only the changes", "index", first);
}

void watch_refuse_outvoted(struct requests *r, const struct origin *to)
{
	outbox_reply_unavailable(r->outbox, to, REASON_OUTVOTED, ERROR_OUTVOTED ": watch at another node");
}

void watch_abort(struct requests *r, struct watch *w)
{
	struct origin client = watch_origin(w);

	if (apply_is_outvoted(r->apply))
		watch_refuse_outvoted(r, &client);
	else
		watch_refuse_compacted(r, &client);
	watch_table_remove(&r->watches->table, w);
}

/* The error waits for the watch's turn to catch up, because the errors of all watches might not fit into the outbox. */
static void mark_gap(struct watch_table *table, struct watch *w)
{
	w->has_gap = true;
	watch_table_set_state(table, w, WATCH_BEHIND);
}

void watch_end_all(struct requests *r)
{
	watch_table_each(&r->watches->table, mark_gap);
}

/* --- Events --- */

static size_t length(const struct wire_text value[2])
{
	return value[0].len + value[1].len;
}

static void put_value(struct buf *b, const char *field, const struct wire_text value[2])
{
	if (!value[0].p)
		return;
	buf_puts(b, field);
	buf_add(b, value[0].p, value[0].len);
	buf_add(b, value[1].p, value[1].len);
}

static void put_event(struct buf *b, const struct watch *w, struct wire_text msg_id, const struct kv_change *change)
{
	buf_puts(b, "\"type\":\"event\",\"watch\":");
	buf_add(b, msg_id.p, msg_id.len);
	buf_puts(b, ",\"index\":");
	buf_u64(b, change->index);
	buf_puts(b, ",\"key\":");
	buf_add(b, change->key.p, change->key.len);
	put_value(b, ",\"value\":", change->value);
	if (!change->value[0].p)
		buf_puts(b, ",\"deleted\":true");
	/* The longest value fits into a line, two do not.  The previous messages may be those of other channels. */
	if (length(change->value) + length(change->before) <= KV_VALUE_BYTES_MAX && w->term[0].subject != WATCH_CHANNEL)
		put_value(b, ",\"before\":", change->before);
	if (!w->has_for)
		return;
	buf_puts(b, ",\"number\":");
	buf_u64(b, w->events + 1);
	buf_puts(b, ",\"start\":");
	buf_u64(b, w->from);
}

static bool has_credit(const struct watch *w)
{
	return w->ahead < AHEAD_BYTES;
}

static bool has_room(const struct requests *r)
{
	return outbox_ready(r->outbox).len < PIECE_BYTES;
}

/* False: the event cannot be sent now. */
static bool send_event(struct requests *r, struct watch *w, const struct kv_change *change)
{
	struct origin client = watch_origin(w);
	size_t len;

	if (!has_room(r) || !has_credit(w))
		return false;
	put_event(outbox_begin_to_client(r->outbox, client.src), w, client.msg_id, change);
	len = outbox_end_to_client(r->outbox);
	if (!len)
		return false;   /* the outbox is full of lines that wait for the disk */
	if (w->has_for)
		w->ahead += (uint32_t)len;
	w->events++;
	return true;
}

/* A change, and the positions before and after it. */
struct step {
	struct kv_change change;
	uint64_t position, next;
};

static enum kv_next read_step(const struct requests *r, uint64_t position, struct step *step)
{
	step->position = step->next = position;
	return kv_change_next(apply_keys(r->apply), &step->next, &step->change);
}

/* Offers a change to a watch that matches it.  False: the watch has to wait, at the position of the change. */
static bool offer(struct requests *r, struct watch *w, const struct step *step)
{
	if (w->position > step->position || step->change.index < w->from)
		return true;
	if (!send_event(r, w, &step->change))
		return false;
	w->position = step->next;
	return true;
}

static void wait_at(struct watch_table *table, struct watch *w, uint64_t position)
{
	w->position = position;
	watch_table_set_state(table, w, has_credit(w) ? WATCH_BEHIND : WATCH_PAUSED);
}

/* --- Current watches --- */

static void broadcast(struct requests *r, const struct step *step)
{
	struct watch_table *table = &r->watches->table;

	watch_index_search(&table->index, WATCH_LIST_CURRENT, &step->change);
	/* The lists have the newest watch first. */
	for (size_t i = table->index.found_count; i-- > 0;) {
		struct watch *w = watch_of_term(table->index.found[i]);

		if (w->state == WATCH_CURRENT && !offer(r, w, step))
			wait_at(table, w, step->position);
	}
}

bool requests_any_watch(const struct requests *r)
{
	return r->watches->table.count > 0;
}

void requests_state_changed(struct requests *r)
{
	struct watches *all = r->watches;
	enum kv_next next;
	struct step step;

	if (!all->table.count)
		return;
	if (all->jumped != kv_jumped(apply_keys(r->apply))) {
		all->jumped = kv_jumped(apply_keys(r->apply));
		watch_end_all(r);
	}
	while (all->table.current && (next = read_step(r, all->position, &step)) != KV_NO_MORE) {
		if (next == KV_FORGOTTEN) {
			watch_end_all(r);
			return;
		}
		broadcast(r, &step);
		all->position = step.next;
	}
}

/* The watch must be at the end of the changes, where requests_state_changed has left the other current watches. */
static void make_current(struct watches *all, struct watch *w)
{
	assert(!all->table.current || all->position == w->position);
	all->position = w->position;
	watch_table_set_state(&all->table, w, WATCH_CURRENT);
}

uint64_t watch_feed_position(const struct requests *r, const struct watch *w)
{
	return w->state == WATCH_CURRENT ? r->watches->position : w->position;
}

void watch_feed_resume(struct requests *r, struct watch *w)
{
	struct step step;

	w->ahead = 0;
	if (w->state != WATCH_PAUSED)
		return;
	if (read_step(r, w->position, &step) == KV_NO_MORE)
		make_current(r->watches, w);
	else
		watch_table_set_state(&r->watches->table, w, WATCH_BEHIND);
}

/* --- Watches that are behind --- */

struct sweep {
	uint64_t position;              /* of the next change */
	size_t members;                 /* in `swept` */
	size_t remaining;               /* members that have not left */
	size_t cost;                    /* in changes */
};

/* The members are the watches that have waited longest, except those that need earlier changes than the first. */
static struct sweep begin_sweep(struct watches *all, struct watch *first)
{
	struct sweep s = { .position = first->position };

	for (struct watch *w = first; w && s.cost <= CHANGES_A_TURN; w = LINKED_NEXT(w, behind), s.cost++) {
		if (w->has_gap || w->position < s.position)
			continue;
		MUST_RESERVE(all->swept, all->swept_room, s.members + 1);
		all->swept[s.members++] = w;
		w->is_in_sweep = true;
		watch_index_link(w->term, w->terms, WATCH_LIST_SWEEP);
	}
	s.remaining = s.members;
	return s;
}

/* A member that the sweep has not helped keeps its place in the queue, and so will start a sweep of its own. */
static void leave_sweep(struct watches *all, struct sweep *s, struct watch *w, bool was_helped)
{
	w->is_in_sweep = false;
	watch_index_unlink(w->term, w->terms);
	s->remaining--;
	if (was_helped || !has_credit(w))
		wait_at(&all->table, w, later(w->position, s->position));
	else
		w->position = later(w->position, s->position);
}

/* A member that cannot get its event leaves, so that it does not hold back the others. */
static void sweep_step(struct requests *r, struct sweep *s, const struct step *step)
{
	struct watch_index *index = &r->watches->table.index;

	watch_index_search(index, WATCH_LIST_SWEEP, &step->change);
	for (size_t i = index->found_count; i-- > 0;) {
		struct watch *w = watch_of_term(index->found[i]);
		uint64_t events = w->events;

		if (!w->is_in_sweep)
			continue;
		if (!offer(r, w, step))
			leave_sweep(r->watches, s, w, w->has_sent);
		w->has_sent |= w->events != events;
	}
	s->cost += 1 + index->found_count + (step->next - step->position) / CHANGE_BYTES;
	s->position = step->next;
}

/* Advances some of the client's watches, or ends the first one.  Returns the cost. */
static size_t sweep(struct requests *r, struct watch_client *client)
{
	struct watches *all = r->watches;
	struct watch *first = LINKED_FIRST(&client->behind, struct watch, behind);
	struct step step;
	enum kv_next next = first->has_gap ? KV_FORGOTTEN : read_step(r, first->position, &step);
	struct sweep s;
	size_t cost_max;

	if (next == KV_FORGOTTEN) {
		watch_abort(r, first);
		return 1;
	}
	s = begin_sweep(all, first);
	cost_max = s.cost + CHANGES_A_TURN + CHANGES_A_MEMBER * s.members;
	for (; next == KV_CHANGE && s.remaining && s.cost < cost_max; next = read_step(r, s.position, &step))
		sweep_step(r, &s, &step);
	for (size_t i = 0; i < s.members; i++) {
		struct watch *w = all->swept[i];

		if (w->is_in_sweep) {
			leave_sweep(all, &s, w, w->has_sent || w->position < s.position);
			if (next == KV_NO_MORE)
				make_current(all, w);
		}
		w->has_sent = false;
	}
	return s.cost;
}

/* A client moves to the end of the queue after a sweep, unless that had only the rest of the turn. */
static void catch_up(struct requests *r)
{
	struct linked_queue *lagging = &r->watches->table.lagging;
	size_t cost = 0;

	while (lagging->first && cost < CHANGES_A_TURN && has_room(r)) {
		struct linked_node *first = lagging->first;
		bool had_whole_turn = !cost;

		cost += sweep(r, LINKED_FIRST(lagging, struct watch_client, lagging));
		if (lagging->first != first || (!had_whole_turn && !has_room(r)))
			continue;
		linked_queue_remove(lagging, first);
		linked_queue_append(lagging, first);
	}
}

bool requests_catch_up_watches(struct requests *r)
{
	struct watch_table *table = &r->watches->table;
	struct watch *w;

	r->watches->has_caught_up = true;
	for (size_t i = 0; i < CHANGES_A_TURN && (w = watch_table_expired(table, r->env->now_ns)); i++)
		watch_table_remove(table, w);
	if (table->lagging.first) {
		requests_state_changed(r);
		catch_up(r);
	}
	return table->lagging.first || watch_table_expired(table, r->env->now_ns);
}
