/*
 * router: see router.h. Maelstrom's conventions: a node gets no request until it has replied to init, and each line for
 * a node has an "id".
 */
#include "lib/netfault/maelstrom/maelstrom.h"
#include "lib/netfault/router/router.h"

#include <signal.h>
#include <string.h>
#include <sys/wait.h>

static const uint64_t second_ns = 1000000000;
static const uint64_t init_s = 10;              /* Maelstrom's init timeout */

/* --- Initialization --- */

/* Ends the run if a node has missed its init deadline, and logs the first such node. */
void router_check_inits(struct router *r)
{
	for (size_t i = 0; i < r->here; i++) {
		struct router_end *e = r->node[i];

		if (e->ready || e->init_by_ns > r->now_ns)
			continue;
		router_warn(r, "%s has not answered its init within %ju s%s", e->label, (uintmax_t)init_s,
			    e->lines ? "" : ": does it flush its output after each line?");
		router_no_init(e, "has not answered its init");
		return;
	}
}

uint64_t router_next_init(const struct router *r)
{
	uint64_t next = FAULT_NEVER;

	for (size_t i = 0; i < r->here && r->unready; i++)
		if (!r->node[i]->ready && r->node[i]->init_by_ns < next)
			next = r->node[i]->init_by_ns;
	return next;
}

void router_no_init(struct router_end *e, const char *how)
{
	struct router *r = e->router;

	if (!r->options->cluster.maelstrom)
		return;
	if (r->options->cluster.workload)
		maelstrom_failed(r->options->cluster.workload, r->now_ns, e->name, how);
	for (size_t i = 0; i < r->here; i++)
		r->node[i]->init_by_ns = FAULT_NEVER;
	r->calls->end(r, EXIT_NO);
}

void router_hold_init(struct router_end *e, bool stands)
{
	e->init_by_ns = stands ? FAULT_NEVER : e->router->now_ns + init_s * second_ns;
}

/* Routes the held requests again. Those of clients that have left are dropped. */
static void release(struct router *r)
{
	struct buf held = r->held;

	r->held = (struct buf){ 0 };
	for (const char *p = held.at, *end = p + held.len, *newline; p < end; p = newline + 1) {
		size_t len = (size_t)((newline = memchr(p, '\n', (size_t)(end - p))) - p);
		struct router_end *from;
		struct wire_line line;

		if (wire_parse(&line, p, len))
			continue;
		from = names_find(&r->names, line.src.p, line.src.len);
		if (!from || from->kind != ROUTER_CLIENT) {
			r->lost[LOSS_LEFT]++;
			continue;
		}
		from->lines--;          /* it was counted when it came */
		router_line(from, p, len);
	}
	buf_release(&held);
}

void router_is_ready(struct router_end *e)
{
	struct router *r = e->router;

	if (!r->options->cluster.maelstrom || e->ready)
		return;
	e->ready = true;
	r->all_ready |= !--r->unready;
	release(r);
}

bool router_holds(struct router_end *from, const struct router_end *to, const char *line, size_t len)
{
	struct router *r = from->router;

	if (from->kind != ROUTER_CLIENT || to->kind != ROUTER_NODE || (r->all_ready && to->ready))
		return false;
	if (r->held.len > r->held_bytes_max)
		r->lost[LOSS_QUEUE]++;
	else
		buf_add(&r->held, line, len + 1);
	return true;
}

/* --- Nodes that were written for Maelstrom, without its option --- */

void router_hint_no_reply(struct router *r)
{
	router_update_clock(r);
	/* In real time, a node may just be slow to start. */
	if (r->options->cluster.maelstrom || r->options->virtual_time.hosts || (r->now_ns < second_ns && !r->options->lockstep))
		return;
	for (size_t i = 0; i < r->here && !r->hinted_maelstrom; i++) {
		if (r->node[i]->initialized || !r->node[i]->up)
			continue;
		router_warn(r, "%s has not replied to init: if it is a Maelstrom node, add --maelstrom", r->node[i]->label);
		r->hinted_maelstrom = true;
	}
}

/* These signals come from an operator or the system, not from a bug in the node. */
static bool killed(int status)
{
	return WIFSIGNALED(status) && (WTERMSIG(status) == SIGKILL || WTERMSIG(status) == SIGTERM || WTERMSIG(status) == SIGINT);
}

void router_hint_exit(struct router_end *e, int status)
{
	struct router *r = e->router;
	const uint64_t soon_ns = r->options->lockstep ? second_ns / 100 : 5 * second_ns;        /* allows for load */

	/* A node reads init first, so an exit before its reply has another cause, such as a wrong option. */
	if (!e->initialized) {
		r->hinted_maelstrom |= WIFEXITED(status) && WEXITSTATUS(status) == EXIT_USAGE;
		return;
	}
	if (r->hinted_maelstrom || e->hinted_ns == FAULT_NEVER || r->now_ns - e->hinted_ns > soon_ns || killed(status))
		return;
	router_warn(r, "%s exited soon after peer_down; if it was written for Maelstrom, use --maelstrom", e->label);
	r->hinted_maelstrom = true;
}

/* --- Message ids --- */

int router_parse(struct wire_line *line, const char *text, size_t len)
{
	int wrong = wire_parse(line, text, len);
	struct wire_value msg_id;

	if (wire_text_is(line->in_reply_to.json, "null"))
		line->in_reply_to = (struct wire_value){ .kind = WIRE_ABSENT };
	if (!wrong || !line->src.p || !line->dest.p || !line->body.p || !line->type.p)
		return wrong;
	wire_line_body(WIRE_NAMES("msg_id"), line, &msg_id);
	return wire_text_is(msg_id.json, "null") ? 0 : wrong;
}

const char *router_number(struct router *r, const char *lines, size_t *len)
{
	struct buf *b = router_blank(&r->numbered);
	const char *end = lines + *len;

	while (lines < end) {
		const char *next = (const char *)memchr(lines, '\n', (size_t)(end - lines)) + 1;
		struct wire_text line = { lines, (size_t)(next - lines) - 1 };
		struct wire_value own = { .kind = WIRE_ABSENT };
		struct wire_line parsed;

		if (memmem(line.p, line.len, "\"id\"", 4) && *lines == '{' && !router_parse(&parsed, line.p, line.len))
			wire_body(WIRE_NAMES("id"), line, &own);
		/* The sender's own id is replaced. A line whose start was corrupted in flight gets no id. */
		if (own.kind) {
			buf_printf(b, "%.*s%ju", (int)(own.json.p - lines), lines, (uintmax_t)r->numbers++);
			lines = own.json.p + own.json.len;
		} else if (line.len > 2 && *lines == '{' && lines[1] == '"') {
			buf_printf(b, "{\"id\":%ju,", (uintmax_t)r->numbers++);
			lines++;
		}
		buf_add(b, lines, (size_t)(next - lines));
		lines = next;
	}
	*len = b->len;
	return b->at;
}
