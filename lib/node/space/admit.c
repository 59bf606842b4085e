/* admit: see admit.h. */
#include "lib/node/space/admit.h"
#include "lib/base/err.h"
#include "lib/node/space/verdict.h"

#include <sys/param.h>

#define REFUSAL_SHOWN_NS (30000 * MS)

struct admit {
	struct space_context ctx;
	struct capacity *capacity;
	struct quorum *quorum;
	struct clients *clients;
	struct demand *demand;
	struct waiting_write {
		struct space_write write;       /* none if its length is 0 */
		bool lacks_disk;        /* if not, it waits only for the entries in flight */
		int64_t claim;
	} waiting;
	struct space_write refused;
	uint64_t refused_ns;
	int64_t peak_beyond_peers;
	uint64_t warn_ns;               /* the earliest time to log the next dropped message */
};

struct admit *admit_new(struct capacity *capacity, struct quorum *quorum, struct clients *clients, struct demand *demand)
{
	struct admit *a = must_calloc(1, sizeof(*a));

	*a = (struct admit){ .ctx = capacity->ctx, .capacity = capacity, .quorum = quorum, .clients = clients, .demand = demand };
	return a;
}

static void note_refusal(struct admit *a, struct space_write w)
{
	a->refused = w;
	a->refused_ns = a->ctx.env->now_ns;
}

/* This node itself lacks the room.  The write waits if another node is taking over. */
static enum space_verdict hand_over_or_refuse(struct admit *a, struct space_write w)
{
	quorum_hand_over(a->quorum, w);
	return view_hands_over(consensus_view(a->ctx.consensus)) ? SPACE_WAIT : SPACE_REFUSE;
}

enum space_verdict admit_write(struct admit *a, struct space_batch batch, struct space_write w)
{
	enum space_verdict verdict;

	capacity_measure(a->capacity);
	/* A peer may have reported more room in this turn. */
	if (verdict_of_quorum(a->capacity, a->quorum, batch, w) == SPACE_REFUSE)
		quorum_update(a->quorum);
	verdict = verdict_of_write(a->capacity, a->quorum, batch, w);
	clients_note_verdict(a->clients, w, verdict);
	if (verdict == SPACE_REFUSE && verdict_of_node(a->capacity, batch, w) == SPACE_REFUSE) {
		note_refusal(a, w);
		return hand_over_or_refuse(a, w);
	}
	if (verdict == SPACE_WAIT)
		a->waiting = (struct waiting_write){ .write = w, .lacks_disk = verdict_of_disk(a->capacity, batch, w) != SPACE_ACCEPT };
	return verdict;
}

enum space_verdict admit_claim(struct admit *a, struct space_batch batch, struct wire_text body)
{
	int64_t claim = 0;
	enum space_verdict verdict = demand_claim(a->demand, batch, body, &claim);

	if (verdict == SPACE_REFUSE)
		return hand_over_or_refuse(a, (struct space_write){ .len = body.len, .grows = true });
	if (verdict == SPACE_WAIT)
		a->waiting = (struct waiting_write){ .write = { .len = body.len }, .claim = claim };
	return verdict;
}

/* --- Long requests --- */

static struct space_write long_request(struct admit *a, struct wire_text body)
{
	int64_t room = memory_for_transit(a->capacity->memory), peers_room = quorum_peak_room(a->quorum);

	return (struct space_write){ .len = body.len, .peak = demand_peak_of_request(a->demand, body, MIN(room, peers_room)) };
}

static enum space_verdict admit_peak_on_quorum(struct admit *a, struct space_batch batch, struct space_write w)
{
	enum space_verdict verdict = verdict_of_peers_memory(a->capacity, a->quorum, batch, w);

	if (verdict == SPACE_REFUSE)
		a->peak_beyond_peers = w.peak;
	if (verdict == SPACE_WAIT)
		a->waiting = (struct waiting_write){ .write = w };
	return verdict;
}

enum space_verdict admit_peak(struct admit *a, struct space_batch batch, struct wire_text body, bool is_write)
{
	const struct consensus_view *view = consensus_view(a->ctx.consensus);
	const struct kv *keys = apply_keys(a->ctx.apply);
	enum space_verdict verdict = SPACE_ACCEPT;
	struct space_write w;

	a->peak_beyond_peers = 0;
	if (!a->ctx.env->options->memory.bytes && quorum_peak_room(a->quorum) == ROOM_UNLIMITED)
		return SPACE_ACCEPT;
	capacity_measure_if_older(a->capacity, FRESH_NS);
	if (is_write && !view->leads)
		return demand_may_forward(a->demand, body.len) ? SPACE_ACCEPT : SPACE_REFUSE;
	quorum_update(a->quorum);
	w = long_request(a, body);
	if (!memory_fits_write(a->capacity->memory, w)) {
		w.grows = is_write && (!keys || kv_grows(keys, body));
		return is_write ? hand_over_or_refuse(a, w) : SPACE_REFUSE;
	}
	if (is_write)
		verdict = admit_peak_on_quorum(a, batch, w);
	if (verdict == SPACE_ACCEPT)
		memory_expect_peak(a->capacity->memory, w.peak);
	return verdict;
}

enum space_verdict admit_oversized(struct admit *a, size_t len)
{
	a->peak_beyond_peers = 0;
	return hand_over_or_refuse(a, (struct space_write){ .len = len, .grows = true, .peak = COPIES_OF_A_REQUEST * (int64_t)len });
}

int64_t admit_peak_beyond_peers(const struct admit *a)
{
	return a->peak_beyond_peers;
}

void admit_note_dropped(struct admit *a, size_t len)
{
	const struct memory_limit *budget = &a->ctx.env->options->memory;

	note_refusal(a, (struct space_write){ .len = len, .grows = true });
	if (a->ctx.env->now_ns < a->warn_ns)
		return;
	a->warn_ns = a->ctx.env->now_ns + 2 * REFUSAL_SHOWN_NS;
	warn("node '%s' is low on memory: its budget is %ju MiB, set by %s; it has dropped a peer's message of %zu bytes; "
	     "make the large values smaller or raise the limit", a->ctx.env->id, (uintmax_t)whole_mib(budget->bytes),
	     budget->bytes ? budget->source : "no limit", len);
}

/* --- Waiting --- */

void admit_wait_for_disk(struct admit *a, size_t len)
{
	a->waiting = (struct waiting_write){ .write = { .len = len, .grows = true }, .lacks_disk = true };
}

bool admit_is_waiting(const struct admit *a)
{
	return a->waiting.write.len;
}

bool admit_is_waiting_for_disk(const struct admit *a)
{
	return a->waiting.write.len && a->waiting.lacks_disk;
}

void admit_review_wait(struct admit *a)
{
	struct space_write w = a->waiting.write;

	if (demand_claim_must_wait(a->demand, a->waiting.claim) ||
	    verdict_of_write(a->capacity, a->quorum, (struct space_batch){}, w) == SPACE_WAIT ||
	    verdict_of_peers_memory(a->capacity, a->quorum, (struct space_batch){}, w) == SPACE_WAIT)
		return;
	a->waiting.write.len = 0;
	env_repeat_turn(a->ctx.env);
}

/* A write that is longer than the margin, or that of one client, can be refused while others still fit. */
struct space_write admit_recent_refusal(const struct admit *a)
{
	if (a->ctx.env->now_ns - a->refused_ns < REFUSAL_SHOWN_NS || clients_are_refused(a->clients))
		return a->refused;
	return (struct space_write){};
}
