/*
 * Names and explains a contradiction of an object, in the terms of that object.
 *
 * The kinds of the few members suggest an anomaly.  All calls on the key then have to confirm it, because the initial
 * contents, a repeated value or a concurrent removal can give the same members another cause.
 */
#include "lib/base/err.h"
#include "lib/base/json/cursor.h"
#include "cmd/lincheck/history/texts.h"
#include "cmd/lincheck/report/kind.h"
#include "cmd/lincheck/report/objects.h"
#include "cmd/lincheck/report/why.h"

#include <stdlib.h>
#include <string.h>

/* The f that puts an element, the f that takes one, the participle of the first, and two anomalies. */
static const struct verbs { const char *model, *put, *take, *was_put, *duplicate, *out_of_order; } verbs[] = {
	{ "queue", "enqueue", "dequeue", "enqueued", "duplicate dequeue", "out-of-order dequeue" },
	{ "stack", "push", "pop", "pushed", "duplicate pop", "out-of-order pop" },
	{ "set", "add", "remove", "added", "duplicate element", nullptr },
	{ "log", "append", "", "appended", "duplicate element", nullptr },
};

struct explanation {
	const struct history *h;
	struct judge_contradiction *c;
	const struct history_call *call, *end;  /* of the key */
	const struct history_call *culprit;     /* the call that the sentence is about */
	struct wire_text initial;
	const struct verbs *of;
	struct buf *out;
};

static const struct history_call *member(const struct explanation *e, uint32_t i)
{
	return &e->call[e->c->member[i]];
}

static bool is(const struct explanation *e, const struct history_call *c, const char *f)
{
	return history_call_is(e->h, c, f);
}

/* True if the call's result shows the object's contents. */
static bool saw(const struct history *h, const struct history_call *c)
{
	return c->outcome == HISTORY_FAIL || (c->outcome == HISTORY_OK && c->answer != c->argument &&
					      c->answer != LIN_MISSING && !history_call_is(h, c, "acquire"));
}

/* The culprit is the last member to end among those that observed the state, or else among all. */
static void find_culprit(struct explanation *e)
{
	e->culprit = member(e, 0);
	for (uint32_t i = 1; i < e->c->members; i++) {
		const struct history_call *a = e->culprit, *b = member(e, i);

		if (a->outcome == HISTORY_UNKNOWN || saw(e->h, b) > saw(e->h, a) ||
		    (saw(e->h, b) == saw(e->h, a) && b->outcome != HISTORY_UNKNOWN && b->returned > a->returned))
			e->culprit = b;
	}
}

static struct wire_text text(const struct explanation *e, uint32_t value)
{
	return history_text(e->h, value);
}

static const char *client(const struct explanation *e, const struct history_call *c)
{
	return operation_client(history_call_process(e->h, c));
}

/* Appends "the add of 3" or the like, between two texts. */
static void put_call(const struct explanation *e, const char *before, const char *f, struct wire_text element,
		     const char *after)
{
	buf_printf(e->out, "%s the %s", before, f);
	operation_put_text(e->out, " of ", element);
	buf_puts(e->out, after);
}

/* Records the anomaly, which may be nullptr, and returns true: the explanation is complete. */
static bool named(const struct explanation *e, const char *anomaly)
{
	e->c->anomaly = anomaly;
	return true;
}

/* --- What the history did with one element --- */

static uint32_t occurrences(struct wire_text list, struct wire_text element)
{
	struct wire_value value;
	struct wire_walk walk;
	uint32_t n = 0;

	if (list.len && wire_walk_init(&walk, list))
		while (wire_walk_next(&walk, &value))
			n += wire_text_equal(value.json, element);
	return n;
}

/* Returns how often the call's result contains the element. */
static uint32_t returns(const struct explanation *e, const struct history_call *c, struct wire_text element)
{
	if (c->outcome != HISTORY_OK)
		return 0;
	if (is(e, c, "read") || is(e, c, "drain"))
		return occurrences(text(e, c->answer), element);
	return e->of->out_of_order && is(e, c, e->of->take) && wire_text_equal(text(e, c->answer), element);
}

/* Counts the calls of `f` on the element that may have taken effect between two lines. */
static uint32_t calls_between(const struct explanation *e, const char *f, struct wire_text element, uint64_t from,
			      uint64_t to)
{
	uint32_t n = 0;

	for (const struct history_call *c = e->call; c < e->end && c->called < to; c++)
		n += c->returned > from && c->outcome != HISTORY_FAIL && is(e, c, f) &&
		     wire_text_equal(text(e, c->argument), element);
	return n;
}

