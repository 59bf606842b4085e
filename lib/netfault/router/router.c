/* router: see router.h. Routes each line by its dest, in the order of arrival. */
#include "lib/netfault/router/router.h"

#include <string.h>

enum { WARNINGS_MAX = 100, EXCERPT_BYTES = 60 };

/* --- Finding a field without parsing: a false match only causes a needless wait --- */

/* The field usually follows the type directly, but may be anywhere. */
static bool has_field(const char *line, size_t len, const char *dest_end, const char *name, size_t name_len)
{
	const char *p = router_type_at(line, len, dest_end), *end = line + len, *quote;

	if (p) {
		quote = memchr(p, '"', (size_t)(end - p));
		if (quote && quote[1] == ',' && (size_t)(end - quote) > name_len + 2 && !memcmp(quote + 2, name, name_len))
			return true;
	}
	return memmem(line, len, name, name_len) != NULL;
}

#define HAS_FIELD(line, len, dest_end, name) has_field(line, len, dest_end, name, sizeof(name) - 1)

/* --- Lost lines --- */

void router_malformed(struct router_end *from, const char *why)
{
	struct router *r = from->router;

	r->lost[LOSS_NO_MESSAGE]++;
	/* WARNINGS_MAX keeps a client that reconnects repeatedly from filling the log. */
	if (!from->malformed++ && (from->kind != ROUTER_CLIENT || r->malformed_clients++ < WARNINGS_MAX))
		router_warn(r, "%s: line %ju is not a message: %s", from->label, (uintmax_t)from->lines, why);
}

/*
 * Counts a line for an unknown name. Returns a description of the name if the line is to be logged, else NULL. A late
 * line for a former client is normal.
 */
static const char *count_unknown_dest(struct router *r, struct wire_text dest)
{
	bool left = names_has_left(&r->names, dest.p, dest.len);

	if (r->closing)
		return NULL;
	r->lost[left ? LOSS_LEFT : LOSS_UNKNOWN_DEST]++;
	if (left || r->lost[LOSS_UNKNOWN_DEST] > 1)
		return NULL;
	return r->unclear && wire_text_is(dest, "*") ? "which could be any of several groups"
						      : "which is neither a node nor a client";
}

enum router_loss router_deliver(struct router_end *to, struct router_end *from, const char *lines, size_t len)
{
	struct router *r = to->router;

	if (to->inbox) {
		buf_add(to->inbox, lines, len);
		return ROUTER_DELIVERED;
	}
	if (r->options->cluster.maelstrom && to->kind == ROUTER_NODE)
		lines = router_number(r, lines, &len);
	return r->calls->put(to, from, lines, len);
}

enum router_loss router_put(struct router *r, struct traffic_link *link, struct router_end *to, struct router_end *from,
			    const char *line, size_t len)
{
	static const char *const reason[LOSSES] = {
		[LOSS_LEFT] = "down", [LOSS_DOWN] = "down", [LOSS_QUEUE] = "queue", [LOSS_REPORTED] = "nobody",
	};
	enum router_loss why = to->kind == ROUTER_CLIENT ? LOSS_LEFT : LOSS_DOWN;

	if (to->tag)
		line = router_unalias(to, line, &len);
	if (to->up)
		why = router_deliver(to, from, line, len + 1);
	r->lost[why]++;
	if (why != ROUTER_DELIVERED && link)
		traffic_undelivered(r->faults.traffic, r->now_ns, link, reason[why]);
	return why;
}

/* --- Lines for "*" or a group --- */

/* If there are only groups, and more than one, "*" is ambiguous and means no node. */
static bool is_for_any_node(const struct router_end *from, struct wire_text dest)
{
	return from->kind == ROUTER_CLIENT && wire_text_is(dest, "*") && !from->router->unclear;
}

/* A notice from `net` is for one node. A filter forwards it with all other lines, but no group may receive it. */
static bool is_from_network(struct wire_text said)
{
	return wire_text_is(said, "net");
}

/* A client got an answer. */
static void note_reply(struct router_end *client, struct router_end *by, const char *line, size_t len,
		       const char *dest_end)
{
	if (by && (client->preferred == by || (by->in && by->in->serves == by)))
		router_declined(client, by, line, len, dest_end);
}

