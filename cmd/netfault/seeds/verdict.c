/* verdict: how a run ended.  Its exit status and its failure record decide; its log is only quoted. */
#include "cmd/netfault/seeds/inside.h"
#include "lib/base/json/value.h"
#include "cmd/netfault/evidence/blame.h"

void verdict_copy(struct verdict *to, const struct verdict *from)
{
	buf_release(&to->log);
	to->status = from->status;
	to->spent_ns = from->spent_ns;
	to->failure = from->failure;
	buf_add(&to->log, from->log.at, from->log.len + 1);
	to->log.len--;
}

bool verdict_same(const struct verdict *a, const struct verdict *b)
{
	return a->status == b->status && a->failure.source == b->failure.source &&
	       !strcmp(a->failure.kind, b->failure.kind);
}

bool verdict_is_broken(const struct verdict *v)
{
	return v->status >= EXIT_SYSTEM && v->failure.source != FAILURE_STUCK;
}

/* Returns the last nonempty line in the first `len` bytes of the log, without its newline. */
static struct wire_text last_line(const struct buf *log, size_t len)
{
	size_t start;

	while (len && log->at[len - 1] == '\n')
		len--;
	for (start = len; start && log->at[start - 1] != '\n';)
		start--;
	return (struct wire_text){ len ? log->at + start : "", len - start };
}

void verdict_reason(const struct verdict *v, struct buf *b)
{
	static const char own[] = "netfault: ";
	const struct failure *f = &v->failure;
	struct wire_text line = last_line(&v->log, f->source ? (size_t)f->log_bytes : v->log.len);
	size_t prefix = strncmp(line.p, own, strlen(own)) ? 0 : strlen(own);

	if (*f->error)
		buf_printf(b, "%s: %s; ", f->dead, f->error);
	else if (f->source && f->source != FAILURE_CUT_OFF && f->source < FAILURE_GAP && !*f->dead && line.len && !prefix)
		buf_printf(b, "%.*s; ", (int)line.len, line.p);
	if (f->source)
		buf_puts(b, f->message);
	else if (v->status > 128)
		buf_printf(b, "killed by signal %d", v->status - 128);
	else if (line.len)
		buf_add(b, line.p + prefix, line.len - prefix);
	else
		buf_printf(b, "status %d", v->status);
}

void verdict_obstacle(const struct verdict *v, struct buf *b)
{
	if (v->failure.source >= FAILURE_INPUT) {
		buf_puts(b, v->failure.message);
		return;
	}
	buf_puts(b, "netfault itself has failed: ");
	verdict_reason(v, b);
	if (*blame_limits())
		buf_printf(b, "; it has inherited these limits: %s", blame_limits());
}
