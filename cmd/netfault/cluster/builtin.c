/* builtin: see builtin.h */
#include "cmd/netfault/cluster/builtin.h"
#include "cmd/netfault/kit/message.h"
#include "cmd/netfault/maelstrom/maelstrom.h"
#include "cmd/netfault/maelstrom/service/service.h"

#include <assert.h>
#include <errno.h>

enum { HISTORY_BYTES = 1 << 16 };

struct builtin {
	struct router_end end;
	struct buf inbox;
	struct service *service;        /* nullptr: the clients of the workload */
};

static enum router_loss put(struct router_end *to, struct router_end *from, const char *lines, size_t len)
{
	struct builtin *b = (struct builtin *)to;

	(void)from;
	assert(to->ops->put == put);
	buf_add(&b->inbox, lines, len);
	return ROUTER_DELIVERED;
}

/* --- Opening and closing --- */

static struct builtin *add(struct builtins *all, enum router_role role, const char *label)
{
	static const struct end_ops ops = { .put = put };
	struct builtin *b = &all->builtin[all->count++];

	b->end = (struct router_end){ .ops = &ops, .role = role, .label = must_strdup(label), .up = true };
	return b;
}

void builtins_open(struct builtins *all, struct router *router, struct faults *faults, const struct handshake *handshake)
{
	const struct net_options *o = router->run->options;

	*all = (struct builtins){
		.run = router->run, .router = router, .faults = faults, .handshake = handshake, .workload = o->cluster.workload,
	};
	all->builtin = must_calloc(SERVICES + 1, sizeof(*all->builtin));
	for (int i = 0; i < SERVICES; i++) {
		struct builtin *s;

		if (!(o->topology.services >> i & 1))
			continue;
		s = add(all, ROUTER_SERVICE, service_name[i]);
		s->end.name = service_name[i];
		s->service = service_new(service_name[i], faults->network->seed);
		if (!names_put(&router->ends.names, s->end.name, strlen(s->end.name), &s->end))
			die(EXIT_SYSTEM, "no room for the name '%s'", s->end.name);
	}
	if (o->cluster.workload)
		add(all, ROUTER_CLIENT, "the workload");
	all->history = o->cluster.history ? fopen(o->cluster.history, "we") : nullptr;
	if (o->cluster.history && !all->history)
		die(EXIT_SYSTEM, "cannot open '%s': %s", o->cluster.history, strerror(errno));
}

/* builtins_close reports a write error. */
static void write_history(struct builtins *all, size_t bytes_min)
{
	struct buf *b = all->history ? maelstrom_history(all->workload) : nullptr;

	if (!b || !b->len || b->len < bytes_min)
		return;
	(void)!fwrite(b->at, 1, b->len, all->history);
	message_blank(b);
}

void builtins_close(struct builtins *all)
{
	if (all->workload)
		maelstrom_messages(all->workload, all->server_messages);
	write_history(all, 0);
	if (all->history && (ferror(all->history) | fclose(all->history)))
		die(EXIT_SYSTEM, "cannot write '%s': %s", all->run->options->cluster.history, strerror(errno));
	for (size_t i = 0; i < all->count; i++) {
		free(all->builtin[i].end.label);
		buf_release(&all->builtin[i].inbox);
		if (all->builtin[i].service)
			service_free(all->builtin[i].service);
	}
	free(all->builtin);
}

/* --- Turns --- */

static void serve(const struct builtins *all, struct builtin *b, const char *line, size_t len, struct buf *replies)
{
	struct wire_line request;

	b->end.lines++;
	if (!b->service)
		maelstrom_receive(all->workload, all->run->now_ns, line, len);
	else if (!message_parse(&request, line, len))
		service_handle(b->service, &request, replies);
}

/* In virtual time, each line needs its own turn, so the lines must not be delivered as a batch. */
static void route(const struct builtins *all, struct builtin *b, const char *lines, const char *end)
{
	if (!all->run->options->lockstep) {
		router_lines(all->router, &b->end, lines, end);
		return;
	}
	for (const char *newline; lines < end; lines = newline + 1) {
		newline = memchr(lines, '\n', (size_t)(end - lines));
		router_line(all->router, &b->end, lines, (size_t)(newline - lines));
	}
}

/* All faults end with the load phase, so that the nodes can converge. */
static void calm(struct builtins *all)
{
	const struct fault_order calm = { .kind = FAULT_ORDER_CALM };
	const struct maelstrom *w = all->workload;

	if (maelstrom_rests(w) && !fault_net_calm(all->router->traffic->net))
		(void)faults_order(all->faults, &calm, &(uint64_t){ 0 });
	if (maelstrom_over(w))
		run_end(all->run);
}

void builtins_turn(struct builtins *all)
{
	struct buf lines = {};

	run_update_clock(all->run);
	for (size_t k = 0; k < all->count; k++) {
		struct builtin *b = &all->builtin[k];
		struct buf inbox = b->inbox;

		b->inbox = (struct buf){};
		for (const char *p = inbox.at, *end = p + inbox.len, *newline; p < end; p = newline + 1) {
			newline = memchr(p, '\n', (size_t)(end - p));
			serve(all, b, p, (size_t)(newline - p), &lines);
		}
		buf_release(&inbox);
		if (!b->service && all->handshake->all_ready) {
			maelstrom_messages(all->workload, all->server_messages);
			maelstrom_turn(all->workload, all->run->now_ns, &lines);
		}
		if (lines.len)
			route(all, b, lines.at, lines.at + lines.len);
		message_blank(&lines);
	}
	buf_release(&lines);
	if (all->workload)
		calm(all);
	write_history(all, HISTORY_BYTES);
}

uint64_t builtins_deadline(const struct builtins *all)
{
	for (size_t i = 0; i < all->count; i++)
		if (all->builtin[i].inbox.len)
			return all->run->now_ns;
	return all->workload && all->handshake->all_ready ? maelstrom_due(all->workload) : FAULT_NEVER;
}
