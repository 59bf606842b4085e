/*
 * wait: until there is a leader, or until a node has applied what was committed when the wait began, and can vote.
 */
#include "lib/base/err.h"
#include "cmd/kv/admin/census.h"

#include <string.h>

static const uint64_t PAUSE_NS = 20 * UINT64_C(1000000);

/* False once the deadline is there. */
static bool pause_before(uint64_t deadline_ns)
{
	uint64_t now = monotonic_ns();

	if (now >= deadline_ns)
		return false;
	link_sleep_until(now + PAUSE_NS < deadline_ns ? now + PAUSE_NS : deadline_ns);
	return true;
}

__attribute__((noreturn))
static void die_without_leader(const struct command *c)
{
	struct buf cause = { 0 };

	command_explain_silence(c, NULL, &cause);
	buf_putc(&cause, '\0');
	die(EXIT_SYSTEM, "no leader within %s%s", c->timeout, cause.at);
}

/* --- A leader --- */

/*
 * A node may name one that died a moment ago: so a read has to go through, which needs a leader that a majority
 * hears; whether the key is there does not matter.  A machine that has no reads leaves the word of the node.
 */
static void wait_for_leader(struct command *c)
{
	struct request read = { .type = "read" }, status = { .type = "status" };
	uint64_t deadline_ns = monotonic_ns() + c->timeout_ns;
	const struct wire_line *answer;

	request_string(&read, "key", "");
	request_flag(&read, "probe", true);
	answer = command_ask(c, &read);
	command_need_node(c, answer);
	if (!client_is_error(answer, WIRE_NOT_SUPPORTED))
		return;
	do {
		answer = client_ask(&c->client, &status, deadline_ns);
		if (!answer)
			command_no_answer(c);
		if (client_is(answer, "status_ok") && client_field(answer, "leader").kind == WIRE_STRING)
			return;
		link_close(&c->client.link);    /* this node may not be a member, and a new connection may lead to another */
	} while (pause_before(deadline_ns));
	die_without_leader(c);
}

/* --- Caught up --- */

static bool awaits_commit(const struct census_node *n)
{
	return json_is_true(json_object_get(n->status, "awaits_commit"));
}

/* Finds the commit index.  Returns false unless a leader has replied that has committed the entries of its predecessors. */
static bool committed(const struct census *all, json_int_t *index)
{
	bool led = false;

	*index = 0;
	for (size_t i = 0; i < all->nodes; i++) {
		led = led || (census_leads(&all->node[i]) && !awaits_commit(&all->node[i]));
		if (census_number(&all->node[i], "commit_index") > *index)
			*index = census_number(&all->node[i], "commit_index");
	}
	return led;
}

static bool awaits_vote(const struct census_node *n)
{
	return json_is_true(json_object_get(n->status, "awaits_vote"));
}

static bool is_rejoining(const struct census_node *n)
{
	return json_is_true(json_object_get(n->status, "rejoining"));
}

static bool is_outsider(const struct census *all, const char *name)
{
	const json_t *outsider;
	size_t at;

	for (size_t i = 0; i < all->nodes; i++)
		json_array_foreach(json_object_get(all->node[i].status, "outsiders"), at, outsider)
			if (json_is_string(outsider) && !strcmp(json_string_value(outsider), name))
				return true;
	return false;
}

/* A non-member counts if --to names it, or if an address leads to it and it was started as a member. */
static bool is_awaited(const struct census *all, const struct census_node *n)
{
	const char *to = all->command->to;

	return census_is_member(all, n->name) || (to && !strcmp(to, n->name)) || (n->is_addressed && is_outsider(all, n->name));
}

/* Returns the first node that has not applied up to the index, still waits to become a voter or is rejoining, or NULL. */
static const struct census_node *behind(const struct census *all, json_int_t index, const char *name)
{
	for (size_t i = 0; i < all->nodes; i++) {
		const struct census_node *n = &all->node[i];

		if (name ? strcmp(n->name, name) != 0 : !is_awaited(all, n))
			continue;
		if (!n->status || census_number(n, "last_applied") < index || awaits_vote(n) || is_rejoining(n))
			return n;
	}
	return NULL;
}

__attribute__((noreturn))
static void refuse_outsider(const struct command *c, const char *name)
{
	struct buf join = { 0 };

	command_put_invocation(&join, c->has_server_option && c->addresses ? c->servers : "");
	buf_puts(&join, " join");
	buf_put_shell_operands(&join, &name, 1);
	die(EXIT_SYSTEM, "'%s' is not a member of the cluster: to add it, run `%.*s`", name, (int)join.len, join.at);
}

__attribute__((noreturn))
static void give_up(const struct census *all, const struct census_node *n, json_int_t index)
{
	const struct command *c = all->command;
	struct buf cause = { 0 };

	if (is_outsider(all, n->name) || (n->status && !census_is_member(all, n->name)))
		refuse_outsider(c, n->name);
	if (!n->status) {
		command_explain_silence(c, NULL, &cause);
		buf_putc(&cause, '\0');
		die(EXIT_SYSTEM, "no reply from '%s' within %s%s", n->name, c->timeout, cause.at);
	}
	if (census_number(n, "last_applied") < index)
		die(EXIT_SYSTEM, "'%s' has applied only %jd of %jd entries after %s", n->name,
		    (intmax_t)census_number(n, "last_applied"), (intmax_t)index, c->timeout);
	if (!awaits_vote(n))
		die(EXIT_SYSTEM, "'%s' has caught up, but has not completed its rejoin after %s", n->name, c->timeout);
	die(EXIT_SYSTEM, "'%s' has caught up, but cannot vote after %s: a quorum of the other voters must admit it",
	    n->name, c->timeout);
}

__attribute__((noreturn))
static void die_without_commit_index(const struct census *all)
{
	for (size_t i = 0; i < all->nodes; i++)
		if (awaits_commit(&all->node[i]))
			die(EXIT_SYSTEM, "leader '%s' has not committed its log after %s", all->node[i].name, all->command->timeout);
	die_without_leader(all->command);
}

static void wait_caught_up(struct command *c, const char *name)
{
	uint64_t deadline_ns = monotonic_ns() + c->timeout_ns;
	const struct census_node *last;
	json_int_t index;
	struct census all;

	census_init(&all, c);
	all.also = name;
	all.detects_group = true;
	for (;;) {
		census_ask_until(&all, deadline_ns);
		if (committed(&all, &index))
			break;
		if (!pause_before(deadline_ns))
			die_without_commit_index(&all);
	}
	while ((last = behind(&all, index, name))) {
		if (!pause_before(deadline_ns) || monotonic_ns() >= deadline_ns)
			give_up(&all, last, index);
		census_ask_until(&all, deadline_ns);
	}
	census_release(&all);
}

void command_wait(struct command *c)
{
	const char *what = c->operand[0];

	if (!strcmp(what, "leader") && c->operands == 1)
		wait_for_leader(c);
	else if (!strcmp(what, "caught-up") && (c->operands == 1 || client_names_node(c->operand[1])))
		wait_caught_up(c, c->operands == 1 ? NULL : c->operand[1]);
	else
		die_usage("wait '%s': expected 'leader' or 'caught-up [NODE]'", what);
}
