/* replies: see replies.h. */
#include "lib/node/space/replies.h"
#include "lib/base/err.h"
#include "lib/node/keys/demand.h"
#include "lib/node/keys/memory.h"

enum {
	MEASURE_BYTES = 64 << 10,       /* of entries and replies, between two measurements */
	COPIES_OF_A_REPLY = 2,          /* its buffer doubles while it grows */
	COPIES_OF_A_COMMAND = 3,        /* in the state, and in the history with the value that it replaces */
	FIRST_ADVICE_TIMEOUTS = 2,      /* a leader needs this long to state that this node is dispensable */
};

struct replies {
	struct space_context ctx;
	struct memory_account *memory;
	struct stall *stall;
	const struct reports *reports;
	uint64_t unmeasured_bytes;
	uint64_t epoch, advised_ns;     /* when the leader of this epoch will have stated that */
	struct kv_reply_demand held;    /* of the entry with this length and index */
	size_t held_len;
	uint64_t held_index;
};

struct replies *replies_new(struct capacity *capacity, const struct reports *reports)
{
	struct replies *r = must_calloc(1, sizeof(*r));

	*r = (struct replies){ .ctx = capacity->ctx, .memory = capacity->memory, .stall = capacity->stall, .reports = reports };
	return r;
}

static bool must_apply(const struct replies *r)
{
	const struct consensus_view *view = consensus_view(r->ctx.consensus);

	if (view->leads || reports_leader_lacks_memory(r->reports))
		return true;
	if (!*view->leader || view->epoch != r->epoch || r->ctx.env->now_ns < r->advised_ns)
		return false;
	return !reports_self_is_dispensable(r->reports);
}

static bool entry_fits(const struct replies *r, size_t len, struct kv_reply_demand demand)
{
	uint64_t state = kv_memory(apply_keys(r->ctx.apply)).state + demand.stored_bytes;
	struct longest_lines line = { .of_session = demand.session_bytes + demand.stored_bytes };

	if ((int64_t)(COPIES_OF_A_COMMAND * len + COPIES_OF_A_REPLY * demand.bytes) > memory_for_transit(r->memory))
		return false;
	return !demand.stored_bytes || ((int64_t)demand.stored_bytes <= memory_below_ceiling(r->memory) &&
					memory_lines_fit(r->memory, state, line, memory_for_loading(r->memory)));
}

bool replies_may_apply(struct replies *r, struct wire_text entry)
{
	const struct kv *keys = apply_keys(r->ctx.apply);
	struct kv_reply_demand demand;

	if (!keys || must_apply(r))
		return true;
	demand = kv_reply_demand(keys, entry);
	r->unmeasured_bytes += entry.len + demand.bytes;
	if (r->unmeasured_bytes < MEASURE_BYTES)
		return true;
	r->unmeasured_bytes = 0;
	memory_measure(r->memory);
	if (entry_fits(r, entry.len, demand))
		return true;
	r->held = demand;
	r->held_len = entry.len;
	r->held_index = apply_submitted(r->ctx.apply) + 1;
	stall_set_holding(r->stall, true);
	return false;
}

void replies_review(struct replies *r)
{
	const struct consensus_view *view = consensus_view(r->ctx.consensus);
	const struct node_env *env = r->ctx.env;

	if (view->epoch != r->epoch && *view->leader) {
		r->epoch = view->epoch;
		r->advised_ns = env->now_ns + FIRST_ADVICE_TIMEOUTS * env->options->election_max_ns;
	}
	if (!r->stall->holds_entry)
		return;
	if (apply_submitted(r->ctx.apply) + 1 == r->held_index && !must_apply(r) && !entry_fits(r, r->held_len, r->held))
		return;
	stall_set_holding(r->stall, false);
	apply_resume(r->ctx.apply);
}
