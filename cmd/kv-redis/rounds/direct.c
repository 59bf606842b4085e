/* direct: see direct.h */
#include "cmd/kv-redis/rounds/direct.h"
#include "cmd/kv-redis/data/encoding.h"
#include "cmd/kv-redis/protocol/allowance.h"

/* A single command gains nothing. */
enum { COMMANDS_MIN = 2 };

enum direct_kind { DIRECT_NONE, DIRECT_GET, DIRECT_SET };

struct direct {
	struct round *round;
	enum direct_kind kind;          /* that of the first command */
	struct buf *fields;             /* of the request */
	size_t commands, input_bytes;
};

/* --- The request --- */

/* A command that exceeds a limit gets its error from the general path. */
static enum direct_kind kind_of(const struct resp_arguments *command, unsigned database)
{
	if (command->count < 2 || !encoding_key_fits(database, command->at[1]))
		return DIRECT_NONE;
	if (command->count == 2 && resp_is_word(command->at[0], "get"))
		return DIRECT_GET;
	if (command->count == 3 && resp_is_word(command->at[0], "set") && command->at[2].len <= REDIS_VALUE_BYTES_MAX)
		return DIRECT_SET;
	return DIRECT_NONE;
}

static bool begin_request(struct direct *d, enum direct_kind kind)
{
	struct backend *b = d->round->backend;

	d->kind = kind;
	if (kind == DIRECT_GET) {
		d->fields = &backend_begin(b, "mget")->members;
		buf_puts(d->fields, "\"keys\":[");
		return true;
	}
	/* Only a view can show which watched keys a round changes. */
	if (kind == DIRECT_SET && !d->round->watch_sets->first) {
		d->fields = &backend_begin(b, "txn")->members;
		buf_puts(d->fields, "\"txn\":[[\"missing\"," TURN_KEY "]");
		return true;
	}
	return false;
}

/* If a key is set twice, the store changes it once, to the last value. */
static void put_command(struct direct *d, const struct resp_arguments *command, unsigned database)
{
	if (d->kind == DIRECT_SET) {
		buf_puts(d->fields, ",[\"w\",");
		encoding_put_key(d->fields, database, command->at[1]);
		buf_putc(d->fields, ',');
		encoding_put_value(d->fields, command->at[2]);
		buf_putc(d->fields, ']');
		return;
	}
	if (d->commands)
		buf_putc(d->fields, ',');
	encoding_put_key(d->fields, database, command->at[1]);
}

/* Adds as much of the member's share as fits.  Returns false at a command that needs the general path. */
static bool put_member(struct direct *d, const struct round_member *m)
{
	struct redis_session *s = m->session;

	if (!redis_session_begin_direct(s))
		return false;
	for (size_t i = 0; i < m->commands && d->commands < d->round->commands_max && d->input_bytes < ROUND_INPUT_BYTES; i++) {
		size_t offset = s->draft.next;
		const struct resp_arguments *command = redis_session_take(s);
		enum direct_kind kind = kind_of(command, s->draft.database);

		if ((!d->commands && !begin_request(d, kind)) || kind != d->kind)
			return false;
		put_command(d, command, s->draft.database);
		d->commands++;
		d->input_bytes += s->draft.next - offset;
	}
	return true;
}

static bool build_request(struct direct *d)
{
	struct round *r = d->round;

	if (r->count == 1 && r->members[0].commands < COMMANDS_MIN)
		return false;
	for (size_t i = 0; i < r->count; i++)
		if (!put_member(d, &r->members[i]))
			return false;
	if (d->commands < COMMANDS_MIN)
		return false;
	for (struct round_member *m = r->members; m < r->members + r->count; m++) {
		m->commands = m->session->draft.executed - m->session->state.executed;
		m->uses_store = m->commands;
		m->may_have_changed = m->commands && d->kind == DIRECT_SET;
	}
	return true;
}

/* --- The replies --- */

static enum backend_outcome commit_sets(struct round *r)
{
	enum backend_outcome outcome = backend_send_txn(r->backend, TXN_COMMIT);

	if (outcome != BACKEND_OK)
		return outcome;
	r->changed_ns = monotonic_ns();
	for (struct round_member *m = r->members; m < r->members + r->count; m++)
		for (size_t i = 0; i < m->commands; i++)
			buf_puts(&m->session->replies, "+OK\r\n");
	return BACKEND_OK;
}

/* Replies with the next result of an `mget`, which is [VALUE] or [].  Returns false if there is none. */
static bool reply_to_get(struct redis_session *s, struct wire_walk *results, struct buf *scratch)
{
	struct wire_value value;
	struct wire_text result;

	if (wire_walk_ended(results) || *results->p != '[')
		return false;
	if (!wire_walk_tuple(results, &result, &value, 1))
		resp_put_null(&s->replies, s->draft.protocol);
	else if (redis_value_type(value.json) != REDIS_STRING)
		resp_put_error(&s->replies, RESP_WRONG_TYPE);
	else if (allowance_take(value.json.len))
		resp_put_bulk(&s->replies, encoding_decode_value(&value, scratch));
	return true;
}

static enum backend_outcome reply_to_gets(struct round *r)
{
	struct buf scratch = {};
	struct wire_walk results;
	bool is_valid = backend_walk_reply(r->backend, WIRE_NAMES("values"), &results);

	for (struct round_member *m = r->members; m < r->members + r->count; m++)
		for (size_t i = 0; is_valid && i < m->commands; i++)
			is_valid = reply_to_get(m->session, &results, &scratch);
	buf_release(&scratch);
	if (allowance_is_exceeded())
		return backend_exceeds_allowance(r->backend);
	return is_valid ? BACKEND_OK : backend_malformed(r->backend);
}

size_t direct_run(struct round *r, enum backend_outcome *outcome)
{
	struct direct d = { .round = r };
	struct backend *b = r->backend;

	if (!build_request(&d))
		return 0;
	if (d.kind == DIRECT_SET) {
		*outcome = commit_sets(r);
		return d.commands;
	}
	buf_putc(d.fields, ']');
	*outcome = backend_query(b);
	if (*outcome == BACKEND_OK)
		*outcome = reply_to_gets(r);
	return d.commands;
}