/* --- A line --- */

/* Returns the link's destination. A node keeps its name and is cached. A client is looked up each time. */
static struct router_end *end_of(struct router *r, struct traffic_link *link, struct wire_text dest)
{
	struct router_end *to = link ? link->of : NULL;

	if (to)
		return to;
	to = names_find(&r->names, dest.p, dest.len);
	if (to && link && router_owns(to, dest))
		link->of = to;
	return to;
}

/* Delivers a line now, and counts it as a request or a reply of its client. Returns false if it is lost. */
static bool deliver(struct router *r, struct traffic_link *link, struct wire_text src, struct wire_text dest, const char *line,
		    size_t len)
{
	struct router_end *to = end_of(r, link, dest), *from = names_find(&r->names, src.p, src.len);
	bool is_delivered;

	if (!to) {
		const char *who = count_unknown_dest(r, dest);

		if (who)
			router_warn(r, "a line of '%.*s' is for '%.*s', %s", (int)src.len, src.p,
				    (int)dest.len, dest.p, who);
		if (link)
			traffic_undelivered(r->faults.traffic, r->now_ns, link, "nobody");
		return false;
	}
	if (to->tag)
		to = router_recipient(to, dest, line, len);
	is_delivered = router_put(r, link, to, from, line, len) == ROUTER_DELIVERED;
	if (to->kind == ROUTER_CLIENT && to->up && HAS_FIELD(line, len, NULL, "\"in_reply_to\"")) {
		to->replies += r->options->lockstep ? is_delivered : !link;
		note_reply(to, from, line, len, NULL);
	}
	if (!is_delivered)
		return false;
	if (from && from->kind == ROUTER_CLIENT)
		from->requests += HAS_FIELD(line, len, NULL, "\"msg_id\"");
	return true;
}

void router_too_long(struct router_end *from)
{
	from->lines++;
	if (!from->router->wire)
		router_malformed(from, "it is longer than 16 MiB");
	else if (!from->malformed++)
		router_warn(from->router, "%s: a line is longer than 16 MiB: it is lost", from->label);
}

void router_warn_partial_line(struct router_end *from)
{
	struct router *r = from->router;

	if (from->kind != ROUTER_NODE || from->warned_partial)
		return;
	router_warn(r, "%s: its last line has no newline at its end", from->label);
	from->warned_partial = r->hinted_maelstrom = true;      /* why answers are missing has been said */
}

void router_arrival(struct router *r)
{
	const struct traffic_message *m = traffic_take(r->faults.traffic, r->now_ns);

	if (m && r->wire)
		(void)router_put(r, m->copy.link, r->wire, NULL, m->line, m->len);
	else if (m)
		deliver(r, m->copy.link, m->copy.link->names.src, m->copy.link->names.dest, m->line, m->len);
}

struct traffic_link *router_trace(struct router *r, struct wire_text src, struct wire_text dest, const char *line, size_t len)
{
	struct traffic_link *link;

	if (!r->faults.trace)
		return NULL;
	router_update_clock(r);
	link = traffic_link(r->faults.traffic, src, dest);
	traffic_tell(r->faults.traffic, r->now_ns, link, line, len);
	return link;
}

/*
 * Real time only. A line that a client or peer forwards from a remote node may already have met its faults there. A
 * reply is counted before the faults, so that shutdown does not spend real time waiting for one that was lost.
 */
static void before_faults(struct router_end *from, struct traffic_link *link, struct wire_text dest, const char *line, size_t len)
{
	struct router_end *to = end_of(from->router, link, dest);

	link->elsewhere = from->kind == ROUTER_CLIENT || (from->kind == ROUTER_PEER && !link->of);
	if (to && to->tag)
		to = router_recipient(to, dest, line, len);
	if (to && to->kind == ROUTER_CLIENT)
		to->replies += HAS_FIELD(line, len, NULL, "\"in_reply_to\"");
}

/* The error is the reply that the client waits for. */
static void refuse_for_group(struct router_end *from, const struct router_end *group, bool is_request, const char *line, size_t len)
{
	from->requests += is_request;
	router_unserved(from->router, group->name, line, len);
}

