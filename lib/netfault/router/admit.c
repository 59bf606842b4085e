/* router: see router.h. Applies the access rules (access.h) of the connection that a line arrived on. */
#include "lib/netfault/router/router.h"

enum access_name router_classify(const struct router_end *owner, struct wire_text name)
{
	if (owner && router_owns(owner, name))
		return owner->kind == ROUTER_PEER ? ACCESS_PEER : ACCESS_NODE;
	return wire_text_is(name, "net") ? ACCESS_NET : wire_text_is(name, "*") ? ACCESS_ANY_NODE : ACCESS_CLIENT;
}

enum access_name router_sender_class(const struct router_end *from, enum access_name src_is, enum access_name dest_is)
{
	return from->group && dest_is == ACCESS_CLIENT && src_is != ACCESS_NET ? ACCESS_PEER : src_is;
}

/* Replies on the sender's own connection, whatever src the line has. */
static void reply_error(struct router_end *from, const struct wire_line *line, enum wire_code code, const char *text)
{
	struct router *r = from->router;

	wire_error(router_blank(&r->line), "net", line->src, line->msg_id.json, code, text);
	(void)router_put(r, NULL, from, NULL, r->line.at, r->line.len - 1);
}

static void refuse(struct router_end *from, const struct wire_line *line, enum access_why why)
{
	struct router *r = from->router;

	bool answered = line->msg_id.kind != WIRE_ABSENT && line->in_reply_to.kind == WIRE_ABSENT;

	if (answered)
		reply_error(from, line, WIRE_NOT_SUPPORTED, access_text(why));
	else
		r->lost[LOSS_REFUSED]++;
	/* A node ignores such a reply, so log it too: its host was configured with the wrong listener's address. */
	if (answered && why != ACCESS_OF_NODE)
		return;
	if (!r->warned_refused[why])
		router_warn(r, "%s: line %ju is refused: %s", from->label, (uintmax_t)from->lines, access_text(why));
	r->warned_refused[why] = true;
}

/* As many names as fit on a terminal line. */
enum { NAMED_MAX = 8 };

static void put_name(struct buf *b, size_t i, size_t count, const char *name)
{
	if (count <= NAMED_MAX)
		buf_printf(b, "%s%s", i == 0 ? "" : i + 1 == count ? " and " : ", ", name);
}

static void put_nodes(struct buf *b, const struct router *r)
{
	buf_puts(b, r->nodes && r->nodes <= NAMED_MAX ? ", only " : "");
	for (size_t i = 0; i < r->nodes; i++)
		put_name(b, i, r->nodes, r->listed[i]->name);
}

/* Lists the local and the remote groups. When "*" is ambiguous, every node is in one of them. */
static void put_groups(struct buf *b, const struct router *r)
{
	size_t here = r->options->topology.groups, count = here + r->nodes - r->here;

	buf_puts(b, count <= NAMED_MAX ? ": " : "");
	for (size_t i = 0; i < count; i++)
		put_name(b, i, count, i < here ? r->group[i].end.name : r->node[r->here + i - here]->name);
}

/* A late line for a client that has left gets no reply. Nor does stdin, whose lines are often generated. */
bool router_reject_unknown_dest(struct router_end *from, const char *text, size_t len, struct wire_text dest)
{
	struct wire_line line;
	struct buf why = { 0 };

	if (from->kind != ROUTER_CLIENT || !from->access || names_has_left(&from->router->names, dest.p, dest.len) ||
	    wire_parse(&line, text, len) || line.msg_id.kind == WIRE_ABSENT || line.in_reply_to.kind != WIRE_ABSENT)
		return false;
	if (from->router->unclear && wire_text_is(dest, "*")) {
		buf_puts(&why, "this leads to several groups, and the request names none");
		put_groups(&why, from->router);
	} else {
		buf_printf(&why, "there is no node '%.*s'", (int)dest.len, dest.p);
		put_nodes(&why, from->router);
	}
	buf_putc(&why, '\0');
	reply_error(from, &line, WIRE_NO_NODE, why.at);
	buf_release(&why);
	return true;
}

void router_check_peer_name(const struct router_end *peer, const char *lines, const char *end)
{
	const char *newline = memchr(lines, '\n', (size_t)(end - lines));
	struct wire_line first;

	if (peer->group || !newline || wire_parse(&first, lines, (size_t)(newline - lines)))
		return;
	if (wire_text_is(first.type, "hello") && !wire_text_is(first.src, peer->name))
		router_warn(peer->router, "%s sends as '%.*s': check its address and its --id", peer->label,
			    (int)first.src.len, first.src.p);
}

bool router_admit(struct router_end *from, const char *line, size_t len, struct wire_text src, struct wire_text dest)
{
	const struct names *names = &from->router->names;
	enum access_name dest_is = router_classify(names_find(names, dest.p, dest.len), dest);
	const struct access_line l = {
		.text = line, .len = len, .src = src, .dest = dest,
		.src_is = router_sender_class(from, router_classify(names_find(names, src.p, src.len), src), dest_is),
		.dest_is = dest_is,
	};
	struct wire_line parsed;
	enum access_why why;

	if (access_is_sure(from->access, &l))
		return true;
	if (!wire_parse(&parsed, line, len)) {
		why = access_refuses(from->access, &l, &parsed);
		if (why == ACCESS_TO_CLIENT && !names_find(names, dest.p, dest.len) &&
		    router_reject_unknown_dest(from, line, len, dest))
			return false;
		if (why)
			refuse(from, &parsed, why);
		return !why;
	}
	if (parsed.src.p && parsed.msg_id.kind != WIRE_ABSENT)
		reply_error(from, &parsed, WIRE_MALFORMED, parsed.error);
	else
		router_malformed(from, parsed.error);
	return false;
}
