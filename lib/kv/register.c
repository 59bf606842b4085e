/*
 * The commands on registers.  A proposal may be sent again as often as it takes: what is chosen stays.  A change is sent
 * again only where the answer says that it did not happen: else nobody knows what became of it, and a second would meet what
 * the first has done.
 */
#include "lib/kv/data.h"
#include "lib/kv/link.h"
#include "lib/base/value.h"

static const uint64_t PAUSE_NS = UINT64_C(100) * 1000000;

static void put_instance(struct buf *b, struct command *c)
{
	c->about = c->operand[0];
	buf_puts(b, "\"instance\":");
	value_put(b, c->about, false);
}

enum exit_status command_propose(struct command *c)
{
	struct wire_line answer;
	struct buf b = { 0 };
	enum exit_status status;

	put_instance(&b, c);
	data_put_value(&b, c, "value", c->operand[1]);
	status = data_ask(c, "propose", false, &b, "propose_ok", &answer);
	return status ? status : data_print_member(c, &answer, "value");
}

static void ask_once(struct command *c, const struct request *r, struct wire_line *answer)
{
	uint64_t deadline_ns = monotonic_ns() + c->timeout_ns;

	while (!client_try(&c->client, r, deadline_ns, answer)) {
		if (!c->client.refused || monotonic_ns() + PAUSE_NS >= deadline_ns)
			command_no_answer(c, c->client.why);
		link_sleep_until(monotonic_ns() + PAUSE_NS);
	}
}

enum exit_status command_change(struct command *c)
{
	struct request r = { .type = "change" };
	struct wire_line answer;
	struct buf b = { 0 };
	enum exit_status status;

	if (c->operands == 2)
		die_usage("change: TO is missing");
	put_instance(&b, c);
	if (c->operands == 3) {
		data_put_value(&b, c, "from", c->operand[1]);
		data_put_value(&b, c, "to", c->operand[2]);
	}
	r.members = (struct wire_text){ b.at, b.len };
	/* Without the two it only asks. */
	if (c->operands == 1)
		command_ask(c, &r, &answer);
	else
		ask_once(c, &r, &answer);
	buf_release(&b);
	status = command_expect(c, &answer, "change_ok");
	return status ? status : data_print_member(c, &answer, "value");
}