/* `said` is the src field of the line. */
static void send(struct router_end *from, struct wire_text said, struct wire_text dest, const char *line, size_t len)
{
	struct router *r = from->router;
	/* A node's src is its real name, whatever it writes. Names inside a remote group mean nothing here. */
	struct wire_text src = from->kind == ROUTER_NODE || from->group ? wire_text_of(from->name) : said;
	struct traffic_link *link = NULL;
	const struct wire_text came = { line, len };
	struct router_end *to, *served = NULL;
	bool is_request = false;

	if (from->kind == ROUTER_CLIENT && names_find(&r->names, src.p, src.len) == from)
		is_request = router_track_request(from, line, len, dest.p > line && dest.p < line + len ? dest.p + dest.len : NULL);
	if (wire_text_is(dest, "net") ||
	    (from->kind == ROUTER_NODE && !from->ready && wire_text_is(dest, router_init_from(r)))) {
		router_trace(r, src, dest, line, len);
		if (from->kind == ROUTER_NODE)
			router_handle_init_reply(from, line, len);
		else
			router_request(from, line, len);
		return;
	}
	if (is_for_any_node(from, dest)) {
		to = router_any_node(from);
		if (!to)
			return;
		dest = wire_text_of(to->name);
	} else {
		to = names_find(&r->names, dest.p, dest.len);
		if (!to && router_reject_unknown_dest(from, line, len, dest))
			return;
		if (to && to->group && is_from_network(said))
			return;
		if (to && to->group) {
			if (router_serving(to)->up)
				served = to;
			else
				refuse_for_group(from, to, is_request, line, len);
			line = router_for_any(r, line, &len, dest);
			dest = wire_text_of(router_serving(to)->name);
		}
	}
	if (r->unready && to && router_holds(from, to->group ? router_serving(to) : to, came.p, came.len))
		return;
	r->between += from->kind != ROUTER_CLIENT && to && to->kind != ROUTER_CLIENT && r->all_ready;
	if (!traffic_idle(r->faults.traffic)) {
		const size_t in_flight = r->faults.traffic->bytes;

		link = traffic_link(r->faults.traffic, src, dest);
		if (!r->options->lockstep)
			before_faults(from, link, dest, line, len);
		if (!traffic_send(r->faults.traffic, r->now_ns, link, line, len))
			return;
		/* A duplicate may still arrive, so the loss of this copy decides nothing. */
		if (r->faults.traffic->bytes > in_flight)
			served = NULL;
	}
	if (!deliver(r, link, src, dest, line, len) && served)
		refuse_for_group(from, served, is_request, line, len);
}

/* Extracts src and dest without parsing. Fails if a name has an escape. */
static bool quick(const char *line, size_t len, struct wire_text *src, struct wire_text *dest)
{
	return !wire_route(line, len, src, dest) && src->len <= WIRE_NAME_BYTES_MAX && dest->len <= WIRE_NAME_BYTES_MAX;
}

/* With --maelstrom, the warning quotes the line and points out that debug output belongs on stderr. */
static void no_message(struct router_end *from, const char *line, size_t len, const char *error)
{
	struct buf why = { 0 };

	buf_puts(&why, error);
	if (len && from->router->options->cluster.maelstrom && from->kind == ROUTER_NODE && !from->malformed) {
		buf_puts(&why, ": '");
		buf_excerpt(&why, line, len, EXCERPT_BYTES);
		buf_puts(&why, *line == '{' ? "'" : "'; print log messages to standard error");
	}
	buf_putc(&why, '\0');
	router_malformed(from, why.at);
	buf_release(&why);
}

