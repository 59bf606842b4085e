/*
 * The commands that change who takes part: a node answers when it is done, so they take their time.
 */
#include "lib/client/exits.h"
#include "cmd/kv/command/command.h"

#include <string.h>

/* A joiner catches up first: no reason to ask again soon. */
static const uint64_t PATIENCE_NS = 10 * SECOND_NS, NODE_PATIENCE_NS = SECOND_NS / 10;

/* The leader knows only that the operand's node is silent. */
static void explain_exit(const struct command *c)
{
	json_t *exits = command_exits(c, false);
	struct buf cause = { 0 };

	for (size_t i = json_array_size(exits); i-- > 0;)
		if (strcmp(json_string_value(json_object_get(json_array_get(exits, i), "node")), c->about) != 0)
			json_array_remove(exits, i);
	exits_describe(&cause, exits);
	if (cause.len)
		warn("'%s' is down%.*s", c->about, (int)cause.len, cause.at);
	buf_release(&cause);
	json_decref(exits);
}

/* `member` names the operand in the request. */
static void ask(struct command *c, const char *type, const char *member)
{
	struct request r = { .type = type, .unicast = true, .marks_retries = !strcmp(type, "snapshot") };
	enum exit_status status;

	if (c->operands) {
		c->about = c->operand[0];
		request_string(&r, member, c->about);
	}
	c->client.patience_ns = PATIENCE_NS;
	status = command_expect(c, command_ask(c, &r), type);
	if (status && c->about)
		explain_exit(c);
	if (status)
		finish(status);
}

/*
 * The leader waits for seconds for one that does not answer.  So the network is asked first, which knows its names; one that
 * is there may be down, and is not waited for here.
 */
static void need_node(struct command *c)
{
	struct request status = { .type = "status", .to = c->operand[0] };
	const struct wire_line *answer = client_try(&c->client, &status, monotonic_ns() + NODE_PATIENCE_NS);

	if (answer)
		command_need_node(c, answer);
}

void command_join(struct command *c)
{
	need_node(c);
	c->client.probes = true;
	ask(c, "join", "node");
}

void command_leave(struct command *c)
{
	ask(c, "leave", "node");
}

void command_transfer(struct command *c)
{
	ask(c, "transfer", "to");
}

void command_snapshot(struct command *c)
{
	ask(c, "snapshot", NULL);
}
