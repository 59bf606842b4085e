/* client_shares: see client_shares.h. */
#include "lib/node/requests/client_shares.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"

#include <inttypes.h>
#include <stdlib.h>

static const uint64_t REPORT_NS = 60 * UINT64_C(1000000000);

struct client_shares {
	uint64_t report_ns;             /* the earliest time to log a shortage again */
};

/* Without rights, all clients are unnamed. */
static bool is_exhausted(const struct requests *r, const struct kv_lease_shortage *shortage)
{
	return r->env->counters->rights_checksum ? shortage->refuses_all : shortage->refuses_unnamed;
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
	warn("node '%s' refuses new leases to %s: %" PRIu64 " of %" PRIu64 " leases belong to %.*s", r->env->id,
	     is_exhausted(r, &shortage) ? "all clients" : "the clients that hold the most", shortage.largest_leases,
	     kv_leases(keys), (int)holder.len, holder.at);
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

	if (keys && kv_leases(keys) >= KV_LEASES_MAX && r->env->now_ns >= r->client_shares->report_ns)
		report_shortage(r, keys);
}

const struct wait_class client_shares_class = { .open = open_class, .close = close_class, .turn = turn };
