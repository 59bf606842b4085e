/*
 * net: what is asked of the network itself: faults, what is in force, and which nodes are elsewhere.
 *
 * A fault is ordered once: where no answer comes nobody knows whether it began, and a second crash would be
 * another one.  So only the connection is tried again, as long as nothing was sent.
 */
#include "lib/base/err.h"
#include "lib/kv/command.h"
#include "lib/base/value.h"
#include "lib/base/address.h"
#include "lib/format/plan/plan.h"

#include <stdio.h>
#include <string.h>

static const uint64_t PAUSE_NS = UINT64_C(20) * 1000000;

/* As command_expect, with the network's meaning of the error codes. */
static enum exit_status expect(const struct command *c, const struct wire_line *answer, const char *request)
{
	char text[COMMAND_TEXT_BYTES];
	uint64_t code;

	snprintf(text, sizeof(text), "%s_ok", request);
	if (client_is(answer, text))
		return EXIT_DONE;
	code = command_code(c, answer, text);
	warn("cannot %s: %s", c->operand[0], text);
	if (code == WIRE_MALFORMED || code == WIRE_NOT_SUPPORTED)
		return EXIT_USAGE;
	return code == WIRE_ABORT || code == WIRE_PRECONDITION ? EXIT_NO : EXIT_SYSTEM;
}

/* --- Questions, which may be asked again --- */

/* The members of the answer that are named; they have to be arrays. */
static enum exit_status ask(struct command *c, const char *type, const char *const *names, struct wire_walk *array)
{
	const struct request r = { .type = type };
	struct wire_value field[2];
	struct wire_line answer;
	enum exit_status status;

	command_ask(c, &r, &answer);
	status = expect(c, &answer, type);
	if (status)
		return status;
	wire_fields(names, answer.body, field);
	for (size_t i = 0; names[i]; i++)
		if (field[i].kind != WIRE_OTHER || !wire_walk_init(&array[i], field[i].json))
			command_strange(c, &answer);
	return EXIT_DONE;
}

/* In the format of a plan, each without its time. */
static enum exit_status links(struct command *c)
{
	static const char *const names[] = { "faults", NULL };
	struct wire_walk faults;
	struct wire_value fault;
	enum exit_status status = ask(c, "links", names, &faults);

	while (!status && wire_walk_next(&faults, &fault)) {
		value_print(&fault, true, true);
		putchar('\n');
	}
	return status;
}

static bool is_in(struct wire_walk names, const char *name)
{
	struct wire_value other;

	while (wire_walk_next(&names, &other))
		if (wire_is(&other, name))
			return true;
	return false;
}

static enum exit_status nodes(struct command *c)
{
	static const char *const names[] = { "nodes", "down", NULL };
	struct wire_walk list[2];
	struct wire_value element;
	char name[WIRE_NAME_BYTES_MAX + 1];
	enum exit_status status = ask(c, "nodes", names, list);

	while (!status && wire_walk_next(&list[0], &element)) {
		if (!wire_string(&element, name, WIRE_NAME_BYTES_MAX))
			continue;
		value_print(&element, false, true);
		puts(is_in(list[1], name) ? "\tdown" : "");
	}
	return status;
}

/* --- Nodes elsewhere: to say it twice does no harm --- */

static enum exit_status tell(struct command *c, const char *type, const char *node, const char *address, bool group)
{
	struct request r = { .type = type };
	struct wire_line answer;
	struct buf b = { 0 };

	buf_puts(&b, "\"node\":");
	wire_put_string(&b, node, strlen(node));
	if (address) {
		buf_puts(&b, ",\"address\":");
		wire_put_string(&b, address, strlen(address));
	}
	if (group)
		buf_puts(&b, ",\"group\":true");
	r.members = (struct wire_text){ .p = b.at, .len = b.len };
	command_ask(c, &r, &answer);
	buf_release(&b);
	return expect(c, &answer, type);
}

/* A node at one address, or a group at the first that answers of several. */
static enum exit_status peer(struct command *c)
{
	char *text = c->operand[1], *equals = c->operands == 2 ? strchr(text, '=') : NULL;
	bool group = !strcmp(c->operand[0], "group");
	struct address address;
	const char *why;

	if (!equals)
		die_usage(group ? "net group takes NAME=ADDR[,ADDR...]" : "net peer takes NODE=ADDR");
	*equals = '\0';
	why = wire_name_wrong(text);
	if (!why && group)
		why = address_list_wrong(equals + 1);
	if (why || (!group && address_parse(&address, equals + 1, &why)))
		die_usage("net %s '%s=%s': %s", c->operand[0], text, equals + 1, why);
	return tell(c, "peer", text, equals + 1, group);
}

static enum exit_status forget(struct command *c)
{
	const char *why;

	if (c->operands != 2)
		die_usage("net forget takes NODE");
	why = wire_name_wrong(c->operand[1]);
	if (why)
		die_usage("net forget '%s': %s", c->operand[1], why);
	return tell(c, "forget", c->operand[1], NULL, false);
}

/* --- Orders --- */

/* Connected, or the end. */
static void connect_until(struct command *c, uint64_t deadline_ns)
{
	while (client_open(&c->client, deadline_ns)) {
		if (!c->addresses || monotonic_ns() + PAUSE_NS >= deadline_ns)
			command_no_answer(c, c->client.why);
		link_sleep_until(monotonic_ns() + PAUSE_NS);
	}
}

/* `{"type":"crash","node":"n1"}` in two: the msg_id comes between them. */
static struct request split(struct buf *text)
{
	static const char before[] = "{\"type\":\"";
	struct request r = { .type = text->at + strlen(before) };
	char *end = memchr(r.type, '"', text->len - strlen(before));

	*end++ = '\0';
	end += *end == ',';
	r.members = (struct wire_text){ .p = end, .len = (size_t)(text->at + text->len - end) - 1 };
	return r;
}

static enum exit_status order(struct command *c)
{
	uint64_t deadline_ns = monotonic_ns() + c->timeout_ns;
	enum exit_status status;
	struct fault_order o;
	struct plan_error error;
	struct request r;
	struct wire_line answer;
	struct buf text = { 0 };

	if (plan_words(&o, (int)c->operands, c->operand, &error))
		die_usage("%s", error.why);
	plan_print(&text, &o, false);
	r = split(&text);
	connect_until(c, deadline_ns);
	if (!client_try(&c->client, &r, deadline_ns, &answer))
		command_no_answer(c, c->client.why);
	status = expect(c, &answer, r.type);
	buf_release(&text);
	fault_order_release(&o);
	return status;
}

enum exit_status command_net(struct command *c)
{
	static const struct { const char *word; enum exit_status (*ask)(struct command *); bool operands; } others[] = {
		{ "links", links, false }, { "nodes", nodes, false }, { "peer", peer, true }, { "group", peer, true },
		{ "forget", forget, true },
	};

	if (c->to)
		die_usage("--to is not for net");
	c->client.to = "net";
	for (size_t i = 0; i < sizeof(others) / sizeof(*others); i++) {
		if (strcmp(c->operand[0], others[i].word) != 0)
			continue;
		if (c->operands > 1 && !others[i].operands)
			die_usage("net %s takes no operands", c->operand[0]);
		return others[i].ask(c);
	}
	return order(c);
}
