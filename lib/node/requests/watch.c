/*
 * watch: clients that are told of changes of keys, in the order of the log.
 *
 * A watch begins, as a read does, once all that was committed before it is applied.  It has a place in the row of changes that the
 * machine remembers.  One that is at the end of it hears of a change when it happens.  One that began in the past, or whose reader is
 * slow, is behind and goes on in pieces, each time all output has left; so nothing is lost, and no more than a piece waits.
 *
 * A node does not learn that a client is gone.  A watch with `for` ends unless its request comes again in that time, and no more than
 * AHEAD_BYTES are sent before: who reads slowly holds up nothing on the way.  Where there are too many watches the oldest
 * one ends, and its client is told.
 *
 * The filter and the index at which a watch starts determine its events and their numbers.  So that index, `start`,
 * tells a client whether the node has started the watch again elsewhere.  All indexes here include kv_offset.
 *
 * Invariant: watches that are not behind have the same place.
 */
#include "lib/base/err.h"
#include "lib/node/keys/filter.h"
#include "lib/node/inside.h"

#include <stdlib.h>

enum { WATCH_BYTES_MAX = 4096 };
#define PIECE_BYTES KNOB(WATCH_PIECE_BYTES, 1 << 20)  /* of output, after which others have their turn */
#define CHANGES_A_TURN KNOB(CHANGES_A_TURN, 10000)  /* that watches which are behind look at */
#define AHEAD_BYTES KNOB(WATCH_AHEAD_BYTES, 1 << 20)

static const uint64_t MS = 1000000, FOR_MS_MAX = UINT64_C(24) * 3600 * 1000;

struct watch {
	struct queue who;               /* the request, as a queue of one */
	struct kv_filter filter;
	uint64_t from;                  /* an index */
	uint64_t place;                 /* of the next change */
	uint64_t events;                /* that were sent */
	uint64_t ends_ns;               /* UINT64_MAX: it has no `for` */
	size_t ahead;                   /* bytes of events since the request came last; with `for` */
	bool behind;
};

/* --- Its beginning --- */

/* NULL, or what is wrong with the request.  for_ns 0: it has none. */
static const char *read_numbers(struct wire_text body, uint64_t *from, uint64_t *for_ns)
{
	struct wire_value field[2];
	uint64_t ms = 0;

	wire_body(WIRE_NAMES("from", "for"), body, field);
	*from = *for_ns = 0;
	if (field[0].kind != WIRE_ABSENT && !wire_u64(&field[0], from))
		return "\"from\" has to be an index";
	if (field[1].kind != WIRE_ABSENT && (!wire_u64(&field[1], &ms) || !ms || ms > FOR_MS_MAX))
		return "\"for\" has to be 1 to 86400000 milliseconds";
	*for_ns = ms * MS;
	return NULL;
}

void watch_take(struct node *n, const struct origin *o, struct wire_text body)
{
	struct kv_filter filter;
	uint64_t from, for_ns;
	const char *fault = kv_filter_read(&filter, body);

	kv_filter_release(&filter);
	if (!fault)
		fault = read_numbers(body, &from, &for_ns);
	if (!fault && body.len > WATCH_BYTES_MAX)
		fault = "a watch of more than 4096 bytes";
	if (!o->msg_id.len)
		return;         /* whose events would these be? */
	if (fault)
		answer_error(n, o, WIRE_MALFORMED, fault);
	else
		read_take(n, o, body);
}

static void remove_watch(struct node *n, size_t at)
{
	queue_release(&n->watch[at].who);
	kv_filter_release(&n->watch[at].filter);
	memmove(n->watch + at, n->watch + at + 1, (--n->watches - at) * sizeof(*n->watch));
}

/* msg_id.p NULL: any. */
static bool is_from(struct waiting *request, struct wire_text src, struct wire_text msg_id)
{
	struct origin o = waiting_origin(request);

	return wire_text_equal(o.src, src) && (!msg_id.p || wire_text_equal(o.msg_id, msg_id));
}

static void remove_watches(struct node *n, struct wire_text src, struct wire_text msg_id)
{
	for (size_t i = n->watches; i-- > 0;)
		if (is_from(queue_front(&n->watch[i].who), src, msg_id))
			remove_watch(n, i);
}

/* The watch that the request keeps, or NULL: then it begins a new one, in place of those that had its number. */
static struct watch *kept(struct node *n, const struct origin *o, const struct kv_filter *filter, uint64_t for_ns)
{
	for (size_t i = 0; for_ns && i < n->watches; i++) {
		struct watch *w = &n->watch[i];

		if (w->ends_ns != UINT64_MAX && is_from(queue_front(&w->who), o->src, o->msg_id) &&
		    kv_filter_same(&w->filter, filter))
			return w;
	}
	remove_watches(n, o->src, o->msg_id);
	return NULL;
}

