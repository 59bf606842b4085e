/* deliver: see deliver.h */
#include "cmd/netfault/router/deliver.h"
#include "cmd/netfault/kit/message.h"

#include <assert.h>

enum router_loss deliver_lines(struct delivery *d, struct router_end *to, struct router_end *from, const char *lines, size_t len)
{
	assert(to->up);
	assert(lines[len - 1] == '\n');
	if (d->stamp && to->role == ROUTER_NODE)
		lines = d->stamp(d->owner, lines, &len);
	return to->ops->put(to, from, lines, len);
}

enum router_loss deliver_line(struct delivery *d, struct traffic_link *link, struct router_end *to, struct router_end *from,
			      const char *line, size_t len)
{
	static const char *const reason[LOSSES] = {
		[LOSS_LEFT] = "down", [LOSS_DOWN] = "down", [LOSS_QUEUE] = "queue", [LOSS_REPORTED] = "nobody",
	};
	enum router_loss why = end_loss(to);

	if (to->alias.tag)
		line = alias_restore(d->aliases, to, line, &len);
	if (to->up)
		why = deliver_lines(d, to, from, line, len + 1);
	d->losses->count[why]++;
	if (why != ROUTER_DELIVERED && link)
		traffic_undelivered(d->ends->network->traffic, d->ends->run->now_ns, link, reason[why]);
	return why;
}

struct traffic_link *deliver_trace(struct delivery *d, struct wire_text src, struct wire_text dest, const char *line, size_t len)
{
	struct traffic_link *link;

	if (!d->ends->network->trace)
		return nullptr;
	run_update_clock(d->ends->run);
	link = traffic_link(d->ends->network->traffic, src, dest);
	traffic_tell(d->ends->network->traffic, d->ends->run->now_ns, link, line, len);
	return link;
}

/* --- netfault's own lines --- */

static void send_own(struct delivery *d, struct router_end *to, const char *src, struct wire_text dest)
{
	struct traffic_link *link = deliver_trace(d, wire_text_of(src), dest, d->line.at, d->line.len - 1);

	(void)deliver_line(d, link, to, nullptr, d->line.at, d->line.len - 1);
}

static void send_to_client(struct delivery *d, struct wire_text name)
{
	struct router_end *to = ends_find(d->ends, name);

	if (!to || to->role != ROUTER_CLIENT)
		return;
	to->replies++;
	send_own(d, to, "net", name);
}

struct buf *deliver_begin(struct delivery *d, const char *src, struct wire_text dest)
{
	wire_begin(message_blank(&d->line), src, strlen(src), dest.p, dest.len);
	return &d->line;
}

void deliver_notice(struct delivery *d, const char *src, struct router_end *to)
{
	wire_end(&d->line);
	send_own(d, to, src, wire_text_of(to->name));
}

void deliver_reply(struct delivery *d, struct wire_text client)
{
	wire_end(&d->line);
	send_to_client(d, client);
}

void deliver_error(struct delivery *d, struct wire_text client, struct wire_text msg_id, enum wire_code code, const char *text)
{
	if (!msg_id.len)
		return;
	wire_error(message_blank(&d->line), "net", client, msg_id, code, text);
	send_to_client(d, client);
}
