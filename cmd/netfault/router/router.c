/* router: see router.h.  This file has the general path. */
#include "cmd/netfault/router/router.h"
#include "cmd/netfault/router/paths.h"

#include <assert.h>

enum { EXCERPT_BYTES = 60, KEPT_COPY_BYTES = 1 << 20 };

/* --- Opening and closing --- */

void router_open(struct router *r, struct run *run, struct network *network, struct router_hooks hooks)
{
	assert(hooks.intercept);
	*r = (struct router){
		.run = run, .traffic = network->traffic, .hooks = hooks,
		.losses = { .ends = &r->ends },
		.aliases = { .ends = &r->ends, .former.role = ROUTER_CLIENT },
		.delivery = { .ends = &r->ends, .losses = &r->losses, .aliases = &r->aliases },
		.admission = { .ends = &r->ends, .losses = &r->losses, .delivery = &r->delivery },
	};
	ends_open(&r->ends, run, network);
}

static void free_copy(struct buf *copy, size_t kept_bytes)
{
	if (copy->room > kept_bytes)
		buf_release(copy);
}

static void free_copies(struct router *r, size_t kept_bytes)
{
	free_copy(&r->delivery.line, kept_bytes);
	free_copy(&r->for_any, kept_bytes);
	free_copy(&r->aliases.request, kept_bytes);
	free_copy(&r->aliases.reply, kept_bytes);
}

void router_trim(struct router *r)
{
	free_copies(r, KEPT_COPY_BYTES);
}

void router_close(struct router *r)
{
	free_copies(r, 0);
	ends_close(&r->ends);
}

/* --- Arrival --- */

/* Returns the link's destination. A node keeps its name and is cached. A client is looked up each time. */
static struct router_end *end_of(struct router *r, struct traffic_link *link, struct wire_text dest)
{
	struct router_end *to = link ? link->of : nullptr;

	if (to)
		return to;
	to = ends_find(&r->ends, dest);
	if (to && link && end_owns(to, dest))
		link->of = to;
	return to;
}

/* Delivers a line now, and counts it as a request or a reply of its client. Returns false if it is lost. */
static bool deliver(struct router *r, struct traffic_link *link, struct wire_text src, struct wire_text dest, const char *line,
		    size_t len)
{
	struct router_end *to = end_of(r, link, dest), *from = ends_find(&r->ends, src);
	bool is_delivered;

	if (!to || path_is_only_for_nodes(&r->ends, to, line, len)) {
		const char *who = losses_unknown_dest(&r->losses, dest);

		if (who)
			run_warn(r->run, "a line of '%.*s' is for '%.*s', %s", (int)src.len, src.p,
				 (int)dest.len, dest.p, who);
		if (link)
			traffic_undelivered(r->traffic, r->run->now_ns, link, "nobody");
		return false;
	}
	path_note_peer(from, to);
	if (to->alias.tag)
		to = alias_recipient(&r->aliases, to, dest, line, len);
	is_delivered = deliver_line(&r->delivery, link, to, from, line, len) == ROUTER_DELIVERED;
	if (to->role == ROUTER_CLIENT && to->up && PATH_HAS_FIELD(line, len, nullptr, "\"in_reply_to\"")) {
		to->replies += r->run->options->lockstep ? is_delivered : !link;
		path_note_reply(to, from, line, len, nullptr);
	}
	if (!is_delivered)
		return false;
	if (from && from->role == ROUTER_CLIENT)
		from->requests += PATH_HAS_FIELD(line, len, nullptr, "\"msg_id\"");
	return true;
}

void router_arrival(struct router *r)
{
	const struct traffic_message *m = traffic_take(r->traffic, r->run->now_ns);

	if (m && r->filter.end)
		(void)deliver_line(&r->delivery, m->copy.link, r->filter.end, nullptr, m->line, m->len);
	else if (m)
		deliver(r, m->copy.link, m->copy.link->names.src, m->copy.link->names.dest, m->line, m->len);
}

/* --- Sending --- */

/* A line on its way from the sender to the network. */
struct sending {
	struct router_end *from;
	struct wire_text src, dest;     /* the names of its link */
	struct wire_text line;
	bool is_request;
	struct router_end *group;       /* owes the sender an error if the line is lost; or nullptr */
};

/* The error is the reply that the client waits for. */
static void refuse_for_group(struct router *r, const struct sending *s, const struct router_end *group)
{
	s->from->requests += s->is_request;
	path_refuse_for_group(&r->delivery, group, s->line.p, s->line.len);
}

static void choose_in_group(struct router *r, struct sending *s, struct router_end *group)
{
	if (any_serving(group)->up)
		s->group = group;
	else
		refuse_for_group(r, s, group);
	s->line.p = any_readdress(&r->for_any, s->line.p, &s->line.len, s->dest);
	s->dest = wire_text_of(any_serving(group)->name);
}

/*
 * Real time only. A line that a client or peer forwards from a remote node may already have met its faults there. A
 * reply is counted before the faults, so that shutdown does not spend real time waiting for one that was lost.
 */
static void before_faults(struct router *r, const struct sending *s, struct traffic_link *link)
{
	struct router_end *to = end_of(r, link, s->dest);

	link->elsewhere = s->from->role == ROUTER_CLIENT ||
			  (s->from->role == ROUTER_PEER && !link->of && !r->run->options->topology.is_hub);
	if (to && to->alias.tag)
		to = alias_recipient(&r->aliases, to, s->dest, s->line.p, s->line.len);
	if (to && to->role == ROUTER_CLIENT)
		to->replies += PATH_HAS_FIELD(s->line.p, s->line.len, nullptr, "\"in_reply_to\"");
}

