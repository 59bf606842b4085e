/*
 * read: linearizable reads by the read index (Raft dissertation 6.4), which other requests use as a barrier too.
 *
 * The requests of one turn are a batch.  A leader has a quorum confirm its leadership for the batch.  Any other node
 * asks the leader to do so, with one forwarded `read_index` request.  Either way the result is an index, and the batch
 * waits until that is applied here.  Batches are resumed in order.
 *
 * A batch also waits for the earlier writes of its clients.  If those take long, the requests of these clients move to
 * held_read.c, so that all others can continue.
 */
#include "lib/node/requests/read.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/kit/queue_senders.h"
#include "lib/node/requests/forward.h"
#include "lib/node/requests/held_read.h"
#include "lib/node/requests/local_state.h"
#include "lib/node/requests/progress.h"
#include "lib/node/requests/unrouted.h"
#include "lib/node/requests/write.h"

#include <assert.h>
#include <stdlib.h>

enum { KEEP_BYTES = 1 << 16 };
enum { WATCH_COST_BYTES = 512 };        /* a watch request counts as such a reply, so that a burst of them delays no heartbeat */
static const uint64_t OWN_WRITES_WAIT_NS = 100 * UINT64_C(1000000);

/* One bit per client slot. */
struct client_set { uint64_t bits[CLIENT_SLOTS / 64]; };

struct read_batch {
	enum {
		BATCH_UNCONFIRMED,      /* no confirmation is in flight */
		BATCH_IN_ROUND,         /* this node leads, and waits for round `number` */
		BATCH_FORWARDED,        /* it waits for the reply to the forwarded request `number` */
		BATCH_CONFIRMED,        /* it waits until `index` is applied */
	} state;
	uint64_t number;
	uint64_t requested_ns;          /* when that round or request was started */
	uint64_t first_forward;         /* the number of its first forwarded read_index, or 0 */
	uint64_t own_writes;            /* with IN_ROUND: the last write that its clients sent before */
	uint64_t read_index;            /* once that round is confirmed: `index` without those writes */
	uint64_t index;
	struct client_set clients;
	size_t count;                   /* of its requests */
};

struct reads {
	struct queue queue;             /* key: the class that resumes the request */
	struct read_batch *batch;       /* in the order of the queue */
	size_t batches, batch_room;
	size_t unbatched;               /* requests at the end of the queue that belong to no batch yet */
	struct client_set unbatched_clients;
	struct queue_senders senders, held_senders;     /* of `queue`, and of the held reads */
	struct buf reply;
	size_t reply_bytes;             /* since requests_run_reads began */
};

static bool contains_sender(const struct client_set *set, const struct origin *from)
{
	unsigned slot = wait_client_slot(from);

	return set->bits[slot / 64] >> slot % 64 & 1;
}

/* --- Reads --- */

static void run_read(struct requests *r, const struct origin *from, struct wire_text body)
{
	struct buf *reply = &r->reads->reply;

	apply_read(r->apply, body, reply);
	outbox_reply(r->outbox, from, (struct wire_text){ reply->at, reply->len });
	r->reads->reply_bytes += reply->len;
	reply->len = 0;
}

/* Returns true if a stale read for any node has been forwarded, refused or queued. */
static bool divert_stale(struct requests *r, const struct origin *from, struct wire_text body)
{
	struct wire_failure refusal = local_state_refusal(r);

	if (!refusal.text)
		return local_state_await_poll(r, from, body);
	if (refusal.reason == REASON_OUTVOTED && consensus_can_forward(r->consensus))
		forward_request(r, from, body);
	else
		outbox_reply_failure(r->outbox, from, refusal, nullptr, 0);
	return true;
}

