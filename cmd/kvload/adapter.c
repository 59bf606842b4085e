/*
 * adapter: performs the clients' operations through a user's program (--exec).  kvload(1) has the contract.
 *
 * Invariant: only an explicit reply makes a change `ok` or `fail`.  Each process has its own pipes, and is killed when
 * its operation times out, so a late reply never reaches another operation.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/base/os/pidfd.h"
#include "lib/base/os/shell.h"
#include "lib/core/kit/digits.h"
#include "cmd/kvload/inside.h"
#include "cmd/kvload/positions.h"
#include "lib/base/os/script.h"
#include "lib/format/phrases.h"

#include <ctype.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

enum { REPLY_BYTES_MAX = 8 << 20, QUOTED_BYTES = 80 };

int adapter_stop(struct client *c, bool exited)
{
	struct spawned child = c->adapter;

	if (!child.pid)
		return 0;
	c->adapter.pid = 0;
	if (!exited && kill(-child.pid, SIGKILL))
		kill(child.pid, SIGKILL);
	close(child.out);
	if (child.in >= 0)
		close(child.in);
	return spawn_wait(child.pid);
}

/* Precedes an early exit. The history stays valid: an invocation without a completion has an unknown outcome. */
static void stop_all(struct load *l)
{
	for (struct client *c = l->client; c < l->finder; c++)
		adapter_stop(c, false);
}

[[noreturn]] static void reject(struct load *l, const struct client *c, const char *why)
{
	const char *hint = c->reply.len || l->options->stay ? "" : "; an adapter that reads stdin needs --stay";

	stop_all(l);
	buf_excerpt(&l->out, c->reply.at, strnlen(c->reply.at, c->reply.len), QUOTED_BYTES);
	buf_puts(&l->out, "' for");
	workload_put_words(l->workload, &c->op, &l->out);
	die(EXIT_DATA, "adapter '%s' printed '%.*s: %s%s", l->options->exec, (int)l->out.len, l->out.at, why, hint);
}

void adapter_ask(struct load *l, struct client *c)
{
	const struct load_options *o = l->options;
	char number[48], **word = o->argv + o->argc;
	struct spawn s = { .argv = o->argv, .more = (char *[]){ number, nullptr }, .in = o->stay ? SPAWN_PIPE : SPAWN_NULL,
			   .out = SPAWN_PIPE, .own_group = true, .death_signal = SIGKILL };

	snprintf(number, sizeof(number), "FAULTLINE_CLIENT=%ju", (uintmax_t)client_number(l, c));
	workload_put_words(l->workload, &c->op, &l->out);
	buf_putc(&l->out, '\0');
	for (char *rest = l->out.at + 1; !o->stay && (*word = strsep(&rest, " "));)
		word++;
	if (!c->adapter.pid && (errno = spawn_start(&s, &c->adapter)))
		die(errno == ENOENT || errno == EACCES ? EXIT_USAGE : EXIT_SYSTEM, "cannot run adapter '%s': %s",
		    *o->argv, script_strerror(*o->argv, nullptr, errno));
	/* If the write fails, the operation ends with the adapter's exit or with the timeout. */
	if (o->stay)
		dprintf(c->adapter.in, "%s\n", l->out.at + 1);
	l->out.len = c->reply.len = 0;
	l->enqueues += c->op.kind == WORKLOAD_ENQUEUE;
	c->exiting = false;
	client_move(l, c, CLIENT_ASKING);
}

/* Counts the steps of a transaction that read, or else those that append. */
static uint32_t count_steps(const struct op *op, bool reads)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < op->micros; i++)
		count += (op->micro[i].does == MICRO_READS) == reads;
	return count;
}

static bool only_reads(const struct op *op)
{
	return op->kind == WORKLOAD_READ || op->kind == WORKLOAD_POLL || (op->kind == WORKLOAD_APPEND && !count_steps(op, false));
}

static bool returns_value(const struct op *op)
{
	return op->kind == WORKLOAD_READ || op->kind == WORKLOAD_DEQUEUE;
}

static bool can_mismatch(const struct op *op)
{
	return op->kind == WORKLOAD_CAS || op->kind == WORKLOAD_LOCK;
}

static bool acquires(const struct op *op)
{
	return op->kind == WORKLOAD_LOCK && !workload_is_unlock(op);
}

static void count_success(struct load *l, const struct op *op)
{
	if (only_reads(op) || op->kind == WORKLOAD_DEQUEUE || op->kind == WORKLOAD_DELETE || workload_is_unlock(op) ||
	    op->kind == WORKLOAD_ADMIN)
		l->other_results++;
	else
		l->writes++;
}

static const char *skip_space(const char *text)
{
	return text + strspn(text, " \t\r\n");
}