/* Delivers the line, unless a fault drops or delays it. */
static void transmit(struct router *r, struct sending *s)
{
	struct traffic_link *link = nullptr;

	if (!traffic_idle(r->traffic)) {
		const size_t in_flight = r->traffic->bytes;

		link = traffic_link(r->traffic, s->src, s->dest);
		if (!r->run->options->lockstep)
			before_faults(r, s, link);
		if (!traffic_send(r->traffic, r->run->now_ns, link, s->line.p, s->line.len))
			return;
		/* A duplicate may still arrive, so the loss of this copy decides nothing. */
		if (r->traffic->bytes > in_flight)
			s->group = nullptr;
	}
	if (!deliver(r, link, s->src, s->dest, s->line.p, s->line.len) && s->group)
		refuse_for_group(r, s, s->group);
}

static bool track_request(const struct router *r, const struct sending *s)
{
	const bool is_slice = s->dest.p > s->line.p && s->dest.p < s->line.p + s->line.len;

	if (s->from->role != ROUTER_CLIENT || ends_find(&r->ends, s->src) != s->from)
		return false;
	return alias_track_request(s->from, s->line.p, s->line.len, is_slice ? s->dest.p + s->dest.len : nullptr);
}

static void send_line(struct router *r, struct router_end *from, struct wire_text src, struct wire_text dest, struct wire_text line)
{
	struct sending s = { .from = from, .src = src, .dest = dest, .line = line };
	struct router_end *to;

	/* A node's src is its real name, whatever it writes. Names inside a remote group mean nothing here. */
	if (from->role == ROUTER_NODE || from->is_group)
		s.src = wire_text_of(from->name);
	s.is_request = track_request(r, &s);
	if ((r->may_hold || wire_text_is(dest, "net")) && r->hooks.intercept(r->hooks.owner, from, s.src, dest, line))
		return;
	if (path_is_for_any_node(&r->ends, from, dest)) {
		to = path_any_node(&r->admission, from, line.p, line.len);
		if (!to)
			return;
		s.dest = wire_text_of(to->name);
	} else {
		to = ends_find(&r->ends, dest);
		if (!to && admit_reject_unknown_dest(&r->admission, from, line.p, line.len, dest))
			return;
		if (to && to->is_group && path_is_from_network(src))
			return;
		if (to && to->is_group)
			choose_in_group(r, &s, to);
	}
	if (r->hooks.hold && to && r->hooks.hold(r->hooks.owner, from, to, line))
		return;
	transmit(r, &s);
}

/* --- Checking --- */

void router_too_long(struct router *r, struct router_end *from)
{
	from->lines++;
	if (!r->filter.end)
		losses_malformed(&r->losses, from, "it is longer than 16 MiB");
	else if (!from->malformed++)
		run_warn(r->run, "%s: a line is longer than 16 MiB: it is lost", from->label);
}

/* A node's line that is not JSON is usually debug output. */
static void report_malformed(struct router *r, struct router_end *from, const char *line, size_t len, const char *error)
{
	struct buf why = {};

	buf_puts(&why, error);
	if (len && r->quotes_malformed && from->role == ROUTER_NODE && !from->malformed) {
		buf_puts(&why, ": '");
		buf_excerpt(&why, line, len, EXCERPT_BYTES);
		buf_puts(&why, *line == '{' ? "'" : "'; print log messages to standard error");
	}
	buf_putc(&why, '\0');
	losses_malformed(&r->losses, from, why.at);
	buf_release(&why);
}

/*
 * An echo would be delivered for ever.  But a local node may return a request to itself in order to defer it, so only the echo
 * of its init shows that it does so with every line.
 */
static bool is_echo(struct router *r, struct router_end *from, const char *line, size_t len, struct wire_text src, struct wire_text dest)
{
	struct wire_line parsed;

	if (!path_may_be_echo(from, dest) || end_owns(from, src))
		return false;
	/* A remote hub sends this probe. */
	if (path_is_from_network(src) && wire_text_is(dest, "*"))
		return false;
	if (from->echoes)
		return true;
	from->echoes = from->role == ROUTER_PEER || (!message_parse(&parsed, line, len) && wire_text_is(parsed.type, "init"));
	if (from->echoes)
		run_warn(r->run, "%s " END_ECHO_ADVICE, from->label);
	return from->echoes;
}

void router_line(struct router *r, struct router_end *from, const char *line, size_t len)
{
	const char *claimed = line;
	struct wire_line parsed;
	struct wire_text src, dest;

	from->lines++;
	if (!path_scan_names(line, len, &src, &dest)) {
		if (!len || (from->role == ROUTER_NODE ? message_parse : wire_parse)(&parsed, line, len)) {
			report_malformed(r, from, line, len, len ? parsed.error : "it is empty");
			return;
		}
		src = parsed.src;
		dest = parsed.dest;
	}
	if (!src.len)
		losses_malformed(&r->losses, from, "src is empty");
	else if (len > WIRE_LINE_BYTES_MAX)
		losses_malformed(&r->losses, from, "it is longer than 16 MiB");
	else if (is_echo(r, from, line, len, src, dest) || (from->access && !admit_line(&r->admission, from, line, len, src, dest)))
		return;
	else if (from->role != ROUTER_NODE && !alias_claim(&r->aliases, from, &claimed, len, src))
		losses_malformed(&r->losses, from, "there are too many names");
	else if (claimed == line)
		send_line(r, from, src, dest, (struct wire_text){ line, len });
	else
		router_line(r, from, claimed, r->aliases.request.len - 1);
}
