/*
 * Names and explains a register's contradiction.
 *
 * A name is a claim about the history, so the shape of the contradiction never implies it.  Each name is proved again
 * from all operations on the key, for one member (the culprit) and the value that this member observed.
 */
#include "cmd/lincheck/report/why.h"
#include "cmd/lincheck/report/kind.h"

#define FAILED_WRITE "read of a failed write"

enum { SUSPECTS = 8 };                  /* members that are tried as the culprit; each costs passes over the key */

struct explanation {
	const struct history *h;
	struct judge_contradiction *c;
	const struct lin_op *op, *end;  /* of the key */
	const struct lin_op *culprit;
	uint32_t value;                 /* that the culprit observed */
	struct buf *out;
};

/* The operations that can have stored a value for a reader.  The initial state counts as one. */
struct sources {
	uint32_t count;
	uint64_t first, started, done;  /* the lines by which one had started, all had started, and all had completed */
	uint64_t next;                  /* the start of the first write that is too late; 0: there is none */
};

static const struct lin_op *member(const struct explanation *e, uint32_t i)
{
	return &e->op[e->c->member[i]];
}

static void put_write(const struct explanation *e, uint32_t value)
{
	if (operation_is_missing(e->h, value))
		buf_puts(e->out, "the delete");
	else
		operation_put_text(e->out, "the write of ", history_text(e->h, value));
}

static struct sources sources_of(const struct explanation *e, const struct lin_op *reader, uint32_t value)
{
	struct sources s = { .count = value == LIN_MISSING };

	for (const struct lin_op *op = e->op; op < e->end && !s.next; op++) {
		if (op == reader || !operation_leaves(op, value))
			continue;
		if (op->called > reader->returned) {
			s.next = op->called;
		} else {
			s.first = s.count++ ? s.first : op->called;
			s.started = op->called;
			s.done = op->returned > s.done ? op->returned : s.done;
		}
	}
	return s;
}

/* Appends that a write of the culprit's value failed.  False if that write started after the culprit had completed. */
static bool put_failure(const struct explanation *e, const char *before, uint64_t called, uint64_t returned)
{
	if (called > e->culprit->returned)
		return false;
	buf_puts(e->out, before);
	put_write(e, e->value);
	buf_printf(e->out, " failed on line %ju", (uintmax_t)returned);
	kind_cite(e->c, called, returned);
	return true;
}

/* No operation can have stored the value in time. */
static const char *explain_unwritten(const struct explanation *e, const struct sources *s)
{
	struct history_failure f;

	if (history_find_failure(e->h, e->c->key, e->value, &f) && put_failure(e, ", but ", f.called, f.returned))
		return FAILED_WRITE;
	/* A cas whose comparison failed is an observation, so it is among the operations. */
	for (const struct lin_op *op = e->op; op < e->end; op++)
		if (op != e->culprit && op->kind == LIN_CAS && op->value == e->value &&
		    put_failure(e, ", but ", op->called, op->returned)) {
			e->c->context = (uint32_t)(op - e->op);
			return FAILED_WRITE;
		}
	if (!s->next) {
		operation_put_text(e->out, ", but no operation wrote ", history_text(e->h, e->value));
		return WHY_NEVER_WRITTEN;
	}
	operation_put_text(e->out, " before the first write of ", history_text(e->h, e->value));
	buf_printf(e->out, " started on line %ju", (uintmax_t)s->next);
	return WHY_FUTURE_READ;
}

static bool is_change(const struct lin_op *op)
{
	return op->outcome == LIN_OK && op->kind != LIN_READ;
}

/* True if `op` stored or observed a newer value than the culprit's, and completed before the culprit started. */
static bool supersedes(const struct explanation *e, const struct lin_op *op, const struct sources *s)
{
	uint32_t seen;

	if (op->called < s->done || op->returned > e->culprit->called)
		return false;
	if (is_change(op))
		return !operation_leaves(op, e->value);
	return operation_needs(op, &seen) && seen != e->value && sources_of(e, op, seen).done > s->started;
}

/* Prefers a member.  Otherwise any write serves, because the members may show it only through a failed cas. */
static const struct lin_op *find_newer(const struct explanation *e, struct sources *s)
{
	uint32_t seen;

	/* A value's only write has taken effect when the value is first observed. */
	for (uint32_t i = 0; i < e->c->members && s->count == 1; i++)
		if (operation_needs(member(e, i), &seen) && seen == e->value && member(e, i)->returned < s->done)
			s->done = member(e, i)->returned;
	for (uint32_t i = e->c->members; i-- && e->c->members - i <= SUSPECTS;)
		if (supersedes(e, member(e, i), s))
			return member(e, i);
	for (const struct lin_op *op = e->culprit; op != e->op; op--)
		if (is_change(op - 1) && supersedes(e, op - 1, s))
			return op - 1;
	return NULL;
}

const char *why_went_back(const char *first, const char *second)
{
	return !strcmp(first, second) && strcmp(first, "null") ? "non-monotonic read" : WHY_STALE_READ;
}

