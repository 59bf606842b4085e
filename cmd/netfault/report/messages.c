/* messages: see messages.h */
#include "cmd/netfault/report/messages.h"
#include "lib/base/err.h"
#include "lib/base/path.h"
#include "lib/format/trace/trace.h"

#include <stdlib.h>

enum { LOAD_PROCESSES = 1000000, ALIGNED_CLIENTS = 8 };
enum { KEY, VALUE, FIELDS };

static const uint64_t SECOND_NS = 1000000000;

/* --- Selecting --- */

static bool is_node(const struct buf *nodes, struct wire_text name)
{
	for (const char *node = nullptr; (node = buf_next_string(nodes, node));)
		if (wire_text_is(name, node))
			return true;
	return false;
}

static bool is_query(struct wire_text type)
{
	static const char *const queries[] = { "read", "read_ok", "list", "list_ok", "status", "status_ok", "error" };

	for (size_t i = 0; i < sizeof(queries) / sizeof(*queries); i++)
		if (wire_text_is(type, queries[i]))
			return true;
	return false;
}

/* Nodes put a key into fields of their own, so a string counts anywhere.  A number could be anything else there. */
static bool has_key(struct wire_text body, const struct wire_value *field, struct wire_text key)
{
	if (*key.p == '"')
		return memmem(body.p, body.len, key.p, key.len);
	return field[KEY].kind && wire_text_equal(field[KEY].json, key);
}

static bool agrees(struct wire_value asked, struct wire_value sent)
{
	return !asked.kind || !sent.kind || wire_text_equal(asked.json, sent.json);
}

static bool is_request_of(const struct report_history *invoke, const struct wire_line *line, const struct wire_value *field)
{
	char f[MESSAGE_WORD_BYTES];

	return wire_string(&invoke->field[REPORT_F], f, sizeof(f) - 1) && wire_text_is(line->type, f) &&
	       agrees(invoke->field[REPORT_KEY], field[KEY]) && agrees(invoke->field[REPORT_VALUE], field[VALUE]);
}

static bool is_selected(const struct message_filter *f, const struct message *m, const struct wire_line *line)
{
	struct wire_value field[FIELDS];

	if (!strcmp(m->src, "net") || !strcmp(m->dest, "net") || (f->until_ns && m->sent_ns > f->until_ns))
		return false;
	if ((f->only_requests && !m->is_request) || (f->only_first && m->msg_id != 1))
		return false;
	if ((f->only_changes && is_query(line->type)) || (f->dest && strcmp(f->dest, m->dest) != 0))
		return false;
	wire_line_body(WIRE_NAMES("key", "value"), line, field);
	return (!f->key.len || has_key(line->body, field, f->key)) && (!f->invoke || is_request_of(f->invoke, line, field));
}

static void copy_excerpt(char to[static MESSAGE_TEXT_BYTES], struct wire_text text)
{
	struct buf b = {};

	buf_excerpt(&b, text.p, text.len, MESSAGE_TEXT_BYTES - sizeof("..."));
	snprintf(to, MESSAGE_TEXT_BYTES, "%.*s", (int)b.len, b.at);
	buf_release(&b);
}

static void take_reply(struct messages *all, const struct trace_event *e, const struct wire_line *line, uint64_t msg_id)
{
	for (size_t i = all->count; i--;) {
		struct message *m = &all->message[i];

		if (m->msg_id == msg_id && !*m->reply && wire_text_is(e->dest, m->src)) {
			const uint64_t code = wire_line_number(WIRE_NAMES("code"), line);

			m->unserved &= wire_text_is(line->type, "error") &&
				       (code == WIRE_TIMEOUT || code == WIRE_UNAVAILABLE || code == WIRE_CRASH);
			copy_excerpt(m->reply, line->body);
			m->replied_ns = e->at;
			return;
		}
	}
}

static void take_send(struct messages *all, const struct trace_event *e, const struct message_filter *f, const struct buf *nodes)
{
	struct message m = { .seq = e->seq, .sent_ns = e->at, .is_request = !is_node(nodes, e->src) };
	struct wire_line line;
	uint64_t msg_id;

	if (!e->message.p || wire_parse(&line, e->message.p, e->message.len))
		return;
	if (!is_node(nodes, e->dest) && wire_u64(&line.in_reply_to, &msg_id)) {
		take_reply(all, e, &line, msg_id);
		return;
	}
	snprintf(m.src, sizeof(m.src), "%.*s", (int)e->src.len, e->src.p);
	snprintf(m.dest, sizeof(m.dest), "%.*s", (int)e->dest.len, e->dest.p);
	(void)wire_u64(&line.msg_id, &m.msg_id);
	if (!is_selected(f, &m, &line))
		return;
	copy_excerpt(m.body, line.body);
	m.unserved = m.is_request && m.msg_id && !wire_text_is(line.type, "status") && !wire_text_is(line.type, "list");
	if (all->count == MESSAGES_MAX) {
		all->count /= 2;
		memcpy(all->message, all->message + all->count, all->count * sizeof(m));
	}
	all->message[all->count++] = m;
}

static bool is_on_link(const struct message *m, const struct trace_event *e)
{
	return wire_text_is(e->src, m->src) && wire_text_is(e->dest, m->dest);
}

