/* siblings: see siblings.h */
#include "cmd/netfault/cluster/siblings.h"
#include "cmd/netfault/cluster/store_hints.h"
#include "cmd/netfault/kit/message.h"

#include <sys/wait.h>

static bool is_alone(const struct members *all, const struct member *m)
{
	const struct ends *ends = &all->router->ends;

	for (size_t i = 0; i < ends->nodes; i++)
		if (ends->node[i] != m->end && ends->node[i]->in == m->end->in && !ends->node[i]->outside)
			return false;
	return true;
}

/* A node outside --members is awaited if it has a store.  A sole member awaits all, because it has no other node to query. */
static bool is_awaited(const struct members *all, const struct member *by, const struct member *sibling)
{
	if (sibling->has_started || sibling->is_silent || all->run->options->lockstep)
		return false;
	return !sibling->end->outside || is_alone(all, by) || store_hints_has_data(sibling);
}

/* Appends the two lists. Returns false if both are empty. */
static bool put_lists(const struct members *all, struct buf *line, const struct member *to)
{
	const struct router_group *g = to->end->in;
	bool any = false;

	for (int with_data = 0; with_data <= 1; with_data++) {
		buf_puts(line, with_data ? ",\"with_data\":[" : ",\"starting\":[");
		for (size_t i = 0; i < g->count; i++) {
			const struct member *sibling = members_get(all, g->node[i]);

			if (sibling == to || !(with_data ? sibling->holds_data : is_awaited(all, to, sibling)))
				continue;
			message_put_name(line, g->node[i]->name);
			any = true;
		}
		buf_putc(line, ']');
	}
	return any;
}

static void send_siblings(const struct members *all, struct member *to)
{
	struct delivery *delivery = &all->router->delivery;
	struct buf *line = deliver_begin(delivery, "net", wire_text_of(to->end->name));
	bool had_lists = to->has_lists;

	buf_puts(line, "\"type\":\"siblings\"");
	to->has_lists = put_lists(all, line, to);
	if (to->has_lists || had_lists)
		deliver_notice(delivery, "net", to->end);
}

static void notify_empty_nodes(const struct members *all, const struct router_group *g)
{
	for (size_t i = 0; i < g->count; i++) {
		struct member *m = members_get(all, g->node[i]);

		if (m->end->up && m->is_empty)
			send_siblings(all, m);
	}
}

void siblings_inspect(struct member *m)
{
	const struct net_options *o = m->run->options;

	if (!o->cluster.maelstrom && o->topology.nodes > 1)
		m->command = store_hints_classify(m);
}

bool siblings_include_outsider(const struct member *m)
{
	const struct router_group *g = m->end->in;

	for (size_t i = 0; i < g->count; i++)
		if (g->node[i]->outside)
			return true;
	return false;
}

void siblings_start(const struct members *all, struct member *m, struct buf *init)
{
	m->has_started = m->is_empty = m->has_lists = m->was_running = m->is_silent = false;
	if (all->run->options->cluster.maelstrom || all->run->options->lockstep)
		return;
	if (!m->end->outside && m->end->in->count > 1 && is_alone(all, m))
		m->has_lists = put_lists(all, init, m);
}

bool siblings_check_silence(const struct members *all, struct member *m, bool is_active)
{
	if (m->has_started || m->initialized || m->command == COMMAND_STORE)
		return false;
	if (!m->was_running) {
		m->was_running = is_active || m->command == COMMAND_PLAIN;
		return true;
	}
	m->is_silent = true;
	notify_empty_nodes(all, m->end->in);
	return false;
}

void siblings_receive(const struct members *all, struct member *m, const struct wire_line *line)
{
	struct wire_value empty;

	if (wire_text_is(line->type, "cluster_exists")) {
		m->holds_data = true;
		m->is_empty = false;
		/* In virtual time, either the reply to init or the exit follows in the same turn. */
		if (m->run->options->lockstep)
			return;
	} else if (wire_text_is(line->type, "init_ok")) {
		wire_line_body(WIRE_NAMES("empty"), line, &empty);
		m->has_started = true;
		m->is_empty = wire_true(&empty);
		m->holds_data &= !m->is_empty && !m->run->options->lockstep;
	} else {
		return;
	}
	notify_empty_nodes(all, m->end->in);
}

/* With status 3 or 4 a node has examined its directory, and may have created the store that is there now. */
static bool has_unreported_data(const struct member *m, int status)
{
	if (m->end->in->count == 1 || (WIFEXITED(status) && (WEXITSTATUS(status) == EXIT_DATA || WEXITSTATUS(status) == EXIT_SYSTEM)))
		return false;
	return store_hints_has_data(m);
}

void siblings_exit(const struct members *all, struct member *m, int status, bool requested)
{
	bool was_starting = !m->has_started;

	if (was_starting && !requested && !m->holds_data)
		m->holds_data = has_unreported_data(m, status);
	m->has_started = true;
	m->is_empty = false;
	if (was_starting)
		notify_empty_nodes(all, m->end->in);
}
