/* clients: see maelstrom.h. Sends the clients' requests, handles their replies, and records the history. */
#include "cmd/netfault/maelstrom/inside.h"
#include "lib/base/err.h"
#include "lib/format/history_line.h"
#include "cmd/netfault/account/effect.h"
#include "cmd/netfault/kit/settings.h"

#include <assert.h>
#include <stdlib.h>

enum { PROBE_DRAWS = 1 << 16 };         /* the most random numbers that one probe needs */

static const char client_name[] = "c";
static const uint64_t again_ns = 100000000;     /* delay before a retry */
static const uint64_t probe_ns = 10000000;      /* between successful probes */

struct maelstrom *maelstrom_new(const struct maelstrom_options *o)
{
	struct maelstrom *m = must_calloc(1, sizeof(*m));

	assert(o->nodes && o->clients && o->clients * o->nodes <= MAELSTROM_CLIENTS_MAX);
	m->options = *o;
	m->workload = o->workload;
	m->random = fault_stream(o->seed, "workload", "", 0, "", 0);
	m->clients = (uint32_t)(o->clients * o->nodes);
	m->client = must_calloc(m->clients, sizeof(*m->client));
	for (uint32_t i = 0; i < m->clients; i++) {
		m->client[i].node = i % (uint32_t)o->nodes;
		m->client[i].process = ++m->processes;
		m->client[i].set_up = !m->workload->write_setup;
	}
	m->since_ns = m->late_ns = NEVER;
	m->self = must_calloc(1, m->workload->self_bytes);
	if (m->workload->open)
		m->workload->open(m);
	return m;
}

void maelstrom_free(struct maelstrom *m)
{
	if (!m)
		return;
	if (m->workload->close)
		m->workload->close(m);
	free(m->self);
	for (uint32_t i = 0; i < m->clients; i++)
		buf_release(&m->client[i].invoke);
	free(m->client);
	buf_release(&m->request);
	buf_release(&m->out);
	buf_release(&m->history);
	buf_release(&m->warnings);
	buf_release(&m->gaps);
	free(m->ended_ns);
	free(m);
}

struct wire_value maelstrom_field(const struct wire_line *line, const char *name)
{
	struct wire_value value, none = { .kind = WIRE_ABSENT };
	struct wire_text member;
	struct wire_walk walk;

	for (bool more = wire_walk_object(&walk, line->body); more && wire_walk_member(&walk, &member, &value);)
		if (wire_text_is(member, name))
			return value;
	return none;
}

struct wire_value maelstrom_result(struct op *op, const struct wire_line *line, const char *name)
{
	op->field = name;
	return maelstrom_field(line, name);
}

/* --- The history --- */

/* A negative code is omitted. */
static void record(struct maelstrom *m, struct op *op, enum history_line_type type, const struct buf *members, int code)
{
	const char *node = node_of(m, op);

	m->lines++;
	if (type == HISTORY_LINE_INVOKE)
		op->line = m->lines;
	MUST_RESERVE(m->ended_ns, m->ended_room, m->lines + 1);
	m->ended_ns[op->line] = m->ended_ns[m->lines] = type == HISTORY_LINE_INVOKE ? NEVER : m->now_ns;
	history_line_begin(&m->history, op->process, type);
	buf_printf(&m->history, "\"f\":\"%s\",", op->f);
	if (members->len)
		buf_add(&m->history, members->at, members->len);
	else
		buf_puts(&m->history, "\"value\":null");
	if (code >= 0)
		history_line_code(&m->history, (uint64_t)code);
	buf_printf(&m->history, ",\"client\":\"%s%td\",\"node\":", client_name, op - m->client + 1);
	wire_put_string(&m->history, node, strlen(node));
	if (op->last)
		buf_puts(&m->history, ",\"final\":true");
	history_line_end(&m->history, m->now_ns);
}

/* --- Requests --- */

