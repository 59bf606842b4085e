/*
 * router: see router.h.  Names of clients, and aliases, which keep two clients of one name apart.
 *
 * A node addresses replies and watch events to the src of the request.  If such lines can still be due to one client
 * when another uses the same name, the second client's requests get the src NAME~TAG, and its replies get NAME back.
 * Each netfault on the path does this by itself, so the clients may be on different hosts.
 */
#include "lib/core/kit/digits.h"
#include "lib/netfault/router/router.h"
#include "lib/format/plan/plan.h"

/* A tag is '~' and 16 hexadecimal digits.  The alias of a name that leaves no room for it is the tag alone. */
enum { TAG_BYTES = 17, STEM_BYTES_MAX = WIRE_NAME_BYTES_MAX - TAG_BYTES };

/* A fault selects messages by the names in them, not by the process that has sent them. */
static void warn_of_missed_fault(struct router_end *from, struct wire_text src)
{
	const struct fault_options *faults = &from->router->options->faults.model;

	if (from->kind != ROUTER_CLIENT || !from->name || from->has_other_name || wire_text_is(src, from->name))
		return;
	from->has_other_name = true;
	for (size_t i = 0; i < faults->order_count; i++) {
		const struct fault_order *o = &faults->orders[i];

		if (!plan_mentions(o, from->name) || (o->kind == FAULT_ORDER_LINK && !strcmp(from->name, "client")))
			continue;
		router_warn(from->router, "a fault that names '%s' does not affect the messages that this client sends as "
			    "'%.*s': use a link of all clients, as in 'client<>n1'", from->name, (int)src.len, src.p);
		return;
	}
}

bool router_learn(struct router_end *from, struct wire_text src, const struct router_end *owner)
{
	struct names *names = &from->router->names;
	bool room;

	if (owner == from || from->group || router_classify(owner, src) != ACCESS_CLIENT)
		return true;
	warn_of_missed_fault(from, src);
	room = owner || names->owned < access_quota(from->access, NAMES_MAX);
	/* All clients of another netfault share one long-lived connection, so their names must expire. */
	if (!room && from->kind == ROUTER_CLIENT)
		room = names_drop_idle(names, from);
	return room && names_put(names, src.p, src.len, from);
}

bool router_track_request(struct router_end *from, const char *line, size_t len, const char *dest_end)
{
	static const char member[] = "\",\"msg_id\":";
	const char *type = router_type_at(line, len, dest_end), *end = line + len;
	const char *p = type ? memchr(type, '"', (size_t)(end - type)) : NULL;
	uint64_t id;

	if (!p || (size_t)(end - p) <= strlen(member) || memcmp(p, member, strlen(member)) != 0) {
		if (!memmem(line, len, "\"msg_id\"", 8))
			return false;
		from->reach = UINT64_MAX;
		return true;
	}
	p = digits_read(p + strlen(member), end, &id);
	if (!p || id > WIRE_NUMBER_MAX || (*p != ',' && *p != '}') || !memcmp(type, "watch\"", 6))
		from->reach = UINT64_MAX;
	else if (id >= from->reach)
		from->reach = id + 1;
	return true;
}

/* Valid until the next call. */
static struct wire_text alias_of(uint64_t tag, struct wire_text name)
{
	static char alias[WIRE_NAME_BYTES_MAX + 1];

	snprintf(alias, sizeof(alias), "%.*s~%016jx", name.len <= STEM_BYTES_MAX ? (int)name.len : 0, name.p,
		 (uintmax_t)names_hash(tag, name.p, name.len));
	return wire_text_of(alias);
}

/* The client with this tag, if it has an alias for the name. */
static struct router_end *aliased(const struct router *r, uint64_t tag, struct wire_text name)
{
	struct wire_text alias = tag ? alias_of(tag, name) : name;

	return tag ? names_find(&r->names, alias.p, alias.len) : NULL;
}