/* Counts the element in the results of the calls that completed between two lines, inclusive. */
static uint32_t returned_between(const struct explanation *e, struct wire_text element, uint64_t from, uint64_t to)
{
	uint32_t n = 0;

	for (const struct history_call *c = e->call; c < e->end; c++)
		n += c->returned >= from && c->returned <= to ? returns(e, c, element) : 0;
	return n;
}

/* Explains an element of the culprit's result that was put too late, never, or less often than it was returned. */
static bool explain_surplus(const struct explanation *e, struct wire_text element)
{
	uint64_t end = e->culprit->returned;
	uint32_t put = occurrences(e->initial, element) + calls_between(e, e->of->put, element, 0, end);
	uint32_t got = e->of->out_of_order ? returned_between(e, element, 0, end) : returns(e, e->culprit, element);

	if (got <= put)
		return false;
	e->c->focus.element[0] = element;
	if (put) {
		operation_put_text(e->out, ", but ", element);
		buf_printf(e->out, " was returned %ju times and %s only ", (uintmax_t)got, e->of->was_put);
		buf_printf(e->out, put == 1 ? "once" : "%ju times", (uintmax_t)put);
		return named(e, e->of->duplicate);
	}
	if (calls_between(e, e->of->put, element, end, LIN_NEVER)) {
		put_call(e, " before", e->of->put, element, " had started");
		return named(e, WHY_FUTURE_READ);
	}
	buf_printf(e->out, ", but no operation %s", e->of->was_put);
	operation_put_text(e->out, " ", element);
	return named(e, WHY_NEVER_WRITTEN);
}

/* --- Lists as multisets --- */

struct bag { struct wire_text *at; uint32_t count; };

/* Returns the elements of a list, with room for `more`.  No list has more elements than bytes. */
static struct bag bag_of(struct wire_text list, size_t more)
{
	struct bag b = { must_calloc(list.len + more + 1, sizeof(*b.at)), 0 };
	struct wire_value element;
	struct wire_walk walk;

	if (list.len && wire_walk_init(&walk, list))
		while (wire_walk_next(&walk, &element))
			b.at[b.count++] = element.json;
	return b;
}

/* Finds an element that `a` has more often than `b`, and frees both.  Its length is 0 if there is none. */
static struct wire_text bag_surplus(struct bag a, struct bag b)
{
	struct wire_text found = {};

	qsort(a.at, a.count, sizeof(*a.at), texts_compare);
	qsort(b.at, b.count, sizeof(*b.at), texts_compare);
	for (uint32_t i = 0, k = 0; i < a.count && !found.len; i++, k++) {
		while (k < b.count && texts_compare(&b.at[k], &a.at[i]) < 0)
			k++;
		if (k == b.count || !wire_text_equal(b.at[k], a.at[i]))
			found = a.at[i];
	}
	free(a.at);
	free(b.at);
	return found;
}

/* Explains a read or a drain by an element that too few calls can have put. */
static bool explain_phantom(const struct explanation *e)
{
	struct bag put = bag_of(e->initial, (size_t)(e->end - e->call));
	struct wire_text element;

	for (const struct history_call *c = e->call; c < e->end && c->called < e->culprit->returned; c++)
		if (is(e, c, e->of->put) && c->outcome != HISTORY_FAIL)
			put.at[put.count++] = text(e, c->argument);
	element = bag_surplus(bag_of(text(e, e->culprit->answer), 0), put);
	return element.len && explain_surplus(e, element);
}

/* --- Queues and stacks --- */

/* Explains an element that was present when the culprit found nothing, or drained everything else. */
static bool explain_missed(const struct explanation *e)
{
	const struct history_call *w = e->culprit, *put = member(e, member(e, 0) == w);
	struct wire_text element = text(e, put->argument);
	bool lost;

	if (e->c->members != 2 || !is(e, put, e->of->put) || put->returned > w->called || returns(e, w, element) ||
	    !(is(e, w, "drain") || (is(e, w, e->of->take) && w->answer == LIN_MISSING)))
		return false;
	e->c->focus.element[0] = element;
	lost = !returned_between(e, element, 0, LIN_NEVER);
	put_call(e, " after", e->of->put, element, lost ? " had completed, and no operation returned that element" :
		 " had completed, and that element had not been taken");
	return named(e, lost ? "lost element" : nullptr);
}

