/*
 * router: see router.h. The built-in ends: Maelstrom's services, and the clients of a workload.
 *
 * Lines for them wait in an inbox until the turn ends, so that they never send while another line is being routed.
 */
#include "lib/base/err.h"
#include "lib/netfault/maelstrom/maelstrom.h"
#include "lib/netfault/router/router.h"
#include "lib/netfault/maelstrom/service/service.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum { HISTORY_BYTES = 1 << 16 };

struct builtin_endpoint {
	struct router_end end;          /* must be first: the router casts it */
	struct buf inbox;
	struct service *service;        /* NULL: the clients of the workload */
};

/* --- Opening and closing --- */

static struct builtin_endpoint *add(struct router *r, enum router_kind kind, const char *label)
{
	struct builtin_endpoint *i = &r->builtin[r->builtins++];

	i->end = (struct router_end){ .router = r, .kind = kind, .label = must_strdup(label), .up = true, .inbox = &i->inbox };
	return i;
}

void router_builtin_open(struct router *r)
{
	const struct net_options *o = r->options;

	r->builtin = must_calloc(SERVICES + 1, sizeof(*r->builtin));
	for (int i = 0; i < SERVICES; i++) {
		struct builtin_endpoint *s;

		if (!(o->topology.services >> i & 1))
			continue;
		s = add(r, ROUTER_SERVICE, service_name[i]);
		s->end.name = service_name[i];
		s->service = service_new(service_name[i], r->faults.seed);
		if (!names_put(&r->names, s->end.name, strlen(s->end.name), &s->end))
			die(EXIT_SYSTEM, "no room for the name '%s'", s->end.name);
	}
	if (o->cluster.workload)
		add(r, ROUTER_CLIENT, "the workload");
	r->history = o->cluster.history ? fopen(o->cluster.history, "we") : NULL;
	if (o->cluster.history && !r->history)
		die(EXIT_SYSTEM, "cannot open '%s': %s", o->cluster.history, strerror(errno));
}

/* router_builtin_close reports a write error. */
static void write_history(struct router *r, size_t least)
{
	struct buf *b = r->history ? maelstrom_history(r->options->cluster.workload) : NULL;

	if (!b || !b->len || b->len < least)
		return;
	(void)!fwrite(b->at, 1, b->len, r->history);
	router_blank(b);
}

void router_builtin_close(struct router *r)
{
	if (r->options->cluster.workload)
		maelstrom_messages(r->options->cluster.workload, r->between);
	write_history(r, 0);
	if (r->history && (ferror(r->history) | fclose(r->history)))
		die(EXIT_SYSTEM, "cannot write '%s': %s", r->options->cluster.history, strerror(errno));
	for (size_t i = 0; i < r->builtins; i++) {
		free(r->builtin[i].end.label);
		buf_release(&r->builtin[i].inbox);
		if (r->builtin[i].service)
			service_free(r->builtin[i].service);
	}
	free(r->builtin);
	buf_release(&r->held);
	buf_release(&r->numbered);
}

/* --- Services, and clients --- */

static void serve(struct builtin_endpoint *i, const char *line, size_t len, struct buf *answers)
{
	struct wire_line request;

	i->end.lines++;
	if (!i->service)
		maelstrom_receive(i->end.router->options->cluster.workload, i->end.router->now_ns, line, len);
	else if (!router_parse(&request, line, len))
		service_handle(i->service, &request, answers);
}

/* All faults end with the load phase, so that the nodes can converge. */
static void calm(struct router *r)
{
	const struct fault_order calm = { .kind = FAULT_ORDER_CALM };
	const struct maelstrom *w = r->options->cluster.workload;

	if (maelstrom_rests(w) && !fault_net_calm(r->faults.traffic->net))
		(void)router_order(r, &calm, &(uint64_t){ 0 });
	if (maelstrom_over(w))
		r->calls->end(r, EXIT_DONE);
}

void router_builtin_turn(struct router *r)
{
	struct buf lines = { 0 };

	router_update_clock(r);
	for (size_t k = 0; k < r->builtins; k++) {
		struct builtin_endpoint *i = &r->builtin[k];
		struct buf inbox = i->inbox;

		i->inbox = (struct buf){ 0 };
		for (const char *p = inbox.at, *end = p + inbox.len, *newline; p < end; p = newline + 1) {
			newline = memchr(p, '\n', (size_t)(end - p));
			serve(i, p, (size_t)(newline - p), &lines);
		}
		buf_release(&inbox);
		if (!i->service && r->all_ready)
			maelstrom_turn(r->options->cluster.workload, r->now_ns, &lines);
		if (lines.len)
			router_lines(&i->end, lines.at, lines.at + lines.len);
		router_blank(&lines);
	}
	buf_release(&lines);
	if (r->options->cluster.workload)
		calm(r);
	if (router_next_init(r) <= r->now_ns)
		router_check_inits(r);
	write_history(r, HISTORY_BYTES);
}

uint64_t router_builtin_due(const struct router *r)
{
	for (size_t i = 0; i < r->builtins; i++)
		if (r->builtin[i].inbox.len)
			return r->now_ns;
	return least(router_next_init(r),
		     r->options->cluster.workload && r->all_ready ? maelstrom_due(r->options->cluster.workload) : FAULT_NEVER);
}