/* A duplicated message counts as delivered when its last copy arrives. */
static void take_outcome(struct messages *all, const struct trace_event *e)
{
	struct message *const end = all->message + all->count, *m = all->message;

	while (m < end && (m->seq != e->seq || !is_on_link(m, e)))
		m++;
	if (m == end)
		return;
	if (e->kind == TRACE_DROP) {
		if (!m->delivered)
			snprintf(m->lost, sizeof(m->lost), "%.*s", (int)e->why.len, e->why.p);
		return;
	}
	for (const struct message *next = m + 1; next < end; next++)
		m->overtaken |= next->delivered && is_on_link(next, e);
	m->duplicated = m->delivered;
	m->delivered = true;
	m->delivered_ns = e->at;
	*m->lost = '\0';
}

struct messages *messages_read(const struct report *r, struct message_filter filter)
{
	struct messages *all = must_calloc(1, sizeof(*all));
	char *path = path_of(r->directory, "trace");
	struct trace_reader *reader = trace_reader_open(path);
	struct buf nodes = {};
	struct trace_event e;

	while (reader && trace_next(reader, &e) > 0) {
		if ((e.kind == TRACE_START || e.kind == TRACE_PEER) && !is_node(&nodes, e.node))
			buf_printf(&nodes, "%.*s%c", (int)e.node.len, e.node.p, '\0');
		else if (e.kind == TRACE_SEND)
			take_send(all, &e, &filter, &nodes);
		else if (e.kind == TRACE_DELIVER || e.kind == TRACE_DROP)
			take_outcome(all, &e);
	}
	trace_reader_free(reader);
	buf_release(&nodes);
	free(path);
	return all;
}

void messages_put(struct buf *b, const struct message *m)
{
	buf_printf(b, "%11.6f %s > %s %s", (double)m->sent_ns / 1e9, m->src, m->dest, m->body);
	if (*m->lost)
		buf_printf(b, "  LOST (%s)", m->lost);
	else if (m->delivered && m->delivered_ns > m->sent_ns)
		buf_printf(b, "  arrived%s at %.6f", m->duplicated ? " again" : "", (double)m->delivered_ns / 1e9);
	if (m->overtaken)
		buf_puts(b, "  REORDERED (after a later message)");
	if (m->is_request && *m->reply)
		buf_printf(b, "  reply at %.6f: %s", (double)m->replied_ns / 1e9, m->reply);
	else if (m->is_request && m->msg_id && !*m->lost)
		buf_puts(b, "  NO REPLY");
	buf_putc(b, '\n');
}

/* --- The requests of a history --- */

static uint64_t distance(uint64_t a, uint64_t b)
{
	return later(a, b) - least(a, b);
}

/* The reply identifies the last attempt of an operation, and distinguishes concurrent reads of one key. */
static uint64_t mismatch_ns(const struct message *m, const struct report_history *start, const struct report_history *end)
{
	const struct wire_text result = end->field[REPORT_VALUE].json;
	uint64_t ns;

	if (!end->file || wire_is(&end->field[REPORT_TYPE], "info"))
		return distance(m->sent_ns, start->time_ns);
	ns = distance(m->replied_ns, end->time_ns) + (start->time_ns - least(start->time_ns, m->sent_ns));
	if (wire_is(&start->field[REPORT_F], "read") && result.len && !memmem(m->reply, strlen(m->reply), result.p, result.len))
		ns += SECOND_NS;
	return ns;
}

bool messages_find_request(const struct report *r, const struct report_history *start, const struct report_history *end,
			   struct message *found)
{
	const uint64_t until_ns = (end->file ? end : start)->time_ns + SECOND_NS / 200;
	struct messages *all = messages_read(r, (struct message_filter){ .until_ns = until_ns, .only_requests = true, .invoke = start });
	const bool any = all->count;

	for (size_t i = 0; i < all->count; i++)
		if (!i || mismatch_ns(&all->message[i], start, end) < mismatch_ns(found, start, end))
			*found = all->message[i];
	free(all);
	return any;
}

/* kvload's client N has a name that ends in -N, and starts as process N of its load.  Returns 0 if there is no request. */
static uint64_t clock_difference(const struct report *r, const struct report_history *invoke)
{
	struct messages *all = messages_read(r, (struct message_filter){ .only_requests = true, .only_first = true, .invoke = invoke });
	uint64_t difference_ns = 0;
	char ending[MESSAGE_WORD_BYTES];

	snprintf(ending, sizeof(ending), "-%ju", (uintmax_t)(invoke->process % LOAD_PROCESSES));
	for (const struct message *m = all->message; m < all->message + all->count; m++) {
		const char *dash = strrchr(m->src, '-');

		if (dash && !strcmp(dash, ending) && invoke->time_ns > m->sent_ns)
			difference_ns = invoke->time_ns - m->sent_ns;
	}
	free(all);
	return difference_ns;
}

/* Each attempt reads the whole trace, and the first requests of a load have the same delay.  So one request is enough. */
bool messages_align(struct report *r)
{
	uint64_t last_load = 0, base_ns = 0;
	bool seen[ALIGNED_CLIENTS] = { false };

	for (struct report_history h = report_history(r); report_next(&h, 0);)
		last_load = h.process / LOAD_PROCESSES;
	for (struct report_history h = report_history(r); report_next(&h, 0);) {
		const uint64_t client = h.process % LOAD_PROCESSES;

		if (base_ns || h.process / LOAD_PROCESSES != last_load || client >= ALIGNED_CLIENTS || seen[client])
			continue;
		seen[client] = true;
		base_ns = clock_difference(r, &h);
	}
	r->base_ns = base_ns;
	return base_ns;
}