static const char *explain_stale(const struct explanation *e, const struct lin_op *newer, const struct sources *s)
{
	struct history_failure f;
	uint32_t seen;

	e->c->context = (uint32_t)(newer - e->op);
	buf_puts(e->out, " after ");
	if (is_change(newer)) {
		put_write(e, newer->kind == LIN_DELETE ? LIN_MISSING : newer->value);
		buf_puts(e->out, " had completed");
	} else {
		kind_put_operation(e->out, e->h, e->c->key, e->c->context);
	}
	if (history_find_failure(e->h, e->c->key, e->value, &f) && f.returned > newer->returned)
		put_failure(e, ", and ", f.called, f.returned);
	kind_cite(e->c, newer->called, newer->returned);
	/* If the two values have no known order, the earlier read may be the stale one. */
	if (!is_change(newer) && operation_needs(newer, &seen) && sources_of(e, newer, seen).first <= s->done)
		return WHY_STALE_READ;
	if (is_change(e->culprit))
		return WHY_LOST_UPDATE;
	return is_change(newer) ? WHY_STALE_READ :
	       why_went_back(history_process(e->h, newer), history_process(e->h, e->culprit));
}

/* True for a successful cas that replaced the culprit's value. */
static bool replaces(const struct explanation *e, const struct lin_op *op)
{
	uint32_t from;

	return is_change(op) && operation_needs(op, &from) && from == e->value && op->value != from;
}

/* Proves that more cas operations replaced the value than there were copies of it, so two replaced the same write. */
static const char *explain_replaced(const struct explanation *e, uint32_t sources)
{
	const struct lin_op *other = NULL;
	uint64_t first = e->culprit->called;
	uint32_t replaced = 1, copies = 1;

	for (uint32_t i = 0; i < e->c->members; i++) {
		if (member(e, i)->returned >= e->culprit->returned || !replaces(e, member(e, i)))
			continue;
		other = member(e, i);
		first = other->called < first ? other->called : first;
		replaced++;
	}
	for (const struct lin_op *op = e->op; op < e->end && op->called < e->culprit->returned; op++)
		copies += op->returned > first && operation_leaves(op, e->value);
	if (!other || !replaces(e, e->culprit) || (replaced <= copies && replaced <= sources))
		return NULL;
	buf_printf(e->out, ", but client %s also replaced", operation_client(history_process(e->h, other)));
	operation_put_text(e->out, " ", history_text(e->h, e->value));
	buf_printf(e->out, " on line %ju, and %s restored it", (uintmax_t)other->returned,
		   replaced == 2 ? "no write" : "too few writes");
	return WHY_LOST_UPDATE;
}

/* Appends the clause and returns the name if the history proves an anomaly of the culprit. */
static const char *prove(struct explanation *e)
{
	const struct lin_op *newer;
	struct sources s;

	if (!operation_needs(e->culprit, &e->value))
		return NULL;
	s = sources_of(e, e->culprit, e->value);
	if (!s.count)
		return explain_unwritten(e, &s);
	newer = find_newer(e, &s);
	return newer ? explain_stale(e, newer, &s) : explain_replaced(e, s.count);
}

/* Returns the line by which the operation had observed the key, or 0 if it observed nothing. */
static uint64_t observed_by(const struct lin_op *op)
{
	return op->outcome == LIN_UNKNOWN || op->kind == LIN_WRITE ? 0 : op->returned;
}

/* Without a name, the culprit is the last member to complete among those that observed the key. */
static void explain_unnamed(struct explanation *e)
{
	e->culprit = member(e, 0);
	for (uint32_t i = 1; i < e->c->members; i++)
		if (observed_by(member(e, i)) > observed_by(e->culprit))
			e->culprit = member(e, i);
	if (e->c->members > 1)
		kind_put_others(e->out, e->h, e->c, (uint32_t)(e->culprit - e->op));
	else if (e->culprit->kind == LIN_DELETE)
		buf_puts(e->out, ", but no operation had written the key");
	else if (e->culprit->outcome != LIN_OK)
		buf_puts(e->out, ", but no operation had written another value");
}

void why_of_key(struct buf *out, const struct history *h, struct judge_contradiction *c)
{
	struct buf clause = { 0 };
	uint32_t count;
	struct explanation e = { .h = h, .c = c, .op = history_ops(h, c->key, &count), .out = &clause };
	struct operation d;

	e.end = e.op + count;
	for (uint32_t i = c->members; i-- && c->members - i <= SUSPECTS && !c->anomaly && !c->count.values;) {
		e.culprit = member(&e, i);
		c->anomaly = prove(&e);
	}
	if (!c->anomaly)
		explain_unnamed(&e);
	c->culprit = (uint32_t)(e.culprit - e.op);
	if (c->count.values) {
		why_by_count(out, h, c);
	} else {
		operation_of_op(&d, h, e.culprit, c->key);
		buf_printf(out, "client %s %s", d.process, d.words.at);
		buf_add(out, clause.at, clause.len);
		operation_release(&d);
	}
	buf_release(&clause);
}
