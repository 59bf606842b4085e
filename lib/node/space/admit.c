/* admit: see admit.h. */
#include "lib/node/space/admit.h"
#include "lib/base/err.h"
#include "lib/node/space/verdict.h"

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
};

struct admit *admit_new(struct capacity *capacity, struct quorum *quorum, struct clients *clients, struct demand *demand)
{
	struct admit *a = must_calloc(1, sizeof(*a));

	*a = (struct admit){ .ctx = capacity->ctx, .capacity = capacity, .quorum = quorum, .clients = clients, .demand = demand };
	return a;
}

enum space_verdict admit_write(struct admit *a, struct space_batch batch, struct space_write w)
{
	enum space_verdict verdict;

	capacity_measure(a->capacity);
	/* A peer may have reported more room in this turn. */
	if (verdict_of_quorum(a->capacity, a->quorum, batch, w) == SPACE_REFUSE)
		quorum_update(a->quorum, (struct room){});
	verdict = verdict_of_write(a->capacity, a->quorum, batch, w);
	clients_note_verdict(a->clients, w, verdict);
	if (verdict == SPACE_REFUSE && verdict_of_node(a->capacity, batch, w) == SPACE_REFUSE) {
		a->refused = w;
		a->refused_ns = a->ctx.env->now_ns;
		quorum_update(a->quorum, disk_needed_room(a->capacity->disk, w));
		if (consensus_view(a->ctx.consensus)->transferring)
			return SPACE_WAIT;
	} else if (verdict == SPACE_WAIT) {
		a->waiting = (struct waiting_write){ .write = w, .lacks_disk = verdict_of_disk(a->capacity, batch, w) != SPACE_ACCEPT };
	}
	return verdict;
}

enum space_verdict admit_claim(struct admit *a, struct space_batch batch, struct wire_text body)
{
	int64_t claim = 0;
	enum space_verdict verdict = demand_claim(a->demand, batch, body, &claim);

	if (verdict == SPACE_WAIT)
		a->waiting = (struct waiting_write){ .write = { .len = body.len }, .claim = claim };
	return verdict;
}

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
	if (demand_claim_must_wait(a->demand, a->waiting.claim) ||
	    verdict_of_write(a->capacity, a->quorum, (struct space_batch){}, a->waiting.write) == SPACE_WAIT)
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
