/*
 * import: stores lines as `list --json` prints them, or operations.  Each log entry holds up to a thousand lines, and
 * several entries are in flight.
 *
 * Entries are applied in order, so a repeated key gets its last value.  If the import ends early, all lines up to the
 * one named in the error message are stored.  A condition is repeated in each entry.
 *
 * Once a shard router has refused a txn for its several owners, that txn and all later ones go through split.h.
 */
#include "lib/base/line.h"
#include "cmd/kv/keys/data.h"
#include "cmd/kv/command/source.h"
#include "cmd/kv/keys/pipeline.h"
#include "cmd/kv/keys/split.h"
#include "cmd/kv/lock/lease.h"
#include "lib/base/cli/value.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum {
	OPERATIONS_MOST = 1000,         /* per txn, including the condition */
	BYTES_MOST = 256 << 10,         /* per txn, whose reply repeats it; a longer value goes alone */
	SPARE_BYTES = 4 << 10,          /* so that a txn fits into netfault's default queue behind other lines */
};

#define TXN_FIELD "\"txn\":"
#define SPLIT "split an array of lines with jq -c '.[]'"

static const uint64_t SHOW_NS = UINT64_C(200) * 1000000;

struct import {
	struct command *command;
	struct pipeline *pipeline;
	const char *name;               /* of the input */
	struct request request;         /* the txn being built */
	size_t operations;              /* in that txn, including the condition */
	struct buf sent_txn;            /* its array of operations, while a ring may refuse it; else empty */
	uint64_t line;                  /* the number of the last line read */
	uint64_t last[PIPELINE_MAX];    /* the last line of each request in flight */
	uint64_t sent, heard;           /* counts of requests and of replies */
	uint64_t stored;                /* up to this line */
	uint64_t keyless;               /* the first line whose operation has no key; 0: none */
	bool forbidden;                 /* the client lacked a right */
	bool refused;                   /* a request was refused */
	bool warned;                    /* an ambiguous pair was reported */
	bool direct;                    /* no ring is in the way, so several requests may be in flight */
	bool has_stored;                /* a request has succeeded */
	bool splits;
	uint64_t *line_of;              /* the line of each operation of the txn */
	uint64_t shown_ns;              /* when progress was last shown; 0: no terminal */
};

/* --- Replies --- */

static void end_show(const struct import *im)
{
	if (im->shown_ns)
		fputs("\r\033[K", stderr);
}

static void show(struct import *im)
{
	if (!im->shown_ns || monotonic_ns() < im->shown_ns + SHOW_NS)
		return;
	im->shown_ns = monotonic_ns();
	fprintf(stderr, "\r\033[K%ju lines stored", (uintmax_t)im->stored);
}

/* Ends the import when the oldest request has no final reply.  why nullptr: there was no answer. */
[[noreturn]]
static void give_up(const struct import *im, const char *why)
{
	const char *refusal = why ? nullptr : pipeline_refusal(im->pipeline);

	end_show(im);
	if (im->stored)
		warn("%s: all %slines up to %ju are stored", im->name, im->refused ? "other " : "",
		     (uintmax_t)im->stored);
	if (refusal)
		die(EXIT_SYSTEM, "%s: no line from %ju on is stored: %s", im->name, (uintmax_t)im->stored + 1, refusal);
	warn("%s: the outcome is unknown for lines %ju to %ju", im->name, (uintmax_t)im->stored + 1,
	     (uintmax_t)im->last[(im->sent - 1) % PIPELINE_MAX]);
	if (why)
		die(EXIT_SYSTEM, "import stopped: %s", why);
	command_no_answer(im->command);
}

static struct wire_text sent_operations(const struct import *im)
{
	return (struct wire_text){ im->sent_txn.at, im->sent_txn.len };
}

static bool is_unroutable(const struct wire_line *reply)
{
	return client_is_error(reply, WIRE_ABORT) && wire_reason_of(reply) == REASON_UNROUTABLE;
}

/* Names the line for which the router has refused the last request. */
static void report_unroutable(struct import *im)
{
	static const char remedy[] = "correct it, or run 'kv --to GROUP import'";
	uint64_t line = im->line;

	if (im->sent_txn.len) {
		size_t position = split_find_unroutable(im->command, im->pipeline, sent_operations(im));

		if (position == SIZE_MAX) {
			warn("%s: one of these lines cannot be routed: %s", im->name, remedy);
			return;
		}
		if (position == 0 && im->command->condition) {
			warn("the condition of --if cannot be routed: %s", remedy);
			return;
		}
		line = im->line_of[position];
	}
	warn("%s:%ju: this line cannot be routed: %s", im->name, (uintmax_t)line, remedy);
}

