/* admit: see admit.h */
#include "cmd/netfault/router/admit.h"
#include "cmd/netfault/kit/message.h"

/* As many names as fit on a terminal line. */
enum { NAMED_MAX = 8 };

static void reply_error(struct admission *a, struct router_end *from, const struct wire_line *line, enum wire_code code, const char *text)
{
	struct buf *reply = message_blank(&a->delivery->line);

	wire_error(reply, "net", line->src, line->msg_id.json, code, text);
	(void)deliver_line(a->delivery, nullptr, from, nullptr, reply->at, reply->len - 1);
}

static void refuse(struct admission *a, struct router_end *from, const struct wire_line *line, enum access_why why)
{
	bool is_request = line->msg_id.kind != WIRE_ABSENT && line->in_reply_to.kind == WIRE_ABSENT;

	if (is_request)
		reply_error(a, from, line, WIRE_NOT_SUPPORTED, access_text(why));
	else
		a->losses->count[LOSS_REFUSED]++;
	/* A node ignores such a reply, so log it too: its host was configured with the wrong listener's address. */
	if (is_request && why != ACCESS_OF_NODE)
		return;
	if (!a->warned[why])
		run_warn(a->ends->run, "%s: line %ju is refused: %s", from->label, (uintmax_t)from->lines, access_text(why));
	a->warned[why] = true;
}

static void put_name(struct buf *b, size_t i, size_t count, const char *name)
{
	if (count <= NAMED_MAX)
		buf_printf(b, "%s%s", i == 0 ? "" : i + 1 == count ? " and " : ", ", name);
}

static void put_nodes(struct buf *b, const struct ends *ends)
{
	buf_puts(b, ends->nodes && ends->nodes <= NAMED_MAX ? ", only " : "");
	for (size_t i = 0; i < ends->nodes; i++)
		put_name(b, i, ends->nodes, ends->listed[i]->name);
}

/* Lists the local and the remote groups. When "*" is ambiguous, every node is in one of them. */
static void put_groups(struct buf *b, const struct ends *ends)
{
	size_t here = ends->run->options->topology.groups, count = here + ends->nodes - ends->here;

	buf_puts(b, count <= NAMED_MAX ? ": " : "");
	for (size_t i = 0; i < count; i++)
		put_name(b, i, count, i < here ? ends->group[i].end.name : ends->node[ends->here + i - here]->name);
}

/* A late line for a client that has left gets no reply. Nor does stdin, whose lines are often generated. */
bool admit_reject_unknown_dest(struct admission *a, struct router_end *from, const char *text, size_t len, struct wire_text dest)
{
	const bool is_hub = a->ends->run->options->topology.is_hub;
	struct wire_line line;
	struct buf why = {};

	if (from->role != ROUTER_CLIENT || !from->access || names_has_left(&a->ends->names, dest.p, dest.len) ||
	    wire_parse(&line, text, len) || line.msg_id.kind == WIRE_ABSENT || line.in_reply_to.kind != WIRE_ABSENT)
		return false;
	if (a->ends->unclear && wire_text_is(dest, "*")) {
		buf_puts(&why, "this leads to several groups, and the request names none");
		put_groups(&why, a->ends);
	} else if (is_hub && wire_text_is(dest, "*")) {
		buf_puts(&why, "no node is connected to the hub");
	} else {
		buf_printf(&why, is_hub ? "no node '%.*s' has connected to the hub" : "there is no node '%.*s'", (int)dest.len, dest.p);
		put_nodes(&why, a->ends);
	}
	buf_putc(&why, '\0');
	/* The node of a hub may yet connect, so the client should retry. */
	reply_error(a, from, &line, is_hub ? WIRE_UNAVAILABLE : WIRE_NO_NODE, why.at);
	buf_release(&why);
	return true;
}

void admit_check_peer_name(struct admission *a, const struct router_end *peer, const char *lines, const char *end)
{
	const char *newline = memchr(lines, '\n', (size_t)(end - lines));
	struct wire_line first;

	if (peer->is_group || !newline || wire_parse(&first, lines, (size_t)(newline - lines)))
		return;
	if (wire_text_is(first.type, "hello") && !wire_text_is(first.src, peer->name))
		run_warn(a->ends->run, "%s sends as '%.*s': check its address and its --id", peer->label,
			 (int)first.src.len, first.src.p);
}

bool admit_line(struct admission *a, struct router_end *from, const char *line, size_t len, struct wire_text src, struct wire_text dest)
{
	enum access_name dest_is = end_classify(ends_find(a->ends, dest), dest);
	const struct access_line l = {
		.text = line, .len = len, .src = src, .dest = dest,
		.src_is = end_sender_class(from, end_classify(ends_find(a->ends, src), src), dest_is),
		.dest_is = dest_is,
	};
	struct wire_line parsed;
	enum access_why why;

	if (access_is_sure(from->access, &l))
		return true;
	if (!wire_parse(&parsed, line, len)) {
		why = access_refuses(from->access, &l, &parsed);
		if (why == ACCESS_TO_CLIENT && !ends_find(a->ends, dest) &&
		    admit_reject_unknown_dest(a, from, line, len, dest))
			return false;
		if (why)
			refuse(a, from, &parsed, why);
		return !why;
	}
	if (parsed.src.p && parsed.msg_id.kind != WIRE_ABSENT)
		reply_error(a, from, &parsed, WIRE_MALFORMED, parsed.error);
	else
		losses_malformed(a->losses, from, parsed.error);
	return false;
}
