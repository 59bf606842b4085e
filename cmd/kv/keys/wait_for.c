/*
 * wait_for: waits until a key exists, has a value, or has changed since an index.
 *
 * A watch starts first, and then a request tests whether the condition holds already.  So no change in between is
 * missed, and no polling is needed.
 */
#include "lib/base/err.h"
#include "cmd/kv/keys/data.h"
#include "cmd/kv/keys/watch_stream.h"
#include "lib/base/cli/value.h"

enum what { IS_THERE, HAS_VALUE, HAS_CHANGED };

static enum what what_of(const struct command *c)
{
	return c->since ? HAS_CHANGED : c->operands > 1 ? HAS_VALUE : IS_THERE;
}

/* Prints the value, unless the user supplied it or the key was deleted. */
static void print(const struct command *c, const struct wire_value *value)
{
	if (what_of(c) != HAS_VALUE && value->kind)
		data_print(c, value);
}

/* Returns the request that reads or tests the key. */
static struct request question(struct command *c, uint64_t since)
{
	struct request r = { .type = what_of(c) == IS_THERE ? "read" : "txn" };

	if (what_of(c) == IS_THERE) {
		data_put_key(request_field(&r, "key"), c, c->operand[0]);
		return r;
	}
	buf_puts(request_field(&r, "txn"), c->since ? "[[\"unchanged\"," : "[[\"is\",");
	data_put_key(&r.members, c, c->operand[0]);
	buf_putc(&r.members, ',');
	if (c->since)
		buf_u64(&r.members, since);
	else
		value_put(&r.members, c->operand[1], !c->raw);
	buf_puts(&r.members, "]]");
	return r;
}

/* True if the condition holds already.  Then the value has been printed. */
static bool is_so(struct command *c, uint64_t since, uint64_t deadline_ns)
{
	struct request r = question(c, since);
	const struct wire_line *answer = client_ask(&c->client, &r, deadline_ns);
	struct wire_value value;
	uint64_t code;
	bool error;

	buf_release(&r.members);
	if (!answer)
		return false;
	error = client_error(answer, &code, nullptr);
	if (error && code != WIRE_NO_KEY && code != WIRE_PRECONDITION)
		finish(command_expect(c, answer, r.type));
	if (error != (what_of(c) == HAS_CHANGED))
		return false;
	value = client_field(answer, error ? "found" : "value");
	print(c, &value);
	return true;
}

/* True if this change ends the wait.  The watch has already filtered out other keys and values. */
static bool ends(const struct command *c, const struct watch_event *event)
{
	return event->value.kind || what_of(c) == HAS_CHANGED;
}

[[noreturn]]
static void die_too_late(const struct command *c, const struct watch_stream *w)
{
	static const char *const awaited[] = {
		[IS_THERE] = "exist", [HAS_VALUE] = "have this value", [HAS_CHANGED] = "change",
	};

	if (!w->node[0])
		command_no_answer(c);
	die(EXIT_SYSTEM, "timed out after %s waiting for '%s' to %s", c->timeout, c->about, awaited[what_of(c)]);
}

/* Waits for the change that satisfies the condition, and prints its value. */
static void await_change(const struct command *c, struct watch_stream *w, uint64_t deadline_ns)
{
	struct watch_event event;

	do {
		if (!watch_stream_next(w, &event, deadline_ns))
			die_too_late(c, w);
	} while (!ends(c, &event));
	print(c, &event.value);
}

void command_wait_for(struct command *c)
{
	uint64_t deadline_ns = monotonic_ns() + c->timeout_ns, since = 0;
	struct watch_stream w;

	watch_stream_init(&w, c, 0);
	data_put_key(request_field(&w.filter, "key"), c, c->operand[0]);
	if (what_of(c) == HAS_VALUE)
		data_put_value(&w.filter, c, "value", c->operand[1]);
	if (c->since && c->operands > 1)
		die_usage("wait-for takes V or --since, not both");
	if (c->since && !value_index(c->since, &since))
		die_usage("--since '%s': must be an index, as printed by 'get --index'", c->since);
	if (!watch_stream_start(&w, deadline_ns))
		die_too_late(c, &w);
	watch_stream_suspend(&w);
	/* The watch starts at the cluster's next entry. */
	if (c->since && since >= w.index)
		die(EXIT_SYSTEM, "cannot wait for '%s': the cluster has not reached index %s", c->about, c->since);
	if (!is_so(c, since, deadline_ns))
		await_change(c, &w, deadline_ns);
	watch_stream_release(&w);
}
