/* any: see any.h */
#include "cmd/netfault/router/any.h"
#include "cmd/netfault/kit/message.h"

/* True for error 11: the node cannot serve now, but another one may. */
static bool declines(const char *line, size_t len, const char *dest_end)
{
	const char *type = message_type_at(line, len, dest_end);
	struct wire_line parsed;

	if (type && *type != 'e' && *type != '\\')
		return false;
	if (!memmem(line, len, "\"error\"", 7) || wire_parse(&parsed, line, len) || !wire_text_is(parsed.type, "error"))
		return false;
	return wire_line_number(WIRE_NAMES("code"), &parsed) == WIRE_UNAVAILABLE;
}

/* How likely a node is to be a member.  The nodes of a hub are peers, and have no list of initial members. */
enum rank { RANK_INITIAL, RANK_JOINED, RANK_WAITING, RANK_DOWN };

static enum rank rank_of(const struct router_end *e)
{
	if (!e || !e->up || e->is_barred)
		return RANK_DOWN;
	if (!e->outside && (e->role == ROUTER_NODE || e->has_peers))
		return RANK_INITIAL;
	return e->has_peers ? RANK_JOINED : RANK_WAITING;
}

/* Returns `p`, or the next node that has at least the rank `wanted`, or else the best.  It is down or barred only if all are. */
static struct router_end *one_of(struct router_group *g, struct router_end *p, enum rank wanted)
{
	struct router_end *e = p;

	for (enum rank rank = wanted; rank < RANK_DOWN; rank++) {
		if (rank_of(p) <= rank || rank_of(p) <= RANK_JOINED)
			return p;
		for (size_t i = 0; i < g->count; i++) {
			e = g->node[g->next++ % g->count];
			if (rank_of(e) <= rank)
				return e;
		}
	}
	return e;
}

struct router_end *any_serving(struct router_end *to)
{
	struct router_group *g = to->stands_for;

	if (!g)
		return to;
	g->serves = one_of(g, g->serves, RANK_INITIAL);
	if (g->serves->up && g->serves->is_barred)
		return to;
	g->serves->was_chosen |= g->serves->up;
	return g->serves;
}

struct router_end *any_node(struct ends *ends, struct router_end *client)
{
	client->preferred = one_of(&ends->single, client->preferred, RANK_INITIAL);
	if (rank_of(client->preferred) != RANK_DOWN) {
		client->preferred->was_chosen = true;
		return client->preferred;
	}
	if (ends->any && any_serving(ends->any)->up)
		return any_serving(ends->any);
	/* Forward only if there are no local nodes. Otherwise a host whose nodes are also down would send it back. */
	for (size_t i = ends->here; i < ends->nodes && !ends->single.count; i++)
		if (ends->node[i]->up && !ends->node[i]->is_group)
			return ends->node[i];
	return nullptr;
}

const char *any_refusal(const struct router_group *g)
{
	for (size_t i = 0; g && i < g->count; i++)
		if (g->node[i]->up && g->node[i]->is_barred)
			return g->refusal.len ? g->refusal.at : "netfault is still checking which cluster its nodes belong to";
	return nullptr;
}

void any_examine_reply(struct router_end *client, struct router_end *by, const char *line, size_t len, const char *dest_end)
{
	struct router_end **at = client->preferred == by ? &client->preferred : &by->in->serves;

	if (!declines(line, len, dest_end))
		return;
	/* Clients share the cursor, so the first pick may be the same node again.  The initial members may all have left. */
	for (int i = 0; i < 2 && *at == by; i++)
		*at = one_of(by->in, nullptr, RANK_JOINED);
}

void any_examine_group_reply(struct router_end *group, const char *line, size_t len, const char *dest_end)
{
	struct wire_line parsed;

	if (declines(line, len, dest_end) && !wire_parse(&parsed, line, len) && wire_reason_of(&parsed) == REASON_NOT_MEMBER)
		group->ops->fail_over(group);
}

static bool may_name_member(struct wire_text type)
{
	return wire_text_is(type, "status") || wire_text_is(type, "scrub") || wire_text_is(type, "backup");
}

/* Returns "*", or the node that the request names in its field `member`. */
static const char *dest_in_group(const char *line, size_t len, const char *dest_end, char member[static WIRE_NAME_BYTES_MAX + 1])
{
	const char *type = message_type_at(line, len, dest_end);
	struct wire_line parsed;
	struct wire_value field;

	if ((type && *type != 's' && *type != 'b') || !memmem(line, len, "\"member\"", strlen("\"member\"")) ||
	    wire_parse(&parsed, line, len) || !may_name_member(parsed.type))
		return "*";
	wire_line_body(WIRE_NAMES("member"), &parsed, &field);
	return wire_string(&field, member, WIRE_NAME_BYTES_MAX) && !wire_name_wrong(member) ? member : "*";
}

const char *any_readdress(struct buf *copy, const char *line, size_t *len, struct wire_text dest)
{
	struct buf *b = message_blank(copy);
	const char *end = line + *len, *rest = dest.p + dest.len;
	char member[WIRE_NAME_BYTES_MAX + 1];
	struct wire_line parsed;

	if (dest.p > line && dest.p < end) {
		buf_add(b, line, (size_t)(dest.p - line));
		buf_puts(b, dest_in_group(line, *len, rest, member));
		buf_add(b, rest, (size_t)(end + 1 - rest));
	} else if (!message_parse(&parsed, line, *len)) {       /* dest had an escape */
		message_compose(b, parsed.src, wire_text_of(dest_in_group(line, *len, nullptr, member)), parsed.body);
	}
	*len = b->len - 1;
	return b->at;
}
