/* accepted: see accepted.h */
#include "cmd/netfault/realtime/ends/accepted.h"
#include "cmd/netfault/realtime/ends/hand_over.h"
#include "cmd/netfault/realtime/ends/hub.h"
#include "cmd/netfault/realtime/port/backpressure.h"
#include "cmd/netfault/realtime/port/bounds.h"

enum { SLOW_MS = 2000 };        /* allowed for one piece of a line, or for the first bytes */

/* A connection that was reset can receive no replies. */
static void on_input_ended(struct port *p, int why)
{
	if (why)
		client_close(client_of(p));
	else
		client_drain(client_of(p));
}

/* --- Restricted connections --- */

static void receive_restricted(struct port *p, const char *lines, const char *end)
{
	restricted_receive(client_of(p)->restricted, lines, end);
}

static struct wire_text filter_restricted(struct port *p, const char *lines, const char *end)
{
	return restricted_filter(client_of(p)->restricted, lines, end);
}

static void end_restricted_turn(struct port *p)
{
	const struct client *c = client_of(p);

	if (!c->gone)
		restricted_turn(c->restricted);
	client_end_turn(p);
}

static const struct port_kind restricted_kind = {
	.end = CLIENT_END_OPS, .before_read = backpressure_may_read, .receive = receive_restricted, .filter = filter_restricted,
	.input_ended = on_input_ended, .turn_ended = end_restricted_turn, .is_accepted = true,
};

static void restrict_client(struct client *c)
{
	c->restricted = restricted_new(c->all->restrictions, &c->port, c->tenant);
	port_set_kind(&c->port, &restricted_kind);
}

static void name_client(struct client *c, struct tenant *tenant)
{
	const struct restrictions *rights = c->all->restrictions;

	c->tenant = tenant;
	c->port.account.holder = &tenant->holder;
	free(c->port.end.label);
	c->port.end.label = ends_label("client", tenant->name);
	/* Without rules, a TLS connection saves the cost of the guard.  The first rule closes it. */
	if (!*c->slot.listener->client || (c->port.io.tls && !restrictions_apply(rights)))
		return;
	restrict_client(c);
	if (tenants_count_event(rights->tenants, tenant, TENANT_CONNECTION))
		warn("%s connected%s", c->port.end.label,
		     restrictions_apply(rights) ? "" : ", and can access all keys: there is no 'allow' line");
}

/* --- Plain connections --- */

/* A connection that was handed over competes for its slot again, under its name. */
static void rename_client(struct client *c, const char *name)
{
	struct slots *slots = c->all->slots;
	struct tenant *tenant = tenants_get(slots->tenants, name);

	slot_release(slots, &c->slot);
	if (slots_make_room(slots, c->slot.listener, tenant)) {
		slot_take(slots, &c->slot, tenant);
		name_client(c, tenant);
	} else {
		slots_refuse(slots, c->slot.listener, tenant);
		client_close(c);
	}
}

/* Returns true if another process has replaced the connection with one of its own. */
static bool receive_hand_over(struct client *c)
{
	const struct listener *l = c->slot.listener;
	const bool needs_name = listener_is_for_any_client(l);
	char name[WIRE_NAME_BYTES_MAX + 1];

	if (!l->address.is_unix || (l->access != ACCESS_PEERS && !needs_name) || !hand_over_receive(&c->port, needs_name, name))
		return false;
	if (needs_name)
		rename_client(c, name);
	return true;
}

static bool before_plain_read(struct port *p)
{
	struct client *c = client_of(p);

	if (!p->known && !p->partial.len && !p->dismissed && receive_hand_over(c))
		return false;
	if (*c->slot.listener->client && restrictions_apply(c->all->restrictions)) {
		client_drain(c);
		return false;
	}
	return backpressure_may_read(p);
}

static const struct port_kind plain_kind = {
	.end = CLIENT_END_OPS, .before_read = before_plain_read, .input_ended = on_input_ended, .turn_ended = client_end_turn,
	.is_accepted = true,
};

/* --- Both --- */

static void evict(void *client, enum closing why)
{
	struct client *c = client;

	bounds_dismiss(&c->port, why, nullptr);
}

struct client *accepted_open(struct clients *all, struct listener *l, struct socket socket, int out, struct tenant *tenant)
{
	struct client *c = client_new(all, &plain_kind, ends_label("a client of", l->address.text));

	c->port.end.access = l->access;
	c->port.end.manages = l->manages;
	c->port.account.holder = &l->holder;
	c->slot = (struct slot){ .listener = l, .fd = socket.fd, .descriptors = 1, .evict = evict, .owner = c };
	if (out >= 0) {
		c->slot.fd = out;
		c->slot.descriptors++;
	}
	slot_take(all->slots, &c->slot, tenant);
	port_open(&c->port, socket, out);
	if (*tenant->name)
		name_client(c, tenant);
	if (all->run->options->topology.is_hub && l->access == ACCESS_ALL)
		hub_admit(c);
	return c;
}

static bool is_silent(const struct port *p)
{
	return (!p->known || p->partial.len || p->skipping) && uv_now(p->all->loop) - p->pace_ms >= SLOW_MS;
}

/* The holder of a certificate may keep an idle pool of connections, so only slots_make_room closes those. */
bool accepted_dismiss_silent(struct clients *all, const struct listener *l)
{
	struct port *p;

	LINKED_EACH(p, &all->ports->clients, link) {
		struct client *c = client_of(p);

		if (!c->slot.is_taken || p->dismissed || p->io.tls || p->end.access != l->access || !is_silent(p))
			continue;
		if (c->slot.listener != l && slots_is_full(l))
			continue;
		bounds_dismiss(p, CLOSED_SILENT, "other clients are waiting, and it has sent no complete line");
		return true;
	}
	return false;
}

void accepted_update_rights(struct clients *all, bool has_first_rule)
{
	struct port *p;

	LINKED_EACH(p, &all->ports->clients, link) {
		struct client *c = client_of(p);

		if (c->restricted)
			restricted_update(c->restricted);
		/* See "The first rule" in cmd/netfault/rights/README.md. */
		if (!has_first_rule || c->gone || !c->slot.listener || !*c->slot.listener->client)
			continue;
		/* The events of its watches must not pass unchecked while it drains. */
		if (!c->restricted && p->io.tls)
			restrict_client(c);
		if (p->io.in)
			client_drain(c);
	}
}

void accepted_update_peers(struct clients *all)
{
	const struct tls_credentials *credentials = all->ports->negotiations.credentials;
	struct port *p;

	LINKED_EACH(p, &all->ports->clients, link) {
		const struct client *c = client_of(p);

		if (!c->peer_id || c->gone || p->dismissed)
			continue;
		if (!peers_has_id(all->peers, c->peer_id) || revocations_cover(&tls_summary(credentials)->revocations[TLS_HOSTS], &c->slot.identity))
			bounds_dismiss(p, CLOSED_REVOKED, nullptr);
	}
}
