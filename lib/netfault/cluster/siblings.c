/* siblings: see siblings.h */
#include "lib/netfault/cluster/siblings.h"
#include "lib/format/log/presence.h"
#include "lib/netfault/kit/message.h"

#include <sys/wait.h>

/* True if the directory, or the node's default directory in it, holds a store. */
static bool has_store(const struct member *m, const char *directory)
{
	static const char *const defaults[] = { NULL, "raft", "paxos" };
	struct buf path = { 0 };
	bool found = false;

	for (size_t i = 0; i < sizeof(defaults) / sizeof(*defaults) && !found; i++) {
		path.len = 0;
		if (m->directory && *directory != '/')
			buf_printf(&path, "%s/", m->directory);
		buf_puts(&path, directory);
		if (defaults[i])
			buf_printf(&path, "/%s.%s", m->end->name, defaults[i]);
		buf_putc(&path, '\0');
		found = store_presence(path.at) == STORE_PRESENT;
	}
	buf_release(&path);
	return found;
}

/* An argument may be a path, --NAME=PATH or a shell command. */
static bool names_store(const struct member *m, const char *argument)
{
	static const char *const separators[] = { "", "=", "'\"", " \t\n='\";&|()" };
	bool found = false;

	for (size_t i = 0; i < sizeof(separators) / sizeof(*separators) && !found; i++) {
		char *copy = must_strdup(argument), *rest = copy;

		for (char *word; !found && (word = strsep(&rest, separators[i]));)
			found = *word && has_store(m, word);
		free(copy);
	}
	return found;
}

static bool command_has_store(const struct member *m)
{
	bool found;

	if (m->run->options->virtual_time.hosts)
		return false;
	found = has_store(m, ".");
	for (char *const *argument = m->argv; *argument && !found; argument++)
		found = names_store(m, *argument);
	return found;
}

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
	if (sibling->has_started || all->run->options->lockstep)
		return false;
	return !sibling->end->outside || is_alone(all, by) || command_has_store(sibling);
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

void siblings_start(const struct members *all, struct member *m, struct buf *init)
{
	m->has_started = m->is_empty = m->has_lists = false;
	if (all->run->options->cluster.maelstrom || all->run->options->lockstep)
		return;
	if (!m->end->outside && m->end->in->count > 1 && is_alone(all, m))
		m->has_lists = put_lists(all, init, m);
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
	return command_has_store(m);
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
