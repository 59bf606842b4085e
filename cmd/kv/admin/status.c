/*
 * status: where every node is: an object a node, or a table.
 */
#include "lib/base/err.h"
#include "cmd/kv/admin/census.h"
#include "cmd/kv/command/shards.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const uint64_t WATCH_NS = UINT64_C(1000000000);

/* --- JSON lines --- */

/* Takes the reference. */
static void print_object(const struct census *all, json_t *status)
{
	json_t *object = json_pack("{s:s*}", "group", all->command->group);

	json_object_update_new(object, status);
	command_print_object(object);
}

static void print_lines(const struct census *all)
{
	static const char silent[] = "no answer within " CENSUS_PATIENCE;

	for (size_t i = 0; i < all->nodes; i++) {
		const struct census_node *n = &all->node[i];

		print_object(all, n->status ? json_incref(n->status) : json_pack("{s:s, s:s}", "id", n->name, "error", silent));
	}
	if (!all->nodes)
		print_object(all, json_pack("{s:s}", "error", all->why ? all->why : silent));
}

/* --- A table --- */

#define PRIORITY_HEADING "   PRIORITY"

/* A member as text: a string as it is, anything else as JSON, none or null as "-". */
static void cell(char out[static 32], const struct census_node *n, const char *name)
{
	const json_t *value = json_object_get(n->status, name);
	char *text = NULL;

	if (value && !json_is_null(value) && !json_is_string(value))
		text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
	snprintf(out, 32, "%s", json_is_string(value) ? json_string_value(value) : text ? text : "-");
	free(text);
}

static void print_row(const struct census_node *n, const char *round, json_int_t committed, int width, bool has_priorities)
{
	intmax_t applied = census_number(n, "last_applied");
	char role[32], number[32], leader[32], priority[32] = "";

	if (!n->status) {
		command_print_line("%-12s no reply within %s", n->name, CENSUS_PATIENCE);
		return;
	}
	cell(role, n, "role");
	cell(number, n, round);
	cell(leader, n, "leader");
	if (has_priorities)
		cell(priority, n, "priority");
	command_print_line("%-12s %-10s %10s %-12s %*jd %*jd %8jd %*jd%*s", n->name, role, number, leader,
			   width, (intmax_t)census_number(n, "commit_index"), width, applied,
			   (intmax_t)committed - applied, width, (intmax_t)census_number(n, "snapshot_index"),
			   has_priorities ? (int)strlen(PRIORITY_HEADING) : 0, priority);
}

/* What counts the leaders' times in this protocol: term or ballot. */
static const char *round_of(const struct census *all)
{
	for (size_t i = 0; i < all->nodes; i++)
		if (json_object_get(all->node[i].status, "ballot"))
			return "ballot";
	return "term";
}

static void print_table(const struct census *all)
{
	const char *round = round_of(all);
	json_int_t committed = 0;
	bool has_priorities = false;
	int width;

	for (size_t i = 0; i < all->nodes; i++) {
		if (census_number(&all->node[i], "commit_index") > committed)
			committed = census_number(&all->node[i], "commit_index");
		has_priorities |= census_number(&all->node[i], "priority") > 0;
	}
	if (all->command->group)
		command_print_line("group %s:", all->command->group);
	width = committed > 9999999999 ? 16 : 10;       /* indexes have 16 digits after a restore */
	command_print_line("%-12s %-10s %10s %-12s %*s %*s %8s %*s%s", "NODE", "ROLE",
			   strcmp(round, "term") ? "BALLOT" : "TERM", "LEADER", width, "COMMITTED", width, "APPLIED",
			   "LAG", width, "SNAPSHOT", has_priorities ? PRIORITY_HEADING : "");
	for (size_t i = 0; i < all->nodes; i++)
		print_row(&all->node[i], round, committed, width, has_priorities);
	if (!all->nodes)
		command_print_line("no reply%s%s", all->why ? ": " : "", all->why ? all->why : "");
}

/* --- Both --- */

/* Returns true if all nodes have replied. */
static bool print_census(const struct census *all, bool table)
{
	if (table)
		print_table(all);
	else
		print_lines(all);
	for (size_t i = 0; i < all->nodes; i++)
		if (!all->node[i].status)
			return false;
	return all->nodes > 0;
}

static bool print_group(const struct command *c, const char *name, bool table, uint64_t deadline_ns)
{
	struct command *group = shards_open_command(c, name);
	struct census all;
	bool is_complete;

	census_init(&all, group);
	while (!census_ask(&all) && monotonic_ns() < deadline_ns)
		link_sleep_until(monotonic_ns() + SHARDS_PAUSE_NS);
	is_complete = print_census(&all, table);
	census_release(&all);
	shards_close_command(group);
	return is_complete;
}

/* Behind a shard router, prints each group in place of the census. */
static bool print_all(struct census *all, bool table, uint64_t deadline_ns)
{
	struct shards shards = { 0 };
	bool is_complete = true;

	/* Another server's refusal is reported as usual. */
	if (all->is_router && !shards_fetch(&shards, all->command)) {
		all->allows_router = false;
		census_ask(all);
	}
	if (!all->is_router)
		return print_census(all, table);
	shards_add_meta(&shards, all->command);
	for (size_t i = 0; i < shards.count; i++)
		if (shards_starts_group(&shards, i))
			is_complete &= print_group(all->command, shards.shard[i].group, table, deadline_ns);
	shards_release(&shards);
	return is_complete;
}

__attribute__((noreturn))
static void watch(struct census *all, bool table)
{
	/* Home, what is there drawn over, and the rest of the screen cleared. */
	static const char home[] = "\033[H", clear[] = "\033[2J", clear_rest[] = "\033[J";

	if (table)
		fputs(clear, stdout);
	for (;;) {
		uint64_t next_ns = monotonic_ns() + WATCH_NS;

		census_ask(all);
		fputs(table ? home : "", stdout);
		print_all(all, table, 0);
		fputs(table ? clear_rest : "", stdout);
		flush_output();
		link_sleep_until(next_ns);
	}
}

void command_status(struct command *c)
{
	bool table = !c->json && isatty(STDOUT_FILENO);
	struct census all;

	census_init(&all, c);
	all.alone = c->to;
	all.allows_router = !c->to && c->addresses;
	if (c->watch)
		watch(&all, table);
	census_ask_until(&all, monotonic_ns() + c->timeout_ns);
	if (!print_all(&all, table, monotonic_ns() + c->timeout_ns))
		finish(EXIT_SYSTEM);
	census_release(&all);
}
