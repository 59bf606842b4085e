/* guard: see guard.h. */
#include "cmd/netfault/rights/guard.h"
#include "lib/base/clock.h"

#include <stdio.h>

void guard_init(struct guard *g, const char *client, const struct rules *rules)
{
	snprintf(g->holder.name, sizeof(g->holder.name), "%s", client);
	scope_init(&g->holder.scope, client);
	g->subscription = (struct subscription){};
	guard_set_rules(g, rules);
}

void guard_release(struct guard *g)
{
	scope_release(&g->holder.scope);
	subscription_release(&g->subscription);
}

void guard_set_rules(struct guard *g, const struct rules *rules)
{
	g->holder.grants = rules_of(rules, g->holder.name);
	g->read_checksum = rules_checksum(g->holder.grants.first[RIGHT_READ], g->holder.grants.count[RIGHT_READ]) | 1;
	g->has_rules = rules->count;
	g->suspension = nullptr;
	subscription_release(&g->subscription);
}

void guard_suspend(struct guard *g, const char *why)
{
	if (!why)
		return;
	g->holder.grants = (struct grants){};
	g->has_rules = true;
	g->suspension = why;
}

void guard_output_release(struct guard_output *out)
{
	buf_release(&out->to_nodes);
	buf_release(&out->to_client);
	buf_release(&out->why);
}

/* --- Requests --- */

static enum check_verdict put_request(struct guard *g, const struct wire_line *line, struct guard_output *out)
{
	struct buf *b = &out->to_nodes;
	size_t start = b->len, body_start;
	enum check_verdict verdict;

	buf_puts(b, "{\"src\":");
	scope_put(&g->holder.scope, b, line->src, wire_text_is(line->type, "watch") ? SCOPE_WATCHER : SCOPE_SENDER);
	buf_puts(b, ",\"dest\":");
	wire_put_string(b, line->dest.p, line->dest.len);
	buf_puts(b, ",\"body\":");
	body_start = b->len;
	verdict = check_request(&g->holder, line, b, &out->why);
	if (verdict == CHECK_ALLOWED)
		subscription_request(&g->subscription, &g->holder.grants, line, b, body_start);
	buf_puts(b, "}\n");
	if (verdict == CHECK_ALLOWED && b->len - start > WIRE_LINE_BYTES_MAX) {
		buf_puts(&out->why, "the line is longer than 16 MiB");
		verdict = CHECK_MALFORMED;
	}
	if (verdict != CHECK_ALLOWED)
		b->len = start;
	return verdict;
}

static void refuse_request(const struct guard *g, const struct wire_line *line, enum check_verdict verdict, struct guard_output *out)
{
	struct wire_text empty_list = wire_text_of("\"type\":\"list_ok\",\"items\":[],\"more\":false");
	enum wire_code code = verdict == CHECK_FORBIDDEN ? WIRE_FORBIDDEN : WIRE_MALFORMED;

	if (g->suspension && verdict == CHECK_FORBIDDEN) {
		code = WIRE_UNAVAILABLE;
		out->why.len = 0;
		buf_puts(&out->why, g->suspension);
	}
	buf_putc(&out->why, '\0');
	if (!line->src.p || line->msg_id.kind == WIRE_ABSENT)
		return;
	if (verdict == CHECK_EMPTY_LIST)
		wire_reply(&out->to_client, wire_text_of("net"), line->src, empty_list, line->msg_id.json);
	else
		wire_error(&out->to_client, "net", line->src, line->msg_id.json, code, out->why.at);
}

enum check_verdict guard_request(struct guard *g, struct wire_text text, struct guard_output *out)
{
	enum check_verdict verdict = CHECK_MALFORMED;
	struct wire_line line;

	if (!g->has_rules) {
		buf_add(&out->to_nodes, text.p, text.len);
		buf_putc(&out->to_nodes, '\n');
		return CHECK_ALLOWED;
	}
	if (check_plain_write(&g->holder, text, &out->to_nodes))
		return CHECK_ALLOWED;
	out->why.len = 0;
	if (wire_parse(&line, text.p, text.len))
		buf_puts(&out->why, line.error);
	else if (line.deep)
		buf_puts(&out->why, "the request is nested too deeply");
	else
		verdict = put_request(g, &line, out);
	if (verdict != CHECK_ALLOWED)
		refuse_request(g, &line, verdict, out);
	return verdict;
}

/* --- Replies --- */

static bool is_redis(struct wire_text name)
{
	return wire_text_starts(name, wire_text_of(WIRE_REDIS_SENDER));
}

/* The fast path, for the replies that need only the client's own name.  Returns false for any other line. */
static bool put_plain_reply(const struct guard *g, struct wire_text line, struct buf *out)
{
	struct wire_text src, dest, plain;
	struct wire_walk rest;
	const char *after_dest;

	if (wire_route(line.p, line.len, &src, &dest))
		return false;
	after_dest = dest.p + dest.len;
	rest = (struct wire_walk){ after_dest, line.p + line.len };
	plain = scope_plain(&g->holder.scope, dest);
	if (plain.p + plain.len != after_dest || is_redis(plain) || !WIRE_TAKE(&rest, "\",\"body\":{\"type\":\"") ||
	    !(WIRE_TAKE(&rest, "write_ok\"") || WIRE_TAKE(&rest, "read_ok\"") || WIRE_TAKE(&rest, "txn_ok\"")))
		return false;
	buf_add(out, line.p, (size_t)(dest.p - line.p));
	buf_add(out, plain.p, (size_t)(rest.end - plain.p));
	buf_putc(out, '\n');
	return true;
}

