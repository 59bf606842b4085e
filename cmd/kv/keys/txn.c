/*
 * Transactions, and the commands of a machine.
 */
#include "lib/base/err.h"
#include "cmd/kv/keys/data.h"
#include "cmd/kv/lock/lease.h"
#include "cmd/kv/command/source.h"
#include "lib/base/cli/value.h"

#include <stdio.h>
#include <string.h>

/* Is the array a list of operations as a whole, `[["r","x",null],...]`?  Else it is one operation. */
static bool is_list(const struct wire_value *value)
{
	struct wire_value first;

	return !value_elements(*value, &first, 1) || (first.kind == WIRE_OTHER && *first.json.p == '[');
}

/* Appends the operations of the text, an operation or a list of them; false if it is neither, `why` where it is no JSON. */
static bool put_operations(struct buf *b, const char *text, size_t len, struct json_scan *why)
{
	struct wire_value value = value_read(text, len, why), operation;
	struct wire_walk walk;

	if (value.kind != WIRE_OTHER || *value.json.p != '[')
		return false;
	if (!is_list(&value)) {
		buf_puts(b, b->len ? "," : "");
		buf_add(b, value.json.p, value.json.len);
		return true;
	}
	if (!wire_walk_init(&walk, value.json))
		return false;
	while (wire_walk_next(&walk, &operation)) {
		buf_puts(b, b->len ? "," : "");
		buf_add(b, operation.json.p, operation.json.len);
	}
	return true;
}

__attribute__((noreturn))
static void refuse_stdin(const struct buf *text, size_t at, const char *why)
{
	size_t line = 1;

	for (size_t i = 0; i < at && i < text->len; i++)
		line += text->at[i] == '\n';
	die(EXIT_DATA, "<stdin>:%zu: not a JSON array%s%s", line, why ? ": " : "", why ? why : "");
}

/* A list of operations, over lines as it likes, or one operation a line. */
static void put_stdin(struct buf *b, const struct command *c)
{
	struct text_decoder decoder = { 0 };
	struct buf text = { 0 };
	struct json_scan all, one;

	source_read_text(&text, source_open(c, "-", "operations"), "-", &decoder);
	if (put_operations(b, text.at, text.len, &all)) {
		buf_release(&text);
		return;
	}
	for (const char *p = text.at, *end = p + text.len, *newline; p < end; p = newline + 1) {
		newline = memchr(p, '\n', (size_t)(end - p));
		if (!newline)
			newline = end;
		if (value_is_blank(p, (size_t)(newline - p)) || put_operations(b, p, (size_t)(newline - p), &one))
			continue;
		/* Not even the first is one: a list over several lines, wrong further on. */
		if (!b->len && one.error)
			refuse_stdin(&text, all.at, all.error);
		refuse_stdin(&text, (size_t)(p - text.at), one.error);
	}
	buf_release(&text);
}

/* True if the operations change nothing, and one of them is a `get` or an `absent`. */
static bool is_read_of_version_4(struct wire_text operations)
{
	struct wire_value operation, name;
	struct wire_walk walk;
	bool found = false;

	if (!wire_walk_init(&walk, operations))
		return false;
	while (wire_walk_next(&walk, &operation)) {
		if (!value_elements(operation, &name, 1))
			return false;
		if (wire_is(&name, "get") || wire_is(&name, "absent"))
			found = true;
		else if (!wire_is(&name, "r") && !wire_is(&name, "is") && !wire_is(&name, "missing") &&
			 !wire_is(&name, "unchanged"))
			return false;
	}
	return found;
}

void command_txn(struct command *c)
{
	struct request r = { .type = "txn" };
	struct buf operations = { 0 };
	struct wire_value operation;
	struct wire_walk walk;
	struct json_scan why;
	size_t start;

	for (size_t i = 0; i < c->operands; i++)
		if (!put_operations(&operations, c->operand[i], strlen(c->operand[i]), &why))
			die_usage("'%s': not a JSON array", c->operand[i]);
	if (!c->operands && !c->addresses)
		die_usage("txn: '--server -' uses standard input, so pass the operations as operands");
	if (!c->operands)
		put_stdin(&operations, c);
	start = request_field(&r, "txn")->len;
	buf_putc(&r.members, '[');
	buf_add(&r.members, operations.at, operations.len);
	buf_putc(&r.members, ']');
	/* With a session, the read would be logged: it would need the mark of version 4, and return stale times. */
	r.once = !is_read_of_version_4((struct wire_text){ r.members.at + start, r.members.len - start });
	buf_release(&operations);
	lease_put_guard(&r, c);
	walk = data_array(c, command_call(c, &r), "txn");
	while (wire_walk_next(&walk, &operation)) {
		value_print(&operation, true, true);
		putchar('\n');
	}
}

void command_apply(struct command *c)
{
	struct request r = { .type = "apply", .once = true };

	if (c->operands != !c->from)
		die_usage("apply takes COMMAND, or --from FILE");
	if (c->from)
		data_put_file(request_field(&r, "command"), c);
	else
		data_put_value(&r, c, "command", c->operand[0]);
	data_print_member(c, command_call(c, &r), "result");
}
