/*
 * lease: lease timers, which only the leader runs, and `keep`, which renews a lease for its full TTL.
 *
 * A log entry ends a lease, and only the leader's clock decides when to propose it.  A `keep` is not
 * logged: the leader answers it like a read, once a majority has confirmed its leadership.  Keeps are batched.
 * A keep also waits for the entries that were proposed before it, because one of them may create its lease.  If they
 * take long, as a large write does on a slow link, a keep that succeeds without them is answered.
 *
 * A holder may rely on its lease for one TTL from S, the time when it first sent the request that got lease_ok or
 * keep_ok.  Suppose that leader A replied.  No leader ends the lease before S + TTL:
 * - A restarted the timer when it replied, after S.  It refuses to renew a lease whose expiry it has already proposed.
 * - A later leader B counts from its takeover.  B was elected after S.  Otherwise its voters would share a node with
 *   the majority that confirmed A after S, or that accepted the lease's entry from A, and that node would have refused
 *   A.  So a deposed leader answers no keep, and passes its keeps to the current leader.
 * - With --lease-reads, A is confirmed by a majority's promise not to elect another node yet.  As for reads, that holds
 *   while clocks run at about the same rate.  A does not rely on it once it has started a leadership transfer.
 * - An earlier leader's proposal can still be committed: in Paxos a later leader may find a value that a minority
 *   accepted, and have it chosen.  So a leader that finds leases first logs a takeover, `{"type":"expire"}`, after
 *   which the state ignores expiries that earlier leaders proposed.  It answers keeps once that entry is applied.
 *
 * If each leader counted the full TTL again, frequent elections would keep a lease alive forever.  So from version 3
 * on, leaders add up their time in the log (lib/node/keys/lease_idle.c):
 * - The takeover entry marks all leases idle.  While any is idle, the leader logs how long ago it applied that entry.
 *   The next leader deducts this time from the leases that are still idle.
 * - A keep of an idle lease succeeds only after an entry has cleared the mark.  So the last keep of an idle lease was
 *   answered by a leader that had not applied the takeover which marked it, and S precedes all the time that counts.
 * - No time counts twice.  A report counts only if it precedes the next takeover in the log.  It was then proposed
 *   before that takeover could be applied anywhere, which is when the next leader starts to count.
 *
 * The clock keeps running while the host is suspended, and is never set.  The time without a leader does not count, nor
 * does the time between a lease's last keep and the next takeover.
 */
#include "lib/node/requests/lease.h"
#include "lib/base/err.h"
#include "lib/node/keys/lease.h"
#include "lib/node/requests/overtake.h"
#include "lib/node/requests/progress.h"
#include "lib/node/requests/unrouted.h"

#include <assert.h>
#include <stdlib.h>

enum { REVOCATIONS_PER_TURN = 1000, KEEP_BYTES = 1 << 16 };
enum { REVOCATION_BYTES = 256 };        /* of a typical expiry in the log */
static const uint64_t MS = 1000000;
#define ROUND_NS (20 * MS)      /* between rounds: keeps wait up to this long to share one round of messages */
#define LOG_WAIT_NS (100 * MS)  /* how long a round waits for earlier entries */
#define LATE_NS (250 * MS)

struct lease_timers {
	uint64_t timed_epoch;           /* the last epoch in which this node timed leases */
	uint64_t takeover_epoch;        /* the epoch of its last takeover */
	uint64_t takeover_index;        /* that takeover's entry, or 0 if there were no leases */
	uint64_t expiry_ns;             /* when the next lease may expire */

	struct queue keeps;             /* key: 1 + the last entry before its first round, or 0 before that round */
	uint64_t round;                 /* the confirmation round that the first keeps wait for, or 0 */
	uint64_t round_keeps;           /* how many keeps those are */
	uint64_t round_index;           /* they also wait until this entry is applied */
	uint64_t round_end_ns;          /* the latest end of that wait */
	uint64_t next_round_ns;         /* the earliest time for the next round */
	struct buf reply;
};

