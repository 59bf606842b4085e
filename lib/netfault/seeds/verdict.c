/*
 * verdict: how a run ended, and why, as far as its stderr tells.
 *
 * Netfault's own lines begin with its name: one of them says what failed, such as `netfault: node 'n2' ended with status 1`.
 * The line before it is the last word of whoever that was: a failed assertion, or what a judge found.
 */
#include "lib/netfault/seeds/inside.h"

enum { REASON_WORDS = 4 };

static const char own[] = "netfault: ";

void verdict_release(struct verdict *v)
{
	buf_release(&v->log);
}

struct line { const char *at; size_t len; };

static bool has(struct line l, const char *text)
{
	return memmem(l.at, l.len, text, strlen(text));
}

static bool is_own(struct line l)
{
	return l.len >= sizeof(own) - 1 && !memcmp(l.at, own, sizeof(own) - 1);
}

/* What a workload's verdict begins with, behind its name. */
static const char fails[] = " fails: ";

/* Does it say that something ended that should not have, or the verdict? */
static bool tells_end(struct line l)
{
	if (has(l, fails))
		return true;
	return (has(l, " ended with status ") || has(l, " was killed by signal ")) && !has(l, "; it is started again ");
}

/* The line that says what failed, and what was said before it; both empty where there is none. */
static void find(const struct verdict *v, struct line *what, struct line *before)
{
	const char *at = v->log.at, *end = at + v->log.len;
	struct line last = { "", 0 };

	*what = *before = last;
	while (at && at < end) {
		const char *newline = memchr(at, '\n', (size_t)(end - at));
		struct line l = { at, (size_t)((newline ? newline : end) - at) };

		if (is_own(l) && !has(l, ": lines lost: ")) {
			*what = l;
			*before = last;
			if (tells_end(l))
				return;
		}
		last = is_own(l) ? (struct line){ "", 0 } : l;
		at += l.len + 1;
	}
	if (!what->len)
		*what = last;
}

/* Another value that is lost, on more nodes, is the same failure: the first words of the reason say which it is. */
static size_t reason_begins(struct line l)
{
	const char *at = memmem(l.at, l.len, fails, strlen(fails)), *end = l.at + l.len;
	int words = 0;

	for (at += strlen(fails); at < end; at++)
		if (*at == ' ' && ++words == REASON_WORDS)
			break;
	return (size_t)(at - l.at);
}

void verdict_kind(const struct verdict *v, struct buf *b)
{
	struct line what, before;

	find(v, &what, &before);
	buf_printf(b, "%d ", v->status);
	if (has(what, fails))
		what.len = reason_begins(what);
	for (size_t i = 0; i < what.len; i++)
		if (what.at[i] < '0' || what.at[i] > '9')
			buf_putc(b, what.at[i]);
}

void verdict_reason(const struct verdict *v, struct buf *b)
{
	struct line what, before;

	find(v, &what, &before);
	if (is_own(what)) {
		what.at += sizeof(own) - 1;
		what.len -= sizeof(own) - 1;
	}
	if (before.len)
		buf_printf(b, "%.*s; ", (int)before.len, before.at);
	if (what.len)
		buf_add(b, what.at, what.len);
	else
		buf_printf(b, v->status > 128 ? "killed by signal %d" : "status %d", v->status > 128 ? v->status - 128 : v->status);
}