/* Takes the reply to the oldest request, and reports a refusal. */
static void hear_one(struct import *im)
{
	const struct wire_line *answer = pipeline_receive(im->pipeline);
	uint64_t before = im->stored, last = im->last[im->heard++ % PIPELINE_MAX];
	char why[CLIENT_TEXT_BYTES] = "unexpected reply";
	uint64_t code;

	if (!answer)
		give_up(im, nullptr);
	if (split_is_needed(answer) && !im->direct && !im->command->condition) {
		im->splits = true;
		return;
	}
	/* Only the errors that the protocol calls definite prove that nothing was stored. */
	if (!data_is_stored(answer) && (!client_error(answer, &code, why) || command_exit(code) == EXIT_SYSTEM))
		give_up(im, why);
	im->stored = last;
	im->has_stored |= data_is_stored(answer);
	if (data_is_stored(answer))
		return;
	end_show(im);
	im->refused = true;
	im->forbidden |= client_is_error(answer, WIRE_FORBIDDEN);
	if (last == before + 1)
		warn("%s:%ju: not stored: %s", im->name, (uintmax_t)last, why);
	else
		warn("%s: none of lines %ju to %ju is stored: %s", im->name, (uintmax_t)before + 1, (uintmax_t)last,
		     why);
	if (split_is_needed(answer))
		warn("--if guards only the keys of its own group: omit it, or run 'kv --to GROUP import' for each group");
	else if (is_unroutable(answer) && !im->direct)
		report_unroutable(im);
	else if (im->keyless > before && im->keyless <= last)
		warn("%s:%ju: this operation has no key", im->name, (uintmax_t)im->keyless);
}

/* Takes a reply.  After a refusal, waits for the remaining replies and exits. */
static void hear(struct import *im)
{
	do
		hear_one(im);
	while (im->refused && !pipeline_empty(im->pipeline));
	if (im->refused && !im->has_stored)
		die_silently(im->forbidden ? EXIT_USAGE : EXIT_NO);
	if (im->refused)
		die(im->forbidden ? EXIT_USAGE : EXIT_NO, "%s: all other lines up to %ju are stored", im->name, (uintmax_t)im->stored);
	show(im);
}

/* --- Requests --- */

static void send(struct import *im, const char *type)
{
	struct request r = { .type = type, .members = im->request.members, .once = true, .is_final = split_is_needed };

	/* Through a ring a request may overtake an earlier one, because its session can leave out numbers. */
	if (!im->direct && im->sent)
		im->direct = client_is_direct(&im->command->client);
	while (pipeline_full(im->pipeline))
		hear(im);
	im->last[im->sent++ % PIPELINE_MAX] = im->line;
	pipeline_send(im->pipeline, r);
	im->request.members = (struct buf){};
	im->operations = 0;
	if (!im->direct)
		hear(im);
}

static void send_split(struct import *im)
{
	size_t dependent = split_find_dependent(sent_operations(im));
	struct split_result result = { .status = EXIT_NO };
	uintmax_t first;

	if (dependent == SIZE_MAX)
		result = split_run(im->command, im->pipeline, sent_operations(im));
	else
		snprintf(result.why, sizeof(result.why), "line %ju cannot be routed: only w, d, add, append and ttl with a key "
			 "can be split over several groups; run other operations with kv txn, or with kv --to GROUP import",
			 (uintmax_t)im->line_of[dependent]);
	first = im->line_of[result.done];
	im->has_stored |= result.done > 0;
	if (!result.status) {
		im->stored = im->line;
		show(im);
		return;
	}
	end_show(im);
	if (im->has_stored)
		warn("%s: all lines up to %ju are stored", im->name, first - 1);
	if (result.is_partial)
		die(result.status, "%s: lines %ju to %ju may be stored in part: %s", im->name, first, (uintmax_t)im->line, result.why);
	die(result.status, "%s: no line from %ju on is stored: %s", im->name, first, result.why);
}

static void send_txn(struct import *im)
{
	struct buf *members = &im->request.members;

	if (!im->operations)
		return;
	buf_putc(members, ']');
	if (!im->direct)
		buf_add(&im->sent_txn, members->at + strlen(TXN_FIELD), members->len - strlen(TXN_FIELD));
	if (im->command->operations)
		lease_put_guard(&im->request, im->command);
	if (!im->splits)
		send(im, "txn");
	if (im->splits)
		send_split(im);
	buf_release(&im->sent_txn);
	buf_release(members);
	im->operations = 0;
}

static void hear_all(struct import *im)
{
	while (!pipeline_empty(im->pipeline))
		hear(im);
}