void router_line(struct router_end *from, const char *line, size_t len)
{
	const char *claimed = line;
	struct wire_line parsed;
	struct wire_text src, dest;

	from->lines++;
	if (!quick(line, len, &src, &dest)) {
		if (!len || (from->kind == ROUTER_NODE ? router_parse : wire_parse)(&parsed, line, len)) {
			no_message(from, line, len, len ? parsed.error : "it is empty");
			return;
		}
		src = parsed.src;
		dest = parsed.dest;
	}
	if (!src.len)
		router_malformed(from, "src is empty");
	else if (len > WIRE_LINE_BYTES_MAX)
		router_malformed(from, "it is longer than 16 MiB");
	else if (from->access && !router_admit(from, line, len, src, dest))
		return;
	else if (from->kind != ROUTER_NODE && !router_claim(from, &claimed, len, src))
		router_malformed(from, "there are too many names");
	else if (claimed == line)
		send(from, src, dest, line, len);
	else
		router_line(from, claimed, from->router->aliased.len - 1);
}

/* --- A wire: every line is a message, from "in" to "out" unless it has src and dest --- */

static struct traffic_link *link_on_wire(struct router *r, const char *line, size_t len)
{
	struct wire_text src = { 0 }, dest = { 0 };
	struct wire_line parsed;

	if (len && *line == '{' && !quick(line, len, &src, &dest) && !wire_parse(&parsed, line, len)) {
		src = parsed.src;
		dest = parsed.dest;
	}
	if (src.len && dest.len)
		return traffic_link(r->faults.traffic, src, dest);
	if (!r->unnamed)
		r->unnamed = traffic_link(r->faults.traffic, wire_text_of("in"), wire_text_of("out"));
	return r->unnamed;
}

static void wire_lines(struct router_end *end, const char *lines, const char *stop)
{
	struct router *r = end->router;

	if (traffic_idle(r->faults.traffic)) {
		r->lost[r->calls->put(end, end, lines, (size_t)(stop - lines))]++;
		return;
	}
	while (lines < stop) {
		size_t len = (size_t)((const char *)memchr(lines, '\n', (size_t)(stop - lines)) - lines);
		struct traffic_link *link = link_on_wire(r, lines, len);

		if (traffic_send(r->faults.traffic, r->now_ns, link, lines, len))
			(void)router_put(r, link, end, NULL, lines, len);
		lines += len + 1;
	}
}

/* --- Many lines --- */

/* Consecutive lines for one end. */
struct run {
	const char *start;
	struct router_end *to;
	size_t lines, requests;
};

static void pass(struct router_end *from, struct run *run, const char *end)
{
	if (run->to) {
		enum router_loss why = router_deliver(run->to, from, run->start, (size_t)(end - run->start));

		from->router->lost[why] += run->lines;
		from->requests += why == ROUTER_DELIVERED ? run->requests : 0;
	}
	*run = (struct run){ .start = end };
}

/* A cache of the previous line's lookups. The next line probably has the same names. */
struct last {
	struct wire_text src, dest;
	enum access_name src_is, dest_is;
	bool quiet;                     /* access_is_quiet holds for the whole batch */
	struct router_end *to;
	struct router_end *group;       /* the group that dest names, if any; `to` serves it, and may be down */
	bool of_client;                 /* src is a client; a remote node's lines never count as requests */
};

/* Looks up a dest that is not cached. Returns NULL if the line got an error reply or was counted as lost. */
static struct router_end *resolve_dest(struct router_end *from, const char *line, size_t len, struct wire_text dest,
				       struct last *last)
{
	struct router *r = from->router;
	struct router_end *to = names_find(&r->names, dest.p, dest.len);
	const char *who;

	last->group = to && to->group ? to : NULL;
	if (last->group)
		return router_serving(to);
	if (!to && is_for_any_node(from, dest))
		return router_any_node(from);
	if (to && to->up)
		return to;
	if (to)
		r->lost[to->kind == ROUTER_CLIENT ? LOSS_LEFT : LOSS_DOWN]++;
	else if (!router_reject_unknown_dest(from, line, len, dest) && (who = count_unknown_dest(r, dest)))
		router_warn(r, "%s: line %ju is for '%.*s', %s", from->label, (uintmax_t)from->lines,
			    (int)dest.len, dest.p, who);
	return NULL;
}

/* True if the fast access check accepts the line. */
static bool passes_fast_check(const struct router_end *from, const char *line, size_t len, struct wire_text dest,
			      struct last *last)
{
	enum access_name src_is;

