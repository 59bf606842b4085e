/* batch: see batch.h. */
#include "lib/node/keys/batch.h"
#include "lib/base/json/skip.h"

#include <assert.h>

#define BATCH_BEGIN "{\"type\":\"batch\",\"of\":["
#define BATCH_COUNT "],\"count\":"

/* --- Writing --- */

static char *put_element(char *p, struct wire_text json)
{
	memcpy(p, json.p, json.len);
	p[json.len] = ',';
	return p + json.len + 1;
}

static char *put_command(char *p, const struct batch_command *command)
{
	const struct plain_write *write = &command->write;

	if (!write->key.len)
		return put_element(p, command->body);
	if (!write->session.len)
		return put_element(put_element(p, write->key), write->value);
	*p++ = '[';
	p = put_element(p, write->session);
	p = put_element(p, write->seq);
	p = put_element(p, write->stamp.len ? write->stamp : wire_text_of("0"));
	p = put_element(p, write->key);
	p = put_element(p, write->value);
	return put_element(p - 1, wire_text_of("]"));
}

void batch_put(struct buf *b, const struct batch_command *commands, size_t count)
{
	assert(count > 0);
	assert(count <= BATCH_COMMANDS_MAX);
	buf_puts(b, BATCH_BEGIN);
	for (size_t i = 0; i < count; i++) {
		char *end = put_command(buf_room(b, commands[i].body.len + 1), &commands[i]);

		b->len = (size_t)(end - b->at);
	}
	b->len--;       /* the last comma */
	buf_puts(b, BATCH_COUNT);
	buf_u64(b, count);
	buf_putc(b, '}');
}

static void put_field(struct buf *b, const char *prefix, struct wire_text json)
{
	if (!json.len)
		return;
	buf_puts(b, prefix);
	buf_add(b, json.p, json.len);
}

void batch_put_request(struct buf *b, const struct plain_write *write)
{
	buf_puts(b, "{\"type\":\"write\"");
	put_field(b, ",\"session\":", write->session);
	put_field(b, ",\"seq\":", write->seq);
	put_field(b, ",\"stamp\":", write->stamp);
	put_field(b, ",\"key\":", write->key);
	put_field(b, ",\"value\":", write->value);
	buf_putc(b, '}');
}

/* --- The entry --- */

/* Reads only the two ends of the entry. */
static bool parse_as_written(struct wire_text entry, struct wire_walk *commands, uint64_t *count)
{
	struct wire_walk tail;

	*commands = (struct wire_walk){ entry.p, entry.p + entry.len };
	if (!WIRE_TAKE(commands, BATCH_BEGIN))
		return false;
	tail = (struct wire_walk){ memrchr(entry.p, ']', entry.len), commands->end };
	commands->p = skip_space(commands->p, commands->end);
	return tail.p && WIRE_TAKE(&tail, BATCH_COUNT) && wire_take_u64(&tail, count) && WIRE_TAKE(&tail, "}") && wire_walk_ended(&tail);
}

static bool parse_reformatted(struct wire_text entry, struct wire_walk *commands, uint64_t *count)
{
	enum { TYPE, OF, COUNT, FIELDS };
	struct wire_value field[FIELDS];

	wire_body(WIRE_NAMES("type", "of", "count"), entry, field);
	return wire_is(&field[TYPE], "batch") && wire_u64(&field[COUNT], count) && field[OF].kind == WIRE_OTHER &&
	       wire_walk_init(commands, field[OF].json);
}

/* Most entries start with another type. */
static bool may_be_batch(struct wire_text entry)
{
	struct wire_walk w = { entry.p, entry.p + entry.len };

	if (WIRE_TAKE(&w, "{\"type\":\""))
		return WIRE_TAKE(&w, "b") || WIRE_TAKE(&w, "\\");
	return WIRE_TAKE(&w, "{");
}

bool batch_parse(struct wire_text entry, struct batch *batch)
{
	uint64_t count;

	if (!may_be_batch(entry))
		return false;
	if (!parse_as_written(entry, &batch->rest, &count) && !parse_reformatted(entry, &batch->rest, &count))
		return false;
	batch->count = (uint32_t)count;
	batch->start = entry.p;
	return count > 0 && count <= BATCH_COMMANDS_MAX;
}

uint32_t batch_count(struct wire_text entry)
{
	struct batch batch;

	return batch_parse(entry, &batch) ? batch.count : 1;
}

/* --- Its commands --- */

/* At the end of an array, this stays before the bracket, and the element is absent. */
static struct wire_value next_element(struct skip *s)
{
	struct wire_value element = {};

	if (skip_value(s, &element))
		skip_comma(s);
	return element;
}

static bool is_unescaped_string(struct wire_value value)
{
	return value.kind == WIRE_STRING && !value.escaped;
}

/* Both return true if the write is plain. */
static bool read_key_and_value(struct skip *s, struct plain_write *write)
{
	struct wire_value key = next_element(s);

	write->key = key.json;
	write->value = next_element(s).json;
	return is_unescaped_string(key) && write->value.len;
}

static bool read_write_in_session(struct skip *s, struct plain_write *write)
{
	struct wire_value session;
	bool is_plain;

	skip_open(s, '[');
	session = next_element(s);
	write->session = session.json;
	write->seq = next_element(s).json;
	write->stamp = next_element(s).json;
	if (wire_text_is(write->stamp, "0"))
		write->stamp.len = 0;
	is_plain = read_key_and_value(s, write) && is_unescaped_string(session);
	while (s->p != s->end && *s->p != ']' && next_element(s).kind != WIRE_ABSENT)
		;
	s->p += s->p != s->end;
	skip_comma(s);
	return is_plain;
}

[[gnu::flatten]]
void batch_next(struct batch *batch, struct batch_command *command, struct buf *scratch)
{
	struct skip s = { .start = batch->start, .p = batch->rest.p, .end = batch->rest.end, .depth_max = JSON_DEPTH_MAX };
	int first = s.p == s.end ? ']' : *s.p;
	bool is_complete;

	command->write.key.len = command->write.value.len = 0;
	command->write.session.len = command->write.seq.len = command->write.stamp.len = 0;
	if (first == '{') {
		command->body = next_element(&s).json;
		is_complete = command->body.len > 0;
	} else if (first == '[') {
		is_complete = read_write_in_session(&s, &command->write);
	} else {
		is_complete = read_key_and_value(&s, &command->write);
	}
	batch->rest.p = s.p;
	if (is_complete)
		return;
	scratch->len = 0;
	batch_put_request(scratch, &command->write);
	*command = (struct batch_command){ .body = { scratch->at, scratch->len } };
}
