/*
 * wait_for: until a key is there, has a value, or has changed since an index.
 *
 * A watch begins first, and then the nodes are asked whether it is so already: nothing that happens in between is missed, and nobody has
 * to ask again and again.
 */
#include "lib/base/err.h"
#include "lib/kv/data.h"
#include "lib/kv/follow.h"
#include "lib/base/value.h"

#include <stdio.h>
#include <stdlib.h>

enum what { IS_THERE, HAS_VALUE, HAS_CHANGED };

static enum what what_of(const struct command *c)
{
	return c->since ? HAS_CHANGED : c->operands > 1 ? HAS_VALUE : IS_THERE;
}

/* With a value given there is nothing to say; nor is there of a key that was deleted. */
static void print(const struct command *c, const struct wire_value *value)
{
	if (what_of(c) != HAS_VALUE && value->kind)
		data_print(c, value);
}

/* A read of the three kinds: `key` and `value` are JSON. */
static struct request question(const struct command *c, const struct wire_text key, struct wire_text value, struct buf *members)
{
	struct request r = { .type = what_of(c) == IS_THERE ? "read" : "txn" };

	if (what_of(c) == IS_THERE)
		buf_puts(members, "\"key\":");
	else
		buf_puts(members, what_of(c) == HAS_VALUE ? "\"txn\":[[\"is\"," : "\"txn\":[[\"unchanged\",");
	buf_add(members, key.p, key.len);
	if (value.len) {
		buf_putc(members, ',');
		buf_add(members, value.p, value.len);
		buf_puts(members, "]]");
	}
	r.members = (struct wire_text){ members->at, members->len };
	return r;
}

/* Is it so already?  Then what there is to say was said. */
static bool is_so(struct command *c, const struct request *r, uint64_t deadline_ns)
{
	struct wire_value field[3];
	struct wire_line answer;
	uint64_t code = 0;
	bool error;

	if (!client_ask(&c->client, r, deadline_ns, &answer))
		return false;
	wire_body(WIRE_NAMES("code", "value", "found"), answer.body, field);
	error = client_is(&answer, "error") && wire_u64(&field[0], &code);
	if (error && code != WIRE_NO_KEY && code != WIRE_PRECONDITION)
		finish(data_expect(c, &answer, r->type));
	if (error != (what_of(c) == HAS_CHANGED))
		return false;
	print(c, &field[error ? 2 : 1]);
	return true;
}

/* Does this change end it?  The watch has left out what is of another key or value. */
static bool ends(const struct command *c, const struct follow_event *event)
{
	return event->value.kind || what_of(c) == HAS_CHANGED;
}

__attribute__((noreturn))
static void die_too_late(const struct command *c, const struct follow *f)
{
	static const char *const not_so[] = {
		[IS_THERE] = "is not there", [HAS_VALUE] = "does not have this value", [HAS_CHANGED] = "has not changed",
	};

	if (!f->node[0])
		command_no_answer(c, c->client.why);
	die(EXIT_SYSTEM, "'%s' %s after %s", c->about, not_so[what_of(c)], c->timeout);
}

/* The change that ends it says what there is to say. */
static void await_change(const struct command *c, struct follow *f, uint64_t deadline_ns)
{
	struct follow_event event;

	do {
		if (!follow_next(f, &event, deadline_ns))
			die_too_late(c, f);
	} while (!ends(c, &event));
	print(c, &event.value);
}

static void put_value(struct buf *b, const struct command *c)
{
	uint64_t since;

	if (what_of(c) == HAS_VALUE)
		value_put(b, c->operand[1], !c->raw);
	if (what_of(c) != HAS_CHANGED)
		return;
	if (c->operands > 1)
		die_usage("wait-for takes V or --since, not both");
	if (!value_index(c->since, &since))
		die_usage("--since '%s': must be an index, as 'get --index' prints it", c->since);
	buf_u64(b, since);
}

enum exit_status command_wait_for(struct command *c)
{
	uint64_t deadline_ns = monotonic_ns() + c->timeout_ns, since;
	struct buf key = { 0 }, value = { 0 }, filter = { 0 }, members = { 0 };
	struct request r;
	struct follow f;

	data_put_key(&key, c, c->operand[0]);
	put_value(&value, c);
	buf_puts(&filter, "\"key\":");
	buf_add(&filter, key.at, key.len);
	if (what_of(c) == HAS_VALUE) {
		buf_puts(&filter, ",\"value\":");
		buf_add(&filter, value.at, value.len);
	}
	follow_init(&f, c, (struct wire_text){ filter.at, filter.len }, 0);
	if (!follow_begin(&f, deadline_ns))
		die_too_late(c, &f);
	if (f.old)
		die(EXIT_USAGE, "cannot wait for '%s': node '%s' is of release 0.1.0, which does not know this", c->about, f.node);
	follow_leave(&f);
	/* The watch starts at the cluster's next entry. */
	if (c->since && value_index(c->since, &since) && since >= f.index)
		die(EXIT_SYSTEM, "cannot wait for '%s': the cluster has not reached index %s", c->about, c->since);
	r = question(c, (struct wire_text){ key.at, key.len }, (struct wire_text){ value.at, value.len }, &members);
	if (!is_so(c, &r, deadline_ns))
		await_change(c, &f, deadline_ns);
	buf_release(&key);
	buf_release(&value);
	buf_release(&filter);
	buf_release(&members);
	return EXIT_DONE;
}
