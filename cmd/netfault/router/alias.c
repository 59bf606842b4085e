/* alias: see alias.h */
#include "cmd/netfault/router/alias.h"
#include "lib/core/kit/digits.h"
#include "lib/format/plan/plan.h"
#include "cmd/netfault/kit/message.h"

#include <assert.h>
#include <stdio.h>

/* A tag is '~' and 16 hexadecimal digits.  The alias of a name that leaves no room for it is the tag alone. */
enum { TAG_BYTES = 17, STEM_BYTES_MAX = WIRE_NAME_BYTES_MAX - TAG_BYTES };

/* A fault selects messages by the names in them, not by the process that has sent them. */
static void warn_of_missed_fault(struct aliases *a, struct router_end *from, struct wire_text src)
{
	const struct fault_options *faults = &a->ends->run->options->faults.model;

	if (from->role != ROUTER_CLIENT || !from->name || from->alias.has_other_name || wire_text_is(src, from->name))
		return;
	from->alias.has_other_name = true;
	for (size_t i = 0; i < faults->order_count; i++) {
		const struct fault_order *o = &faults->orders[i];

		if (!plan_mentions(o, from->name) || (o->kind == FAULT_ORDER_LINK && !strcmp(from->name, "client")))
			continue;
		run_warn(a->ends->run, "a fault that names '%s' does not affect the messages that this client sends as "
			 "'%.*s': use a link of all clients, as in 'client<>n1'", from->name, (int)src.len, src.p);
		return;
	}
}

bool alias_learn(struct aliases *a, struct router_end *from, struct wire_text src, const struct router_end *owner)
{
	struct names *names = &a->ends->names;
	bool room;

	if (owner == from || from->is_group || end_classify(owner, src) != ACCESS_CLIENT)
		return true;
	warn_of_missed_fault(a, from, src);
	room = owner || names->owned < access_quota(from->access, NAMES_MAX);
	/* All clients of another netfault share one long-lived connection, so their names must expire. */
	if (!room && from->role == ROUTER_CLIENT)
		room = names_drop_idle(names, from);
	return room && names_put(names, src.p, src.len, from);
}

bool alias_track_request(struct router_end *from, const char *line, size_t len, const char *dest_end)
{
	static const char member[] = "\",\"msg_id\":";
	const char *type = message_type_at(line, len, dest_end), *end = line + len;
	const char *p = type ? memchr(type, '"', (size_t)(end - type)) : nullptr;
	uint64_t id;

	if (!p || (size_t)(end - p) <= strlen(member) || memcmp(p, member, strlen(member)) != 0) {
		if (!memmem(line, len, "\"msg_id\"", 8))
			return false;
		from->alias.reach = UINT64_MAX;
		return true;
	}
	p = digits_read(p + strlen(member), end, &id);
	if (!p || id > WIRE_NUMBER_MAX || (*p != ',' && *p != '}') || !memcmp(type, "watch\"", 6))
		from->alias.reach = UINT64_MAX;
	else if (id >= from->alias.reach)
		from->alias.reach = id + 1;
	return true;
}

/* Valid until the next call. */
static struct wire_text alias_of(struct aliases *a, uint64_t tag, struct wire_text name)
{
	snprintf(a->name, sizeof(a->name), "%.*s~%016jx", name.len <= STEM_BYTES_MAX ? (int)name.len : 0, name.p,
		 (uintmax_t)names_hash(tag, name.p, name.len));
	return wire_text_of(a->name);
}

/* Returns the client with this tag, if it has an alias for the name. */
static struct router_end *aliased(struct aliases *a, uint64_t tag, struct wire_text name)
{
	return tag ? ends_find(a->ends, alias_of(a, tag, name)) : nullptr;
}

static uint64_t tag_of(struct aliases *a, struct router_end *e)
{
	assert(e->role == ROUTER_CLIENT);
	if (!e->alias.tag)
		e->alias.tag = names_hash(++a->tags + (a->ends->run->options->lockstep ? 0 : a->ends->names.seed), "~", 1);
	return e->alias.tag;
}

