/* clients: see maelstrom.h. Sends the clients' requests, handles their replies, and records the history. */
#include "lib/netfault/maelstrom/inside.h"
#include "lib/base/err.h"
#include "lib/format/history_line.h"
#include "lib/netfault/net.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

static const char client_name[] = "c";
static const uint64_t again_ns = 100000000;     /* delay before a retry */

struct maelstrom *maelstrom_new(const struct maelstrom_options *o)
{
	struct maelstrom *m = must_calloc(1, sizeof(*m));

	assert(o->nodes && o->clients && o->clients * o->nodes <= MAELSTROM_CLIENTS_MAX);
	m->options = *o;
	m->workload = o->workload;
	m->draws = fault_stream(o->seed, "workload", "", 0, "", 0);
	m->clients = (uint32_t)(o->clients * o->nodes);
	m->client = must_calloc(m->clients, sizeof(*m->client));
	m->told = must_calloc(o->nodes, sizeof(*m->told));
	m->read = must_calloc(o->nodes, sizeof(*m->read));
	for (size_t i = 0; i < o->nodes; i++)
		m->told[i] = !m->workload->tell;
	for (uint32_t i = 0; i < m->clients; i++) {
		m->client[i].node = i % (uint32_t)o->nodes;
		m->client[i].process = m->processes++;
	}
	m->since_ns = m->late_ns = NEVER;
	m->self = m->workload->open ? m->workload->open(m) : NULL;
	return m;
}

void maelstrom_free(struct maelstrom *m)
{
	if (!m)
		return;
	if (m->workload->close)
		m->workload->close(m->self);
	for (uint32_t i = 0; i < m->clients; i++)
		buf_release(&m->client[i].asked);
	free(m->client);
	free(m->told);
	free(m->read);
	buf_release(&m->out);
	buf_release(&m->history);
	free(m);
}

struct wire_value maelstrom_member(const struct wire_line *line, const char *name)
{
	struct wire_value value, none = { .kind = WIRE_ABSENT };
	struct wire_text member;
	struct wire_walk walk;

	for (bool more = wire_walk_object(&walk, line->body); more && wire_walk_member(&walk, &member, &value);)
		if (wire_text_is(member, name))
			return value;
	return none;
}

/* --- The history --- */

/* A negative code is omitted. */
static void record(struct maelstrom *m, const struct op *op, enum history_line_type type, const struct buf *members,
		   int code)
{
	const char *node = m->options.node[op->node];

	m->lines++;
	history_line_begin(&m->history, op->process, type);
	buf_printf(&m->history, "\"f\":\"%s\",", op->f);
	buf_add(&m->history, members->at, members->len);
	if (code >= 0)
		history_line_code(&m->history, (uint64_t)code);
	buf_printf(&m->history, ",\"client\":\"%s%td\",\"node\":", client_name, op - m->client + 1);
	wire_put_string(&m->history, node, strlen(node));
	history_line_end(&m->history, m->now_ns);
}

/* --- Requests --- */

/* Derives the reply's type from the request's type, which is its first field. */
static void expect(struct op *op, const struct buf *body)
{
	struct wire_walk walk = { body->at, body->at + body->len };
	struct wire_value type;

	if (!WIRE_TAKE(&walk, "\"type\":") || !wire_take_plain(&walk, &type) || type.json.len + sizeof("ok") > TYPE_BYTES)
		assert(!"a request begins with its type");
	snprintf(op->expects, sizeof(op->expects), "%.*s_ok", (int)type.json.len - 2, type.json.p + 1);
}

void maelstrom_ask(struct maelstrom *m, uint32_t client, bool telling)
{
	struct op *op = &m->client[client];
	const char *node = m->options.node[op->node];
	struct buf body = { 0 };

	if (telling)
		m->workload->tell(m, &body);
	else
		m->workload->ask(m, op, &body);
	m->asking += !op->asking;
	op->asking = true;
	op->telling = telling;
	op->asked_ns = m->now_ns;
	m->late_ns = least(m->late_ns, m->now_ns + m->options.timeout_ns);
	op->msg_id++;
	expect(op, &body);
	buf_printf(&m->out, "{\"src\":\"%s%u\",\"dest\":", client_name, client + 1);
	wire_put_string(&m->out, node, strlen(node));
	buf_puts(&m->out, ",\"body\":{");
	buf_add(&m->out, body.at, body.len);
	buf_printf(&m->out, ",\"msg_id\":%ju}}\n", (uintmax_t)op->msg_id);
	buf_release(&body);
}

void maelstrom_begin(struct maelstrom *m, uint32_t client, uint64_t began_ns, bool last)
{
	struct op *op = &m->client[client];

	op->began_ns = began_ns;
	op->last = last;
	op->step = 0;
	op->more = false;
	buf_clear(&op->asked, 1 << 10);
	m->workload->draw(m, op);
	m->count.ops += !last;
	maelstrom_kind(m, op->f)->begun++;
	record(m, op, HISTORY_LINE_INVOKE, &op->asked, -1);
	op->line = m->lines;
	maelstrom_ask(m, client, false);
}

/* --- The end of an operation --- */

static void stop_asking(struct maelstrom *m, struct op *op)
{
	m->asking -= op->asking;
	op->asking = op->telling = false;
}

