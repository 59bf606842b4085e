/*
 * The commands on keys that are named.
 */
#include "cmd/kv/keys/data.h"
#include "lib/base/visible.h"
#include "lib/client/bytes.h"
#include "cmd/kv/lock/lease.h"
#include "cmd/kv/command/source.h"
#include "cmd/kv/keys/pipeline.h"
#include "lib/base/cli/value.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* --- For all of them --- */

void data_put_key(struct buf *b, struct command *c, const char *key)
{
	c->about = key;
	value_put(b, key, c->json_keys);
}

void data_put_value(struct request *r, const struct command *c, const char *name, const char *word)
{
	value_put(request_field(r, name), word, !c->raw);
}

struct wire_value data_member(const struct command *c, const struct wire_line *answer, const char *name)
{
	struct wire_value value = client_field(answer, name);

	if (!value.kind)
		command_strange(c, answer);
	return value;
}

struct wire_walk data_array(const struct command *c, const struct wire_line *answer, const char *name)
{
	struct wire_walk walk;

	if (!wire_walk_init(&walk, data_member(c, answer, name).json))
		command_strange(c, answer);
	return walk;
}

bool data_is_stored(const struct wire_line *answer)
{
	return client_is(answer, "txn_ok") || client_is(answer, "write_ok") || client_field(answer, "done").kind;
}

void data_print_member(const struct command *c, const struct wire_line *answer, const char *name)
{
	struct wire_value value = data_member(c, answer, name);

	value_print(&value, c->json, false);
	putchar('\n');
}

/*
 * Sends a request for each operand, several at a time.  `take`, unless it is NULL, gets the successful replies in the
 * order of the operands.  Errors are printed.  The highest status counts: an unknown outcome outranks a missing key.
 */
static void ask_each(struct command *c, const char *type, bool once,
		     void (*take)(struct command *, const struct wire_line *))
{
	struct pipeline *p = pipeline_new(c);
	enum exit_status all = EXIT_DONE;

	for (size_t sent = 0, taken = 0; taken < c->operands; taken++) {
		const struct wire_line *answer;
		enum exit_status status;

		for (; sent < c->operands && !pipeline_full(p); sent++) {
			struct request r = { .type = type, .once = once };

			data_put_key(request_field(&r, "key"), c, c->operand[sent]);
			request_flag(&r, "stale", c->stale);
			request_flag(&r, "index", c->index);
			pipeline_send(p, r);
		}
		answer = pipeline_must_receive(p);
		c->about = c->operand[taken];
		status = command_expect(c, answer, type);
		if (!status && take)
			take(c, answer);
		if (status > all)
			all = status;
	}
	pipeline_free(p);
	if (all)
		finish(all);
}

/* --- Reading --- */

void data_print(const struct command *c, const struct wire_value *value)
{
	struct buf b = { 0 };
	bool whole = !c->json && (c->binary || !isatty(STDOUT_FILENO)) && bytes_take(&b, value);

	if (!whole)
		value_write(&b, value, c->json, false);
	if (whole || c->binary) {
		fwrite(b.at, 1, b.len, stdout);
	} else {
		buf_putc(&b, '\n');
		visible_print(stdout, b.at, b.len);
	}
	buf_release(&b);
}

static void put_index(struct buf *b, const struct command *c, const struct wire_line *answer)
{
	struct wire_value index = data_member(c, answer, "index");

	value_write(b, &index, true, true);
	buf_putc(b, '\t');
}

/* A line for each of several, and behind an index. */
static void print_value(struct command *c, const struct wire_line *answer)
{
	struct wire_value value = data_member(c, answer, "value");
	bool pair = c->json && c->operands > 1;
	struct buf b = { 0 };

	if (c->operands == 1 && !c->index) {
		data_print(c, &value);
		return;
	}
	if (c->index)
		put_index(&b, c, answer);
	if (pair) {
		buf_putc(&b, '[');
		value_put(&b, c->about, c->json_keys);
		buf_putc(&b, ',');
	}
	value_write(&b, &value, c->json, true);
	buf_puts(&b, pair ? "]\n" : "\n");
	visible_print(stdout, b.at, b.len);
	buf_release(&b);
}

void command_get(struct command *c)
{
	if (c->binary && (c->operands > 1 || c->json || c->index))
		die_usage("get --binary takes one K, and cannot be combined with --json or --index");
	ask_each(c, "read", false, print_value);
}

/* --- Changing --- */