bool read_stale(struct requests *r, const struct origin *from, struct wire_text type, struct wire_text body)
{
	/* Clients such as kv-redis send a stale txn to the last leader that they know, and compute a write from its result. */
	bool is_for_any_node = from->is_for_any_node || from->forward || wire_text_is(type, "txn");
	struct wire_value field[3];
	struct wire_failure refusal = { 0 };

	wire_body(WIRE_NAMES("stale", "stamp", "probe"), body, field);
	if (!wire_true(&field[0]))
		return false;
	/* Clients greet a node with a request for a stamp, and any old stamp is safe.  A new node merely lags. */
	if (!wire_true(&field[1]) && consensus_may_lack_data(r->consensus))
		refusal = consensus_founding_obstacle(r->consensus);
	else if (!wire_true(&field[1]) && (r->env->is_rejoining || !consensus_started_empty(r->consensus)))
		refusal = consensus_stale_refusal(r->consensus, apply_index(r->apply));
	/* With a leader, the read can wait as a linearizable one. */
	if (refusal.text && *r->view->leader)
		return false;
	if (refusal.text) {
		outbox_reply_failure(r->outbox, from, refusal, NULL, 0);
		return true;
	}
	if (is_for_any_node && !wire_true(&field[1]) && !wire_true(&field[2]) && divert_stale(r, from, body))
		return true;
	r->env->counters->stale_reads++;
	run_read(r, from, body);
	return true;
}

static void resume(struct requests *r, const struct origin *from, struct wire_text body, uint64_t index)
{
	(void)index;
	if (!apply_is_outvoted(r->apply)) {
		r->env->counters->reads++;
		run_read(r, from, body);
	} else if (consensus_can_forward(r->consensus)) {
		forward_request(r, from, body);
	} else {
		unrouted_push(r, from, body);
	}
}

/* --- Batches --- */

bool read_barrier_unordered(struct requests *r, enum wait_class_number class, const struct origin *from,
			    struct wire_text body)
{
	assert(r->class[class]->resume);
	if (wait_refuse_if_outside(r, from) || wait_refuse_if_full(r, from, body))
		return false;
	queue_push(&r->reads->queue, class, from, body);
	r->reads->unbatched++;
	return true;
}

void read_barrier(struct requests *r, enum wait_class_number class, const struct origin *from, struct wire_text body)
{
	unsigned slot = wait_client_slot(from);

	if (read_barrier_unordered(r, class, from, body))
		r->reads->unbatched_clients.bits[slot / 64] |= UINT64_C(1) << slot % 64;
}

bool read_waits_for_client(const struct requests *r, struct wire_text client)
{
	return queue_senders_has(&r->reads->senders, &r->reads->queue, client) ||
	       queue_senders_has(&r->reads->held_senders, r->queue[WAIT_CLASS_held_reads], client);
}

static void close_batch(struct reads *reads)
{
	MUST_RESERVE(reads->batch, reads->batch_room, reads->batches + 1);
	reads->batch[reads->batches++] = (struct read_batch){
		.state = BATCH_UNCONFIRMED, .clients = reads->unbatched_clients, .count = reads->unbatched,
	};
	reads->unbatched_clients = (struct client_set){ 0 };
	reads->unbatched = 0;
}

/* A client that writes and then reads, without waiting for the reply in between, expects to read its write. */
static uint64_t last_write_of(const struct requests *r, const struct client_set *clients)
{
	uint64_t last = 0;

	for (unsigned i = 0; i < CLIENT_SLOTS / 64; i++)
		for (uint64_t bits = clients->bits[i]; bits; bits &= bits - 1)
			last = later(last, write_last_index(r, 64 * i + (unsigned)__builtin_ctzll(bits)));
	return earlier(last, storage_last_index(r->storage));
}

/* True if a client of a batch that is not confirmed may have a forwarded write without a reply. */
static bool follows_forwarded_write(const struct requests *r)
{
	const struct queue *queue = r->queue[WAIT_CLASS_forwarded];
	struct client_set readers = { 0 };

	for (size_t i = 0; i < r->reads->batches; i++)
		for (size_t word = 0; word < CLIENT_SLOTS / 64 && r->reads->batch[i].state != BATCH_CONFIRMED; word++)
			readers.bits[word] |= r->reads->batch[i].clients.bits[word];
	for (struct waiting *w = queue_front(queue); w; w = queue_next(queue, w)) {
		struct origin from = waiting_origin(w);

		if (!w->done && !w->keep && contains_sender(&readers, &from))
			return true;
	}
	return false;
}

/* Starts a round or forwards a read_index, and returns its number.  Returns 0 if neither is possible now. */
static uint64_t request_confirmation(struct requests *r, bool leads)
{
	if (leads)
		return consensus_confirm_leadership(r->consensus);
	if (consensus_can_forward(r->consensus) && !unrouted_is_paused(r))
		return forward_read_index(r, !forward_is_slow(r) || follows_forwarded_write(r));
	return 0;
}

