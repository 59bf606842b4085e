/* rules: see rules.h. */
#include "lib/node/keys/state.h"

struct kv_rules rules_of_version(uint64_t version)
{
	return (struct kv_rules){
		.checks_needs = version >= 2,
		.has_leases = version >= 2,

		.has_offset = version >= 3,
		.obeys_lease_id = version >= 3,
		.counts_idle_time = version >= 3,
		.refuses_future_index = version >= 3,
		.limits_txn_reply = version >= 3,

		.obeys_ttl_field = version >= 4,
		.has_timers = version >= 4,
		.records_deletions = version >= 4,
		.extends_txn = version >= 4,

		.has_batches = version >= 5,
		.drops_replies = version >= 5,
		.names_limits = version >= 5,

		.has_shares = version >= 6,
	};
}

void rules_adopt(struct kv *kv, struct kv_rules rules)
{
	if (rules.has_shares && !kv->rules.has_shares)
		sessions_divide(&kv->sessions);
	kv->sessions.guards = rules.drops_replies;
	kv->rules = rules;
}

void rules_raise_version(struct kv *kv, uint32_t version)
{
	if (version <= kv->version)
		return;
	kv->version = version;
	rules_adopt(kv, rules_of_version(version));
}