static uint64_t tag_of(struct router_end *e)
{
	struct router *r = e->router;

	if (!e->tag)
		e->tag = names_hash(++r->tags + (r->options->lockstep ? 0 : r->names.seed), "~", 1);
	return e->tag;
}

uint64_t router_owed(const struct router_end *e)
{
	bool in_flight = e->router->held.len || traffic_clients_under_way(e->router->faults.traffic);

	/* The counts of another netfault are sums over its clients, and can be equal by chance. */
	return e->reach == UINT64_MAX || e->requests != e->replies || e->access == ACCESS_PEERS || in_flight ?
	       e->reach : 0;
}

void router_readdress(struct buf *b, struct wire_text src, struct wire_text dest, struct wire_text body)
{
	wire_begin(router_blank(b), src.p, src.len, dest.p, dest.len);
	buf_add(b, body.p + 1, body.len - 2);
	wire_end(b);
}

bool router_claim(struct router_end *from, const char **line, size_t len, struct wire_text src)
{
	struct router *r = from->router;
	struct router_end *owner = names_find(&r->names, src.p, src.len);
	bool taken = owner && owner != from && router_owed(owner) && !aliased(r, owner->tag, src);
	bool conflict = taken || aliased(r, from->tag, src) || (owner != from && names_owed(&r->names, src.p, src.len));
	struct wire_line parsed;

	/* A node that is not a configured peer looks like a client. It keeps its name in messages to other nodes. */
	if (!conflict || from->kind != ROUTER_CLIENT || router_classify(owner, src) != ACCESS_CLIENT ||
	    names_is_unique(src.p, src.len) || wire_parse(&parsed, *line, len) || parsed.in_reply_to.kind ||
	    (!parsed.msg_id.kind && access_type(parsed.type) == ACCESS_BETWEEN))
		return router_learn(from, src, owner);
	if (src.len > STEM_BYTES_MAX && !*from->long_name)
		memcpy(from->long_name, src.p, src.len);
	if ((src.len > STEM_BYTES_MAX && !wire_text_is(src, from->long_name)) ||
	    !router_learn(from, alias_of(tag_of(from), src), aliased(r, tag_of(from), src)))
		return false;
	if (parsed.msg_id.kind) {
		router_readdress(&r->aliased, alias_of(from->tag, src), parsed.dest, parsed.body);
		*line = r->aliased.at;
		from->lines--;          /* router_line counts it again */
	}
	if (taken && tag_of(owner))
		owner->rival = from->tag;
	return taken || router_learn(from, src, owner);
}

struct router_end *router_recipient(struct router_end *to, struct wire_text dest, const char *line, size_t len)
{
	static struct router_end former = { .kind = ROUTER_CLIENT };
	struct router_end *heir = aliased(to->router, to->tag, dest), *rival = aliased(to->router, to->rival, dest);
	struct wire_line parsed;
	uint64_t id;

	if (!(heir || rival) || wire_parse(&parsed, line, len))
		return to;
	if (!wire_u64(&parsed.in_reply_to, &id))
		return heir && (parsed.in_reply_to.kind || wire_text_is(parsed.type, "event")) ? &former : to;
	if (heir)
		return id < names_owed(&to->router->names, dest.p, dest.len) ? &former : to;
	/* A node that has the client's name built in ignores the alias. */
	return id < to->reach ? to : rival;
}

const char *router_unalias(const struct router_end *to, const char *line, size_t *len)
{
	struct buf *b = &to->router->unaliased;
	struct wire_line parsed;
	struct wire_text name;

	if (wire_parse(&parsed, line, *len) || parsed.dest.len < TAG_BYTES)
		return line;
	name = (struct wire_text){ parsed.dest.p, parsed.dest.len - TAG_BYTES };
	name = name.len ? name : wire_text_of(to->long_name);
	if (!wire_text_is(parsed.dest, alias_of(to->tag, name).p))
		return line;
	router_readdress(b, parsed.src, name, parsed.body);
	*len = b->len - 1;
	return b->at;
}