/* One confirmation serves every batch that has none in flight. */
void read_confirm(struct requests *r)
{
	struct reads *reads = r->reads;
	uint64_t now_ns = r->env->now_ns, number = 0;
	bool leads = view_can_propose(r->view);

	if (reads->unbatched)
		close_batch(reads);
	for (size_t i = 0; i < reads->batches; i++) {
		struct read_batch *b = &reads->batch[i];

		if (b->state == BATCH_FORWARDED && now_ns - b->requested_ns >= 2 * r->env->options->heartbeat_ns)
			b->state = BATCH_UNCONFIRMED;
		if (b->state != BATCH_UNCONFIRMED)
			continue;
		if (!number)
			number = request_confirmation(r, leads);
		if (!number)
			return;
		b->state = leads ? BATCH_IN_ROUND : BATCH_FORWARDED;
		b->number = number;
		b->requested_ns = now_ns;
		if (leads)
			b->own_writes = last_write_of(r, &b->clients);
		else if (!b->first_forward)
			b->first_forward = number;
	}
}

/* Any request that was sent since a batch formed serves it: a retry must not void the reply that is in flight. */
static void confirm_forwarded(struct requests *r, uint64_t number, uint64_t index)
{
	for (size_t i = 0; i < r->reads->batches; i++) {
		struct read_batch *b = &r->reads->batch[i];

		if (b->state == BATCH_CONFIRMED || !b->first_forward || number < b->first_forward || !forward_was_sent(r, number))
			continue;
		b->state = BATCH_CONFIRMED;
		b->index = index;
	}
}

/* Returns false if no batch waits for this number. */
static bool retry_forwarded(struct requests *r, uint64_t number)
{
	bool found = false;

	for (size_t i = 0; i < r->reads->batches; i++) {
		struct read_batch *b = &r->reads->batch[i];

		if (b->state != BATCH_FORWARDED || b->number != number)
			continue;
		found = true;
		b->state = BATCH_UNCONFIRMED;
		unrouted_pause(r);      /* that node does not lead now, and an immediate retry would loop */
	}
	return found;
}

bool read_receive_index(struct requests *r, uint64_t number, struct wire_text reply)
{
	struct wire_value field[2];
	uint64_t index_plus_1;

	if (reply.len && r->reads->batches) {
		wire_body(WIRE_NAMES("index", "type"), reply, field);
		if (wire_is(&field[1], "read_index_ok") && wire_u64(&field[0], &index_plus_1) && index_plus_1) {
			confirm_forwarded(r, number, index_plus_1 - 1);
			return true;
		}
	}
	return retry_forwarded(r, number);
}

static void collect_rounds(struct requests *r)
{
	for (size_t i = 0; i < r->reads->batches; i++) {
		struct read_batch *b = &r->reads->batch[i];

		if (b->state == BATCH_IN_ROUND && b->number <= r->view->confirmed_round) {
			b->state = BATCH_CONFIRMED;
			b->read_index = r->view->read_index;
			b->index = later(b->read_index, b->own_writes);
		} else if (b->state == BATCH_IN_ROUND && b->number <= r->view->lost_round) {
			b->state = BATCH_UNCONFIRMED;
		}
	}
}

/* Returns false if the rest of the batch has to wait for the next turn. */
static bool resume_batch(struct requests *r, struct read_batch *b)
{
	struct queue *queue = &r->reads->queue;

	for (; b->count; b->count--) {
		struct waiting *w = queue_front(queue);
		struct origin from = waiting_origin(w);

		if (outbox_is_backed_up(r->outbox))
			return false;
		if (r->reads->reply_bytes >= NODE_STAGE_BYTES) {
			env_repeat_turn(r->env);
			return false;
		}
		if (!w->done)
			r->class[w->key]->resume(r, &from, waiting_body(w), b->index);
		if (w->key == WAIT_CLASS_watches)
			r->reads->reply_bytes += WATCH_COST_BYTES;
		assert(w == queue_front(queue));
		queue_pop(queue);
	}
	return true;
}

/*
 * Returns an index that includes the writes that the client sent before its requests in this batch.  No later request of
 * the client waits for a lower index, so none can overtake them.
 */
