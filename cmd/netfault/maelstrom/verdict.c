/* verdict: see maelstrom.h. Records violations, and computes a run's measurements and verdict. */
#include "cmd/netfault/maelstrom/inside.h"
#include "cmd/netfault/kit/settings.h"

#include <stdarg.h>
#include <stdio.h>

enum { EXCERPT_BYTES = 100 };

/* --- Violations and warnings --- */

/* The contradiction is complete when the last of its operations has ended. */
static void set_finding(struct maelstrom *m, const char *anomaly, const uint64_t *lines)
{
	struct maelstrom_finding *f = &m->finding;

	*f = (struct maelstrom_finding){ .anomaly = anomaly };
	for (size_t i = 0; i < MAELSTROM_LINES_MAX; i++)
		if (lines[i] && lines[i] <= m->lines) {
			f->line[f->lines++] = lines[i];
			f->ns = later(f->ns, least(m->ended_ns[lines[i]], m->now_ns));
		}
	f->ns = f->lines ? f->ns : m->now_ns;
}

void maelstrom_violation(struct maelstrom *m, const char *anomaly, const uint64_t *lines, const char *fmt, ...)
{
	size_t len = strlen(anomaly) + 2;
	va_list args;

	if (*m->violation)
		return;
	set_finding(m, anomaly, lines);
	snprintf(m->finding.check, sizeof(m->finding.check), "%s", anomaly);
	snprintf(m->violation, sizeof(m->violation), "%s: ", anomaly);
	va_start(args, fmt);
	vsnprintf(m->violation + len, sizeof(m->violation) - len, fmt, args);
	va_end(args);
}

void maelstrom_warn(struct maelstrom *m, enum warning kind, const char *name, const char *fmt, ...)
{
	struct buf *to = kind == WARN_GAP ? &m->gaps : &m->warnings;
	char text[MAELSTROM_WHY_BYTES];
	va_list args;

	if (to->len && memmem(to->at, to->len, name, strlen(name)))
		return;
	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	buf_printf(to, "%s: %s%c", name, text, kind == WARN_GAP ? '\0' : '\n');
}

/* The sentence names the failure by itself, so it does not start with the anomaly. */
void maelstrom_failed(struct maelstrom *m, uint64_t now_ns, const char *node, const char *how)
{
	m->now_ns = now_ns;
	if (*m->violation)
		return;
	maelstrom_violation(m, "node failure", LINES(0), "%s", how);
	snprintf(m->violation, sizeof(m->violation), "%s %s", node, how);
}

/* Keeps the first request that explains most. But if the type works, the latest failed final read is kept. */
void maelstrom_trouble(struct maelstrom *m, const struct op *op, const struct wire_line *reply, const char *rule)
{
	enum trouble trouble = rule ? TROUBLE_INVALID : reply ? TROUBLE_ERROR : TROUBLE_TIMEOUT;
	struct kind *k = op->kind;
	struct buf body = {};

	if (trouble <= k->trouble && !(op->last && k->served && op->line != k->line))
		return;
	k->trouble = trouble;
	k->line = op->in_setup ? 0 : op->line;
	if (reply)
		buf_excerpt(&body, reply->body.p, reply->body.len, EXCERPT_BYTES);
	snprintf(k->error, sizeof(k->error), reply ? "%s replied with %.*s%s%s" : "%s did not reply", node_of(m, op),
		 (int)body.len, body.at, rule ? ", but " : "", rule ? rule : "");
	buf_release(&body);
}

void maelstrom_unserved(struct maelstrom *m, const struct kind *k, const char *fmt, ...)
{
	const char *anomaly = k->trouble == TROUBLE_INVALID ? "invalid reply" : "unavailable";
	char what[ERROR_BYTES];
	va_list args;

	if (*m->violation)
		return;
	va_start(args, fmt);
	vsnprintf(what, sizeof(what), fmt, args);
	va_end(args);
	maelstrom_violation(m, anomaly, LINES(k->line), "%s%s%s", what, k->trouble ? ": " : "", k->error);
	/* Shrinking keeps a failure only if this name stays the same. */
	snprintf(m->finding.check, sizeof(m->finding.check), "%s %s %s", anomaly, k->f, k->served ? "some" : "all");
}

/* --- Measurements --- */

void maelstrom_messages(struct maelstrom *m, uint64_t count)
{
	if (!m->workload->has_unread || m->phase < PHASE_LAST)
		m->count.messages = count;
}

struct maelstrom_count maelstrom_count(const struct maelstrom *m)
{
	return m->count;
}

struct maelstrom_results maelstrom_results(struct maelstrom *m)
{
	struct maelstrom_count c = m->count;

	c.unknown = c.ops - c.ok - c.failed;
	return (struct maelstrom_results){
		.count = c, .availability = c.ops ? (double)c.served / (double)c.ops : 1,
		.messages = c.ops ? (double)c.messages / (double)c.ops : 0, .latency = &m->latency,
		.delay = m->workload->measure_delay ? m->workload->measure_delay(m) : nullptr,
		.finding = &m->finding, .warnings = &m->warnings, .gaps = &m->gaps, .end_ns = m->now_ns,
	};
}

/* --- The verdict --- */

/* A type of request that never succeeded was not tested, so the run fails. */
static void check_served(struct maelstrom *m)
{
	if (m->phase < (m->workload->has_unread ? PHASE_LAST : PHASE_OVER))
		maelstrom_violation(m, "incomplete run", LINES(0), "it was stopped before the workload had finished");
	if (!m->count.ops)
		maelstrom_violation(m, "empty run", LINES(0), "no operation started");
	for (const struct kind *k = m->kind; k->f; k++)
		if (!k->served && !m->options.only)
			maelstrom_unserved(m, k, "0 of %ju '%s' requests succeeded", (uintmax_t)k->sent, k->f);
	for (size_t i = 0; i < m->options.nodes && m->workload->last && !*m->violation; i++)
		if (!m->client[i].has_read)
			maelstrom_unserved(m, m->client[i].kind, "a final read failed");
}

enum maelstrom_verdict maelstrom_check(struct maelstrom *m, struct buf *why)
{
	size_t before = why->len;

	check_served(m);
	if (!*m->violation)
		m->workload->check(m, why);
	if (!*m->violation)
		return m->workload->lincheck ? MAELSTROM_BY_HISTORY : MAELSTROM_YES;
	why->len = before;
	buf_puts(why, m->violation);
	return MAELSTROM_NO;
}