void data_put_file(struct buf *b, const struct command *c)
{
	struct text_decoder decoder = { .ends = TEXT_ENDS_LF };
	int fd = source_open(c, c->from, "the value");
	struct buf text = { 0 };

	if (c->binary) {
		source_read(&text, fd, c->from);
		bytes_put(b, text.at, text.len);
	} else {
		source_read_text(&text, fd, c->from, &decoder);
		if (!source_was_text(&decoder, text.at, text.len))
			die(EXIT_DATA, "'%s' is not text: use --binary to store its bytes", source_name(c->from));
		if (text.len && text.at[text.len - 1] == '\n')          /* get adds it */
			text.len--;
		value_put_text(b, text.at, text.len, !c->raw);
	}
	buf_release(&text);
}

static void put_new_value(struct buf *b, const struct command *c)
{
	if (c->from)
		data_put_file(b, c);
	else if (c->binary)
		bytes_put(b, c->operand[1], strlen(c->operand[1]));
	else
		value_put(b, c->operand[1], !c->raw);
}

/* Writes the key and gives it its timer and lease, in one txn. */
static void put_expiring(struct request *r, struct command *c)
{
	struct buf *b = request_field(r, "txn");

	buf_puts(b, "[[\"w\",");
	data_put_key(b, c, c->operand[0]);
	buf_putc(b, ',');
	put_new_value(b, c);
	if (c->ttl_ns) {
		buf_puts(b, "],[\"ttl\",");
		data_put_key(b, c, c->operand[0]);
		buf_putc(b, ',');
		buf_u64(b, (c->ttl_ns + MS_NS - 1) / MS_NS);
	}
	if (c->lease) {
		buf_puts(b, "],[\"bind\",");
		data_put_key(b, c, c->operand[0]);
		buf_putc(b, ',');
		value_put(b, c->lease, false);
	}
	buf_puts(b, "]]");
	request_flag(r, "brief", c->ttl_ns);
	if (c->lease)
		lease_put_guard(r, c);
}

void command_put(struct command *c)
{
	bool expires = c->lease || c->ttl_ns;
	struct request r = { .type = expires ? "txn" : "write", .once = true };

	if (c->operands != (c->from ? 1 : 2))
		die_usage("put takes K V, or K --from FILE");
	if (c->lease_id && !c->lease)
		die_usage("put takes --lease-id only with --lease");
	if (expires) {
		put_expiring(&r, c);
	} else {
		data_put_key(request_field(&r, "key"), c, c->operand[0]);
		put_new_value(request_field(&r, "value"), c);
	}
	command_call(c, &r);
}

void command_cas(struct command *c)
{
	struct request r = { .type = "cas", .once = true };

	data_put_key(request_field(&r, "key"), c, c->operand[0]);
	data_put_value(&r, c, "from", c->operand[1]);
	data_put_value(&r, c, "to", c->operand[2]);
	request_flag(&r, "create_if_not_exists", c->create);
	command_call(c, &r);
}

/* A whole number as the protocol has it. */
static bool is_number(const char *text)
{
	struct json_scan why;
	struct wire_value value = wire_alone(text, strlen(text), &why);
	int64_t n;

	return wire_i64(&value, &n);
}

/* ["add",K,N,SUM] */
static void print_sum(const struct command *c, const struct wire_line *answer)
{
	struct wire_value operation, word[4];

	if (!value_elements(data_member(c, answer, "txn"), &operation, 1) || value_elements(operation, word, 4) != 4)
		command_strange(c, answer);
	value_print(&word[3], true, true);
	putchar('\n');
}

void command_add(struct command *c)
{
	const char *number = c->operands > 1 ? c->operand[1] : "1";
	struct request r = { .type = "txn", .once = true };

	if (!is_number(number))
		die_usage("add: '%s' is not an integer from -2^53 to 2^53", number);
	buf_puts(request_field(&r, "txn"), "[[\"add\",");
	data_put_key(&r.members, c, c->operand[0]);
	buf_printf(&r.members, ",%s]]", number);
	print_sum(c, command_call(c, &r));
}

void command_delete(struct command *c)
{
	if (!!c->operands + !!c->prefix + c->all != 1)
		die_usage("delete takes K ..., --prefix P or --all");
	/* More likely a variable that is not set than what was meant. */
	if (c->prefix && !*c->prefix)
		die_usage("--prefix '' matches every key: use --all to delete them all");
	if (c->operands)
		ask_each(c, "delete", true, NULL);
	else
		data_delete_prefix(c);
}
