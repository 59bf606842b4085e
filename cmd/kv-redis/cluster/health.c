/* health: see health.h */
#include "cmd/kv-redis/cluster/health.h"
#include "cmd/kv-redis/cluster/backend.h"

static const uint64_t PATIENCE_NS = SECOND_NS, VALID_NS = SECOND_NS / 2, RESEND_NS = 100 * MS_NS;

static void decide(struct cluster_health *h, bool is_reachable)
{
	*h = (struct cluster_health){ .is_reachable = is_reachable, .valid_until_ns = monotonic_ns() + VALID_NS };
}

static void expire(struct cluster_health *h)
{
	if (h->wanted_ns && monotonic_ns() - h->wanted_ns >= PATIENCE_NS)
		decide(h, false);
}

bool health_is_known(struct cluster_health *h)
{
	expire(h);
	if (!h->wanted_ns && monotonic_ns() >= h->valid_until_ns)
		h->wanted_ns = monotonic_ns();
	return !h->wanted_ns;
}

void health_probe(struct cluster_health *h, struct backend *b)
{
	expire(h);
	if (!h->wanted_ns || monotonic_ns() - h->sent_ns < RESEND_NS)
		return;
	/* Only this node may be cut off. */
	if (h->probe_id && !h->has_reconnected && monotonic_ns() - h->wanted_ns > PATIENCE_NS / 2 + 2 * b->round_trip_ns) {
		h->has_reconnected = true;
		backend_disconnect(b);
	}
	if (!h->probe_id)
		h->probe_id = ++b->client.msg_id;
	h->sent_ns = monotonic_ns();
	request_json(backend_begin(b, "read"), "key", wire_text_of(BACKEND_FENCE_KEY));
	backend_post(b, h->probe_id);
}

bool health_observe(struct cluster_health *h, const struct wire_line *line)
{
	if (!h->probe_id || !client_is_reply(line, h->probe_id) || (!client_is(line, "read_ok") && !client_is_error(line, WIRE_NO_KEY)))
		return false;
	decide(h, true);
	return true;
}
