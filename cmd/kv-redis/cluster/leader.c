/* leader: see leader.h */
#include "cmd/kv-redis/cluster/leader.h"

static const uint64_t SEARCH_INTERVAL_NS = 250 * MS_NS, CHECK_INTERVAL_NS = SECOND_NS;

void leader_observe(void *observer, const struct wire_line *line)
{
	struct leader *l = observer;
	char name[sizeof(l->name)];
	struct wire_value field;

	if (!l->probe_id || !client_is_reply(line, l->probe_id))
		return;
	l->probe_id = 0;
	field = client_field(line, "leader");
	if (!wire_string(&field, name, WIRE_NAME_BYTES_MAX)) {
		leader_forget(l);
		return;
	}
	l->confirmed = l->probed_by_name && wire_text_is(line->src, name);
	memcpy(l->name, name, strlen(name) + 1);
	if (l->confirmed)
		l->due_ns = monotonic_ns() + CHECK_INTERVAL_NS;
	else if (!l->probed_by_name)
		l->due_ns = 0;
}

void leader_init(struct leader *l, struct client *client)
{
	*l = (struct leader){ .client = client };
	client->observe = leader_observe;
	client->observer = l;
}

void leader_probe(struct leader *l, uint64_t deadline_ns)
{
	struct request status = { .type = "status" };
	uint64_t now = monotonic_ns();

	if (now < l->due_ns || l->client->link.out < 0)
		return;
	if (l->probe_id)
		leader_forget(l);
	l->probed_by_name = *l->name;
	status.to = l->probed_by_name ? l->name : nullptr;
	l->probe_id = client_send(l->client, &status, 0, deadline_ns);
	l->due_ns = now + SEARCH_INTERVAL_NS;
}

const char *leader_name(const struct leader *l)
{
	return l->confirmed ? l->name : nullptr;
}

void leader_forget(struct leader *l)
{
	*l->name = '\0';
	l->confirmed = false;
}