static uint64_t own_writes_bound(const struct requests *r, const struct read_batch *b, const struct origin *from)
{
	const struct read_batch *end = r->reads->batch + r->reads->batches;
	uint64_t bound = earlier(write_last_index(r, wait_client_slot(from)), b->index);

	for (b++; b < end && bound > apply_index(r->apply); b++)
		if (b->own_writes < bound && (b->state == BATCH_IN_ROUND || b->read_index) && contains_sender(&b->clients, from))
			bound = b->own_writes;
	return bound;
}

/* Makes a batch that has waited too long for its clients' writes wait only for the read index. */
static void hold_writers(struct requests *r, struct read_batch *b)
{
	struct queue *queue = &r->reads->queue;
	struct waiting *w = queue_front(queue);

	if (b->state != BATCH_CONFIRMED || !b->read_index || b->read_index > apply_index(r->apply) ||
	    r->env->now_ns < b->requested_ns + OWN_WRITES_WAIT_NS)
		return;
	for (size_t i = 0; i < b->count; i++, w = queue_next(queue, w)) {
		struct origin from = waiting_origin(w);
		uint64_t index;

		if (w->done || !contains_sender(&b->clients, &from))
			continue;
		index = own_writes_bound(r, b, &from);
		if (index <= apply_index(r->apply))
			continue;
		held_read_push(r, w, index);
		w->done = true;
	}
	b->index = apply_index(r->apply);
}

void requests_run_reads(struct requests *r)
{
	struct reads *reads = r->reads;
	size_t done = 0;

	reads->reply_bytes = 0;
	collect_rounds(r);
	if (r->queue[WAIT_CLASS_held_reads]->count)
		held_read_run(r);
	for (; done < reads->batches; done++) {
		struct read_batch *b = &reads->batch[done];

		if (b->index > apply_index(r->apply))
			hold_writers(r, b);
		if (b->count && (b->state != BATCH_CONFIRMED || b->index > apply_index(r->apply)))
			break;
		if (!resume_batch(r, b))
			break;
	}
	queue_senders_trim(&reads->senders, &reads->queue);
	queue_senders_trim(&reads->held_senders, r->queue[WAIT_CLASS_held_reads]);
	if (reads->reply.room > KEEP_BYTES)
		buf_clear(&reads->reply, KEEP_BYTES);
	if (!done)
		return;
	reads->batches -= done;
	memmove(reads->batch, reads->batch + done, reads->batches * sizeof(*reads->batch));
	assert(reads->batches || reads->queue.count == reads->unbatched);
	queue_shrink(&reads->queue, KEEP_BYTES);
}

/* --- The class --- */

static struct queue *open_class(struct requests *r)
{
	r->reads = must_calloc(1, sizeof(*r->reads));
	return &r->reads->queue;
}

static void close_class(struct requests *r)
{
	queue_senders_release(&r->reads->senders);
	queue_senders_release(&r->reads->held_senders);
	buf_release(&r->reads->reply);
	free(r->reads->batch);
	free(r->reads);
}

static uint64_t deadline(const struct requests *r)
{
	return r->reads->batches ? unrouted_pause_end_ns(r) : UINT64_MAX;
}

static void expire(struct requests *r)
{
	struct reads *reads = r->reads;
	struct waiting *w;
	size_t i = 0;

	wait_fail_overdue(r, &reads->queue, (struct wire_failure){
		WIRE_UNAVAILABLE, *r->view->leader ? REASON_NO_QUORUM : REASON_NO_LEADER, "timed out waiting for a leader to confirm the read" });
	/* The front of the queue belongs to the first batch that is not empty. */
	while ((w = queue_front(&reads->queue)) && w->done) {
		while (i < reads->batches && !reads->batch[i].count)
			i++;
		if (i < reads->batches)
			reads->batch[i].count--;
		else
			reads->unbatched--;
		queue_pop(&reads->queue);
	}
}

/* Batches are resumed in order, so every read waits for the first one. */
static uint64_t progress(struct requests *r, const struct waiting *w)
{
	const struct read_batch *b = r->reads->batches ? r->reads->batch : NULL;

	(void)w;
	if (b && b->state != BATCH_CONFIRMED && b->first_forward && !r->view->leads)
		return forward_progress_of_read(r, b->first_forward);
	return progress_of_log(r);
}

const struct wait_class reads_class = {
	.open = open_class, .close = close_class, .limited = true, .resume = resume, .deadline = deadline, .expire = expire,
	.progress = progress,
};
