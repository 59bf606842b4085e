/* slots: see slots.h */
#include "lib/netfault/realtime/ends/slots.h"
#include "lib/netfault/realtime/port/bounds.h"

#include <poll.h>

enum {
	SLOW_MS = 2000,                         /* allowed for one piece of a line, or for the first bytes */
	WARN_EVERY_MS = 60000,                  /* about refused connections, per listener */
	OWN_DESCRIPTORS = 24,
};

static bool is_full(const struct listener *l)
{
	static const size_t most[ACCESS_KINDS] = {
		[ACCESS_ALL] = NET_CLIENTS_MAX, [ACCESS_CONTROL] = NET_CONTROLS_MAX, [ACCESS_CLIENTS] = NET_CLIENTS_MAX,
		[ACCESS_PEERS] = NET_PEERS_MAX + NET_PEERS_MAX,   /* a dead connection may linger */
	};

	return l->connections >= most[l->access];
}

static bool lacks_descriptors(const struct clients *all, enum access access)
{
	size_t descriptors = 3 * all->children->count + 2 * (all->peers->count + all->count) + all->ports->send_buffers.descriptors;

	return descriptors + OWN_DESCRIPTORS >= access_quota(access, all->ports->descriptors);
}

static bool is_silent(const struct port *p)
{
	return (!p->known || p->partial.len || p->skipping) && uv_now(p->all->loop) - p->pace_ms >= SLOW_MS;
}

bool slots_admit(struct clients *all, const struct listener *l)
{
	struct pollfd waiting = { .fd = l->watch->fd, .events = POLLIN };
	struct port *p;

	if (!(is_full(l) || lacks_descriptors(all, l->access)) || poll(&waiting, 1, 0) != 1)
		return true;
	LINKED_EACH(p, &all->ports->clients, link) {
		const struct client *c = client_of(p);

		if (p->end.access != l->access || (c->listener != l && is_full(l)) || c->gone || p->dismissed || !is_silent(p))
			continue;
		bounds_dismiss(p, CLOSED_SILENT, "other clients are waiting, and it has sent no complete line");
		return true;
	}
	return false;
}

void slots_refuse(struct clients *all, struct listener *l)
{
	uint64_t now = uv_now(all->ports->loop);

	all->ports->closings[CLOSED_MANY]++;
	l->refused++;
	if (now < l->warn_ms)
		return;
	l->warn_ms = now + WARN_EVERY_MS;
	warn("too many connections at '%s': refused one (%ju so far), because %zu are open and %s", l->address.text,
	     (uintmax_t)l->refused, l->connections, is_full(l) ? "that is the limit" : "`ulimit -Hn` allows no more");
}