/* Explains two elements that were put one after the other and taken in the wrong order. */
static bool explain_order(struct explanation *e)
{
	const struct history_call *in[2] = { nullptr }, *out[2] = { nullptr };
	bool stack = !strcmp(e->of->model, "stack");

	for (uint32_t i = 0, n = 0; i < e->c->members; i++)
		if (is(e, member(e, i), e->of->put) && n < 2)
			in[n++] = member(e, i);
	if (!in[1] || e->c->members > 4 || in[0]->returned > in[1]->called || in[0]->argument == in[1]->argument)
		return false;
	for (uint32_t i = 0; i < e->c->members; i++)
		if (is(e, member(e, i), e->of->take))
			out[member(e, i)->answer == in[1]->argument] = member(e, i);
	if (!e->c->least || !out[!stack] || out[!stack]->answer != in[!stack]->argument ||
	    (out[stack] && out[stack]->answer != in[stack]->argument))
		return false;
	e->culprit = out[!stack];
	operation_put_text(e->out, " before ", text(e, in[stack]->argument));
	buf_printf(e->out, ", which had been %s %s", e->of->was_put, stack ? "on top of it" : "earlier");
	return named(e, e->of->out_of_order);
}

/* Explains that more elements remained than the takes of unknown outcome can have removed. */
static bool explain_left(const struct explanation *e)
{
	uint32_t left = 0, unknown = 0;

	for (uint32_t i = 0; i < e->c->members; i++) {
		const struct history_call *m = member(e, i);

		left += is(e, m, e->of->put);
		unknown += m->outcome == HISTORY_UNKNOWN && is(e, m, e->of->take);
		if (m != e->culprit && !is(e, m, e->of->put) && m->outcome != HISTORY_UNKNOWN)
			return false;
	}
	if (!unknown || left != unknown + 1)
		return false;
	buf_printf(e->out, ", but %ju elements had been %s and not returned, and operations of unknown outcome "
		   "can have taken only %ju", (uintmax_t)left, e->of->was_put, (uintmax_t)unknown);
	return true;
}

/* --- Sets and logs --- */

/* True if a put of the element completed before the culprit started, and no later call returned or removed the element. */
static bool is_lost(const struct explanation *e, struct wire_text element)
{
	const struct history_call *put = nullptr;

	for (const struct history_call *c = e->call; c < e->end && c->called < e->culprit->called; c++)
		if (c->outcome == HISTORY_OK && c->returned < e->culprit->called && is(e, c, e->of->put) &&
		    wire_text_equal(text(e, c->argument), element))
			put = c;
	return put && !returned_between(e, element, e->culprit->called, LIN_NEVER) &&
	       !calls_between(e, e->of->take, element, put->called, LIN_NEVER);
}

/* Explains an element that the culprit lacks although `by` had put or read it. */
static bool explain_absent(const struct explanation *e, const struct history_call *by, struct wire_text element)
{
	const struct history_call *w = e->culprit;

	if (by->returned > w->called || returns(e, w, element) ||
	    calls_between(e, e->of->take, element, by->called, w->returned))
		return false;
	e->c->focus.element[0] = element;
	operation_put_text(e->out, ", which lacks ", element);
	if (is(e, by, "read"))
		buf_printf(e->out, ", after client %s had read that element", client(e, by));
	else
		put_call(e, ", after", e->of->put, element, " had completed");
	/* Two reads of one client are the simpler proof. */
	if (!(is(e, by, "read") && by->process == w->process) && is_lost(e, element)) {
		buf_puts(e->out, ", and no later read has that element");
		return named(e, "lost write");
	}
	/* After a remove, the first of two reads may be the stale one. */
	if (!is(e, by, "read") || calls_between(e, e->of->take, element, 0, w->returned))
		return named(e, WHY_STALE_READ);
	/* No older state lacks an initial element. */
	return named(e, occurrences(e->initial, element) ? nullptr :
		     why_went_back(history_call_process(e->h, by), history_call_process(e->h, w)));
}

/* Explains the first position at which two reads of a log differ.  False if one is a prefix of the other. */
static bool explain_difference(const struct explanation *e, const struct history_call *other)
{
	struct wire_value x, y;
	struct wire_walk a, b;

	if (!wire_walk_init(&a, text(e, e->culprit->answer)) || !wire_walk_init(&b, text(e, other->answer)))
		return false;
	for (uintmax_t place = 1; wire_walk_next(&a, &x) && wire_walk_next(&b, &y); place++)
		if (!wire_text_equal(x.json, y.json)) {
			e->c->focus.position = place;
			operation_put_text(e->out, ", with ", x.json);
			buf_printf(e->out, " at position %ju, but client %s read", place, client(e, other));
			operation_put_text(e->out, " ", y.json);
			buf_puts(e->out, " there");
			return named(e, "incompatible order");
		}
	return false;
}