/* --- Keep --- */

void lease_keep(struct requests *r, const struct origin *from, struct wire_text body)
{
	assert(r->view->leads);
	queue_push(&r->lease_timers->keeps, 0, from, body);
}

static void cancel_round(struct lease_timers *l)
{
	l->round = l->round_keeps = 0;
}

static void answer_keep(struct requests *r, struct waiting *w)
{
	struct buf *reply = &r->lease_timers->reply;
	struct origin to = waiting_origin(w);

	reply->len = 0;
	kv_keep(apply_keys(r->apply), waiting_body(w).p, waiting_body(w).len, r->env->now_ns, reply);
	if (overtake_reply(r, &to, (struct wire_text){ reply->at, reply->len }))
		w->done = true;
	else
		wait_reply(r, w, (struct wire_text){ reply->at, reply->len });
}

static void finish_round(struct requests *r)
{
	struct lease_timers *l = r->lease_timers;
	uint64_t applied = apply_index(r->apply);
	struct waiting *w;

	if (!l->round)
		return;
	if (l->round > r->view->confirmed_round) {
		if (l->round <= r->view->lost_round)
			cancel_round(l);
		return;
	}
	if (applied < r->view->read_index || (applied < l->round_index && r->env->now_ns < l->round_end_ns))
		return;
	assert(l->round_keeps <= l->keeps.count);
	for (w = queue_front(&l->keeps); l->round_keeps; l->round_keeps--, w = queue_next(&l->keeps, w)) {
		if (w->done || (applied + 1 < w->key && !kv_keep_succeeds(apply_keys(r->apply), waiting_body(w))))
			continue;
		answer_keep(r, w);
	}
	l->round = 0;
	queue_pop_done(&l->keeps);
	queue_shrink(&l->keeps, KEEP_BYTES);
}

/* Logs the renewal of the idle leases that new keeps name.  If an entry is refused, its keep gets error 11. */
static void log_renewals(struct requests *r)
{
	struct queue *keeps = &r->lease_timers->keeps;
	struct buf b = {};

	for (struct waiting *w = queue_front(keeps); w; w = queue_next(keeps, w), b.len = 0) {
		if (w->done || w->key)
			continue;
		kv_keep_prepare(apply_keys(r->apply), waiting_body(w), &b);
		if (b.len && space_log_fits(r->space, 2 * b.len))
			consensus_propose(r->consensus, &(struct wire_text){ b.at, b.len }, 1);
		w->key = storage_last_index(r->storage) + 1;
	}
	buf_release(&b);
}

static void start_round(struct requests *r)
{
	struct lease_timers *l = r->lease_timers;

	if (l->round || !l->keeps.count || r->env->now_ns < l->next_round_ns)
		return;
	log_renewals(r);
	l->round = consensus_confirm_leadership(r->consensus);
	l->round_keeps = l->round ? l->keeps.count : 0;
	l->round_index = storage_last_index(r->storage);        /* the lease may have begun, or been renewed, a moment ago */
	l->round_end_ns = r->env->now_ns + LOG_WAIT_NS;
	l->next_round_ns = r->env->now_ns + ROUND_NS;
}

/* --- Expiry --- */

static void revoke_expired(struct requests *r)
{
	struct lease_timers *l = r->lease_timers;
	struct wire_text command[REVOCATIONS_PER_TURN];
	struct buf texts = {};
	const char *p;
	size_t count = 0;

	if (!space_log_fits(r->space, REVOCATION_BYTES))
		l->expiry_ns = r->env->now_ns + LATE_NS;
	while (count < REVOCATIONS_PER_TURN && space_log_fits(r->space, (count + 1) * REVOCATION_BYTES) &&
	       kv_lease_over(apply_keys(r->apply), r->env->now_ns, &texts, &l->expiry_ns))
		command[count++].len = texts.len;
	if (count == REVOCATIONS_PER_TURN)
		env_repeat_turn(r->env);
	if (!count)
		return;
	/* The buffer moves as it grows, so until here `len` holds the offset of each command's end. */
	p = texts.at;
	for (size_t i = 0; i < count; i++) {
		command[i].len -= (size_t)(p - texts.at);
		command[i].p = p;
		p += command[i].len;
	}
	consensus_propose(r->consensus, command, count);
	buf_release(&texts);
}

