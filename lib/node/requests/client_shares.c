/*
 * client_shares: see client_shares.h.
 *
 * One burst of requests can evict all stored replies, so the leader proposes the mark at the first session or lease of a named
 * client, and does not wait until a limit is near.  No request waits for the mark.  A cluster without rights never gets it, and
 * so stays open to release 0.5.0.
 */
#include "lib/node/requests/client_shares.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/requests/upgrade_wait.h"

#include <inttypes.h>
#include <stdlib.h>

static const uint64_t REPORT_NS = 60 * UINT64_C(1000000000);

enum { MARK_BYTES = 256 };              /* in the log */

struct client_shares {
	uint64_t urgent_ns;             /* since when this leader cannot wait for a member that is down, or 0 */
	uint64_t report_ns;             /* the earliest time to log a shortage again */
};

static bool has_rules(const struct requests *r)
{
	return r->env->counters->rights_checksum;
}

/* --- The version --- */

static bool has_many_leases(const struct kv *keys)
{
	return kv_leases(keys) >= (KV_LEASES_MAX + 1) / 2;
}

/* The leases of a local socket can crowd out the first one of a named client. */
bool client_shares_need_version(const struct requests *r)
{
	const struct kv *keys = apply_keys(r->apply);

	return keys && (kv_has_named_clients(keys) || (has_rules(r) && has_many_leases(keys))) &&
	       kv_version(keys) < KV_SHARES_VERSION;
}

/* A member that is down may have been downgraded.  Its stored version counts only once the leases are running out. */
static void raise_version(struct requests *r, const struct kv *keys)
{
	struct client_shares *shares = r->client_shares;
	struct peer_version outdated;

	if (!space_log_fits(r->space, MARK_BYTES))
		return;
	if (!has_many_leases(keys)) {
		shares->urgent_ns = 0;
		upgrade_wait_suggest(r, KV_SHARES_VERSION);
		return;
	}
	if (!shares->urgent_ns || !upgrade_wait_raise(r, KV_SHARES_VERSION, shares->urgent_ns, &outdated))
		shares->urgent_ns = r->env->now_ns;
}

/* --- A shortage of leases --- */

/* Without rights, all clients are unnamed. */
static bool is_exhausted(const struct requests *r, const struct kv_lease_shortage *shortage)
{
	return has_rules(r) ? shortage->refuses_all : shortage->refuses_unnamed;
}

void client_shares_put_status(const struct requests *r, json_t *status)
{
	const struct kv *keys = apply_keys(r->apply);
	struct kv_lease_shortage shortage;

	if (!keys)
		return;
	shortage = kv_lease_shortage(keys);
	json_object_set_new(status, "lease_limited_clients", json_integer((json_int_t)shortage.clients));
	json_object_set_new(status, "leases_exhausted", json_boolean(is_exhausted(r, &shortage)));
}

static void report_shortage(struct requests *r, const struct kv *keys)
{
	struct kv_lease_shortage shortage = kv_lease_shortage(keys);
	struct buf holder = {};
	struct wire_text prefix;

	if (!shortage.clients)
		return;
	r->client_shares->report_ns = r->env->now_ns + REPORT_NS;
	prefix = kv_largest_lease_holder(keys);
	if (prefix.len) {
		buf_puts(&holder, "the client whose names start with ");
		wire_put_string(&holder, prefix.p, prefix.len);
	} else {
		buf_puts(&holder, "clients without a name");
	}
	warn("node '%s' refuses new leases to %s: %" PRIu64 " of %" PRIu64 " leases belong to %.*s%s", r->env->id,
	     is_exhausted(r, &shortage) ? "all clients" : "the clients that hold the most", shortage.largest_leases,
	     kv_leases(keys), (int)holder.len, holder.at,
	     client_shares_need_version(r) ? "; other clients get a share once all members run 0.6.0 or later" : "");
	buf_release(&holder);
}

/* --- The class --- */

static struct queue *open_class(struct requests *r)
{
	r->client_shares = must_calloc(1, sizeof(*r->client_shares));
	return nullptr;
}

static void close_class(struct requests *r)
{
	free(r->client_shares);
}

/* The heartbeats cause enough turns at a leader, so the class needs no deadline. */
static void turn(struct requests *r)
{
	const struct kv *keys = view_can_propose(r->view) ? apply_keys(r->apply) : nullptr;

	if (!keys) {
		r->client_shares->urgent_ns = 0;
		return;
	}
	if (client_shares_need_version(r))
		raise_version(r, keys);
	if (kv_leases(keys) >= KV_LEASES_MAX && r->env->now_ns >= r->client_shares->report_ns)
		report_shortage(r, keys);
}

const struct wait_class client_shares_class = { .open = open_class, .close = close_class, .turn = turn };
