/* command: see command.h */
#include "cmd/kv/command/command.h"
#include "lib/base/visible.h"
#include "lib/client/exits.h"

#include <errno.h>
#include <jansson.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

enum {
	ENVELOPE_BYTES = 1024,          /* more than all of a line but its members takes */
	LEAST_S = 5, BYTES_A_SECOND = 500000,   /* on machines that are busy */
};

void command_print_object(json_t *object)
{
	char *text = json_dumps(object, JSON_COMPACT | JSON_ENCODE_ANY);

	if (!text)
		die(EXIT_SYSTEM, "out of memory");
	visible_print(stdout, text, strlen(text));
	putchar('\n');
	free(text);
	json_decref(object);
}

void command_print_line(const char *fmt, ...)
{
	char line[8192], shown[6 * sizeof(line) + 1];
	va_list args;

	va_start(args, fmt);
	vsnprintf(line, sizeof(line), fmt, args);
	va_end(args);
	printf("%.*s\n", (int)visible_text(line, strlen(line), "", shown), shown);
}

json_t *command_exits(const struct command *c, bool all)
{
	return exits_query(c->address, c->addresses, c->timeout_ns, all);
}

void command_explain_silence(const struct command *c, const char *why, struct buf *text)
{
	json_t *exits;

	if (why && *why)
		buf_printf(text, ": %s", why);
	if (why && (!strcmp(why, strerror(ENOENT)) || !strcmp(why, strerror(ECONNREFUSED)))) {
		buf_puts(text, "; no server listens there: check the address, and the server's standard error");
		return;
	}
	exits = command_exits(c, true);
	exits_describe(text, exits);
	json_decref(exits);
}

void command_warn_silence(const struct command *c, const char *why, const char *consequence)
{
	struct buf cause = { 0 };

	command_explain_silence(c, why, &cause);
	warn("no reply from %s within %s%.*s%s", c->servers, c->timeout, (int)cause.len, cause.len ? cause.at : "", consequence);
	buf_release(&cause);
}

void command_put_invocation(struct buf *b, const char *servers)
{
	buf_puts(b, "kv");
	if (!*servers)
		return;
	buf_puts(b, " -s");
	buf_put_shell_word(b, servers);
}

void command_give_up(const struct command *c, const char *why, enum wire_reason reason)
{
	if (c->client.is_full)
		die(EXIT_SYSTEM, "%s was refused, and did not happen: %s", c->name, c->client.answered);
	if (wire_reason_is_full(reason))
		die(EXIT_SYSTEM, "%s did not succeed within %s: %s", c->name, c->timeout, why);
	if (!c->addresses)
		die(EXIT_SYSTEM, "no reply from 'stdin'%s%s", why ? ": " : "", why ? why : "");
	(void)flush_answers();
	command_warn_silence(c, why, "");
	die_silently(EXIT_SYSTEM);
}

void command_no_answer(const struct command *c)
{
	command_give_up(c, c->client.why, client_why_reason(&c->client));
}

static void extend_default_timeout(struct command *c, uint64_t seconds)
{
	uint64_t ns = seconds * UINT64_C(1000000000);

	if (!c->patient || ns <= c->timeout_ns)
		return;
	c->timeout_ns = ns;
	duration_write(c->own_timeout, ns);
	c->timeout = c->own_timeout;
}

void command_give_time(struct command *c, size_t request_bytes)
{
	extend_default_timeout(c, LEAST_S + request_bytes / BYTES_A_SECOND);
}

void command_allow_start(struct command *c, enum wire_reason reason)
{
	if (reason == REASON_STARTING)
		extend_default_timeout(c, LEAST_S + WIRE_STARTING_S);
}

const struct wire_line *command_ask(struct command *c, struct request *r)
{
	const struct wire_line *answer;

	if (r->members.len > WIRE_LINE_BYTES_MAX - ENVELOPE_BYTES)
		die(EXIT_USAGE, "the request is longer than %d MiB", WIRE_LINE_BYTES_MAX >> 20);
	command_give_time(c, r->members.len);
	answer = client_ask(&c->client, r, monotonic_ns() + c->timeout_ns);
	buf_release(&r->members);
	if (!answer)
		command_no_answer(c);
	return answer;
}

const struct wire_line *command_call(struct command *c, struct request *r)
{
	return command_require(c, command_ask(c, r), r->type);
}

void command_strange(const struct command *c, const struct wire_line *answer)
{
	die(EXIT_SYSTEM, "%s: unexpected reply '%.*s' from %.*s", c->name, (int)answer->type.len, answer->type.p,
	    (int)answer->src.len, answer->src.p);
}

enum exit_status command_exit(uint64_t code)
{
	switch (code) {
	case WIRE_ABORT:
	case WIRE_NO_KEY:
	case WIRE_KEY_EXISTS:
	case WIRE_PRECONDITION:
	case WIRE_TXN_CONFLICT:
		return EXIT_NO;
	case WIRE_NO_NODE:
	case WIRE_NOT_SUPPORTED:
	case WIRE_MALFORMED:
	case WIRE_FORBIDDEN:
		return EXIT_USAGE;
	default:
		return EXIT_SYSTEM;
	}
}

uint64_t command_code(const struct command *c, const struct wire_line *answer, char text[static CLIENT_TEXT_BYTES])
{
	uint64_t code;

	if (!client_error(answer, &code, text))
		command_strange(c, answer);
	if (code == WIRE_NOT_SUPPORTED && wire_reason_of(answer) == REASON_UNROUTABLE)
		snprintf(text + strlen(text), CLIENT_TEXT_BYTES - strlen(text), "; run 'kv --to GROUP %s%s%s'", c->name,
			 c->sessions ? " --sessions" : "", c->operands ? " ..." : "");
	return code;
}

void command_need_node(const struct command *c, const struct wire_line *answer)
{
	char text[CLIENT_TEXT_BYTES];

	if (client_is(answer, "error") && command_code(c, answer, text) == WIRE_NO_NODE)
		die(EXIT_USAGE, "cannot %s: %s%s", c->name, text,
		    strcmp(c->name, "join") ? "" : "; 'kv help join' shows how to start a new node");
}

enum exit_status command_expect(const struct command *c, const struct wire_line *answer, const char *type)
{
	char text[CLIENT_TEXT_BYTES];
	uint64_t code;

	if (client_is_ok(answer, type))
		return EXIT_DONE;
	code = command_code(c, answer, text);
	if (code == WIRE_CRASH)
		warn("%s%s%s%s may or may not have taken effect: %s", c->name, c->about ? " '" : "",
		     c->about ? c->about : "", c->about ? "'" : "", text);
	else if (c->about)
		warn("cannot %s '%s': %s", c->name, c->about, text);
	else
		warn("cannot %s: %s", c->name, text);
	return command_exit(code);
}

const struct wire_line *command_require(const struct command *c, const struct wire_line *answer, const char *type)
{
	enum exit_status status = command_expect(c, answer, type);

	if (status)
		finish(status);
	return answer;
}