/* Copies a list such as `[1, 2]`, `[1 2]` or `null` as terminated JSON.  Returns its end, or nullptr if it is invalid. */
static const char *parse_list(const char *text, struct buf *json)
{
	uint64_t element;

	json->len = 0;
	if (!strncmp(text, "null", strlen("null"))) {
		buf_add(json, "[]", sizeof("[]"));
		return text + strlen("null");
	}
	if (*text != '[')
		return nullptr;
	buf_putc(json, '[');
	for (text = skip_space(text + 1); *text != ']'; text = skip_space(text)) {
		if (json->len > 1) {
			buf_putc(json, ',');
			text = skip_space(text + (*text == ','));
		}
		text = digits_read(text, nullptr, &element);
		if (!text || element > WIRE_NUMBER_MAX)
			return nullptr;
		buf_u64(json, element);
	}
	buf_add(json, "]", sizeof("]"));
	return text + 1;
}

/* Exits unless the text has one valid list for each read of the transaction. */
static void check_lists(struct load *l, const struct client *c, const char *text)
{
	uint32_t lists = 0, reads = count_steps(&c->op, true);
	char why[80];

	for (; *(text = skip_space(text)); lists++)
		if (!(text = parse_list(text, &l->list_read)))
			reject(l, c, reads ? "expected lists of whole numbers, such as [1,2] []" : "expected ok, fail or unknown");
	if (lists == reads)
		return;
	snprintf(why, sizeof(why), "expected %ju list%s, one per read, but got %ju", (uintmax_t)reads,
		 reads == 1 ? "" : "s", (uintmax_t)lists);
	reject(l, c, why);
}

/* Checks the result of a transaction, and writes its steps with their results to l->value. */
static struct answer take_lists(struct load *l, const struct client *c, const char *text)
{
	check_lists(l, c, text);
	l->value.len = 0;
	for (const struct micro *m = c->op.micro; m < c->op.micro + c->op.micros; m++) {
		if (m->does == MICRO_READS)
			text = parse_list(skip_space(text), &l->list_read);
		buf_putc(&l->value, m == c->op.micro ? '[' : ',');
		workload_put_step(l->workload, m, l->list_read.at, &l->value);
	}
	buf_putc(&l->value, ']');
	return (struct answer){ .code = ANSWER_OK, .read = { l->value.at, l->value.len } };
}

static const char *expected_outcomes(const struct op *op)
{
	if (op->kind == WORKLOAD_PUBLISH)
		return "expected ok with the position, fail or unknown";
	if (op->kind == WORKLOAD_POLL)
		return "expected ok with pairs of position and value, compacted, fail or unknown";
	if (acquires(op))
		return "expected ok with an optional fencing token (a whole number), mismatch, fail or unknown";
	return can_mismatch(op) ? "expected ok, mismatch, fail or unknown" : "expected ok, fail or unknown";
}

/* Checks the result, and converts a value or a fencing token to JSON in l->value. */
static struct answer take_result(struct load *l, struct client *c, const char *text)
{
	bool reads = returns_value(&c->op), set = reads && l->options->workload.weight[WORKLOAD_ADD];
	/* A cas or an unlock that prints 0 has probably found another value. */
	bool no_number = c->op.kind == WORKLOAD_CAS || workload_is_unlock(&c->op);
	struct op seen = { .kind = WORKLOAD_WRITE, .key = c->op.key };
	size_t count = 0;

	l->value.len = 0;
	buf_puts(&l->value, set ? "[" : "");
	while (*(text += strspn(text, set ? " \t\r\n,[]" : " \t\r\n"))) {
		text = digits_read(text, nullptr, &seen.to);
		if (!text || seen.to > WIRE_NUMBER_MAX || (count && !set) || no_number)
			reject(l, c, set ? "expected whole numbers" : reads ? "expected one whole number or nothing" :
			       expected_outcomes(&c->op));
		buf_printf(&l->value, "%s%ju", count++ ? "," : "", (uintmax_t)seen.to);
	}
	buf_puts(&l->value, set ? "]" : count ? "" : "null");
	if (reads)
		workload_done(l->workload, &seen);      /* the next cas expects this value, whoever wrote it */
	c->occupied = count;
	if (!reads && !(count && acquires(&c->op)))
		return (struct answer){ .code = ANSWER_OK };
	return (struct answer){ .code = ANSWER_OK, .read = { l->value.at, l->value.len }, .token = seen.to };
}

static struct answer parse_positions(struct load *l, const struct client *c, const char *text)
{
	const char *why;
	uint64_t oldest = 0;

	l->value.len = 0;
	why = positions_parse(l->cursors, &c->op, text, &l->value, &oldest);
	if (why)
		reject(l, c, why);
	l->has_events |= *l->value.at == '[' && l->value.len > strlen("[]");
	return (struct answer){ .code = ANSWER_OK, .read = { l->value.at, l->value.len }, .oldest = oldest };
}

static struct answer parse_success(struct load *l, struct client *c, const char *text)
{
	switch (c->op.kind) {
	case WORKLOAD_ADMIN: return (struct answer){ .code = ANSWER_OK };
	case WORKLOAD_APPEND: return take_lists(l, c, text);
	case WORKLOAD_PUBLISH:
	case WORKLOAD_POLL: return parse_positions(l, c, text);
	default: return take_result(l, c, text);
	}
}

