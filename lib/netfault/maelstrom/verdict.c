/* verdict: see maelstrom.h. Records violations, and computes a run's measurements and verdict. */
#include "lib/netfault/maelstrom/inside.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>

enum { EXCERPT_BYTES = 100 };

/* --- While it runs --- */

/* Names the check that fails, so that shrinking keeps the same failure.  The subject is an operation or a reason. */
static void name_check(struct maelstrom *m, const char *check, const char *subject)
{
	snprintf(m->check, sizeof(m->check), "%s %s", check, subject);
}

void maelstrom_wrong(struct maelstrom *m, const char *fmt, ...)
{
	va_list args;

	if (*m->wrong)
		return;
	m->wrong_ns = m->now_ns;
	m->finding = (struct maelstrom_finding){ .anomaly = "invalid result", .ns = m->now_ns };
	name_check(m, fmt, "");
	va_start(args, fmt);
	vsnprintf(m->wrong, sizeof(m->wrong), fmt, args);
	va_end(args);
}

void maelstrom_failed(struct maelstrom *m, uint64_t now_ns, const char *node, const char *how)
{
	m->now_ns = now_ns;
	maelstrom_wrong(m, "%s %s", node, how);
}

/* Returns the body of a reply, truncated if it is long. */
static struct buf excerpt(const struct wire_line *line)
{
	struct buf b = { 0 };

	buf_excerpt(&b, line->body.p, line->body.len, EXCERPT_BYTES);
	return b;
}

void maelstrom_complain(struct maelstrom *m, const struct op *op, const struct wire_line *line, const char *why)
{
	struct buf body;

	if (*m->wrong)
		return;
	body = excerpt(line);
	maelstrom_wrong(m, "%s answers '%.*s' with %.*s: %s%s", m->options.node[op->node], (int)strlen(op->expects) - 3, op->expects,
			(int)body.len, body.at, why ? why : "type has to be ", why ? "" : op->expects);
	name_check(m, op->expects, why ? why : "type");
	m->finding = (struct maelstrom_finding){ "invalid reply", m->now_ns, { op->line }, !op->telling };
	buf_release(&body);
}

void maelstrom_untold(struct maelstrom *m)
{
	for (size_t i = 0; i < m->options.nodes; i++)
		if (!m->told[i])
			maelstrom_wrong(m, "%s does not answer '%.*s'", m->options.node[i], (int)strlen(m->client[i].expects) - 3,
					m->client[i].expects);
}

struct kind *maelstrom_kind(struct maelstrom *m, const char *f)
{
	struct kind *k = m->kind;

	while (k->f && strcmp(k->f, f) != 0)
		k++;
	assert(k < m->kind + KINDS_MAX - 1);
	k->f = f;
	return k;
}

void maelstrom_no_answer(struct maelstrom *m, const struct op *op, const struct wire_line *line)
{
	struct buf body = { 0 };
	const char *node = m->options.node[op->node];

	if (line)
		body = excerpt(line);
	snprintf(maelstrom_kind(m, op->f)->error, ERROR_BYTES, line ? "%s answers %.*s" : "%s does not answer", node, (int)body.len, body.at);
	buf_release(&body);
}

/* --- Measurements --- */

void maelstrom_messages(struct maelstrom *m, uint64_t count)
{
	m->count.messages = count;
}

struct maelstrom_count maelstrom_count(const struct maelstrom *m)
{
	return m->count;
}

uint64_t maelstrom_latency(const struct maelstrom *m, uint32_t millionths)
{
	return histogram_quantile(&m->latency, millionths);
}

bool maelstrom_delay(const struct maelstrom *m, uint32_t millionths, uint64_t *ns)
{
	return m->workload->delay && m->workload->delay(m, millionths, ns);
}

/* --- The verdict --- */

/* An operation that never succeeded was not tested, so the run fails. */
static bool has_failed(struct maelstrom *m, struct buf *why)
{
	if (!m->count.ops) {
		buf_puts(why, "no operation began");
		return true;
	}
	for (const struct kind *k = m->kind; k->f; k++) {
		if (k->served || m->options.only)
			continue;
		name_check(m, "served", k->f);
		buf_printf(why, "none of %ju '%s' succeeded: %s", (uintmax_t)k->begun, k->f, *k->error ? k->error : "it was ended before");
		return true;
	}
	return false;
}

static bool is_unread(const struct maelstrom *m, struct buf *why)
{
	size_t left = 0, first = 0;

	for (size_t i = m->options.nodes; i-- && m->workload->last;)
		if (!m->read[i]) {
			left++;
			first = i;
		}
	if (!left)
		return false;
	buf_printf(why, "%s did not answer 'read' in the end", m->options.node[first]);
	if (left > 1)
		buf_printf(why, "; nor did %zu more of %zu nodes", left - 1, m->options.nodes);
	return true;
}

enum maelstrom_verdict maelstrom_judge(struct maelstrom *m, struct buf *why)
{
	if (*m->wrong) {
		buf_puts(why, m->wrong);
		return MAELSTROM_NO;
	}
	name_check(m, "complete", "");
	if (m->phase != PHASE_OVER) {
		buf_puts(why, "it was ended before it was over");
		return MAELSTROM_NO;
	}
	name_check(m, "begun", "");
	if (has_failed(m, why))
		return MAELSTROM_NO;
	name_check(m, "read", "");
	if (is_unread(m, why))
		return MAELSTROM_NO;
	name_check(m, "result", "");
	return m->workload->judge(m, why);
}

const char *maelstrom_check(const struct maelstrom *m)
{
	return m->check;
}

uint64_t maelstrom_wrong_ns(const struct maelstrom *m)
{
	return m->wrong_ns;
}

const struct maelstrom_finding *maelstrom_finding(const struct maelstrom *m)
{
	return m->finding.anomaly ? &m->finding : NULL;
}

void maelstrom_warnings(const struct maelstrom *m, struct buf *lines)
{
	if (m->workload->warn)
		m->workload->warn(m, lines);
}