	if (!from->access || (from->access == ACCESS_ALL && last->quiet))
		return true;
	if (!wire_text_equal(dest, last->dest))
		last->dest_is = router_classify(names_find(&from->router->names, dest.p, dest.len), dest);
	if (from->is_guarded && last->src_is == ACCESS_CLIENT && last->dest_is != ACCESS_CLIENT)
		return true;
	src_is = router_sender_class(from, last->src_is, last->dest_is);
	return access_is_sure(from->access, &(struct access_line){ line, len, last->src, dest,
								  src_is, last->dest_is, last->quiet });
}

static void put_to_group(struct router_end *from, const char *line, size_t len, struct wire_text dest, const struct last *last)
{
	struct router *r = from->router;

	line = router_for_any(r, line, &len, dest);
	if (router_put(r, NULL, last->to, from, line, len) != ROUTER_DELIVERED)
		router_unserved(r, last->group->name, line, len);
}

/*
 * The fast path, while no fault is active. Sets *to to the recipient, or NULL if the line was lost or already
 * delivered. Returns false if the line must go through router_line.
 */
static bool destination(struct router_end *from, const char *line, size_t len, struct last *last, struct run *run)
{
	const struct names *names = &from->router->names;
	const struct router_end *owner = from;
	struct wire_text src, dest;
	bool is_request;

	if (!quick(line, len, &src, &dest) || !src.len || wire_text_is(dest, "net"))
		return false;
	if (from->kind != ROUTER_NODE && !wire_text_equal(src, last->src)) {
		owner = names_find(names, src.p, src.len);
		last->src = src;
		last->src_is = router_classify(owner, src);
		last->of_client = from->kind == ROUTER_CLIENT && last->src_is == ACCESS_CLIENT;
	}
	if (last->of_client && (from->tag || (owner != from && (owner || names_owed(names, src.p, src.len)))))
		return false;           /* it may need an alias */
	if (!passes_fast_check(from, line, len, dest, last) || (owner != from && !router_learn(from, src, owner)))
		return false;
	from->lines++;
	if (!last->to || !wire_text_equal(dest, last->dest)) {
		pass(from, run, line);
		last->to = resolve_dest(from, line, len, dest, last);
		last->dest = dest;
	}
	if (last->to && last->to->tag) {
		from->lines--;
		return false;
	}
	if (last->to && last->to->kind == ROUTER_CLIENT && HAS_FIELD(line, len, dest.p + dest.len, "\"in_reply_to\"")) {
		last->to->replies++;
		note_reply(last->to, from, line, len, dest.p + dest.len);
	}
	is_request = last->of_client && router_track_request(from, line, len, dest.p + dest.len);
	if (last->to && !last->group) {
		if (!run->to)
			*run = (struct run){ .start = line, .to = last->to };
		run->lines++;
		run->requests += is_request;
	} else if (last->to && !is_from_network(src)) {
		from->requests += is_request;
		put_to_group(from, line, len, dest, last);
	}
	return true;
}

void router_lines(struct router_end *from, const char *lines, const char *end)
{
	struct router *r = from->router;
	struct run run = { .start = lines };
	bool idle = traffic_idle(r->faults.traffic) && !r->unready;
	const struct last none = {
		.src = { .p = "" }, .dest = { .p = "" },
		.quiet = from->access && !from->is_guarded && idle && access_is_quiet(from->access, lines, (size_t)(end - lines)),
	};
	struct last last = none;

	if (!idle)
		router_update_clock(r);
	if (from->kind == ROUTER_PEER && !from->lines)
		router_check_peer_name(from, lines, end);
	if (r->wire) {
		wire_lines(from, lines, end);
		return;
	}
	while (lines < end) {
		const char *newline = memchr(lines, '\n', (size_t)(end - lines));
		size_t len = (size_t)(newline - lines);

		if (!idle || !destination(from, lines, len, &last, &run)) {
			pass(from, &run, lines);
			router_line(from, lines, len);
			idle = traffic_idle(r->faults.traffic) && !r->unready;
			last = none;            /* the line may have changed the names */
		}
		lines = newline + 1;
	}
	pass(from, &run, end);
}