static void end_ok(struct maelstrom *m, struct op *op, const struct buf *answered)
{
	stop_asking(m, op);
	record(m, op, HISTORY_LINE_OK, answered, -1);
	maelstrom_kind(m, op->f)->served++;
	if (op->last) {
		m->read[op->node] = true;
		return;
	}
	m->count.ok++;
	m->count.answered++;
	histogram_add(&m->latency, m->now_ns - op->began_ns);
}

/*
 * Ends an operation that failed or has an unknown outcome. After an unknown outcome, the client continues as a new
 * process. An unanswered read changed nothing, so it counts as failed. A final read is retried.
 */
static void end_without(struct maelstrom *m, struct op *op, bool unknown, int code)
{
	unknown &= !is_read(op);
	stop_asking(m, op);
	op->free_ns = m->now_ns + again_ns;
	record(m, op, unknown ? HISTORY_LINE_INFO : HISTORY_LINE_FAIL, &op->asked, code);
	if (unknown)
		op->process = m->processes++;
	if (m->workload->lose)
		m->workload->lose(m, op, unknown);
	m->count.unknown += !op->last && unknown;
	m->count.failed += !op->last && !unknown;
}

void maelstrom_give_up(struct maelstrom *m, struct op *op)
{
	if (op->telling) {
		stop_asking(m, op);
		return;
	}
	maelstrom_no_answer(m, op, NULL);
	end_without(m, op, true, -1);
}

/* --- Answers --- */

static bool leaves_open(uint64_t code)
{
	return code == WIRE_TIMEOUT || code == WIRE_CRASH || code >= 1000;
}

static void take_error(struct maelstrom *m, struct op *op, const struct wire_line *line)
{
	struct wire_value member = maelstrom_member(line, "code");
	uint64_t code;

	if (!wire_u64(&member, &code)) {
		maelstrom_complain(m, op, line, "an error has to have a code, a whole number");
		return;
	}
	maelstrom_no_answer(m, op, line);
	if (code >= WIRE_NO_KEY && code <= WIRE_PRECONDITION) {
		maelstrom_kind(m, op->f)->served++;
		m->count.answered += !op->last;
	}
	end_without(m, op, leaves_open(code), (int)(code < INT32_MAX ? code : INT32_MAX));
}

/* Handles the reply to a setup message. After error 11, the message is sent again. */
static void take_told(struct maelstrom *m, struct op *op, const struct wire_line *line)
{
	struct wire_value code = maelstrom_member(line, "code");
	uint64_t number;

	m->told[op->node] = !wire_text_is(line->type, "error");
	if (!m->told[op->node] && !(wire_u64(&code, &number) && number == WIRE_UNAVAILABLE))
		maelstrom_complain(m, op, line, NULL);
	stop_asking(m, op);
	op->free_ns = m->now_ns + again_ns;
}

static void take(struct maelstrom *m, uint32_t client, const struct wire_line *line)
{
	struct op *op = &m->client[client];
	struct buf answered = { 0 };
	const char *wrong;

	if (!wire_text_is(line->type, "error") && !wire_text_is(line->type, op->expects)) {
		maelstrom_complain(m, op, line, NULL);
		return;
	}
	if (op->telling) {
		take_told(m, op, line);
		return;
	}
	if (wire_text_is(line->type, "error")) {
		take_error(m, op, line);
		return;
	}
	op->more = false;
	wrong = m->workload->take(m, op, line, &answered);
	if (wrong) {
		maelstrom_complain(m, op, line, wrong);
	} else if (op->more) {
		op->step++;
		maelstrom_ask(m, client, false);
	} else {
		end_ok(m, op, &answered);
	}
	buf_release(&answered);
}

/* Ignores a late or duplicate reply. */
static void take_reply(struct maelstrom *m, uint32_t client, const struct wire_line *line)
{
	const struct op *op = &m->client[client];
	uint64_t msg_id;
	bool replies = wire_u64(&line->in_reply_to, &msg_id) && msg_id <= op->msg_id;

	if (!op->asking)
		return;
	if (replies && msg_id == op->msg_id)
		take(m, client, line);
	else if (!replies && wire_text_is(line->type, op->expects))
		maelstrom_complain(m, op, line, "in_reply_to has to be the request's msg_id");
}

void maelstrom_answer(struct maelstrom *m, uint64_t now_ns, const char *text, size_t len)
{
	struct wire_line line;
	struct wire_walk name;
	uint64_t client;

	m->now_ns = now_ns;
	if (*m->wrong || wire_parse(&line, text, len))
		return;
	name = (struct wire_walk){ line.dest.p, line.dest.p + line.dest.len };
	if (wire_take(&name, client_name, sizeof(client_name) - 1) && wire_take_u64(&name, &client) && client && client <= m->clients)
		take_reply(m, (uint32_t)client - 1, &line);
}

void maelstrom_begun(struct maelstrom *m, uint64_t now_ns, const char *node)
{
	m->now_ns = now_ns;
	for (uint32_t i = 0; i < m->clients; i++) {
		if (strcmp(m->options.node[m->client[i].node], node) != 0)
			continue;
		m->told[m->client[i].node] = !m->workload->tell;
		if (m->client[i].asking)
			maelstrom_give_up(m, &m->client[i]);
	}
}

struct buf *maelstrom_history(struct maelstrom *m)
{
	return &m->history;
}