static struct kind *kind_of(struct maelstrom *m, const char *type)
{
	struct kind *kinds = is_probing(m) ? m->probe_kind : m->kind, *k = kinds;

	if (m->workload->has_unread && m->phase == PHASE_LAST) {
		m->final_kind.f = type;
		return &m->final_kind;
	}
	while (k->f && strcmp(k->f, type) != 0)
		k++;
	assert(k < kinds + KINDS_MAX - 1);
	k->f = type;
	return k;
}

void maelstrom_send(struct maelstrom *m, struct op *op, bool setup)
{
	const char *node = node_of(m, op);

	op->kind = kind_of(m, setup ? m->workload->write_setup(m) : op->next ? op->next : op->f);
	op->kind->sent++;
	m->in_flight += !op->in_flight;
	op->in_flight = true;
	op->in_setup = setup;
	op->sent_ns = m->now_ns;
	m->late_ns = least(m->late_ns, m->now_ns + m->options.timeout_ns);
	op->msg_id++;
	op->field = op->next = nullptr;
	buf_printf(&m->out, "{\"src\":\"%s%td\",\"dest\":", client_name, op - m->client + 1);
	wire_put_string(&m->out, node, strlen(node));
	buf_printf(&m->out, ",\"body\":{\"type\":\"%s\"", op->kind->f);
	buf_add(&m->out, m->request.at, m->request.len);
	buf_printf(&m->out, ",\"msg_id\":%ju}}\n", (uintmax_t)op->msg_id);
	m->request.len = 0;
}

void maelstrom_start_op(struct maelstrom *m, struct op *op, uint64_t start_ns, bool last)
{
	op->start_ns = start_ns;
	op->last = last;
	op->is_probe = is_probing(m);
	op->is_measured = m->phase < PHASE_LAST;
	op->step = 0;
	buf_clear(&op->invoke, 1 << 10);
	if (op->is_probe && !op->repeats)
		op->first_draw = (m->lines + 1) * PROBE_DRAWS;
	if (op->is_probe)
		m->random_index = op->first_draw;
	m->workload->generate(m, op);
	m->count.ops += op->is_measured;
	record(m, op, HISTORY_LINE_INVOKE, &op->invoke, -1);
	maelstrom_send(m, op, false);
}

/* --- The end of an operation --- */

static void clear_in_flight(struct maelstrom *m, struct op *op)
{
	m->in_flight -= op->in_flight;
	op->in_flight = op->in_setup = false;
}

static void count_probe(struct op *op, unsigned effect)
{
	op->probed |= effect;
	op->probes++;
	op->repeats = 0;
}

static void complete_ok(struct maelstrom *m, struct op *op, const struct buf *completion)
{
	clear_in_flight(m, op);
	record(m, op, HISTORY_LINE_OK, completion->len ? completion : &op->invoke, -1);
	if (op->last) {
		op->has_read = true;
		op->keys_read++;
		op->free_ns = m->now_ns + (op->again ? again_ns : 0);
		op->done = !op->again;
		return;
	}
	m->client[op->node].has_served = true;
	if (op->is_probe) {
		count_probe(op, effect_of(wire_text_of(op->f), strcmp(op->f, "txn") ? wire_text_of("") : invoke_value(op)));
		op->free_ns = m->now_ns + probe_ns;
	}
	if (!op->is_measured)
		return;
	m->count.ok++;
	m->count.served++;
	histogram_add(&m->latency, m->now_ns - op->start_ns);
}

/* A store may always refuse such a transaction, for example if it spans two shards. */
static bool has_several_steps(const struct op *op)
{
	return !strcmp(op->f, "txn") && memmem(op->invoke.at, op->invoke.len, "],[", 3);
}

/*
 * Ends an operation that failed or has an unknown outcome. After an unknown outcome, the client continues as a new
 * process. An unanswered read changed nothing, so it counts as failed. A final read is retried.
 */