static struct answer take_mismatch(struct load *l, struct client *c)
{
	l->failure = "replied mismatch";
	l->other_results += c->op.kind == WORKLOAD_LOCK;
	c->occupied = acquires(&c->op);
	/* Code 22 claims that the key exists, which is known only if nothing deletes it. */
	return (struct answer){ .code = l->options->workload.weight[WORKLOAD_DELETE] ? WIRE_ABORT : WIRE_PRECONDITION };
}

/* Exits if the adapter's exit status shows that it cannot run.  An interpreter exits with 2 at a stray CR. */
static void check_started(struct load *l, int code)
{
	const char *why = code == EXIT_USAGE || code == SHELL_NOT_FOUND ? script_fault(*l->options->argv, nullptr) : nullptr;

	if (!why && code != SHELL_NOT_FOUND)
		return;
	stop_all(l);
	die(EXIT_USAGE, "adapter '%s' ended with status %d: %s", l->options->exec, code,
	    why ? why : PHRASE_NO_COMMAND);
}

/* `status` is from waitpid, or 0 if the adapter still runs. */
static void take_reply(struct load *l, struct client *c, int status)
{
	bool stay = l->options->stay, reads = only_reads(&c->op), gone = stay && !c->adapter.pid;
	const char *text = c->reply.at;
	struct answer answer;

	if (!l->writes && !l->other_results)
		check_started(l, WEXITSTATUS(status));
	while (c->reply.len && isspace((unsigned char)text[c->reply.len - 1]))
		c->reply.len--;
	c->reply.at[c->reply.len] = '\0';
	bool fail = !gone && !strcmp(text, "fail");
	bool mismatch = !gone && can_mismatch(&c->op) && !strcmp(text, "mismatch");
	bool compacted = c->op.kind == WORKLOAD_POLL && positions_is_compacted(text);
	bool ok = (stay || !returns_value(&c->op)) && !strncasecmp(text, "ok", 2) &&
		  (!text[2] || isspace((unsigned char)text[2]));

	if (mismatch) {
		answer = take_mismatch(l, c);
	} else if (status || gone || fail || !strcmp(text, "unknown")) {
		l->failure = gone ? "exited without a reply" : fail ? "replied fail" :
			     status ? "exited with an error" : "replied unknown";
		answer = (struct answer){ .code = fail || reads ? WIRE_ABORT : WIRE_CRASH };
		c->open = workload_is_unlock(&c->op);   /* even after a failure, because the unlock is repeated */
	} else if (strlen(text) < c->reply.len || (stay && !ok && !compacted)) {
		reject(l, c, strlen(text) < c->reply.len ? "a null byte follows" : expected_outcomes(&c->op));
	} else {
		answer = parse_success(l, c, text + (ok ? 2 : 0));
		count_success(l, &c->op);
	}
	c->reply.len = 0;
	if (answer.code == ANSWER_OK && acquires(&c->op))
		lock_take(l, c, answer.read.p ? &answer.token : nullptr);
	else
		operation_take_code(l, c, &answer);
}

/* As in a shell's $(...), a process per operation is done when its output has ended and it has exited. */
static void take_output(struct load *l, struct client *c)
{
	char *fresh = buf_room(&c->reply, LINE_READ_BYTES + 1);
	ssize_t got = c->exiting ? 0 : read(c->adapter.out, fresh, LINE_READ_BYTES);
	const char *newline = l->options->stay && got > 0 ? memchr(fresh, '\n', (size_t)got) : nullptr;

	if (got <= 0 && !c->exiting && !l->options->stay) {
		close(c->adapter.out);
		c->exiting = true;
		if ((c->adapter.out = pidfd_of(c->adapter.pid)) < 0)
			die(EXIT_SYSTEM, "cannot wait for adapter '%s': %s", l->options->exec, strerror(errno));
	} else if (got <= 0) {
		int status = adapter_stop(c, c->exiting);

		if (c->state == CLIENT_ASKING)
			take_reply(l, c, status);
	} else if ((c->reply.len += (size_t)got) > REPLY_BYTES_MAX) {
		reject(l, c, "a reply has at most 8 MiB");
	} else if (c->state != CLIENT_ASKING || (newline && newline + 1 < fresh + got)) {
		reject(l, c, "expected one line per operation");
	} else if (newline) {
		take_reply(l, c, 0);
	}
}

void adapter_await(struct load *l, uint64_t due_ns, const sigset_t *signals)
{
	uint64_t wait = due_ns > l->now ? earlier(due_ns - l->now, 3600000 * LOAD_MS) : 0, second = 1000 * LOAD_MS;
	struct pollfd fd[LOAD_ADAPTERS_MAX];
	uint32_t count = l->options->clients;

	for (uint32_t i = 0; i < count; i++)
		fd[i] = (struct pollfd){ l->client[i].adapter.pid ? l->client[i].adapter.out : -1, POLLIN, 0 };
	ppoll(fd, count, &(struct timespec){ (time_t)(wait / second), (long)(wait % second) }, signals);
	l->now = monotonic_ns();
	for (uint32_t i = 0; i < count; i++)
		if (fd[i].revents)
			take_output(l, &l->client[i]);
}