/* --- Lines --- */

[[noreturn]]
static void refuse(struct import *im, const char *why)
{
	uint64_t wrong = im->line--;

	send_txn(im);
	hear_all(im);
	end_show(im);
	die(EXIT_DATA, "%s:%ju: not %s%s%s; %s", im->name, (uintmax_t)wrong,
	    im->command->operations ? "a txn operation" : "[KEY,VALUE]", why ? ": " : "", why ? why : "",
	    im->sent ? "all lines before it are stored" : "nothing is stored");
}

/* An input line.  An operation is in `all`, and a write also sets key and value.  A pair leaves `all` empty. */
struct operation { struct wire_text all, key, value; bool is_keyless; };

static void put(struct import *im, const struct operation *op)
{
	const char *condition = im->command->condition;
	struct buf *b = &im->request.members;

	if (!im->operations) {
		buf_puts(b, TXN_FIELD "[");
		buf_puts(b, condition ? condition : "");
		im->operations = condition != nullptr;
	}
	im->line_of[im->operations] = im->line;
	if (im->operations++)
		buf_putc(b, ',');
	if (op->all.len) {
		buf_add(b, op->all.p, op->all.len);
		return;
	}
	buf_puts(b, "[\"w\",");
	buf_add(b, op->key.p, op->key.len);
	buf_putc(b, ',');
	buf_add(b, op->value.p, op->value.len);
	buf_putc(b, ']');
}

static void add(struct import *im, const struct operation *op)
{
	size_t len = op->all.len + op->key.len + op->value.len;
	size_t bytes_most = im->splits ? SPLIT_BYTES : BYTES_MOST, operations_most = im->splits ? SPLIT_OPERATIONS : OPERATIONS_MOST;
	bool long_one = len > BYTES_MOST;

	if (long_one || im->request.members.len + len > bytes_most - SPARE_BYTES) {
		im->line--;
		send_txn(im);
		im->line++;
	}
	if (long_one && op->key.len && !im->command->condition) {
		request_json(&im->request, "key", op->key);
		request_json(&im->request, "value", op->value);
		send(im, "write");
		return;
	}
	put(im, op);
	if (im->operations == operations_most || im->request.members.len >= bytes_most)
		send_txn(im);
}

/* Checks only the shape of the line.  The node refuses an invalid operation. */
static bool is_operation(struct operation *op, struct wire_value line)
{
	struct wire_value word[4];
	size_t words = value_elements(line, word, 4);

	op->all = line.json;
	op->is_keyless = words < 2;
	if (words == 3 && wire_is(&word[0], "w")) {
		op->key = word[1].json;
		op->value = word[2].json;
	}
	return words && word[0].kind == WIRE_STRING;
}

static bool is_pair(struct operation *op, struct wire_value line)
{
	struct wire_value word[3];

	if (value_elements(line, word, 3) != 2)
		return false;
	op->key = word[0].json;
	op->value = word[1].json;
	return true;
}

static bool is_object(struct wire_value value)
{
	return value.kind && *value.json.p == '{';
}

/* For an object such as {"key":"a","value":1}, returns the jq filter that makes it a pair.  Otherwise returns nullptr. */
static const char *record_filter(struct wire_value value)
{
	struct wire_value field[4];

	if (!is_object(value))
		return nullptr;
	wire_body(WIRE_NAMES("key", "value", "Key", "Value"), value.json, field);
	if (field[0].kind && field[1].kind)
		return "[.key, .value]";
	return field[2].kind && field[3].kind ? "[.Key, .Value]" : nullptr;
}

/* Refuses a JSON value that is not a pair, with the jq command that converts it. */
[[noreturn]]
static void refuse_shape(struct import *im, struct wire_value line, const char *more)
{
	struct wire_value first = { .kind = WIRE_ABSENT };
	struct operation op;
	char why[160];

	if (is_operation(&op, line))
		refuse(im, "operations need --operations");
	value_elements(line, &first, 1);
	if (im->command->operations || (!is_object(line) && !is_object(first)))
		refuse(im, *line.json.p == '[' ? SPLIT : nullptr);
	if (record_filter(line))
		snprintf(why, sizeof(why), "convert the objects with jq -c '%s'", record_filter(line));
	else if (record_filter(first))
		snprintf(why, sizeof(why), "convert the objects with jq -c '.[] | %s'%s", record_filter(first), more);
	else if (is_object(line))
		refuse(im, "make each field a key with jq -c 'to_entries[] | [.key, .value]'");
	else
		refuse(im, "choose the field that is the key, as in jq -c '.[] | [.id, .]'");
	refuse(im, why);
}

