/* paths: the rules that the general path and the fast path share.  They are inline because they run for every line. */
#ifndef NETFAULT_ROUTER_PATHS_H
#define NETFAULT_ROUTER_PATHS_H

#include "cmd/netfault/kit/message.h"
#include "cmd/netfault/router/admit.h"
#include "cmd/netfault/router/any.h"
#include "cmd/netfault/router/deliver.h"

#include <stdio.h>

/* Extracts src and dest without parsing.  Fails if a name has an escape. */
static inline bool path_scan_names(const char *line, size_t len, struct wire_text *src, struct wire_text *dest)
{
	return !wire_route(line, len, src, dest) && src->len <= WIRE_NAME_BYTES_MAX && dest->len <= WIRE_NAME_BYTES_MAX;
}

/* Finds a field without parsing.  It usually follows the type directly.  A false match only causes a needless wait. */
static inline bool path_has_field(const char *line, size_t len, const char *dest_end, const char *name, size_t name_len)
{
	const char *p = message_type_at(line, len, dest_end), *end = line + len, *quote;

	if (p) {
		quote = memchr(p, '"', (size_t)(end - p));
		if (quote && quote[1] == ',' && (size_t)(end - quote) > name_len + 2 && !memcmp(quote + 2, name, name_len))
			return true;
	}
	return memmem(line, len, name, name_len) != nullptr;
}

#define PATH_HAS_FIELD(line, len, dest_end, name) path_has_field(line, len, dest_end, name, sizeof(name) - 1)

/* If there are only groups, and more than one, "*" is ambiguous and means no node. */
static inline bool path_is_for_any_node(const struct ends *ends, const struct router_end *from, struct wire_text dest)
{
	return from->role == ROUTER_CLIENT && wire_text_is(dest, "*") && !ends->unclear;
}

/* Replies with error 11 if the line is a request.  The client then knows that it had no effect, and can retry. */
static inline void path_refuse(struct delivery *d, const char *why, const char *text, size_t len)
{
	struct wire_line line;

	if (!message_parse(&line, text, len) && line.in_reply_to.kind == WIRE_ABSENT)
		deliver_error(d, line.src, line.msg_id.json, WIRE_UNAVAILABLE, why);
}

/* As any_node.  If no node is up, the line counts as lost, unless a hub replies to it. */
static inline struct router_end *path_any_node(struct admission *a, struct router_end *client, const char *line, size_t len)
{
	struct router_end *to = any_node(a->delivery->ends, client);
	const char *why;

	if (to)
		return to;
	why = any_refusal(a->ends->any ? a->ends->any->stands_for : &a->ends->single);
	if (why) {
		client->requests += PATH_HAS_FIELD(line, len, nullptr, "\"msg_id\"");
		path_refuse(a->delivery, why, line, len);
	} else if (!a->ends->run->options->topology.is_hub || !admit_reject_unknown_dest(a, client, line, len, wire_text_of("*"))) {
		a->losses->count[LOSS_DOWN]++;
	}
	return nullptr;
}

/* True if a node or a peer writes a line for a dest under which it receives lines. */
static inline bool path_may_be_echo(const struct router_end *from, struct wire_text dest)
{
	return from->role != ROUTER_CLIENT && (wire_text_is(dest, from->name) || wire_text_is(dest, "*"));
}

/* Before a node has connected to a hub, a restricted client can use its name.  That client must not get the node's messages. */
static inline bool path_is_only_for_nodes(const struct ends *ends, const struct router_end *to, const char *line, size_t len)
{
	struct wire_line parsed;

	return ends->run->options->topology.is_hub && (to->access == ACCESS_CLIENTS || to->access == ACCESS_CONTROL) &&
	       !wire_parse(&parsed, line, len) && !parsed.in_reply_to.kind && access_type(parsed.type) == ACCESS_BETWEEN;
}

/* A notice from `net` is for one node. A filter forwards it with all other lines, but no group may receive it. */
static inline bool path_is_from_network(struct wire_text src)
{
	return wire_text_is(src, "net");
}

static inline void path_note_peer(struct router_end *from, const struct router_end *to)
{
	if (from && to->in && to != from)
		from->has_peers = true;
}

static inline void path_note_reply(struct router_end *client, struct router_end *by, const char *line, size_t len,
				   const char *dest_end)
{
	if (by && (client->preferred == by || (by->in && by->in->serves == by)))
		any_examine_reply(client, by, line, len, dest_end);
	else if (by && by->is_group && by->ops->fail_over)
		any_examine_group_reply(by, line, len, dest_end);
}

/* Refuses a request that no node of the group has received, even if another netfault forwarded it. */
static inline void path_refuse_for_group(struct delivery *d, const struct router_end *group, const char *text, size_t len)
{
	char unreachable[WIRE_NAME_BYTES_MAX + sizeof("no node of '' can be reached")];
	const char *why = group->stands_for && group->stands_for->refusal.len ? group->stands_for->refusal.at : unreachable;

	snprintf(unreachable, sizeof(unreachable), "no node of '%s' can be reached", group->name);
	path_refuse(d, why, text, len);
}

#endif
