/* net_message: see net_message.h */
#include "lib/netfault/router/net_message.h"
#include "lib/format/plan/plan.h"

#include <string.h>

enum { KEEP_BYTES = 1 << 16, INIT_MSG_ID = 1 };

static const char net_name[] = "net";

static void begin(struct buf *line, const char *dest, size_t len)
{
	buf_clear(line, KEEP_BYTES);
	wire_begin(line, net_name, sizeof(net_name) - 1, dest, len);
}

/* --- Names --- */

static void put_field(struct buf *line, const char *before, const char *text)
{
	buf_puts(line, before);
	wire_put_string(line, text, strlen(text));
}

static void put_name(struct buf *line, const char *name)
{
	put_field(line, line->at[line->len - 1] == '[' ? "" : ",", name);
}

/* --- To a node --- */

void net_message_members(struct router_group *g, const struct router *r)
{
	struct buf *list = &g->members;

	buf_clear(list, KEEP_BYTES);
	buf_putc(list, '[');
	for (size_t i = 0; i < r->nodes; i++)
		if (r->listed[i]->in == g && !r->listed[i]->outside)
			put_name(list, r->listed[i]->name);
	buf_putc(list, ']');
}

void net_message_init(struct buf *line, const char *from, const struct router_end *node, bool restarted)
{
	buf_clear(line, KEEP_BYTES);
	wire_begin(line, from, strlen(from), node->name, strlen(node->name));
	buf_printf(line, "\"type\":\"init\",\"msg_id\":%d,\"node_id\":", INIT_MSG_ID);
	wire_put_string(line, node->name, strlen(node->name));
	buf_puts(line, ",\"node_ids\":");
	buf_add(line, node->in->members.at, node->in->members.len);
	if (restarted)
		buf_puts(line, ",\"restarted\":true");
	wire_end(line);
}

void net_message_peer_down(struct buf *line, const char *node, const char *gone)
{
	begin(line, node, strlen(node));
	put_field(line, "\"type\":\"peer_down\",\"node\":", gone);
	wire_end(line);
}

const char *net_message_init_error(const struct wire_line *line, char *text, size_t room)
{
	struct wire_value value;
	uint64_t msg_id;

	if (!wire_text_is(line->type, "error") || !wire_u64(&line->in_reply_to, &msg_id) || msg_id != INIT_MSG_ID)
		return NULL;
	wire_line_body(WIRE_NAMES("text"), line, &value);
	return wire_string(&value, text, room - 1) ? text : "it does not say which";
}

/* --- To a client --- */

/* Starts a TYPE_ok reply. The caller may add fields. */
static void begin_ok(struct buf *line, struct wire_text type, struct wire_text src, struct wire_text msg_id)
{
	begin(line, src.p, src.len);
	buf_printf(line, "\"type\":\"%.*s_ok\",\"in_reply_to\":", (int)type.len, type.p);
	buf_add(line, msg_id.p, msg_id.len);
}

void net_message_ok(struct buf *line, struct wire_text type, struct wire_text src, struct wire_text msg_id, uint64_t id)
{
	begin_ok(line, type, src, msg_id);
	if (id) {
		buf_puts(line, ",\"id\":");
		buf_u64(line, id);
	}
	wire_end(line);
}

void net_message_error(struct buf *line, struct wire_text src, struct wire_text msg_id, enum wire_code code, const char *text)
{
	buf_clear(line, KEEP_BYTES);
	wire_error(line, net_name, src, msg_id, code, text);
}

/* Lists the servers of --tcp: all of them or, if `down`, those that refuse connections. */
static void put_servers(struct buf *line, const struct router *r, bool down)
{
	for (size_t i = 0; i < r->proxies; i++)
		if (!down || r->proxy[i]->end.refuses)
			put_name(line, r->proxy[i]->end.name);
}

void net_message_nodes(struct buf *line, const struct wire_line *asked, const struct router *r)
{
	begin_ok(line, asked->type, asked->src, asked->msg_id.json);
	buf_puts(line, ",\"nodes\":[");
	for (size_t i = 0; i < r->nodes; i++)
		put_name(line, r->listed[i]->name);
	put_servers(line, r, false);
	buf_puts(line, "],\"down\":[");
	for (size_t i = 0; i < r->nodes; i++)
		if (!r->listed[i]->up)
			put_name(line, r->listed[i]->name);
	put_servers(line, r, true);
	buf_putc(line, ']');
	wire_end(line);
}

void net_message_links(struct buf *line, const struct wire_line *asked, const struct fault_out *out)
{
	begin_ok(line, asked->type, asked->src, asked->msg_id.json);
	buf_puts(line, ",\"faults\":[");
	for (size_t i = 0; i < out->count; i++) {
		struct fault_order o = out->orders[i];

		/* Of the options, links lists only the settings of all links, and without an id. */
		if (o.permanent && wire_text_is(asked->type, "links")) {
			if (o.id != FAULT_OPTIONS_ID)
				continue;
			o.id = 0;
		}
		buf_puts(line, line->at[line->len - 1] == '[' ? "" : ",");
		plan_print(line, &o, false);
	}
	buf_putc(line, ']');
	wire_end(line);
}

void net_message_proxies(struct buf *line, const struct wire_line *asked, const struct router *r)
{
	begin_ok(line, asked->type, asked->src, asked->msg_id.json);
	if (wire_text_is(asked->type, "proxy"))
		put_field(line, ",\"listen\":", r->proxy[r->proxies - 1]->listen);
	buf_puts(line, ",\"proxies\":[");
	for (size_t i = 0; i < r->proxies; i++) {
		put_field(line, i ? ",{\"node\":" : "{\"node\":", r->proxy[i]->end.name);
		put_field(line, ",\"listen\":", r->proxy[i]->listen);
		put_field(line, ",\"server\":", r->proxy[i]->server);
		buf_putc(line, '}');
	}
	buf_putc(line, ']');
	wire_end(line);
}