static void complete_without_result(struct maelstrom *m, struct op *op, bool unknown, int code)
{
	unknown &= !is_read(op) && strcmp(op->f, "assign") != 0;
	clear_in_flight(m, op);
	op->free_ns = m->now_ns + again_ns;
	if (op->is_probe && op->probed == EFFECT_BOTH)
		op->repeats = unknown || !has_several_steps(op) ? op->repeats + 1 : 0;
	/* Probes that conflict must not be repeated at the same time. */
	op->free_ns += op->is_probe ? op->node * probe_ns : 0;
	record(m, op, unknown ? HISTORY_LINE_INFO : HISTORY_LINE_FAIL, &op->invoke, code);
	if (unknown)
		op->process = ++m->processes;
	if (m->workload->handle_failure)
		m->workload->handle_failure(m, op, unknown);
	m->count.unknown += op->is_measured && unknown;
	m->count.failed += op->is_measured && !unknown;
}

void maelstrom_abandon(struct maelstrom *m, struct op *op)
{
	maelstrom_trouble(m, op, nullptr, nullptr);
	if (op->in_setup)
		clear_in_flight(m, op);
	else
		complete_without_result(m, op, true, -1);
}

/* --- Replies --- */

/* Only these codes of Maelstrom's errors.edn mean that the operation did not happen. */
static bool is_definite(int code)
{
	return code == WIRE_NO_NODE || (code >= WIRE_NOT_SUPPORTED && code <= WIRE_ABORT && code != WIRE_CRASH) ||
	       (code >= WIRE_NO_KEY && code <= WIRE_PRECONDITION) || code == WIRE_TXN_CONFLICT;
}

/* Returns -1 if the code is missing or not a natural number. Maelstrom's Go library omits code 0. */
static int code_of(const struct wire_line *line)
{
	struct wire_value member = maelstrom_field(line, "code");
	uint64_t code;

	return !wire_u64(&member, &code) ? -1 : code < INT32_MAX ? (int)code : INT32_MAX;
}

/* True if the error is a regular result of the operation: a missing key, or a cas mismatch. */
static bool is_result(const struct maelstrom *m, const struct op *op, int code)
{
	if (!strcmp(op->f, "cas"))
		return code == WIRE_NO_KEY || code == WIRE_PRECONDITION;
	return m->workload == &maelstrom_lin_kv && is_read(op) && code == WIRE_NO_KEY;
}

static void handle_error(struct maelstrom *m, struct op *op, const struct wire_line *line)
{
	int code = code_of(line);

	if (is_result(m, op, code)) {
		op->kind->served++;
		m->count.served += op->is_measured;
		op->keys_read += op->last;
	} else {
		op->refusals += op->last;
		maelstrom_trouble(m, op, line, nullptr);
	}
	complete_without_result(m, op, !is_definite(code), op->new_key && code == WIRE_PRECONDITION ? -1 : code);
	if (op->is_probe && is_result(m, op, code))
		count_probe(op, EFFECT_READ);
}

static bool is_ok(const struct op *op, struct wire_text type)
{
	struct wire_walk walk = { type.p, type.p + type.len };

	return wire_take(&walk, op->kind->f, strlen(op->kind->f)) && WIRE_TAKE(&walk, "_ok") && walk.p == walk.end;
}

static const char wrong_type[] = "the type must be that of the request, followed by _ok";

/* Counts a valid reply. Maelstrom's schemas allow no further field, but this protocol ignores unknown fields. */
static void count_served(struct maelstrom *m, const struct op *op, const struct wire_line *line)
{
	struct wire_value value;
	struct wire_text name;
	struct wire_walk walk;

	op->kind->served++;
	for (bool more = wire_walk_object(&walk, line->body); more && wire_walk_member(&walk, &name, &value);)
		if (!wire_text_is(name, "type") && !wire_text_is(name, "in_reply_to") &&
		    !wire_text_is(name, "msg_id") && !(op->field && wire_text_is(name, op->field)))
			maelstrom_warn(m, WARN_ODDITY, "extra field",
				       "%s put \"%s\" into %s_ok, and Maelstrom rejects such a reply", node_of(m, op),
				       SHOWN(name), op->kind->f);
}

