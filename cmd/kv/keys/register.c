/*
 * The commands on registers.  A proposal may be sent again as often as it takes: what is chosen stays.  A change is sent
 * again only where the answer says that it did not happen: else nobody knows what became of it, and a second would meet what
 * the first has done.
 */
#include "cmd/kv/keys/data.h"

static const uint64_t PAUSE_NS = 100 * MS_NS;

void command_propose(struct command *c)
{
	struct request r = { .type = "propose", .unicast = true, .idempotent = true };

	c->about = c->operand[0];
	request_string(&r, "instance", c->about);
	data_put_value(&r, c, "value", c->operand[1]);
	data_print_member(c, command_call(c, &r), "value");
}

/* As command_call, but it retries only if the request was not sent, or after a reply that rules out a change. */
static const struct wire_line *call_at_most_once(struct command *c, struct request *r)
{
	uint64_t deadline_ns = monotonic_ns() + c->timeout_ns;
	const struct wire_line *answer;

	while (!(answer = client_try(&c->client, r, deadline_ns))) {
		bool may_have_run = r->last_id && !c->client.refused;

		if (may_have_run && c->client.why)
			die(EXIT_SYSTEM, "change '%s' may or may not have taken effect: %s", c->about, c->client.why);
		if (may_have_run || link_is_gone(&c->client.link) || monotonic_ns() + PAUSE_NS >= deadline_ns)
			command_no_answer(c);
		/* Another address may lead to a healthier node. */
		if (c->client.link.addresses > 1)
			link_close(&c->client.link);
		link_sleep_until(monotonic_ns() + PAUSE_NS);
	}
	buf_release(&r->members);
	return command_require(c, answer, r->type);
}

void command_change(struct command *c)
{
	struct request r = { .type = "change", .unicast = true };

	if (c->operands == 2)
		die_usage("change: TO is missing");
	c->about = c->operand[0];
	request_string(&r, "instance", c->about);
	if (c->operands == 3) {
		data_put_value(&r, c, "from", c->operand[1]);
		data_put_value(&r, c, "to", c->operand[2]);
	}
	/* Without the two it only asks. */
	data_print_member(c, c->operands == 1 ? command_call(c, &r) : call_at_most_once(c, &r), "value");
}