uint64_t alias_owed(const struct aliases *a, const struct router_end *e)
{
	bool in_flight = a->has_held_requests || traffic_clients_under_way(a->ends->network->traffic);

	/* The counts of another netfault are sums over its clients, and can be equal by chance. */
	return e->alias.reach == UINT64_MAX || e->requests != e->replies || e->access == ACCESS_PEERS || in_flight ?
	       e->alias.reach : 0;
}

void alias_forget(struct aliases *a, const struct router_end *client)
{
	names_forget(&a->ends->names, client, alias_owed(a, client));
}

bool alias_claim(struct aliases *a, struct router_end *from, const char **line, size_t len, struct wire_text src)
{
	struct router_end *owner = ends_find(a->ends, src);
	bool taken = owner && owner != from && alias_owed(a, owner) && !aliased(a, owner->alias.tag, src);
	bool conflict = taken || aliased(a, from->alias.tag, src) || (owner != from && names_owed(&a->ends->names, src.p, src.len));
	struct wire_line parsed;

	/* A node that is not a configured peer looks like a client. It keeps its name in messages to other nodes. */
	if (!conflict || from->role != ROUTER_CLIENT || end_classify(owner, src) != ACCESS_CLIENT ||
	    names_is_unique(src.p, src.len) || wire_parse(&parsed, *line, len) || parsed.in_reply_to.kind ||
	    (!parsed.msg_id.kind && access_type(parsed.type) == ACCESS_BETWEEN))
		return alias_learn(a, from, src, owner);
	if (src.len > STEM_BYTES_MAX && !*from->alias.long_name)
		memcpy(from->alias.long_name, src.p, src.len);
	if ((src.len > STEM_BYTES_MAX && !wire_text_is(src, from->alias.long_name)) ||
	    !alias_learn(a, from, alias_of(a, tag_of(a, from), src), aliased(a, tag_of(a, from), src)))
		return false;
	if (parsed.msg_id.kind) {
		message_compose(&a->request, alias_of(a, from->alias.tag, src), parsed.dest, parsed.body);
		*line = a->request.at;
		from->lines--;          /* router_line counts it again */
	}
	if (taken && tag_of(a, owner))
		owner->alias.rival = from->alias.tag;
	return taken || alias_learn(a, from, src, owner);
}

struct router_end *alias_recipient(struct aliases *a, struct router_end *to, struct wire_text dest, const char *line, size_t len)
{
	struct router_end *heir = aliased(a, to->alias.tag, dest), *rival = aliased(a, to->alias.rival, dest);
	struct wire_line parsed;
	uint64_t id;

	if (!(heir || rival) || wire_parse(&parsed, line, len))
		return to;
	if (!wire_u64(&parsed.in_reply_to, &id))
		return heir && (parsed.in_reply_to.kind || wire_text_is(parsed.type, "event")) ? &a->former : to;
	if (heir)
		return id < names_owed(&a->ends->names, dest.p, dest.len) ? &a->former : to;
	/* A node that has the client's name built in ignores the alias. */
	return id < to->alias.reach ? to : rival;
}

const char *alias_restore(struct aliases *a, const struct router_end *to, const char *line, size_t *len)
{
	struct buf *b = &a->reply;
	struct wire_line parsed;
	struct wire_text name;

	if (wire_parse(&parsed, line, *len) || parsed.dest.len < TAG_BYTES)
		return line;
	name = (struct wire_text){ parsed.dest.p, parsed.dest.len - TAG_BYTES };
	name = name.len ? name : wire_text_of(to->alias.long_name);
	if (!wire_text_is(parsed.dest, alias_of(a, to->alias.tag, name).p))
		return line;
	message_compose(b, parsed.src, name, parsed.body);
	*len = b->len - 1;
	return b->at;
}
