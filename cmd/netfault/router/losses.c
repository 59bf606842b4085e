/* losses: see losses.h */
#include "cmd/netfault/router/losses.h"

enum { WARNINGS_MAX = 100 };

void losses_malformed(struct losses *l, struct router_end *from, const char *why)
{
	l->count[LOSS_NO_MESSAGE]++;
	/* WARNINGS_MAX keeps a client that reconnects repeatedly from filling the log. */
	if (!from->malformed++ && (from->role != ROUTER_CLIENT || l->malformed_clients++ < WARNINGS_MAX))
		run_warn(l->ends->run, "%s: line %ju is not a message: %s", from->label, (uintmax_t)from->lines, why);
}

void losses_incomplete(struct losses *l, struct router_end *from)
{
	from->lines++;
	losses_malformed(l, from, "it is incomplete");
}

/* A late line for a former client is normal. */
const char *losses_unknown_dest(struct losses *l, struct wire_text dest)
{
	bool left = names_has_left(&l->ends->names, dest.p, dest.len);

	if (l->closing)
		return nullptr;
	l->count[left ? LOSS_LEFT : LOSS_UNKNOWN_DEST]++;
	if (left || l->count[LOSS_UNKNOWN_DEST] > 1)
		return nullptr;
	if (l->ends->run->options->topology.is_hub)
		return "which has not connected yet";
	return l->ends->unclear && wire_text_is(dest, "*") ? "which could be any of several groups"
						      : "which is neither a node nor a client";
}

void losses_warn_partial_line(struct losses *l, struct router_end *from)
{
	if (from->role != ROUTER_NODE || from->warned_partial)
		return;
	run_warn(l->ends->run, "%s: its last line has no newline at its end", from->label);
	from->warned_partial = l->warned_partial = true;
}

void losses_report(struct losses *l)
{
	static const char *const why[LOSSES] = {
		[LOSS_UNKNOWN_DEST] = "for nobody", [LOSS_LEFT] = "for clients that had gone",
		[LOSS_DOWN] = "for nodes that were down", [LOSS_QUEUE] = "for those that did not read",
		[LOSS_NO_MESSAGE] = "that were no messages", [LOSS_REFUSED] = "that were refused",
	};
	struct buf text = {};

	l->count[LOSS_QUEUE] += l->ends->network->traffic->overflowed;
	/* Packets to a host that is down are part of a normal run. */
	if (l->ends->run->options->virtual_time.hosts)
		l->count[LOSS_DOWN] = l->count[LOSS_LEFT] = 0;
	for (int i = 0; i < LOSSES; i++)
		if (l->count[i] && why[i])
			buf_printf(&text, "%s%ju %s", text.len ? ", " : "", (uintmax_t)l->count[i], why[i]);
	if (text.len && !l->ends->run->quiet)
		warn("lines lost: %.*s", (int)text.len, text.at);
	buf_release(&text);
}