/* True once the entries of earlier leaders are applied, and their expiry proposals can no longer take effect. */
static bool take_over(struct requests *r)
{
	struct lease_timers *l = r->lease_timers;

	if (apply_index(r->apply) < r->view->inherited)
		return false;
	if (l->takeover_epoch != r->view->epoch) {
		l->takeover_index = 0;
		if (kv_leases(apply_keys(r->apply))) {
			l->takeover_index = consensus_propose(r->consensus, &TEXT("{\"type\":\"expire\"}"), 1);
			if (!l->takeover_index)
				return false;
		}
		l->takeover_epoch = r->view->epoch;
	}
	return apply_index(r->apply) >= l->takeover_index;
}

/* --- The class --- */

static struct queue *open_class(struct requests *r)
{
	r->lease_timers = must_calloc(1, sizeof(*r->lease_timers));
	return &r->lease_timers->keeps;
}

static void close_class(struct requests *r)
{
	buf_release(&r->lease_timers->reply);
	free(r->lease_timers);
}

static void turn(struct requests *r)
{
	struct lease_timers *l = r->lease_timers;
	uint64_t now_ns = r->env->now_ns;

	if (!r->view->leads) {
		if (r->view->led_epoch && apply_keys(r->apply))
			kv_leases_end(apply_keys(r->apply));
		unrouted_requeue(r, &l->keeps);
		cancel_round(l);
		return;
	}
	if (!apply_keys(r->apply) || r->view->transferring || apply_is_outvoted(r->apply))
		return;
	/* A leader that was stopped, or was handing over, has missed keeps: that time does not count. */
	if (l->timed_epoch == r->view->epoch && l->expiry_ns < now_ns && now_ns - l->expiry_ns > LATE_NS)
		l->timed_epoch = l->takeover_epoch = 0;
	if (l->timed_epoch != r->view->epoch) {
		if (!take_over(r))
			return;
		kv_leases_begin(apply_keys(r->apply), now_ns);
		l->timed_epoch = r->view->epoch;
		/* The leases of waiting keeps may be idle now. */
		cancel_round(l);
		for (struct waiting *w = queue_front(&l->keeps); w; w = queue_next(&l->keeps, w))
			w->key = 0;
	}
	finish_round(r);
	start_round(r);
	finish_round(r);                /* a single-node cluster confirms a round immediately */
	revoke_expired(r);
}

static uint64_t deadline(const struct requests *r)
{
	const struct lease_timers *l = r->lease_timers;

	if (!view_can_propose(r->view) || l->timed_epoch != r->view->epoch || apply_is_outvoted(r->apply))
		return UINT64_MAX;
	if (l->round && l->round_end_ns > r->env->now_ns)
		return earlier(l->round_end_ns, l->expiry_ns);
	return l->keeps.count && !l->round && l->next_round_ns < l->expiry_ns ? l->next_round_ns : l->expiry_ns;
}

static void expire(struct requests *r)
{
	struct lease_timers *l = r->lease_timers;
	struct waiting *w;

	wait_fail_overdue(r, &l->keeps, (struct wire_failure){
		WIRE_UNAVAILABLE, REASON_NO_QUORUM, "timed out waiting for a quorum to confirm this node's leadership" });
	while ((w = queue_front(&l->keeps)) && w->done) {
		queue_pop(&l->keeps);
		l->round_keeps -= l->round_keeps > 0;
	}
}

const struct wait_class lease_timers_class = {
	.open = open_class, .close = close_class, .limited = true, .turn = turn, .deadline = deadline, .expire = expire,
	.progress = progress_of_entry,
};
