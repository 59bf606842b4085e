/*
 * lease: lease timers, which only the leader runs, and `keep`, which renews a lease for its full TTL.
 *
 * A log entry ends a lease, and only the leader's clock (node_clock) decides when to propose it.  A `keep` is not
 * logged: the leader answers it like a read, once a majority has confirmed its leadership.  Keeps are batched.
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
 * on, when no older node can lead, leaders add up their time in the log (lib/node/keys/lease_idle.c):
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
#include "lib/node/keys/lease.h"
#include "lib/node/inside.h"

enum { ENDS_A_TURN = 1000, KEEP_BYTES = 1 << 16 };
enum { END_BYTES = 256 };       /* of a typical expiry in the log */
static const uint64_t MS = 1000000;
#define ASK_NS (20 * MS)        /* between batches: keeps wait up to this long to share one round of messages */
#define LATE_NS (250 * MS)

/* --- Keep --- */

void lease_keep(struct node *n, const struct origin *o, struct wire_text body)
{
	queue_push(&n->lease.keeps, 0, o, body);
}

static void answer_keeps(struct node *n)
{
	struct lease_time *l = &n->lease;
	struct waiting *w;

	if (!l->token)
		return;
	if (l->token > n->read_confirmed) {
		if (l->token <= n->read_lost)
			l->token = l->asked = 0;
		return;
	}
	if (n->applied < l->after || n->applied < n->read_confirmed_index)
		return;
	for (; l->asked; l->asked--) {
		w = queue_front(&l->keeps);
		n->answer.len = 0;
		kv_keep(n->machine->store(n->m), waiting_body(w).p, waiting_body(w).len, n->now_ns, &n->answer);
		waiting_answer(n, w, (struct wire_text){ n->answer.at, n->answer.len });
		queue_pop(&l->keeps);
	}
	l->token = 0;
	if (!l->keeps.count)
		buf_clear(&l->keeps.bytes, KEEP_BYTES);
}

/* Logs the renewal of the idle leases that waiting keeps name.  If an entry is refused, its keep gets error 11. */
static void log_renewals(struct node *n)
{
	struct queue *keeps = &n->lease.keeps;
	struct buf b = { 0 };

	for (struct waiting *w = queue_front(keeps); w; w = queue_next(keeps, w), b.len = 0) {
		kv_keep_prepare(n->machine->store(n->m), waiting_body(w), &b);
		if (b.len && space_log_fits(n, 2 * b.len))
			driver_propose(n, &(struct wire_text){ b.at, b.len }, 1);
	}
	buf_release(&b);
}

static void ask(struct node *n)
{
	struct lease_time *l = &n->lease;

	if (l->token || !l->keeps.count || n->now_ns < l->ask_ns)
		return;
	log_renewals(n);
	l->token = driver_event(n, &(struct event){ .kind = EVENT_READ })->number;
	l->asked = l->token ? l->keeps.count : 0;
	l->after = n->log.last;         /* the lease may have begun, or been renewed, a moment ago */
	l->ask_ns = n->now_ns + ASK_NS;
}

void lease_expire(struct node *n)
{
	struct lease_time *l = &n->lease;
	struct waiting *w;

	while ((w = queue_front(&l->keeps)) && w->deadline_ns <= n->now_ns) {
		waiting_refuse(n, w, WIRE_UNAVAILABLE, "no majority confirmed in time that this node leads");
		queue_pop(&l->keeps);
		l->asked -= l->asked > 0;
	}
}

/* --- Expiry --- */

static void end_those_over(struct node *n)
{
	struct lease_time *l = &n->lease;
	struct wire_text command[ENDS_A_TURN];
	struct buf texts = { 0 };
	const char *p;
	size_t count = 0;

	if (!space_log_fits(n, END_BYTES))
		l->due_ns = n->now_ns + LATE_NS;
	while (count < ENDS_A_TURN && space_log_fits(n, (count + 1) * END_BYTES) &&
	       kv_lease_over(n->machine->store(n->m), n->now_ns, &texts, &l->due_ns))
		command[count++].len = texts.len;
	n->again |= count == ENDS_A_TURN;
	if (!count)
		return;
	/* The buffer moves as it grows, so until here `len` holds the offset of each command's end. */
	p = texts.at;
	for (size_t i = 0; i < count; i++) {
		command[i].len -= (size_t)(p - texts.at);
		command[i].p = p;
		p += command[i].len;
	}
	driver_propose(n, command, count);
	buf_release(&texts);
}

/* --- A turn --- */

/* True once the entries of earlier leaders are applied, and their expiry proposals can no longer take effect. */
static bool take_over(struct node *n)
{
	struct lease_time *l = &n->lease;
	struct wire_text begins = TEXT("{\"type\":\"expire\"}");

	if (n->applied < n->led_after)
		return false;
	if (l->begun != n->epoch) {
		l->begins = 0;
		if (kv_leases(n->machine->store(n->m))) {
			l->begins = driver_propose(n, &begins, 1);
			if (!l->begins)
				return false;
		}
		l->begun = n->epoch;
	}
	return n->applied >= l->begins;
}

void lease_turn(struct node *n)
{
	struct lease_time *l = &n->lease;

	if (!n->machine->store)
		return;
	if (!n->leads) {
		request_take_again(n, &l->keeps);
		l->token = l->asked = 0;
		return;
	}
	if (n->transferring)
		return;
	/* A leader that was stopped, or was handing over, has missed keeps: that time does not count. */
	if (l->epoch == n->epoch && l->due_ns < n->now_ns && n->now_ns - l->due_ns > LATE_NS)
		l->epoch = l->begun = 0;
	if (l->epoch != n->epoch) {
		if (!take_over(n))
			return;
		kv_leases_begin(n->machine->store(n->m), n->now_ns);
		l->epoch = n->epoch;
		l->token = l->asked = 0;        /* the leases of waiting keeps may be idle now */
	}
	answer_keeps(n);
	ask(n);
	answer_keeps(n);                /* a single-node cluster confirms the read immediately */
	end_those_over(n);
}

uint64_t lease_deadline(const struct node *n)
{
	const struct lease_time *l = &n->lease;

	if (!driver_leads(n) || l->epoch != n->epoch)
		return UINT64_MAX;
	return l->keeps.count && !l->token && l->ask_ns < l->due_ns ? l->ask_ns : l->due_ns;
}
