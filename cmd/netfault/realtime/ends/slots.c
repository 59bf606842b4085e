/* slots: see slots.h */
#include "cmd/netfault/realtime/ends/slots.h"
#include "lib/base/os/headroom.h"

#include <assert.h>

enum {
	WARN_EVERY_MS = 60000,          /* per listener */
	OWN_DESCRIPTORS = 24,
	RELAYS_MAX = 5000,
	UNNAMED_MAX = 16,               /* per listener, beyond the limits */
	CONNECTION_BYTES = 32 << 10,    /* with TLS */
	ASSURED_CONNECTIONS = 64,       /* per listener, even without headroom */
};

/* The connections of one tenant at one listener.  It exists while there are some. */
struct share {
	struct linked_node link;
	struct tenant *tenant;
	const struct listener *listener;
	struct linked_list slots;       /* the newest first */
	size_t count;
};

/* --- Counting --- */

static struct share *find_share(const struct tenant *t, const struct listener *l)
{
	struct share *s;

	LINKED_EACH(s, &t->shares, link)
		if (s->listener == l)
			return s;
	return nullptr;
}

void slot_take(struct slots *all, struct slot *slot, struct tenant *t)
{
	assert(!slot->is_taken);
	slot->is_taken = true;
	slot->listener->connections++;
	all->descriptors += slot->descriptors;
	if (slot->listener->access != ACCESS_CLIENTS)
		return;
	slot->share = find_share(t, slot->listener);
	if (!slot->share) {
		slot->share = must_malloc(sizeof(*slot->share));
		*slot->share = (struct share){ .tenant = t, .listener = slot->listener };
		linked_list_prepend(&t->shares, &slot->share->link);
	}
	linked_list_prepend(&slot->share->slots, &slot->link);
	slot->share->count++;
	t->connections++;
}

void slot_release(struct slots *all, struct slot *slot)
{
	struct share *s = slot->share;

	if (!slot->is_taken)
		return;
	assert(all->descriptors >= slot->descriptors);
	slot->is_taken = false;
	slot->listener->connections--;
	all->descriptors -= slot->descriptors;
	headroom_note_freed(CONNECTION_BYTES);
	if (!s)
		return;
	slot->share = nullptr;
	linked_list_remove(&slot->link);
	s->tenant->connections--;
	if (!--s->count) {
		linked_list_remove(&s->link);
		free(s);
	}
}

/* --- Limits --- */

bool slots_is_full(const struct listener *l)
{
	static const size_t most[ACCESS_KINDS] = {
		[ACCESS_ALL] = NET_CLIENTS_MAX, [ACCESS_CONTROL] = NET_CONTROLS_MAX, [ACCESS_CLIENTS] = NET_CLIENTS_MAX,
		[ACCESS_PEERS] = NET_PEERS_MAX + NET_PEERS_MAX,   /* a dead connection may linger */
	};

	return l->connections >= (l->relay ? RELAYS_MAX : most[l->access]);
}

static bool lacks_descriptors(const struct slots *all, enum access access)
{
	const struct ports *ports = all->ports;
	const struct ends *ends = &ports->router->ends;
	const size_t fixed = 3 * ends->here + 2 * (ends->nodes - ends->here + (ports->stdio != nullptr)) + OWN_DESCRIPTORS;

	return fixed + all->descriptors + ports->send_buffers.descriptors >= access_quota(access, ports->descriptors);
}

static bool is_within_limits(const struct slots *all, const struct listener *l)
{
	return !slots_is_full(l) && !lacks_descriptors(all, l->access);
}

bool slots_lack_memory(size_t connections)
{
	return connections >= ASSURED_CONNECTIONS && !headroom_admits(HEADROOM_CONNECTION, CONNECTION_BYTES);
}

/* The operators' listeners have a small limit of their own. */
bool slots_has_room(const struct slots *all, const struct listener *l)
{
	return is_within_limits(all, l) && (l->access == ACCESS_CONTROL || !slots_lack_memory(l->connections));
}

/* Returns how many of the tenant's connections count against the limit that the listener has reached. */
static size_t holding(const struct tenant *t, const struct listener *l)
{
	const struct share *s;

	if (!slots_is_full(l))
		return t->connections;
	s = find_share(t, l);
	return s ? s->count : 0;
}

static struct tenant *largest_holder(const struct slots *all, const struct listener *l)
{
	struct tenant *t, *largest = tenants_get(all->tenants, "");

	LINKED_EACH(t, &all->tenants->list, link)
		if (holding(t, l) > holding(largest, l))
			largest = t;
	return largest;
}

