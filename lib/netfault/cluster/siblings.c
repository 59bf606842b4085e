/*
 * router: see router.h. Tells empty nodes about the other local nodes of their group, so that they found no second cluster.
 *
 *     node -> net   cluster_exists                    its directory holds data; this outlasts its process
 *     node -> net   init_ok {empty: true}             it holds none, and wants the following message
 *     net -> node   siblings {starting, with_data}    whenever these lists change
 *
 * A node that fails on a mistyped option or program sends neither. The directories in its command are then inspected instead.
 * A simulation must show what separate hosts would do. So in virtual time, a node's data counts only if its start has failed.
 */
#include "lib/base/err.h"
#include "lib/format/log/presence.h"
#include "lib/netfault/router/router.h"

#include <stdlib.h>
#include <sys/wait.h>

static bool is_alone(const struct router_end *e)
{
	const struct router *r = e->router;

	for (size_t i = 0; i < r->nodes; i++)
		if (r->node[i] != e && r->node[i]->in == e->in && !r->node[i]->outside)
			return false;
	return true;
}

/* Only a sole member waits for nodes outside --members, because it has no other node to ask. */
static bool is_awaited(const struct router_end *by, const struct router_end *sibling)
{
	return !sibling->has_started && !by->router->options->lockstep && (!sibling->outside || is_alone(by));
}

/* Appends the two lists. Returns false if both are empty. */
static bool put_lists(struct buf *line, const struct router_end *to)
{
	const struct router_group *g = to->in;
	bool any = false;

	for (int with_data = 0; with_data <= 1; with_data++) {
		buf_puts(line, with_data ? ",\"with_data\":[" : ",\"starting\":[");
		for (size_t i = 0; i < g->count; i++) {
			if (g->node[i] == to || !(with_data ? g->node[i]->holds_data : is_awaited(to, g->node[i])))
				continue;
			router_put_name(line, g->node[i]->name);
			any = true;
		}
		buf_putc(line, ']');
	}
	return any;
}

static void send_siblings(struct router_end *to)
{
	struct buf *line = router_blank(&to->router->line);
	bool had_lists = to->has_lists;

	wire_begin(line, "net", strlen("net"), to->name, strlen(to->name));
	buf_puts(line, "\"type\":\"siblings\"");
	to->has_lists = put_lists(line, to);
	wire_end(line);
	if (to->has_lists || had_lists)
		router_send_direct(to, "net", wire_text_of(to->name));
}

static void notify_empty_nodes(const struct router_group *g)
{
	for (size_t i = 0; i < g->count; i++)
		if (g->node[i]->up && g->node[i]->is_empty)
			send_siblings(g->node[i]);
}

void router_siblings_start(struct router_end *e, struct buf *init)
{
	e->has_started = e->is_empty = e->has_lists = false;
	if (!e->router->options->cluster.maelstrom && !e->router->options->lockstep && !e->outside && e->in->count > 1 && is_alone(e))
		e->has_lists = put_lists(init, e);
}

void router_siblings_receive(struct router_end *e, const struct wire_line *line)
{
	struct wire_value empty;

	if (wire_text_is(line->type, "cluster_exists")) {
		e->holds_data = true;
		e->is_empty = false;
		/* In virtual time, either the reply to init or the exit follows in the same turn. */
		if (e->router->options->lockstep)
			return;
	} else if (wire_text_is(line->type, "init_ok")) {
		wire_line_body(WIRE_NAMES("empty"), line, &empty);
		e->has_started = true;
		e->is_empty = wire_true(&empty);
		e->holds_data &= !e->is_empty && !e->router->options->lockstep;
	} else {
		return;
	}
	notify_empty_nodes(e->in);
}

/* True if the directory, or the node's default directory in it, holds a store. */
static bool has_store(const struct router_end *e, const char *directory)
{
	static const char *const defaults[] = { NULL, "raft", "paxos" };
	struct buf path = { 0 };
	bool found = false;

	for (size_t i = 0; i < sizeof(defaults) / sizeof(*defaults) && !found; i++) {
		path.len = 0;
		if (e->directory && *directory != '/')
			buf_printf(&path, "%s/", e->directory);
		buf_puts(&path, directory);
		if (defaults[i])
			buf_printf(&path, "/%s.%s", e->name, defaults[i]);
		buf_putc(&path, '\0');
		found = store_presence(path.at) == STORE_PRESENT;
	}
	buf_release(&path);
	return found;
}

/* An argument may be a path, --NAME=PATH or a shell command. */
static bool names_store(const struct router_end *e, const char *argument)
{
	static const char *const separators[] = { "", "=", "'\"", " \t\n='\";&|()" };
	bool found = false;

	for (size_t i = 0; i < sizeof(separators) / sizeof(*separators) && !found; i++) {
		char *copy = must_strdup(argument), *rest = copy;

		for (char *word; !found && (word = strsep(&rest, separators[i]));)
			found = *word && has_store(e, word);
		free(copy);
	}
	return found;
}

/* With status 3 or 4 a node has examined its directory, and may have created the store that is there now. */
static bool has_unreported_data(const struct router_end *e, int status)
{
	bool found;

	if (!e->argv || e->router->options->virtual_time.hosts || e->in->count == 1 ||
	    (WIFEXITED(status) && (WEXITSTATUS(status) == EXIT_DATA || WEXITSTATUS(status) == EXIT_SYSTEM)))
		return false;
	found = has_store(e, ".");
	for (char *const *argument = e->argv; *argument && !found; argument++)
		found = names_store(e, *argument);
	return found;
}

void router_siblings_exit(struct router_end *e, int status, bool requested)
{
	bool was_starting = !e->has_started;

	if (was_starting && e->kind == ROUTER_NODE && !requested && !e->holds_data)
		e->holds_data = has_unreported_data(e, status);
	e->has_started = true;
	e->is_empty = false;
	if (was_starting && e->kind == ROUTER_NODE)
		notify_empty_nodes(e->in);
}
