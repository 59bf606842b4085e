/*
 * Explains a contradiction of an object in one sentence, in the terms of that object.
 *
 * The contradiction is minimal, so the kinds of its few members identify the anomaly.
 */
#include "lib/lincheck/history/texts.h"
#include "lib/lincheck/kind.h"
#include "lib/lincheck/objects.h"
#include "lib/base/json/cursor.h"

#include "lib/base/err.h"

#include <stdlib.h>
#include <string.h>

struct explanation {
	const struct history *h;
	const struct judge_contradiction *c;
	const struct history_call *call;        /* of the key */
	const struct history_call *culprit;       /* the call that the sentence is about */
	uint32_t calls;
	const char *initial;                    /* JSON, or NULL */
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

static uintmax_t line_of(const struct history_call *c)
{
	return c->outcome == HISTORY_UNKNOWN ? c->called : c->returned;
}

/* True if the call's result depends on the object's state. */
static bool saw(const struct history_call *c)
{
	return c->outcome == HISTORY_FAIL || (c->outcome == HISTORY_OK && c->answer != c->argument && c->answer != LIN_MISSING);
}

/* The culprit is the last member to end among those that observed the state, or else among all. */
uint32_t objects_culprit(const struct history *h, const struct judge_contradiction *c)
{
	uint32_t count, culprit = 0;
	const struct history_call *call = history_calls(h, c->key, &count);

	for (uint32_t i = 1; i < c->members; i++) {
		const struct history_call *a = &call[c->member[culprit]], *b = &call[c->member[i]];

		if (a->outcome == HISTORY_UNKNOWN || saw(b) > saw(a) ||
		    (saw(b) == saw(a) && b->outcome != HISTORY_UNKNOWN && b->returned > a->returned))
			culprit = i;
	}
	return culprit;
}

static void put_value(const struct explanation *e, const char *before, uint32_t value, const char *after)
{
	buf_puts(e->out, before);
	operation_put_value(e->out, history_value(e->h, value));
	buf_puts(e->out, after);
}

/* Is the value in the list that was read? */
static bool has(const struct explanation *e, const struct history_call *read, uint32_t value)
{
	struct wire_text wanted = history_text(e->h, value);
	struct wire_value element;
	struct wire_walk walk;
	bool more = wire_walk_init(&walk, history_text(e->h, read->answer));

	while (more && wire_walk_next(&walk, &element))
		if (wire_text_equal(element.json, wanted))
			return true;
	return false;
}

/* --- Objects --- */

/* The f that puts an element, the f that takes one, and their past participles. */
struct verbs { const char *put, *take, *was_put, *was_taken; };

/* Explains one element: it was never put, or was taken too often, or was present but not found. */
static bool explain_element(const struct explanation *e, const struct verbs *of)
{
	const struct history_call *w = e->culprit, *put = NULL, *take = NULL;
	bool empty = w->outcome == HISTORY_FAIL || w->answer == LIN_MISSING;

	for (uint32_t i = 0; i < e->c->members; i++) {
		const struct history_call *m = member(e, i);

		if (m == w)
			continue;
		if (is(e, m, of->put) && (empty ? !put : m->argument == w->answer))
			put = m;
		else if (is(e, m, of->take) && !empty && m->answer == w->answer)
			take = m;
		else
			return false;
	}
	if (empty && put) {
		buf_printf(e->out, ", but line %ju had %s ", line_of(put), of->was_put);
		put_value(e, "", put->argument, ", and nobody took it since");
	} else if (take) {
		buf_printf(e->out, ", but line %ju %s it, too, and it was not %s so often", line_of(take),
			   of->was_taken, of->was_put);
	} else if (put) {
		buf_printf(e->out, ", but it was %s only from line %ju on", of->was_put, (uintmax_t)put->called);
	} else {
		buf_printf(e->out, ", but nobody had %s that", of->was_put);
	}
	return true;
}

/* Explains two elements that were put one after the other and taken in the wrong order. */
static bool explain_order(struct explanation *e, const struct verbs *of, bool stack)
{
	const struct history_call *in[2] = { NULL }, *out[2] = { NULL };
	const struct history_call *early, *late, *other;

	for (uint32_t i = 0, n = 0; i < e->c->members; i++)
		if (is(e, member(e, i), of->put) && n < 2)
			in[n++] = member(e, i);
	if (!in[1] || e->c->members > 4 || in[0]->returned > in[1]->called)
		return false;
	for (uint32_t i = 0; i < e->c->members; i++)
		if (is(e, member(e, i), of->take))
			out[member(e, i)->answer == in[1]->argument] = member(e, i);
	early = out[!stack];
	late = out[stack];
	other = in[stack];
	if (!early || early->answer != in[!stack]->argument || (late && late->answer != other->argument))
		return false;
	e->culprit = early;
	put_value(e, ", but ", other->argument, "");
	buf_printf(e->out, " had been %s %s (lines %ju and %ju), and ", of->was_put, stack ? "on it" : "before it",
		   line_of(in[0]), line_of(in[1]));
	if (late)
		buf_printf(e->out, "was %s only by line %ju", of->was_taken, line_of(late));
	else
		buf_printf(e->out, "nobody had %s that", of->was_taken);
	return true;
}

/* Explains that more elements remained than the takes of unknown outcome can have removed. */
static bool explain_left(const struct explanation *e, const struct verbs *of)
{
	uint32_t left = 0, perhaps = 0;

	for (uint32_t i = 0; i < e->c->members; i++) {
		const struct history_call *m = member(e, i);

		left += is(e, m, of->put);
		perhaps += m->outcome == HISTORY_UNKNOWN && is(e, m, of->take);
		if (m != e->culprit && !is(e, m, of->put) && m->outcome != HISTORY_UNKNOWN)
			return false;
	}
	if (!perhaps || left != perhaps + 1)
		return false;
	buf_printf(e->out, ", but %ju that had been %s by then were not known to be %s, and no more than %ju can have "
		   "been, by those of unknown outcome",
		   (uintmax_t)left, of->was_put, of->was_taken, (uintmax_t)perhaps);
	return true;
}

static bool explain_sequence(struct explanation *e, const struct verbs *of, bool stack)
{
	return explain_left(e, of) || (is(e, e->culprit, of->take) && explain_element(e, of)) ||
	       explain_order(e, of, stack);
}

static void put_element(const struct explanation *e, struct wire_text json)
{
	struct buf text = { 0 };

	buf_add(&text, json.p, json.len);
	buf_putc(&text, '\0');
	operation_put_value(e->out, text.at);
	buf_release(&text);
}

/* Explains the first position at which two lists differ.  False if one is a prefix of the other. */
static bool explain_difference(const struct explanation *e, const struct history_call *a, const struct history_call *b)
{
	struct wire_value x, y;
	struct wire_walk of_a, of_b;
	uint64_t place = 1;

	if (!wire_walk_init(&of_a, history_text(e->h, a->answer)) ||
	    !wire_walk_init(&of_b, history_text(e->h, b->answer)))
		return false;
	for (; wire_walk_next(&of_a, &x) && wire_walk_next(&of_b, &y); place++)
		if (!wire_text_equal(x.json, y.json)) {
			buf_printf(e->out, ", but line %ju read another element in place %ju: ", line_of(b),
				   (uintmax_t)place);
			put_element(e, y.json);
			buf_puts(e->out, ", and not ");
			put_element(e, x.json);
			return true;
		}
	return false;
}

static uint32_t add_elements(struct wire_text *to, const char *list)
{
	struct wire_value element;
	struct wire_walk walk;
	uint32_t n = 0;

	if (list && wire_walk_init(&walk, (struct wire_text){ .p = list, .len = strlen(list) }))
		while (wire_walk_next(&walk, &element))
			to[n++] = element.json;
	return n;
}

/* Returns the index of the first text that is not in the sorted array `known`, or `count`. */
static uint32_t first_unknown(const struct wire_text *of, uint32_t count, const struct wire_text *known, uint32_t knowns)
{
	uint32_t i = 0;

	while (i < count && bsearch(&of[i], known, knowns, sizeof(*known), texts_compare))
		i++;
	return i;
}

/* Explains an element that was read but never put.  False if there is none. */
static bool explain_phantom(const struct explanation *e, const char *put, const char *did)
{
	const char *read = history_value(e->h, e->culprit->answer);
	size_t most = e->calls + (e->initial ? strlen(e->initial) : 0) + 1; /* no list has more elements than bytes */
	struct wire_text *known = must_calloc(most, sizeof(*known)), *seen = must_calloc(strlen(read) + 1, sizeof(*seen));
	uint32_t count = add_elements(known, e->initial), n = add_elements(seen, read), i;

	for (const struct history_call *c = e->call; c < e->call + e->calls && c->called < e->culprit->returned; c++)
		if (is(e, c, put) && c->outcome != HISTORY_FAIL)
			known[count++] = history_text(e->h, c->argument);
	qsort(known, count, sizeof(*known), texts_compare);
	i = first_unknown(seen, n, known, count);
	if (i < n) {
		buf_printf(e->out, ", but nobody had %s ", did);
		put_element(e, seen[i]);
	}
	free(known);
	free(seen);
	return i < n;
}

/* Explains two reads of a set by an element that only one of them has. */
static bool explain_difference_of_sets(const struct explanation *e, const struct history_call *read)
{
	const struct history_call *w = e->culprit;
	const char *late = history_value(e->h, w->answer), *early = history_value(e->h, read->answer);
	struct wire_text *in_late = must_calloc(strlen(late) + 1, sizeof(*in_late));
	struct wire_text *in_early = must_calloc(strlen(early) + 1, sizeof(*in_early));
	uint32_t lates = add_elements(in_late, late), earlies = add_elements(in_early, early);
	uint32_t more, less;
	bool found;

	qsort(in_late, lates, sizeof(*in_late), texts_compare);
	qsort(in_early, earlies, sizeof(*in_early), texts_compare);
	more = first_unknown(in_late, lates, in_early, earlies);
	less = first_unknown(in_early, earlies, in_late, lates);
	found = less < earlies && (read->returned < w->called || more < lates);
	if (found && read->returned < w->called) {
		buf_puts(e->out, ", without ");
		put_element(e, in_early[less]);
		buf_printf(e->out, ", which line %ju had read", line_of(read));
	} else if (found) {
		buf_puts(e->out, ", with ");
		put_element(e, in_late[more]);
		buf_puts(e->out, " and without ");
		put_element(e, in_early[less]);
		buf_printf(e->out, ", but line %ju read it the other way round", line_of(read));
	}
	free(in_late);
	free(in_early);
	return found;
}

/* Explains a read of a set or log that has, or lacks, an element despite the last operation on that element. */
static bool explain_list(const struct explanation *e, const char *put, const char *did)
{
	const struct history_call *w = e->culprit, *last = NULL, *read = NULL;
	bool there;

	if (!is(e, w, "read"))
		return false;
	if (e->c->members == 1) {
		if (!explain_phantom(e, put, did))
			buf_printf(e->out, ", but not all of that had been %s so often", did);
		return true;
	}
	for (uint32_t i = 0; i < e->c->members; i++) {
		const struct history_call *m = member(e, i);

		if (m != w && is(e, m, "read"))
			read = m;
		else if (m != w && (!last || m->returned > last->returned))
			last = m;
	}
	if (read && e->c->members == 2 && !strcmp(put, "append") && explain_difference(e, w, read))
		return true;
	if (read && e->c->members == 2 && !strcmp(put, "add") && explain_difference_of_sets(e, read))
		return true;
	if (read && e->c->members == 2) {
		put_value(e, ", but ", read->answer, "");
		buf_printf(e->out, " was read by line %ju, and no order of what was %s has both", line_of(read), did);
		return true;
	}
	if (e->c->members == 2 && last && last->called > w->returned && is(e, last, put)) {
		put_value(e, ", with ", last->argument, "");
		buf_printf(e->out, ", which was %s only from line %ju on", did, (uintmax_t)last->called);
		return true;
	}
	if (read || !last || last->returned > w->called)
		return false;
	there = has(e, w, last->argument);
	if (there == is(e, last, put) && (!there || strcmp(put, "append") != 0 || e->c->members > 2))
		return false;
	put_value(e, there ? is(e, last, put) ? ", where what was appended after " : ", with " : ", without ",
		  last->argument, "");
	buf_printf(e->out,
		   there && is(e, last, put) ? " (line %ju) comes before it" :
		   there		     ? ", which line %ju had removed" :
					       ", which line %ju had %s",
		   line_of(last), did);
	return true;
}

/* Explains two holders of a lock. */
static bool explain_lock(const struct explanation *e)
{
	const struct history_call *w = e->culprit, *other = NULL;

	if (e->c->members == 1 && is(e, w, "release")) {
		buf_puts(e->out, ", but it had not acquired it");
		return true;
	}
	for (uint32_t i = 0; i < e->c->members; i++)
		if (member(e, i) != w && is(e, member(e, i), "acquire"))
			other = member(e, i);
	if (!other || !is(e, w, "acquire") || e->c->members > 3)
		return false;
	if (other->process == w->process)
		buf_printf(e->out, ", but it had it already, since line %ju", line_of(other));
	else
		buf_printf(e->out, ", but process %s had it, since line %ju", history_call_process(e->h, other),
			   line_of(other));
	return true;
}

static bool explain_shape(struct explanation *e, const char *model)
{
	static const struct verbs queue = { "enqueue", "dequeue", "enqueued", "dequeued" };
	static const struct verbs stack = { "push", "pop", "pushed", "popped" };

	if (!strcmp(model, "queue"))
		return explain_sequence(e, &queue, false);
	if (!strcmp(model, "stack"))
		return explain_sequence(e, &stack, true);
	if (!strcmp(model, "set"))
		return explain_list(e, "add", "added");
	if (!strcmp(model, "log"))
		return explain_list(e, "append", "appended");
	return !strcmp(model, "lock") && explain_lock(e);
}

/* --- The whole sentence --- */

void objects_reason(struct buf *out, const struct model_case *m, const struct judge_contradiction *c, const char *but)
{
	const struct history *h = m->history;
	struct buf shape = { 0 };
	struct explanation e = { .h = h, .c = c, .out = &shape, .initial = m->initial };
	struct operation d;

	e.call = history_calls(h, c->key, &e.calls);
	if (c->members) {
		e.culprit = member(&e, objects_culprit(h, c));
		if (but) {
			buf_puts(&shape, but);
		} else if (!explain_shape(&e, m->model->name)) {
			buf_clear(&shape, 0);
			buf_puts(&shape, c->members > 1 ? ", which no order fits with " : ", which no order fits");
			kind_put_others(&shape, h, c, (uint32_t)(e.culprit - e.call));
		}
		objects_operation(&d, h, c->key, (uint32_t)(e.culprit - e.call));
		buf_printf(out, "line %ju: process %s %s", (uintmax_t)operation_line(&d), d.process, d.words.at);
		operation_put_key(out, h, c->key, " of key ");
		operation_release(&d);
		buf_add(out, shape.at, shape.len);
	} else {
		buf_puts(out, "no order fits, but there was not enough time or memory to say which operations "
			 "contradict each other");
	}
	buf_putc(out, '\0');
	buf_release(&shape);
}

void objects_why(struct buf *out, const struct history *h, const struct judge_contradiction *c)
{
	(void)h;
	buf_puts(out, c->why);
}
