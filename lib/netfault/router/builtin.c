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

struct router_inside {
	struct router_end end;          /* must be first: the router casts it */
	struct buf inbox;
	struct service *service;        /* NULL: the clients of the workload */
};

/* --- Opening and closing --- */

static struct router_inside *add(struct router *r, enum router_kind kind, const char *label)
{
	struct router_inside *i = &r->inside[r->insides++];

	i->end = (struct router_end){ .router = r, .kind = kind, .label = must_strdup(label), .up = true, .inbox = &i->inbox };
	return i;
}

void router_open_inside(struct router *r)
{
	const struct net_options *o = r->options;

	r->inside = must_calloc(SERVICES + 1, sizeof(*r->inside));
	for (int i = 0; i < SERVICES; i++) {
		struct router_inside *s;

		if (!(o->services >> i & 1))
			continue;
		s = add(r, ROUTER_SERVICE, service_name[i]);
		s->end.name = service_name[i];
		s->service = service_new(service_name[i], r->faults.seed);
		if (!names_put(&r->names, s->end.name, strlen(s->end.name), &s->end))
			die(EXIT_SYSTEM, "no room for the name '%s'", s->end.name);
	}
	if (o->workload)
		add(r, ROUTER_CLIENT, "the workload");
	r->history = o->history ? fopen(o->history, "we") : NULL;
	if (o->history && !r->history)
		die(EXIT_SYSTEM, "cannot open '%s': %s", o->history, strerror(errno));
}

/* router_close_inside reports a write error. */
static void write_history(struct router *r, size_t least)
{
	struct buf *b = r->history ? maelstrom_history(r->options->workload) : NULL;

	if (!b || !b->len || b->len < least)
		return;
	(void)!fwrite(b->at, 1, b->len, r->history);
	router_blank(b);
}

void router_close_inside(struct router *r)
{
	if (r->options->workload)
		maelstrom_messages(r->options->workload, r->between);
	write_history(r, 0);
	if (r->history && (ferror(r->history) | fclose(r->history)))
		die(EXIT_SYSTEM, "cannot write '%s': %s", r->options->history, strerror(errno));
	for (size_t i = 0; i < r->insides; i++) {
		free(r->inside[i].end.label);
		buf_release(&r->inside[i].inbox);
		if (r->inside[i].service)
			service_free(r->inside[i].service);
	}
	free(r->inside);
	buf_release(&r->held);
	buf_release(&r->numbered);
}

/* --- Services, and clients --- */

static void serve(struct router_inside *i, const char *line, size_t len, struct buf *answers)
{
	struct wire_line request;

	i->end.lines++;
	if (!i->service)
		maelstrom_receive(i->end.router->options->workload, i->end.router->now_ns, line, len);
	else if (!router_parse(&request, line, len))
		service_handle(i->service, &request, answers);
}

/* All faults end with the load phase, so that the nodes can converge. */
static void calm(struct router *r)
{
	const struct fault_order calm = { .kind = FAULT_ORDER_CALM };
	const struct maelstrom *w = r->options->workload;

	if (maelstrom_rests(w) && !fault_net_calm(r->faults.traffic->net))
		(void)router_order(r, &calm, &(uint64_t){ 0 });
	if (maelstrom_over(w))
		r->calls->end(r, EXIT_DONE);
}

void router_inside_turn(struct router *r)
{
	struct buf lines = { 0 };

	router_look(r);
	for (size_t k = 0; k < r->insides; k++) {
		struct router_inside *i = &r->inside[k];
		struct buf inbox = i->inbox;

		i->inbox = (struct buf){ 0 };
		for (const char *p = inbox.at, *end = p + inbox.len, *newline; p < end; p = newline + 1) {
			newline = memchr(p, '\n', (size_t)(end - p));
			serve(i, p, (size_t)(newline - p), &lines);
		}
		buf_release(&inbox);
		if (!i->service && r->all_ready)
			maelstrom_turn(r->options->workload, r->now_ns, &lines);
		if (lines.len)
			router_lines(&i->end, lines.at, lines.at + lines.len);
		router_blank(&lines);
	}
	buf_release(&lines);
	if (r->options->workload)
		calm(r);
	if (router_next_init(r) <= r->now_ns)
		router_look_at_inits(r);
	write_history(r, HISTORY_BYTES);
}

uint64_t router_inside_due(const struct router *r)
{
	for (size_t i = 0; i < r->insides; i++)
		if (r->inside[i].inbox.len)
			return r->now_ns;
	return least(router_next_init(r),
		     r->options->workload && r->all_ready ? maelstrom_due(r->options->workload) : FAULT_NEVER);
}
