/* request: writes the request of a client's operation.  See inside.h. */
#include "cmd/kvload/inside.h"

#include <stdio.h>
#include <string.h>

void operation_put_src(struct load *l, const struct client *c)
{
	buf_add(&l->out, "{\"src\":\"", 8);
	buf_add(&l->out, l->prefix, l->prefix_len);
	buf_u64(&l->out, (uint64_t)(c - l->client));
}

void operation_address(struct load *l, const struct client *c)
{
	operation_put_src(l, c);
	buf_add(&l->out, l->dest[c->dest].text.at, l->dest[c->dest].text.len);
}

void operation_set_dest(struct dest *dest, const char *node, size_t len)
{
	buf_clear(&dest->text, 1 << 10);
	buf_puts(&dest->text, "\",\"dest\":");
	wire_put_string(&dest->text, node, len);
	buf_puts(&dest->text, ",\"body\":{");
	snprintf(dest->node, sizeof(dest->node), "%.*s", (int)len, node);
}

void operation_put_id(struct load *l, const struct client *c, uint32_t number)
{
	buf_putc(&l->out, '"');
	buf_add(&l->out, l->prefix, l->prefix_len);
	buf_u64(&l->out, (uint64_t)(c - l->client));
	buf_putc(&l->out, '.');
	buf_u64(&l->out, number);
	buf_puts(&l->out, l->id_suffix);
	buf_putc(&l->out, '"');
}

static void put_session(struct load *l, const struct client *c)
{
	buf_puts(&l->out, ",\"session\":");
	operation_put_id(l, c, c->session);
	buf_puts(&l->out, ",\"seq\":");
	buf_u64(&l->out, c->seq);
	if (l->options->epoch_ns) {
		buf_puts(&l->out, ",\"stamp\":");
		buf_u64(&l->out, (l->options->epoch_ns + c->began_ns) / 1000);
	}
}

void operation_note_node(struct client *c, const char node[static WIRE_NAME_BYTES_MAX + 1])
{
	memcpy(c->node, node, sizeof(c->node));
	if (!strcmp(node, "*"))
		*c->node = '\0';
	c->op.node = c->node;
}

void operation_ask(struct load *l, struct client *c)
{
	if (!l->lanes && l->options->pins && l->dests)
		c->dest = (uint32_t)((size_t)(c - l->client) % l->dests);
	else if (!l->lanes)
		c->dest = l->dests > 1 ? (uint32_t)workload_below(&l->draws, l->dests) : 0;
	if (l->options->transcript)
		operation_note_node(c, l->dest[c->dest].node);
	c->msg_id++;
	operation_address(l, c);
	if (c->op.kind == WORKLOAD_LOCK)
		lock_put(l, c);
	else
		workload_put(l->workload, &c->op, c->msg_id, &l->out);
	if (has_session(l, c))
		put_session(l, c);
	buf_add(&l->out, "}}\n", 3);
	client_move(l, c, CLIENT_ASKING);
}