/* The index of the next entry to be applied. */
static uint64_t upcoming(const struct node *n)
{
	return n->applied + kv_offset(n->machine->store(n->m)) + 1;
}

/* Such a position belongs to a former cluster, which may have had changes that this one has lost. */
static bool is_before_jump(const struct node *n, uint64_t index)
{
	return index <= kv_jumped(n->machine->store(n->m));
}

/* Error 14 with an index in its text, and in the given field. */
static void refuse_at(struct node *n, const struct origin *o, const char *text, const char *field, uint64_t index)
{
	struct buf b = { 0 };

	n->count.errors++;
	buf_printf(&b, "\"type\":\"error\",\"code\":%d,\"text\":\"%s from index %ju on\",\"%s\":%ju",
		   WIRE_ABORT, text, (uintmax_t)index, field, (uintmax_t)index);
	answer(n, o, (struct wire_text){ b.at, b.len });
	buf_release(&b);
}

/* Not all that it asks for is remembered. */
static void refuse(struct node *n, const struct origin *o)
{
	uint64_t first = kv_jumped(n->machine->store(n->m)) + 1, place;

	(void)!kv_changes_from(n->machine->store(n->m), &first, &place);
	refuse_at(n, o, "this node remembers changes", "index", first);
}

static void end_forgotten(struct node *n, size_t at)
{
	struct origin o = waiting_origin(queue_front(&n->watch[at].who));

	refuse(n, &o);
	remove_watch(n, at);
}

static struct watch *add_watch(struct node *n, const struct origin *o, struct wire_text body)
{
	struct watch *w;

	if (n->watches == NODE_WATCHES_MAX) {
		waiting_refuse(n, queue_front(&n->watch[0].who), WIRE_UNAVAILABLE, "too many watches on this node: this one ends");
		remove_watch(n, 0);
	}
	MUST_RESERVE(n->watch, n->watch_room, n->watches + 1);
	w = &n->watch[n->watches++];
	*w = (struct watch){ .ends_ns = UINT64_MAX, .behind = true };
	queue_push(&w->who, 0, o, body);
	return w;
}

/* The index from which on it has not told everything yet; false: some of that is forgotten. */
static bool next_index(struct node *n, const struct watch *w, uint64_t *index)
{
	struct kv_change change;
	uint64_t place = w->place;
	enum kv_next next = kv_change_next(n->machine->store(n->m), &place, &change);

	*index = next == KV_CHANGE ? change.index : upcoming(n);
	if (*index < w->from)
		*index = w->from;
	return next != KV_FORGOTTEN;
}

static void answer_watch(struct node *n, const struct origin *o, struct watch *w)
{
	struct buf b = { 0 };
	uint64_t index;

	if (!next_index(n, w, &index)) {
		end_forgotten(n, (size_t)(w - n->watch));
		return;
	}
	buf_printf(&b, "\"type\":\"watch_ok\",\"index\":%ju", (uintmax_t)index);
	if (w->ends_ns != UINT64_MAX)
		buf_printf(&b, ",\"events\":%ju,\"start\":%ju", (uintmax_t)w->events, (uintmax_t)w->from);
	if (w->ends_ns != UINT64_MAX && identity_is_id(n->identity.id))
		buf_printf(&b, ",\"cluster_id\":%ju", (uintmax_t)n->identity.id);
	answer(n, o, (struct wire_text){ b.at, b.len });
	buf_release(&b);
}

void watch_begin(struct node *n, const struct origin *o, struct wire_text body)
{
	struct kv_filter filter;
	uint64_t from, for_ns, place;
	struct watch *w;

	/* They were found good when it came. */
	(void)!kv_filter_read(&filter, body);
	(void)!read_numbers(body, &from, &for_ns);
	w = kept(n, o, &filter, for_ns);
	if (w) {
		kv_filter_release(&filter);
	} else if (from > upcoming(n)) {
		/* All that was committed before the request is applied here, so this is not mere lag. */
		kv_filter_release(&filter);
		refuse_at(n, o, "the index is in the future: the cluster has no entries", "next", upcoming(n));
		return;
	} else {
		from = from ? from : upcoming(n);
		if (is_before_jump(n, from) || !kv_changes_from(n->machine->store(n->m), &from, &place)) {
			kv_filter_release(&filter);
			refuse(n, o);
			return;
		}
		w = add_watch(n, o, body);
		w->filter = filter;
		w->from = from;
		w->place = place;
	}
	w->ahead = 0;
	w->ends_ns = for_ns ? n->now_ns + for_ns : UINT64_MAX;
	answer_watch(n, o, w);
}

/* --- Its end --- */

void watch_gap(struct node *n)
{
	while (n->watches)
		end_forgotten(n, 0);
}

