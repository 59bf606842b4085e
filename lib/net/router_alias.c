/*
 * router: see router.h.  Aliases, which keep two clients of one name apart.
 *
 * A node addresses replies and watch events to the src of the request.  If such lines can still be due to one client when another
 * client uses the same name, the second client's requests get the src NAME~TAG, with a TAG of their own, and the replies get NAME
 * back.  Each netfault on the path does this by itself, so the clients may be on different hosts.  Without a conflict no byte changes.
 *
 * Invariant: the requests of at most one end are in flight under a name.
 */
#include "lib/net/router.h"

enum {
	TAG_BYTES = 17,                 /* '~' and 16 hexadecimal digits */
	STEM_BYTES_MAX = WIRE_NAME_BYTES_MAX - TAG_BYTES,
	LONG_NAMES_MAX = 64,            /* of one end: aliased names that are too long to be part of their alias */
	KEEP_BYTES = 1 << 16,
};

struct router_name {
	size_t len;
	char at[WIRE_NAME_BYTES_MAX + 1];
};

static struct router_name alias_of(uint64_t tag, struct wire_text name)
{
	struct router_name alias;
	int stem = name.len <= STEM_BYTES_MAX ? (int)name.len : 0;

	alias.len = (size_t)snprintf(alias.at, sizeof(alias.at), "%.*s~%016jx", stem, name.p,
				     (uintmax_t)names_hash(tag, name.p, name.len));
	return alias;
}

static bool has_alias(const struct router_end *e, struct wire_text name)
{
	struct router_name alias = alias_of(e->tag, name);

	return e->tag && names_find(&e->router->names, alias.at, alias.len) == e;
}

/* Can a reply or an event still come for this client? */
static bool is_busy(const struct router_end *e)
{
	const struct router *r = e->router;

	return e->reach == UINT64_MAX || e->asked != e->answered || r->held.len ||
	       traffic_clients_under_way(r->faults.traffic);
}

/* Writes the line to `b` with `name` in place of `old`, which is its src or its dest. */
static void rename_in(struct buf *b, const char *line, size_t len, struct wire_text old, struct wire_text name,
		      const struct wire_line *parsed)
{
	bool is_src = old.p == parsed->src.p;
	struct wire_text src = is_src ? name : parsed->src, dest = is_src ? parsed->dest : name;

	buf_clear(b, KEEP_BYTES);
	if (old.p > line && old.p < line + len) {
		buf_add(b, line, (size_t)(old.p - line) - 1);
		wire_put_string(b, name.p, name.len);
		buf_add(b, old.p + old.len + 1, (size_t)(line + len - old.p) - old.len);
		return;
	}
	wire_begin(b, src.p, src.len, dest.p, dest.len);        /* `old` had an escape */
	buf_add(b, parsed->body.p + 1, parsed->body.len - 2);
	wire_end(b);
}

static uint64_t tag_of(struct router_end *e)
{
	struct router *r = e->router;

	if (!e->tag)
		e->tag = names_hash(++r->tags, "~", 1) ^ (r->options->lockstep ? 0 : names_hash(r->names.seed, "~", 1));
	return e->tag;
}

static bool add_alias(struct router_end *e, struct wire_text name)
{
	struct router_name alias = alias_of(tag_of(e), name), kept = { .len = name.len };

	if (name.len > STEM_BYTES_MAX) {
		if (e->long_names.len == LONG_NAMES_MAX * sizeof(kept))
			return false;
		memcpy(kept.at, name.p, name.len);
		buf_add(&e->long_names, (const char *)&kept, sizeof(kept));
	}
	return router_learn(e, (struct wire_text){ alias.at, alias.len }, NULL);
}

bool router_claim(struct router_end *from, const char **line, size_t *len, struct wire_text src)
{
	struct router *r = from->router;
	struct router_end *owner = names_find(&r->names, src.p, src.len);
	struct router_name alias;
	struct wire_line parsed;
	bool taken, aliased, asks;

	if (from->kind != ROUTER_CLIENT || (owner == from && !from->tag) || router_whose(owner, src) != DOOR_CLIENT)
		return router_learn(from, src, owner);
	taken = owner && owner != from && owner->kind == ROUTER_CLIENT && is_busy(owner) && !has_alias(owner, src);
	aliased = has_alias(from, src);
	if (!(aliased || taken || (owner != from && names_owed(&r->names, src.p, src.len))) ||
	    names_is_unique(src.p, src.len) || wire_parse(&parsed, *line, *len))
		return router_learn(from, src, owner);
	asks = parsed.msg_id.kind != WIRE_ABSENT && parsed.in_reply_to.kind == WIRE_ABSENT;
	/* A node that is not a peer here passes for a client, and has to keep its name. */
	if (!asks && (parsed.in_reply_to.kind != WIRE_ABSENT || door_type(parsed.type) == DOOR_BETWEEN))
		return router_learn(from, src, owner);
	if ((!aliased && !add_alias(from, src)) || (!taken && !router_learn(from, src, owner)))
		return false;
	if (taken && tag_of(owner))
		owner->rival = from->tag;
	if (!asks)
		return true;
	alias = alias_of(from->tag, src);
	rename_in(&r->aliased, *line, *len, parsed.src, (struct wire_text){ alias.at, alias.len }, &parsed);
	*line = r->aliased.at;
	*len = r->aliased.len - 1;
	return true;
}

struct router_end *router_recipient(struct router_end *to, struct wire_text dest, const char *line, size_t len)
{
	const struct names *names = &to->router->names;
	struct router_name alias = alias_of(to->rival, dest);
	struct router_end *rival = to->rival ? names_find(names, alias.at, alias.len) : NULL;
	bool aliased = has_alias(to, dest);
	struct wire_line parsed;
	uint64_t id;

	if (!(aliased || rival) || wire_parse(&parsed, line, len))
		return to;
	if (parsed.in_reply_to.kind == WIRE_ABSENT)
		return aliased && router_is(parsed.type, "event") ? NULL : to;
	if (!wire_u64(&parsed.in_reply_to, &id))
		id = 0;
	if (aliased)
		return id && id >= names_owed(names, dest.p, dest.len) ? to : NULL;
	/* A node that has the client's name built in ignores the alias. */
	return id >= to->reach ? rival : to;
}

static bool is_alias_of(const struct router_end *e, struct wire_text alias, struct wire_text name)
{
	return router_is(alias, alias_of(e->tag, name).at);
}

const char *router_unalias(const struct router_end *to, const char *line, size_t *len)
{
	const struct router_name *kept = (const void *)to->long_names.at;
	struct buf *b = &to->router->unaliased;
	struct wire_line parsed;
	struct wire_text name;

	if (!memchr(line, '~', *len) && !memchr(line, '\\', *len))
		return line;
	if (wire_parse(&parsed, line, *len) || parsed.dest.len < TAG_BYTES)
		return line;
	name = (struct wire_text){ parsed.dest.p, parsed.dest.len - TAG_BYTES };
	for (size_t i = 0; !name.len && i < to->long_names.len / sizeof(*kept); i++)
		if (is_alias_of(to, parsed.dest, (struct wire_text){ kept[i].at, kept[i].len }))
			name = (struct wire_text){ kept[i].at, kept[i].len };
	if (!is_alias_of(to, parsed.dest, name))
		return line;
	rename_in(b, line, *len, parsed.dest, name, &parsed);
	*len = b->len - 1;
	return b->at;
}

void router_leave(struct router_end *client)
{
	names_leave(&client->router->names, client, is_busy(client) ? client->reach : 0);
	buf_release(&client->long_names);
}
