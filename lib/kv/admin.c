/*
 * The commands that change who takes part: a node answers when it is done, so they take their time.
 */
#include "lib/base/err.h"
#include "lib/kv/data.h"
#include "lib/base/value.h"

#define SECOND_NS UINT64_C(1000000000)

/* A joiner catches up first: no reason to ask again soon. */
static const uint64_t PATIENCE_NS = 10 * SECOND_NS, NODE_PATIENCE_NS = SECOND_NS / 10;

/* `member` names the operand in the request. */
static enum exit_status ask(struct command *c, const char *type, const char *member, const char *expected)
{
	struct wire_line answer;
	struct buf b = { 0 };

	if (c->operands) {
		c->about = c->operand[0];
		buf_printf(&b, "\"%s\":", member);
		value_put(&b, c->about, false);
	}
	c->client.patience_ns = PATIENCE_NS;
	return data_ask(c, type, false, &b, expected, &answer);
}

/*
 * The leader waits for seconds for one that does not answer.  So the network is asked first, which knows its names; one that
 * is there may be down, and is not waited for here.
 */
static void need_node(struct command *c)
{
	const struct request status = { .type = "status" };
	uint64_t until_ns = monotonic_ns() + NODE_PATIENCE_NS, asked = client_post(&c->client, c->operand[0], &status, until_ns), id;
	struct wire_line answer;

	while (asked && client_hear(&c->client, &answer, until_ns) == 1)
		if (wire_u64(&answer.in_reply_to, &id) && id == asked) {
			command_need_node(c, &answer);
			return;
		}
}

enum exit_status command_join(struct command *c)
{
	need_node(c);
	return ask(c, "join", "node", "join_ok");
}

enum exit_status command_leave(struct command *c)
{
	return ask(c, "leave", "node", "leave_ok");
}

enum exit_status command_transfer(struct command *c)
{
	return ask(c, "transfer", "to", "transfer_ok");
}

enum exit_status command_snapshot(struct command *c)
{
	return ask(c, "snapshot", NULL, "snapshot_ok");
}
