/* local_state: see local_state.h. */
#include "lib/node/requests/local_state.h"
#include "lib/base/err.h"
#include "lib/node/requests/handover.h"

#include <stdlib.h>

#define ERROR_EMPTY "this node is empty and has no leader, so another member may hold the data"
#define ERROR_OTHER_CLUSTER "this node has no leader, and another member belongs to a different cluster: run `kv health`"

constexpr uint64_t POLL_EVERY_NS = 1'000'000'000;
constexpr uint64_t FOUNDING_REVIEW_NS = 10'000'000;

struct local_state {
	struct queue queue;             /* the requests that wait for the first poll, or for the founding */
	bool knows_listing, is_listed;  /* in the newest configuration, as of this turn */

	/* While there is no leader */
	uint64_t poll_ns;               /* when the next poll is due; 0: no request has needed one */
	uint64_t hold_until_ns;
	struct members unheard;
	uint64_t newest_commit;         /* of the replies */
	bool is_removed;                /* the reply with that index does not list this node */
	struct members strangers;       /* the members whose last reply came from another cluster */
};

static bool is_listed(struct requests *r)
{
	struct local_state *l = r->local_state;
	struct standing standing;

	if (!l->knows_listing) {
		consensus_standing(r->consensus, &standing);
		l->is_listed = members_find(&standing.members, r->env->id);
		l->knows_listing = true;
	}
	return l->is_listed;
}

static bool has_other_members(const struct requests *r)
{
	struct members members;

	consensus_members(r->consensus, &members);
	return members.count > 1;
}

/* A leader that is removing itself still has the newest state. */
struct wire_failure local_state_refusal(struct requests *r)
{
	if (apply_is_outvoted(r->apply))
		return (struct wire_failure){ WIRE_UNAVAILABLE, REASON_OUTVOTED, ERROR_OUTVOTED ": use another node" };
	if (!r->view->leads && (r->local_state->is_removed || !is_listed(r)))
		return (struct wire_failure){ WIRE_UNAVAILABLE, REASON_NOT_MEMBER, ERROR_NOT_MEMBER };
	if (!*r->view->leader && !storage_last_index(r->storage) && has_other_members(r))
		return (struct wire_failure){ WIRE_UNAVAILABLE, REASON_NO_LEADER, ERROR_EMPTY };
	if (!*r->view->leader && r->local_state->strangers.count)
		return (struct wire_failure){ WIRE_UNAVAILABLE, REASON_NO_QUORUM, ERROR_OTHER_CLUSTER };
	return (struct wire_failure){};
}

/* --- The poll --- */

static void poll_members(struct requests *r)
{
	struct local_state *l = r->local_state;

	consensus_members(r->consensus, &l->unheard);
	members_remove(&l->unheard, wire_text_of(r->env->id));
	for (uint32_t i = 0; i < l->unheard.count; i++)
		consensus_ask_status(r->consensus, l->unheard.member[i].name);
	l->poll_ns = r->env->now_ns + POLL_EVERY_NS;
}

static bool is_holding(const struct requests *r)
{
	const struct local_state *l = r->local_state;

	return l->poll_ns && r->env->now_ns < l->hold_until_ns && l->unheard.count && !l->is_removed &&
	       !consensus_has_lost_all_voters(r->consensus);
}

bool local_state_await_poll(struct requests *r, const struct origin *from, struct wire_text body)
{
	struct local_state *l = r->local_state;

	if (*r->view->leader || !storage_last_index(r->storage))
		return false;
	if (!l->poll_ns) {
		l->hold_until_ns = r->env->now_ns + earlier(r->env->options->election_min_ns, POLL_EVERY_NS);
		poll_members(r);
	}
	if (!is_holding(r))
		return false;
	if (!wait_refuse_if_full(r, from, body))
		queue_push(&l->queue, 0, from, body);
	return true;
}

static bool awaits_founding(const struct requests *r)
{
	return !consensus_may_create_data(r->consensus) && !consensus_knows_of_data(r->consensus);
}

bool local_state_await_founding(struct requests *r, const struct origin *from, struct wire_text body)
{
	if (consensus_may_create_data(r->consensus))
		return false;
	if (!awaits_founding(r))
		outbox_reply_failure(r->outbox, from, consensus_founding_obstacle(r->consensus), nullptr, 0);
	else if (!wait_refuse_if_full(r, from, body))
		queue_push(&r->local_state->queue, 0, from, body);
	return true;
}

/* A member that lags behind this node may not have received the entry that adds this node. */
void local_state_receive_status(struct requests *r, const struct wire_line *line)
{
	struct local_state *l = r->local_state;
	struct members members;
	uint64_t commit;
	json_t *status;

	if (!l->poll_ns)
		return;
	members_remove(&l->unheard, line->src);
	members_remove(&l->strangers, line->src);
	if (consensus_is_other_cluster(r->consensus, line))
		members_add(&l->strangers, line->src);
	commit = wire_line_number(WIRE_NAMES("commit_index"), line);
	if (!consensus_is_same_cluster(r->consensus, line) || commit < l->newest_commit ||
	    commit <= apply_visible_index(r->apply, r->view->commit))
		return;
	status = json_loadb(line->body.p, line->body.len, 0, nullptr);
	if (members_read(status, &members) && members.count) {
		l->newest_commit = commit;
		l->is_removed = !members_find(&members, r->env->id);
	}
	json_decref(status);
}

/* --- The class --- */

static struct queue *open_class(struct requests *r)
{
	r->local_state = must_calloc(1, sizeof(*r->local_state));
	return &r->local_state->queue;
}

static void close_class(struct requests *r)
{
	free(r->local_state);
}

/* None of the requests returns to this queue. */
static void dispatch_held(struct requests *r)
{
	struct queue *queue = &r->local_state->queue;
	char name[WIRE_NAME_BYTES_MAX + 1];

	for (struct waiting *w; (w = queue_front(queue)); queue_pop(queue)) {
		struct origin from = waiting_origin(w);
		struct wire_value type;

		wire_body(WIRE_NAMES("type"), waiting_body(w), &type);
		if (!w->done && wire_string(&type, name, WIRE_NAME_BYTES_MAX))
			requests_receive(r, &from, wire_text_of(name), waiting_body(w), nullptr);
	}
	env_repeat_turn(r->env);
}

static void turn(struct requests *r)
{
	struct local_state *l = r->local_state;

	l->knows_listing = false;
	if (*r->view->leader) {
		l->poll_ns = l->newest_commit = 0;
		l->is_removed = false;
		l->strangers.count = 0;
	}
	if (l->queue.count && !is_holding(r) && !awaits_founding(r))
		dispatch_held(r);
	if (l->poll_ns && r->env->now_ns >= l->poll_ns)
		poll_members(r);
}

static uint64_t deadline(const struct requests *r)
{
	const struct local_state *l = r->local_state;

	if (l->queue.count)
		return awaits_founding(r) ? r->env->now_ns + FOUNDING_REVIEW_NS : l->hold_until_ns;
	return l->poll_ns ? l->poll_ns : UINT64_MAX;
}

static void expire(struct requests *r)
{
	wait_expire(r, &r->local_state->queue, WIRE_UNAVAILABLE, "timed out waiting for the other members");
}

const struct wait_class local_state_class = {
	.open = open_class, .close = close_class, .limited = true, .turn = turn, .deadline = deadline, .expire = expire,
};