static bool explain_two_reads(const struct explanation *e, const struct history_call *other)
{
	struct wire_text mine = text(e, e->culprit->answer), theirs = text(e, other->answer);
	struct wire_text less = bag_surplus(bag_of(theirs, 0), bag_of(mine, 0));
	struct wire_text more = bag_surplus(bag_of(mine, 0), bag_of(theirs, 0));

	if ((!*e->of->take && explain_difference(e, other)) || (less.len && explain_absent(e, other, less)))
		return true;
	if (!less.len || !more.len)
		return false;
	e->c->focus = (struct judge_focus){ .element = { more, less } };
	operation_put_text(e->out, ", with ", more);
	operation_put_text(e->out, " and without ", less);
	buf_printf(e->out, ", but client %s read the opposite", client(e, other));
	return true;
}

/* Explains a read that contradicts another read, or the last call on one element. */
static bool explain_read(const struct explanation *e)
{
	const struct history_call *w = e->culprit, *last = nullptr;
	struct wire_text element;

	for (uint32_t i = 0; i < e->c->members; i++) {
		const struct history_call *m = member(e, i);

		if (m != w && is(e, m, "read"))
			return e->c->members == 2 && explain_two_reads(e, m);
		if (m != w && (!last || m->returned > last->returned))
			last = m;
	}
	if (!last || last->outcome != HISTORY_OK || last->returned > w->called)
		return false;
	element = text(e, last->argument);
	if (is(e, last, e->of->put))
		return explain_absent(e, last, element);
	if (!returns(e, w, element) || calls_between(e, e->of->put, element, last->called, w->returned))
		return false;
	e->c->focus.element[0] = element;
	put_call(e, " after", e->of->take, element, " had completed");
	return named(e, WHY_STALE_READ);
}

/* --- The whole sentence --- */

/* Explains a client that misused a lock by itself.  objects_plain.c finds two holders. */
static bool explain_lock(const struct explanation *e)
{
	const struct history_call *a = member(e, 0), *b = member(e, e->c->members - 1);

	if (e->c->members == 1 && is(e, a, "release"))
		buf_puts(e->out, ", but did not hold it");
	else if (e->c->members == 2 && is(e, a, "acquire") && is(e, b, "acquire") && a->process == b->process)
		buf_puts(e->out, ", but already held it");
	return e->out->len > 0;
}

/* Explains the culprit's result by counting one element.  That needs no other member. */
static bool explain_result(const struct explanation *e)
{
	const struct history_call *w = e->culprit;

	if (!e->of || w->outcome != HISTORY_OK || w->answer == LIN_MISSING)
		return false;
	if (is(e, w, "read") || is(e, w, "drain"))
		return explain_phantom(e);
	return e->of->out_of_order && is(e, w, e->of->take) && explain_surplus(e, text(e, w->answer));
}

/* Finds the culprit and tries to explain it alone.  Of two reads, the earlier one may be impossible by itself. */
static bool explain_alone(struct explanation *e)
{
	bool two_reads = e->c->members == 2 && is(e, member(e, 0), "read") && is(e, member(e, 1), "read");

	for (uint32_t i = 0; two_reads && i < 2; i++) {
		e->culprit = member(e, i);
		if (explain_result(e)) {
			e->c->member[0] = e->c->member[i];
			e->c->members = 1;
			return true;
		}
	}
	find_culprit(e);
	return explain_result(e);
}

static bool explain_members(struct explanation *e, const char *model)
{
	if (!e->of)
		return !strcmp(model, "lock") && explain_lock(e);
	if (e->of->out_of_order)
		return explain_left(e) || (e->c->members > 1 && explain_missed(e)) || explain_order(e);
	return is(e, e->culprit, "read") && explain_read(e);
}

void objects_reason(struct buf *to, const struct model_case *m, struct judge_contradiction *c, const struct clause *but)
{
	struct buf clause = {};
	struct explanation e = { .h = m->history, .c = c, .call = m->calls, .end = m->calls + m->calls_count,
				 .initial = { m->initial, m->initial ? strlen(m->initial) : 0 }, .out = &clause };
	bool explained;

	for (size_t i = 0; i < sizeof(verbs) / sizeof(*verbs); i++)
		if (!strcmp(m->model->name, verbs[i].model))
			e.of = &verbs[i];
	explained = explain_alone(&e) || explain_members(&e, m->model->name);
	c->culprit = (uint32_t)(e.culprit - e.call);
	if (!explained && but && (but->call == c->culprit || but->call == ANY_CALL)) {
		c->anomaly = but->anomaly;
		buf_puts(&clause, but->text);
	} else if (!explained) {
		kind_put_others(&clause, e.h, c, c->culprit);
	}
	kind_put_operation(to, e.h, c->key, c->culprit);
	operation_put_key(to, e.h, c->key, " on key ");
	buf_add(to, clause.at, clause.len);
	buf_release(&clause);
}