/* Of this client and, if the request says which, with that msg_id. */
void watch_end(struct node *n, const struct origin *o, struct wire_text body)
{
	struct wire_value which;

	wire_body(WIRE_NAMES("watch"), body, &which);
	remove_watches(n, o->src, which.kind == WIRE_ABSENT ? (struct wire_text){ 0 } : which.json);
	answer(n, o, TEXT("\"type\":\"unwatch_ok\""));
}

void watch_take_end(struct node *n, const struct origin *o, struct wire_text body)
{
	for (struct waiting *w = queue_front(&n->reads); w; w = queue_next(&n->reads, w))
		if (is_from(w, o->src, (struct wire_text){ 0 })) {
			read_take(n, o, body);
			return;
		}
	watch_end(n, o, body);
}

void watch_release(struct node *n)
{
	while (n->watches)
		remove_watch(n, n->watches - 1);
	free(n->watch);
}

/* --- Events --- */

static size_t length(const struct wire_text value[2])
{
	return value[0].len + value[1].len;
}

static void put_value(struct buf *b, const char *name, const struct wire_text value[2])
{
	if (!value[0].p)
		return;
	buf_printf(b, ",\"%s\":", name);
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
	put_value(b, "value", change->value);
	if (!change->value[0].p)
		buf_puts(b, ",\"deleted\":true");
	/* The longest value fits into a line, two do not. */
	if (length(change->value) + length(change->before) <= KV_VALUE_BYTES_MAX)
		put_value(b, "before", change->before);
	if (w->ends_ns != UINT64_MAX)
		buf_printf(b, ",\"number\":%ju,\"start\":%ju", (uintmax_t)w->events + 1, (uintmax_t)w->from);
}

static bool may_tell(const struct node *n, const struct watch *w)
{
	return n->out.len < PIECE_BYTES && (w->ends_ns == UINT64_MAX || w->ahead < AHEAD_BYTES);
}

/* False: it cannot be told now. */
static bool tell(struct node *n, struct watch *w, const struct kv_change *change)
{
	struct origin o = waiting_origin(queue_front(&w->who));
	struct buf *b;
	size_t start;

	if (!may_tell(n, w))
		return false;
	b = output_begin(n, false);
	start = n->line_start;
	wire_begin(b, n->id, n->id_len, o.src.p, o.src.len);
	put_event(b, w, o.msg_id, change);
	wire_end(b);
	output_end(n, b);
	if (b->len == start)
		return false;   /* too much waits, for the disk too */
	w->ahead += b->len - start;
	w->events++;
	return true;
}

/* The watch goes on to `place`, behind the change.  False: it is meant, and cannot be told of it now. */
static bool hear(struct node *n, struct watch *w, const struct kv_change *change, uint64_t place)
{
	if (change->index >= w->from && kv_filter_fits(&w->filter, change) && !tell(n, w, change))
		return false;
	w->place = place;
	return true;
}

/* The next change, to all that are not behind.  False: there is none, or nobody who could hear of it. */
static bool tell_next(struct node *n)
{
	enum kv_next next = KV_NO_MORE;
	struct kv_change change;
	uint64_t place;

	for (struct watch *w = n->watch; w < n->watch + n->watches; w++) {
		if (w->behind)
			continue;
		if (next == KV_NO_MORE) {
			place = w->place;
			next = kv_change_next(n->machine->store(n->m), &place, &change);
			if (next == KV_NO_MORE)
				return false;
		}
		w->behind = next != KV_CHANGE || !hear(n, w, &change, place);
	}
	return next != KV_NO_MORE;
}

void watch_applied(struct node *n)
{
	/* No watch can start before a jump that is applied, so the oldest one speaks for all. */
	if (n->watches && is_before_jump(n, n->watch[0].from))
		watch_gap(n);
	while (tell_next(n))
		;
}

/* Of one that is behind.  False: it has ended. */
static bool go_on(struct node *n, size_t at, int *budget)
{
	struct watch *w = &n->watch[at];
	struct kv_change change;

	for (; *budget && may_tell(n, w); --*budget) {
		uint64_t place = w->place;
		enum kv_next next = kv_change_next(n->machine->store(n->m), &place, &change);

		if (next == KV_FORGOTTEN) {
			end_forgotten(n, at);
			return false;
		}
		w->behind = next == KV_CHANGE;
		if (!w->behind || !hear(n, w, &change, place))
			break;
	}
	return true;
}

bool watch_turn(struct node *n)
{
	int budget = CHANGES_A_TURN;
	bool more = false;

	for (size_t i = 0; i < n->watches;) {
		if (n->watch[i].ends_ns <= n->now_ns) {
			remove_watch(n, i);
			continue;
		}
		if (n->watch[i].behind && !go_on(n, i, &budget))
			continue;
		more |= n->watch[i].behind && (n->watch[i].ends_ns == UINT64_MAX || n->watch[i].ahead < AHEAD_BYTES);
		i++;
	}
	return more;
}