/* True for two objects that start with the same field name, as the rows of a table do. */
static bool are_rows(const struct wire_value half[2])
{
	const char *colon = memchr(half[0].json.p, ':', half[0].json.len);
	size_t len = colon ? (size_t)(colon - half[0].json.p) : 0;

	return is_object(half[0]) && len && len < half[1].json.len &&
	       !memcmp(half[0].json.p, half[1].json.p, len + 1);
}

/* [["a",1],["b",2]] is either a key and its value, or two lines that `jq -s` has made into a file's only line. */
static void check_ambiguous(struct import *im, struct wire_value line)
{
	struct wire_value half[2];
	struct operation op;

	if (value_elements(line, half, 2) != 2)
		return;
	if (record_filter(half[0]) && record_filter(half[1]))
		refuse_shape(im, line, ", or store them as one key with --json-keys");
	if (im->warned || !(are_rows(half) || (is_pair(&op, half[0]) && is_pair(&op, half[1]))))
		return;
	end_show(im);
	warn("%s:%ju: reading this as one key and its value, not as two lines in one array; --json-keys turns this "
	     "warning off", im->name, (uintmax_t)im->line);
	im->warned = true;
}

static void take(struct import *im, const char *line, size_t len)
{
	struct operation op = {};
	struct wire_value value;
	struct json_scan why;

	im->line++;
	if (value_is_blank(line, len))
		return;
	value = value_read(line, len, &why);
	if (*line == '[' && value_is_blank(line + 1, len - 1))
		refuse(im, "join pretty-printed JSON with jq -c ., or " SPLIT);
	if (*line == '{' && value_is_blank(line + 1, len - 1))
		refuse(im, "join pretty-printed JSON with jq -c .");
	if (!value.kind && *line != '[' && memchr(line, '\t', len))
		refuse(im, "it has tab-separated fields; export keys with kv list --json");
	if (!value.kind)
		refuse(im, why.error);
	if (!(im->command->operations ? is_operation : is_pair)(&op, value))
		refuse_shape(im, value, "");
	if (op.is_keyless && !im->keyless)
		im->keyless = im->line;
	if (!im->command->operations && !im->command->json_keys && (*op.key.p == '[' || *op.key.p == '{'))
		check_ambiguous(im, value);
	add(im, &op);
}

static void check_condition(const char *text)
{
	struct json_scan why;
	struct wire_value condition = value_read(text, strlen(text), &why), kind;

	if (!value_elements(condition, &kind, 1) ||
	    (!wire_is(&kind, "is") && !wire_is(&kind, "missing") && !wire_is(&kind, "unchanged") && !wire_is(&kind, "absent")))
		die_usage("--if '%s': not a condition such as [\"is\",\"KEY\",\"VALUE\"]", text);
}

/* Before a read that may block, sends the lines read so far, as soon as no other request is in flight. */
static bool read_more(struct import *im, struct line_reader *lines, int fd)
{
	struct pollfd p = { .fd = fd, .events = POLLIN };

	while (im->operations + !pipeline_empty(im->pipeline) && !poll(&p, 1, 0)) {
		if (pipeline_empty(im->pipeline))
			send_txn(im);
		else
			hear(im);
	}
	if (line_read(lines, fd) < 0 && errno != EINTR)
		die(EXIT_SYSTEM, "cannot read '%s': %s", im->name, strerror(errno));
	return !lines->ended;
}

void command_import(struct command *c)
{
	const char *path = c->operands ? c->operand[0] : "-";
	int fd = source_open(c, path, c->operations ? "operations" : "[KEY,VALUE] lines");
	struct import im = { .command = c, .pipeline = pipeline_new(c), .name = source_name(path),
			     .shown_ns = isatty(STDERR_FILENO) };
	struct line_reader lines;
	enum line_status status;
	char *line;
	size_t len;

	if (c->condition)
		check_condition(c->condition);
	im.line_of = must_calloc(SPLIT_OPERATIONS + 1, sizeof(*im.line_of));
	line_init(&lines, WIRE_LINE_BYTES_MAX);
	lines.edited = true;
	do {
		while ((status = line_next(&lines, &line, &len)) == LINE_WHOLE)
			take(&im, line, len);
		if (status == LINE_TOO_LONG) {
			im.line++;
			refuse(&im, "it is longer than 16 MiB");
		}
	} while (read_more(&im, &lines, fd) || lines.start != lines.end);
	send_txn(&im);
	hear_all(&im);
	end_show(&im);
	line_release(&lines);
	free(im.line_of);
	pipeline_free(im.pipeline);
}