bool slots_can_await_name(const struct slots *all, const struct listener *l)
{
	const struct share *unnamed = find_share(tenants_get(all->tenants, ""), l);

	return *largest_holder(all, l)->name && (!unnamed || unnamed->count < UNNAMED_MAX);
}

static void warn_of_limit(const struct slots *all, const struct listener *l, const char *action, uint64_t total)
{
	const struct tenant *largest = largest_holder(all, l);
	const char *cause = slots_is_full(l) ? "that is the limit" : "`ulimit -Hn` allows no more";
	char holder[WIRE_NAME_BYTES_MAX + 64] = "";

	if (is_within_limits(all, l))
		cause = HEADROOM_TEXT;
	if (*largest->name && holding(largest, l))
		snprintf(holder, sizeof(holder), "; client '%s' holds %zu", largest->name, holding(largest, l));
	warn("too many connections at '%s': %s one (%ju so far), because %zu are open and %s%s", l->address.text, action,
	     (uintmax_t)total, l->connections, cause, holder);
}

bool slots_count_overflow(const struct slots *all, struct listener_overflow *overflow)
{
	const uint64_t now_ms = uv_now(all->ports->loop);

	overflow->count++;
	if (now_ms < overflow->warn_ms)
		return false;
	overflow->warn_ms = now_ms + WARN_EVERY_MS;
	return true;
}

void slots_refuse(struct slots *all, struct listener *l, struct tenant *t)
{
	all->ports->closings[CLOSED_MANY]++;
	t->refused_connections += l->access == ACCESS_CLIENTS;
	if (slots_count_overflow(all, &l->refused))
		warn_of_limit(all, l, "refused", l->refused.count);
}

void slots_note_wait(struct slots *all, struct listener *l)
{
	if (is_within_limits(all, l) && slots_count_overflow(all, &l->delayed))
		warn("new connections wait at '%s', because %zu are open and " HEADROOM_TEXT, l->address.text, l->connections);
}

/* --- Evicting --- */

void slot_evict(struct slots *all, struct slot *slot, enum closing why)
{
	slot->share->tenant->refused_connections++;
	slot_release(all, slot);
	slot->evict(slot->owner, why);
}

static struct slot *newest_slot(const struct tenant *t, const struct listener *l)
{
	const struct share *s, *chosen = nullptr;

	LINKED_EACH(s, &t->shares, link)
		if (slots_is_full(l) ? s->listener == l : !chosen || s->count > chosen->count)
			chosen = s;
	assert(chosen);
	return LINKED_FIRST(&chosen->slots, struct slot, link);
}

bool slots_make_room(struct slots *all, const struct listener *l, const struct tenant *t)
{
	while (!slots_has_room(all, l)) {
		const struct tenant *largest = largest_holder(all, l);
		const bool lacks_only_memory = is_within_limits(all, l);
		struct slot *victim;

		if (l->access != ACCESS_CLIENTS || holding(largest, l) < holding(t, l) + 2)
			return false;
		victim = newest_slot(largest, l);
		if (slots_count_overflow(all, &victim->listener->displaced))
			warn_of_limit(all, victim->listener, "displaced", victim->listener->displaced.count);
		slot_evict(all, victim, CLOSED_DISPLACED);
		/* No measurement shows the freed memory yet. */
		if (lacks_only_memory)
			break;
	}
	return true;
}

/* The share is freed with its last slot. */
static void visit_tenant(struct slots *all, const struct tenant *t, slot_visitor *visit, void *context)
{
	for (struct share *s = LINKED_FIRST(&t->shares, struct share, link), *next_share; s; s = next_share) {
		next_share = LINKED_NEXT(s, link);
		for (struct slot *slot = LINKED_FIRST(&s->slots, struct slot, link), *next; slot; slot = next) {
			next = LINKED_NEXT(slot, link);
			visit(all, slot, context);
		}
	}
}

void slots_visit_clients(struct slots *all, slot_visitor *visit, void *context)
{
	const struct tenant *t;

	LINKED_EACH(t, &all->tenants->list, link)
		visit_tenant(all, t, visit, context);
}

static void evict_if_revoked(struct slots *all, struct slot *slot, void *context)
{
	const struct revocations *const *revocations = context;

	if (revocations_cover(*revocations, &slot->identity))
		slot_evict(all, slot, CLOSED_REVOKED);
}

void slots_evict_revoked(struct slots *all, const struct revocations *revocations)
{
	const struct tenant *t;

	LINKED_EACH(t, &all->tenants->list, link) {
		const size_t before = t->connections;

		visit_tenant(all, t, evict_if_revoked, &revocations);
		if (t->connections < before)
			warn("client '%s' is revoked: closed %zu of its connections", t->name, before - t->connections);
	}
}