static void put_plain_names(const struct guard *g, struct wire_text array, struct buf *out)
{
	char name[WIRE_NAME_BYTES_MAX + 1];
	const char *separator = "";
	struct wire_value element;
	struct wire_walk walk;

	buf_putc(out, '[');
	for (bool more = wire_walk_init(&walk, array); more && wire_walk_next(&walk, &element); ) {
		struct wire_text plain;

		if (!wire_string(&element, name, WIRE_NAME_BYTES_MAX))
			continue;
		plain = scope_plain(&g->holder.scope, wire_text_of(name));
		buf_puts(out, separator);
		wire_put_string(out, plain.p, plain.len);
		separator = ",";
	}
	buf_putc(out, ']');
}

static void put_readable_messages(const struct guard *g, struct wire_text batch, struct buf *out)
{
	const char *separator = "";
	struct wire_value message;
	struct wire_text channel;
	struct wire_walk walk;

	buf_putc(out, '[');
	for (bool more = wire_walk_init(&walk, batch); more && wire_walk_next(&walk, &message); ) {
		if (!check_message(&g->holder, RIGHT_READ, message.json, &channel))
			continue;
		buf_puts(out, separator);
		buf_add(out, message.json.p, message.json.len);
		separator = ",";
	}
	buf_putc(out, ']');
}

/* These fields of a status count the data of all clients. */
static bool is_total(struct wire_text name)
{
	return wire_text_is(name, "keys") || wire_text_is(name, "state_bytes") || wire_text_is(name, "sessions") ||
	       wire_text_is(name, "leases") || wire_text_is(name, "timers") || wire_text_is(name, "registers") ||
	       wire_text_is(name, "watches") || wire_text_is(name, "watch_bytes");
}

static void put_reply(const struct guard *g, const struct wire_line *line, struct wire_text dest, bool has_messages, struct buf *out)
{
	bool hides_totals = g->has_rules && wire_text_is(line->type, "status_ok") &&
			    !grants_cover(&g->holder.grants, RIGHT_READ, wire_text_of(""));
	struct wire_value value;
	struct wire_text name;
	struct wire_walk walk;

	wire_begin(out, line->src.p, line->src.len, dest.p, dest.len);
	for (bool more = wire_walk_object(&walk, line->body); more && wire_walk_member(&walk, &name, &value); ) {
		buf_add(out, name.p - 1, name.len + 2);
		buf_putc(out, ':');
		if ((hides_totals && is_total(name)) || (has_messages && wire_text_is(name, "before")))
			buf_puts(out, "null");
		else if (has_messages && wire_text_is(name, "value"))
			put_readable_messages(g, value.json, out);
		else if (g->has_rules && wire_text_is(name, "ended"))
			put_plain_names(g, value.json, out);
		else
			buf_add(out, value.json.p, value.json.len);
		buf_putc(out, ',');
	}
	out->len--;
	if (g->has_rules && is_redis(dest))
		wire_put_unless_zero(out, "restricted", g->read_checksum);
	wire_end(out);
}

/* Ends a watch at both sides.  The error must not name the event's key. */
static void end_watch(const struct guard *g, const struct wire_line *event, struct wire_text id, struct guard_output *out)
{
	out->why.len = 0;
	buf_printf(&out->why, "client '%s' may no longer read the keys of this watch%c", g->holder.name, '\0');
	if (!id.len)
		return;
	wire_error(&out->to_client, "net", scope_plain(&g->holder.scope, event->dest), id, WIRE_FORBIDDEN, out->why.at);
	wire_begin(&out->to_nodes, event->dest.p, event->dest.len, event->src.p, event->src.len);
	buf_printf(&out->to_nodes, "\"type\":\"unwatch\",\"watch\":%.*s", (int)id.len, id.p);
	wire_end(&out->to_nodes);
}

/* A client must be able to exceed the cluster's greatest stamp. */
static void note_stamp(struct rights_holder *holder, const struct wire_line *status)
{
	uint64_t stamp = wire_line_number(WIRE_NAMES("stamp"), status), now_us = realtime_us();

	if (stamp >= now_us)
		holder->stamps_ahead_us = later(holder->stamps_ahead_us, stamp + 1 - now_us);
}

enum check_verdict guard_reply(struct guard *g, struct wire_text text, struct guard_output *out)
{
	enum { KEY, WATCH, FIELDS };
	struct wire_value field[FIELDS];
	size_t start = out->to_client.len;
	bool has_messages = false;
	struct wire_text dest;
	struct wire_line line;

	if (put_plain_reply(g, text, &out->to_client) || wire_parse(&line, text.p, text.len))
		return CHECK_ALLOWED;
	if (wire_text_is(line.type, "status_ok"))
		note_stamp(&g->holder, &line);
	dest = scope_plain(&g->holder.scope, line.dest);
	if (g->has_rules && wire_text_is(line.type, "event")) {
		wire_line_body(WIRE_NAMES("key", "watch"), &line, field);
		has_messages = field[KEY].kind != WIRE_ABSENT && check_is_messages(dest, field[KEY].json);
		if (!has_messages && (field[KEY].kind == WIRE_ABSENT || !check_key(&g->holder, RIGHT_READ, field[KEY].json))) {
			end_watch(g, &line, field[WATCH].json, out);
			return CHECK_FORBIDDEN;
		}
	}
	put_reply(g, &line, dest, has_messages, &out->to_client);
	if (has_messages)
		subscription_event(&g->subscription, &line, text.len, out->to_client.len - start, &out->to_nodes);
	return CHECK_ALLOWED;
}