/* Handles the reply to a setup message. After error 11, the message is sent again. */
static void handle_setup_reply(struct maelstrom *m, struct op *op, const struct wire_line *line)
{
	bool error = wire_text_is(line->type, "error");

	op->set_up = is_ok(op, line->type);
	if (op->set_up) {
		count_served(m, op, line);
	} else if (!error || code_of(line) != WIRE_UNAVAILABLE) {
		op->kind->trouble = TROUBLE_NONE;       /* the verdict quotes this reply */
		maelstrom_trouble(m, op, line, error ? nullptr : wrong_type);
		maelstrom_unserved(m, op->kind, "%s did not accept the topology", node_of(m, op));
	}
	clear_in_flight(m, op);
	op->free_ns = m->now_ns + again_ns;
}

/* As in Maelstrom, an invalid reply only leaves the outcome unknown. The run fails if no reply of a type is valid. */
static void handle_result(struct maelstrom *m, struct op *op, const struct wire_line *line)
{
	struct buf completion = {};
	const char *rule;

	rule = is_ok(op, line->type) ? m->workload->handle_reply(m, op, line, &completion) : wrong_type;
	if (rule) {
		maelstrom_trouble(m, op, line, rule);
		maelstrom_warn(m, WARN_ODDITY, "invalid reply", "the outcome of a '%s' request is unknown because %s", op->kind->f,
			       op->kind->error);
		complete_without_result(m, op, true, -1);
	} else {
		count_served(m, op, line);
		op->step++;
		if (op->next)
			maelstrom_send(m, op, false);
		else
			complete_ok(m, op, &completion);
	}
	buf_release(&completion);
}

/* Ignores a line that is not the awaited reply. One with a wrong in_reply_to explains the timeout that may follow. */
static void handle_reply(struct maelstrom *m, struct op *op, const struct wire_line *line)
{
	uint64_t msg_id = UINT64_MAX;

	wire_u64(&line->in_reply_to, &msg_id);
	if (msg_id != op->msg_id) {
		if (msg_id > op->msg_id && is_ok(op, line->type))
			maelstrom_trouble(m, op, line, "in_reply_to must be the msg_id of the request");
	} else if (op->in_setup) {
		handle_setup_reply(m, op, line);
	} else if (wire_text_is(line->type, "error")) {
		handle_error(m, op, line);
	} else {
		handle_result(m, op, line);
	}
}

void maelstrom_receive(struct maelstrom *m, uint64_t now_ns, const char *text, size_t len)
{
	struct wire_line line;
	bool valid = !wire_parse(&line, text, len);
	struct wire_walk name;
	uint64_t client;

	m->now_ns = now_ns;
	if (*m->violation || !line.dest.p)
		return;
	name = (struct wire_walk){ line.dest.p, line.dest.p + line.dest.len };
	if (!WIRE_TAKE(&name, client_name) || !wire_take_u64(&name, &client) || !client || client > m->clients ||
	    !m->client[client - 1].in_flight)
		return;
	if (valid) {
		handle_reply(m, &m->client[client - 1], &line);
		return;
	}
	line.body = wire_text_of("a line");     /* its text need not even be UTF-8 */
	maelstrom_trouble(m, &m->client[client - 1], &line, line.error);
}

void maelstrom_node_started(struct maelstrom *m, uint64_t now_ns, const char *node)
{
	m->now_ns = now_ns;
	for (uint32_t i = 0; i < m->clients; i++) {
		if (strcmp(m->options.node[m->client[i].node], node) != 0)
			continue;
		m->client[i].set_up = !m->workload->write_setup;
		if (m->client[i].in_flight)
			maelstrom_abandon(m, &m->client[i]);
	}
}

struct buf *maelstrom_history(struct maelstrom *m)
{
	return &m->history;
}
