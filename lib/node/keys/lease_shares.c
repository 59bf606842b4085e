/*
 * lease_shares: decides whether a client may create another lease.
 *
 * Up to version 5, all clients share KV_LEASES_MAX leases.  Version 6 has twice as many, and a client may create one while
 * it holds fewer than remain free (the dynamic threshold of Choudhury and Hahne).  So a lone client still gets exactly
 * KV_LEASES_MAX, and each further client that leaks leases takes half of the rest.
 */
#include "lib/node/keys/state.h"

uint64_t leases_capacity(const struct kv *kv)
{
	return (kv->rules.has_shares ? 2 : 1) * (uint64_t)KV_LEASES_MAX;
}

static uint64_t held_by(const struct share *share)
{
	return share ? share->amount[SHARE_COUNT] : 0;
}

static bool has_room(const struct kv *kv, const struct share *share)
{
	uint64_t unused = leases_capacity(kv) - kv->leases.count;

	return unused > (kv->rules.has_shares ? held_by(share) : 0);
}

bool lease_admit(struct kv *kv, struct wire_text name, struct buf *answer)
{
	const struct share *share;

	if (kv->leases.count < KV_LEASES_MAX)
		return true;
	share = shares_find(&kv->leases.shares, client_id_of(name));
	if (has_room(kv, share))
		return true;
	if (kv->rules.has_shares && held_by(share) < kv->leases.count)
		answer_error(answer, WIRE_ABORT, "there are too many leases: this client has used up its share");
	else
		answer_error(answer, WIRE_ABORT, KV_LIMIT_TEXT(kv, "there are too many leases", "the limit is 65536"));
	return false;
}

struct kv_lease_shortage kv_lease_shortage(const struct kv *kv)
{
	const struct shares *shares = &kv->leases.shares;
	const struct share *largest = shares_largest(shares, SHARE_COUNT);
	struct kv_lease_shortage shortage = {};

	if (has_room(kv, largest))
		return shortage;
	for (size_t i = 0; i < shares->count; i++)
		shortage.clients += !has_room(kv, shares_at(shares, i));
	shortage.refuses_all = !has_room(kv, nullptr);
	shortage.refuses_unnamed = !has_room(kv, shares_find(shares, CLIENT_UNNAMED));
	shortage.largest_leases = held_by(largest);
	return shortage;
}

struct wire_text kv_largest_lease_holder(const struct kv *kv)
{
	const struct share *largest = shares_largest(&kv->leases.shares, SHARE_COUNT);
	struct wire_text prefix = { "", 0 };

	for (const struct lease *lease = kv->leases.oldest; lease; lease = lease->newer) {
		if (lease->share != largest)
			continue;
		prefix = client_prefix(lease_name(lease));
		if (!prefix.len || prefix.p[prefix.len - 1] == '/')
			break;
	}
	return prefix;
}
