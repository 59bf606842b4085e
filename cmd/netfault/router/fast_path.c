/* fast_path: routes batches of lines while there is no fault and no trace.  See router.h. */
#include "cmd/netfault/router/router.h"
#include "cmd/netfault/router/paths.h"

/* Consecutive lines for one end. */
struct batch {
	const char *start;
	struct router_end *to;
	size_t lines, requests;
};

/* A cache of the previous line's lookups. The next line probably has the same names. */
struct lookups {
	struct wire_text src, dest;
	enum access_name src_is, dest_is;
	bool quiet;                     /* access_is_quiet holds for the whole batch */
	struct router_end *to;
	struct router_end *group;       /* the group that dest names, if any; `to` serves it, and may be down */
	bool of_client;                 /* src is a client; a remote node's lines never count as requests */
};

static void flush_batch(struct router *r, struct router_end *from, struct batch *batch, const char *end)
{
	if (batch->to) {
		enum router_loss why = deliver_lines(&r->delivery, batch->to, from, batch->start, (size_t)(end - batch->start));

		r->losses.count[why] += batch->lines;
		from->requests += why == ROUTER_DELIVERED ? batch->requests : 0;
	}
	*batch = (struct batch){ .start = end };
}

/*
 * Looks up a dest that is not cached, and ends the batch unless the dest is another name of its end.  Returns nullptr if the line got
 * an error reply or was counted as lost.
 */
static struct router_end *resolve_dest(struct router *r, struct router_end *from, const char *line, size_t len, struct wire_text dest,
				       struct lookups *last, struct batch *batch)
{
	struct router_end *to = ends_find(&r->ends, dest);
	const char *who;

	if (!to || to != batch->to || !to->up || to->is_group)
		flush_batch(r, from, batch, line);
	last->group = to && to->is_group ? to : nullptr;
	if (last->group)
		return any_serving(to);
	if (to)
		path_note_peer(from, to);
	if (!to && path_is_for_any_node(&r->ends, from, dest))
		return path_any_node(&r->admission, from, line, len);
	if (to && to->up)
		return to;
	if (to)
		r->losses.count[end_loss(to)]++;
	else if (!admit_reject_unknown_dest(&r->admission, from, line, len, dest) && (who = losses_unknown_dest(&r->losses, dest)))
		run_warn(r->run, "%s: line %ju is for '%.*s', %s", from->label, (uintmax_t)from->lines,
			 (int)dest.len, dest.p, who);
	return nullptr;
}

/* True if the fast access check accepts the line. */
static bool passes_fast_check(struct router *r, const struct router_end *from, const char *line, size_t len, struct wire_text dest,
			      struct lookups *last)
{
	enum access_name src_is;

	if (!from->access || (from->access == ACCESS_ALL && last->quiet))
		return true;
	if (!wire_text_equal(dest, last->dest))
		last->dest_is = end_classify(ends_find(&r->ends, dest), dest);
	if (from->is_guarded && last->src_is == ACCESS_CLIENT && last->dest_is != ACCESS_CLIENT)
		return true;
	src_is = end_sender_class(from, last->src_is, last->dest_is);
	return access_is_sure(from->access, &(struct access_line){ line, len, last->src, dest,
								  src_is, last->dest_is, last->quiet });
}

static void put_to_group(struct router *r, struct router_end *from, const char *line, size_t len, struct wire_text dest,
			 const struct lookups *last)
{
	line = any_readdress(&r->for_any, line, &len, dest);
	if (deliver_line(&r->delivery, nullptr, last->to, from, line, len) != ROUTER_DELIVERED)
		path_refuse_for_group(&r->delivery, last->group, line, len);
}

/* Adds the line to the batch, delivers it or counts it as lost.  Returns false if it needs the general path. */
static bool route_fast(struct router *r, struct router_end *from, const char *line, size_t len, struct lookups *last, struct batch *batch)
{
	const struct router_end *owner = from;
	struct wire_text src, dest;
	bool is_request, is_new_dest;

	if (!path_scan_names(line, len, &src, &dest) || !src.len)
		return false;
	is_new_dest = !last->to || !wire_text_equal(dest, last->dest);
	if (is_new_dest && (wire_text_is(dest, "net") || path_may_be_echo(from, dest)))
		return false;
	if (from->role != ROUTER_NODE && !wire_text_equal(src, last->src)) {
		owner = ends_find(&r->ends, src);
		last->src = src;
		last->src_is = end_classify(owner, src);
		last->of_client = from->role == ROUTER_CLIENT && last->src_is == ACCESS_CLIENT;
	}
	if (last->of_client && (from->alias.tag || (owner != from && (owner || names_owed(&r->ends.names, src.p, src.len)))))
		return false;           /* it may need an alias */
	if (!passes_fast_check(r, from, line, len, dest, last) || (owner != from && !alias_learn(&r->aliases, from, src, owner)))
		return false;
	from->lines++;
	if (is_new_dest) {
		last->to = resolve_dest(r, from, line, len, dest, last, batch);
		last->dest = dest;
	}
	if (last->to && last->to->alias.tag) {
		from->lines--;
		return false;
	}
	if (last->to && last->to->role == ROUTER_CLIENT && PATH_HAS_FIELD(line, len, dest.p + dest.len, "\"in_reply_to\"")) {
		last->to->replies++;
		path_note_reply(last->to, from, line, len, dest.p + dest.len);
	} else if (last->to && last->to->role == ROUTER_CLIENT && path_is_only_for_nodes(&r->ends, last->to, line, len)) {
		from->lines--;
		return false;
	}
	is_request = last->of_client && alias_track_request(from, line, len, dest.p + dest.len);
	if (last->to && !last->group) {
		if (!batch->to)
			*batch = (struct batch){ .start = line, .to = last->to };
		batch->lines++;
		batch->requests += is_request;
	} else if (last->to && !path_is_from_network(src)) {
		from->requests += is_request;
		put_to_group(r, from, line, len, dest, last);
	}
	return true;
}

void router_lines(struct router *r, struct router_end *from, const char *lines, const char *end)
{
	struct batch batch = { .start = lines };
	bool idle = traffic_idle(r->traffic) && !r->may_hold;
	const struct lookups none = {
		.src = { .p = "" }, .dest = { .p = "" },
		.quiet = from->access && !from->is_guarded && idle && access_is_quiet(from->access, lines, (size_t)(end - lines)),
	};
	struct lookups last = none;

	if (!idle)
		run_update_clock(r->run);
	if (from->role == ROUTER_PEER && !from->lines)
		admit_check_peer_name(&r->admission, from, lines, end);
	if (r->filter.end) {
		filter_lines(&r->filter, &r->delivery, lines, end);
		return;
	}
	while (lines < end) {
		const char *newline = memchr(lines, '\n', (size_t)(end - lines));
		size_t len = (size_t)(newline - lines);

		if (!idle || !route_fast(r, from, lines, len, &last, &batch)) {
			flush_batch(r, from, &batch, lines);
			router_line(r, from, lines, len);
			idle = traffic_idle(r->traffic) && !r->may_hold;
			last = none;            /* the line may have changed the names */
		}
		lines = newline + 1;
	}
	flush_batch(r, from, &batch, end);
}
