/*
 * A made system for the tests of cmd/netfault/maelstrom: nodes n0 to n2 that share all that they store, without a process or a clock.  It is right but
 * for one flaw, which it is called by.
 */
#ifndef UNIT_MAELSTROM_RIG_H
#define UNIT_MAELSTROM_RIG_H

#include "cmd/netfault/maelstrom/inside.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#define SECOND UINT64_C(1000000000)

enum { NODES = 3, ELEMENTS_MAX = 10000 };

static const char *const names[NODES] = { "n0", "n1", "n2" };

struct system {
	const char *workload, *flaw;
	bool rests;
	int64_t element[ELEMENTS_MAX], sum, ids;
	size_t elements, requests;
};

/* One flaw of several, too. */
static bool is(const struct system *s, const char *flaw)
{
	return strstr(s->flaw, flaw);
}

static int64_t number(const struct wire_line *line, const char *member)
{
	struct wire_value value = maelstrom_field(line, member);
	int64_t number = 0;

	assert_true(wire_i64(&value, &number));
	return number;
}

/* --- What the nodes answer: members of a body --- */

static void echo(const struct system *s, const struct wire_line *line, struct buf *body)
{
	struct wire_value said = maelstrom_field(line, "echo");

	buf_puts(body, "\"type\":\"echo_ok\",\"echo\":");
	if (is(s, "says something else"))
		buf_puts(body, "\"hello\"");
	else
		buf_add(body, said.json.p, said.json.len);
}

static void generate(struct system *s, struct buf *body)
{
	buf_puts(body, "\"type\":\"generate_ok\"");
	s->ids += !is(s, "gives an id again") || s->ids < 7;
	buf_printf(body, is(s, "has large ids") ? ",\"id\":1234567890123456789%jd" : ",\"id\":{\"n\":%jd, \"a\":[1]}", (intmax_t)s->ids + 100);
}

static void add_element(struct system *s, int64_t element, const char *type, struct buf *body)
{
	if (element == 3 && is(s, "refuses 3 and has it"))
		buf_puts(body, "\"type\":\"error\",\"code\":14,\"text\":\"no\"");
	else
		buf_printf(body, "\"type\":\"%s_ok\"", type);
	s->element[s->elements++] = element;
}

static void add_delta(struct system *s, int64_t delta, struct buf *body)
{
	buf_puts(body, "\"type\":\"add_ok\"");
	s->sum += is(s, "adds twice") ? 2 * delta : delta;
}

static void read_set(const struct system *s, bool n1, const char *member, struct buf *body)
{
	const char *comma = "";

	buf_printf(body, "\"type\":\"read_ok\",\"%s\":[", member);
	for (size_t i = 0; i < s->elements; i++) {
		if (s->element[i] == 3 && n1 && is(s, "forgets 3 on n1"))
			continue;
		buf_printf(body, "%s%jd", comma, (intmax_t)s->element[i]);
		comma = ",";
		if (s->element[i] == 3 && is(s, "has what nobody added"))
			buf_puts(body, ",\"3\"");
	}
	buf_putc(body, ']');
}

static void read_counter(const struct system *s, bool n1, struct buf *body)
{
	int64_t more = !s->rests ? 0 : n1 && is(s, "has 3 less on n1 in the end") ? -3 : is(s, "leaves some open and has 1 less") ? -1 : 0;

	buf_printf(body, "\"type\":\"read_ok\",\"value\":%jd", (intmax_t)(s->sum + more));
}

/* Nothing: it does not answer. */
static void write_reply(struct system *s, const struct wire_line *line, const char *type, struct buf *body)
{
	bool broadcasts = !strcmp(s->workload, "broadcast"), sets = broadcasts || !strcmp(s->workload, "g-set");
	bool n1 = !memcmp(line->dest.p, "n1", 2), third = ++s->requests % 3 == 0 && !s->rests;

	if (is(s, "does not answer") || (third && is(s, "hears some requests only")) || (n1 && s->requests > 20 && is(s, "n1 dies")))
		return;
	if (is(s, "does not know it"))
		buf_puts(body, "\"type\":\"error\",\"code\":10,\"text\":\"what?\"");
	else if (!strcmp(type, "topology"))
		buf_puts(body, "\"type\":\"topology_ok\"");
	else if (!strcmp(type, "echo"))
		echo(s, line, body);
	else if (!strcmp(type, "generate"))
		generate(s, body);
	else if (!strcmp(type, "broadcast"))
		add_element(s, number(line, "message"), type, body);
	else if (!strcmp(type, "add") && sets)
		add_element(s, number(line, "element"), type, body);
	else if (!strcmp(type, "add"))
		add_delta(s, number(line, "delta"), body);
	else if (sets)
		read_set(s, n1, broadcasts ? "messages" : "value", body);
	else
		read_counter(s, n1, body);
	if (third && (is(s, "answers some requests only") || is(s, "leaves some open and has 1 less")))
		body->len = 0;
}

/* The line that the node answers with; none: it does not. */
static struct buf reply(struct system *s, const char *request, size_t len)
{
	struct buf body = {}, out = {};
	struct wire_line line;
	char type[32];

	assert_int_equal(wire_parse(&line, request, len), 0);
	snprintf(type, sizeof(type), "%.*s", (int)line.type.len, line.type.p);
	write_reply(s, &line, type, &body);
	if (body.len) {
		wire_begin(&out, line.dest.p, line.dest.len, line.src.p, line.src.len);
		buf_add(&out, body.at, body.len);
		buf_printf(&out, ",\"in_reply_to\":%.*s", (int)line.msg_id.json.len, line.msg_id.json.p);
		wire_end(&out);
	}
	buf_release(&body);
	return out;
}

static struct maelstrom *start_workload(const char *workload, uint64_t seed)
{
	struct maelstrom_options options = {};
	char text[128];

	snprintf(text, sizeof(text), "%s", workload);
	maelstrom_read(&options, &(struct opt_state){ .given = "--workload", .argument = text });
	options.node = names;
	options.nodes = NODES;
	options.seed = seed;
	return maelstrom_new(&options);
}

#endif
