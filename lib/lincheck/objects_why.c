/*
 * Why an object cannot have done what it did, in one sentence and in its own words.
 *
 * None of the members of a contradiction can be left out, so what a few of them are tells what is wrong.
 */
#include "lib/lincheck/history/texts.h"
#include "lib/lincheck/kind.h"
#include "lib/lincheck/objects.h"
#include "lib/base/json/cursor.h"

#include "lib/base/err.h"

#include <stdlib.h>
#include <string.h>

struct plaint {
	const struct history *h;
	const struct judge_contradiction *c;
	const struct history_call *call;        /* of the key */
	const struct history_call *worst;       /* what it is about */
	uint32_t calls;
	const char *initial;                    /* JSON, or NULL */
	struct buf *out;
};

static const struct history_call *member(const struct plaint *p, uint32_t i)
{
	return &p->call[p->c->member[i]];
}

static bool is(const struct plaint *p, const struct history_call *c, const char *f)
{
	return history_call_is(p->h, c, f);
}

static uintmax_t line_of(const struct history_call *c)
{
	return c->outcome == HISTORY_UNKNOWN ? c->called : c->returned;
}

/* It was answered something that it could not know. */
static bool saw(const struct history_call *c)
{
	return c->outcome == HISTORY_FAIL || (c->outcome == HISTORY_OK && c->answer != c->argument && c->answer != LIN_MISSING);
}

/* The last to end of those that saw something; else of all. */
uint32_t objects_worst(const struct history *h, const struct judge_contradiction *c)
{
	uint32_t count, worst = 0;
	const struct history_call *call = history_calls(h, c->key, &count);

	for (uint32_t i = 1; i < c->members; i++) {
		const struct history_call *a = &call[c->member[worst]], *b = &call[c->member[i]];

		if (a->outcome == HISTORY_UNKNOWN || saw(b) > saw(a) ||
		    (saw(b) == saw(a) && b->outcome != HISTORY_UNKNOWN && b->returned > a->returned))
			worst = i;
	}
	return worst;
}

static void put_value(const struct plaint *p, const char *before, uint32_t value, const char *after)
{
	buf_puts(p->out, before);
	deed_put_value(p->out, history_value(p->h, value));
	buf_puts(p->out, after);
}

/* Is the value in the list that was read? */
static bool has(const struct plaint *p, const struct history_call *read, uint32_t value)
{
	struct wire_text wanted = history_text(p->h, value);
	struct wire_value element;
	struct wire_walk walk;
	bool more = wire_walk_init(&walk, history_text(p->h, read->answer));

	while (more && wire_walk_next(&walk, &element))
		if (wire_text_equal(element.json, wanted))
			return true;
	return false;
}

/* --- Objects --- */

/* What goes in and comes out: the names of that, and their pasts. */
struct passage { const char *put, *take, *was_put, *was_taken; };

/* One element alone: it did not go in, or not so often; or it was there, and was not found. */
static bool tell_element(const struct plaint *p, const struct passage *of)
{
	const struct history_call *w = p->worst, *put = NULL, *take = NULL;
	bool empty = w->outcome == HISTORY_FAIL || w->answer == LIN_MISSING;

	for (uint32_t i = 0; i < p->c->members; i++) {
		const struct history_call *m = member(p, i);

		if (m == w)
			continue;
		if (is(p, m, of->put) && (empty ? !put : m->argument == w->answer))
			put = m;
		else if (is(p, m, of->take) && !empty && m->answer == w->answer)
			take = m;
		else
			return false;
	}
	if (empty && put) {
		buf_printf(p->out, ", but line %ju had %s ", line_of(put), of->was_put);
		put_value(p, "", put->argument, ", and nobody took it since");
	} else if (take) {
		buf_printf(p->out, ", but line %ju %s it, too, and it was not %s so often", line_of(take), of->was_taken, of->was_put);
	} else if (put) {
		buf_printf(p->out, ", but it was %s only from line %ju on", of->was_put, (uintmax_t)put->called);
	} else {
		buf_printf(p->out, ", but nobody had %s that", of->was_put);
	}
	return true;
}

/* Two that went in one after the other; which of them comes out first is wrong: the second of a queue, the first of a stack. */
static bool tell_order(struct plaint *p, const struct passage *of, bool stack)
{
	const struct history_call *in[2] = { NULL }, *out[2] = { NULL };
	const struct history_call *early, *late, *other;

	for (uint32_t i = 0, n = 0; i < p->c->members; i++)
		if (is(p, member(p, i), of->put) && n < 2)
			in[n++] = member(p, i);
	if (!in[1] || p->c->members > 4 || in[0]->returned > in[1]->called)
		return false;
	for (uint32_t i = 0; i < p->c->members; i++)
		if (is(p, member(p, i), of->take))
			out[member(p, i)->answer == in[1]->argument] = member(p, i);
	early = out[!stack];
	late = out[stack];
	other = in[stack];
	if (!early || early->answer != in[!stack]->argument || (late && late->answer != other->argument))
		return false;
	p->worst = early;
	put_value(p, ", but ", other->argument, "");
	buf_printf(p->out, " had been %s %s (lines %ju and %ju), and ", of->was_put, stack ? "on it" : "before it", line_of(in[0]),
		   line_of(in[1]));
	if (late)
		buf_printf(p->out, "was %s only by line %ju", of->was_taken, line_of(late));
	else
		buf_printf(p->out, "nobody had %s that", of->was_taken);
	return true;
}

/* More was left than those of unknown outcome can have taken. */
static bool tell_left(const struct plaint *p, const struct passage *of)
{
	uint32_t left = 0, perhaps = 0;

	for (uint32_t i = 0; i < p->c->members; i++) {
		const struct history_call *m = member(p, i);

		left += is(p, m, of->put);
		perhaps += m->outcome == HISTORY_UNKNOWN && is(p, m, of->take);
		if (m != p->worst && !is(p, m, of->put) && m->outcome != HISTORY_UNKNOWN)
			return false;
	}
	if (!perhaps || left != perhaps + 1)
		return false;
	buf_printf(p->out, ", but %ju that had been %s by then were not known to be %s, and no more than %ju can have been, by those "
		   "of unknown outcome", (uintmax_t)left, of->was_put, of->was_taken, (uintmax_t)perhaps);
	return true;
}

static bool tell_passage(struct plaint *p, const struct passage *of, bool stack)
{
	return tell_left(p, of) || (is(p, p->worst, of->take) && tell_element(p, of)) || tell_order(p, of, stack);
}

static void put_element(const struct plaint *p, struct wire_text json)
{
	struct buf text = { 0 };

	buf_add(&text, json.p, json.len);
	buf_putc(&text, '\0');
	deed_put_value(p->out, text.at);
	buf_release(&text);
}

/* Where two lists have different elements; false: one is the beginning of the other. */
static bool tell_difference(const struct plaint *p, const struct history_call *a, const struct history_call *b)
{
	struct wire_value x, y;
	struct wire_walk of_a, of_b;
	uint64_t place = 1;

	if (!wire_walk_init(&of_a, history_text(p->h, a->answer)) ||
	    !wire_walk_init(&of_b, history_text(p->h, b->answer)))
		return false;
	for (; wire_walk_next(&of_a, &x) && wire_walk_next(&of_b, &y); place++)
		if (!wire_text_equal(x.json, y.json)) {
			buf_printf(p->out, ", but line %ju read another element in place %ju: ", line_of(b), (uintmax_t)place);
			put_element(p, y.json);
			buf_puts(p->out, ", and not ");
			put_element(p, x.json);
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

/* The first that is not among the known, which are sorted; `count` if there is none. */
static uint32_t first_unknown(const struct wire_text *of, uint32_t count, const struct wire_text *known, uint32_t knowns)
{
	uint32_t i = 0;

	while (i < count && bsearch(&of[i], known, knowns, sizeof(*known), texts_compare))
		i++;
	return i;
}

/* An element of what was read that nobody had put there; false: each had been. */
static bool tell_stranger(const struct plaint *p, const char *put, const char *did)
{
	const char *read = history_value(p->h, p->worst->answer);
	size_t most = p->calls + (p->initial ? strlen(p->initial) : 0) + 1;     /* no list has more elements than bytes */
	struct wire_text *known = must_calloc(most, sizeof(*known)), *seen = must_calloc(strlen(read) + 1, sizeof(*seen));
	uint32_t count = add_elements(known, p->initial), n = add_elements(seen, read), i;

	for (const struct history_call *c = p->call; c < p->call + p->calls && c->called < p->worst->returned; c++)
		if (is(p, c, put) && c->outcome != HISTORY_FAIL)
			known[count++] = history_text(p->h, c->argument);
	qsort(known, count, sizeof(*known), texts_compare);
	i = first_unknown(seen, n, known, count);
	if (i < n) {
		buf_printf(p->out, ", but nobody had %s ", did);
		put_element(p, seen[i]);
	}
	free(known);
	free(seen);
	return i < n;
}

/* Two reads of a set: what one has and the other has not. */
static bool tell_difference_of_sets(const struct plaint *p, const struct history_call *read)
{
	const struct history_call *w = p->worst;
	const char *late = history_value(p->h, w->answer), *early = history_value(p->h, read->answer);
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
		buf_puts(p->out, ", without ");
		put_element(p, in_early[less]);
		buf_printf(p->out, ", which line %ju had read", line_of(read));
	} else if (found) {
		buf_puts(p->out, ", with ");
		put_element(p, in_late[more]);
		buf_puts(p->out, " and without ");
		put_element(p, in_early[less]);
		buf_printf(p->out, ", but line %ju read it the other way round", line_of(read));
	}
	free(in_late);
	free(in_early);
	return found;
}

/* What is read as a list: one element is there, or is not, after what was done with it last. */
static bool tell_list(const struct plaint *p, const char *put, const char *did)
{
	const struct history_call *w = p->worst, *last = NULL, *read = NULL;
	bool there;

	if (!is(p, w, "read"))
		return false;
	if (p->c->members == 1) {
		if (!tell_stranger(p, put, did))
			buf_printf(p->out, ", but not all of that had been %s so often", did);
		return true;
	}
	for (uint32_t i = 0; i < p->c->members; i++) {
		const struct history_call *m = member(p, i);

		if (m != w && is(p, m, "read"))
			read = m;
		else if (m != w && (!last || m->returned > last->returned))
			last = m;
	}
	if (read && p->c->members == 2 && !strcmp(put, "append") && tell_difference(p, w, read))
		return true;
	if (read && p->c->members == 2 && !strcmp(put, "add") && tell_difference_of_sets(p, read))
		return true;
	if (read && p->c->members == 2) {
		put_value(p, ", but ", read->answer, "");
		buf_printf(p->out, " was read by line %ju, and no order of what was %s has both", line_of(read), did);
		return true;
	}
	if (p->c->members == 2 && last && last->called > w->returned && is(p, last, put)) {
		put_value(p, ", with ", last->argument, "");
		buf_printf(p->out, ", which was %s only from line %ju on", did, (uintmax_t)last->called);
		return true;
	}
	if (read || !last || last->returned > w->called)
		return false;
	there = has(p, w, last->argument);
	if (there == is(p, last, put) && (!there || strcmp(put, "append") != 0 || p->c->members > 2))
		return false;
	put_value(p, there ? is(p, last, put) ? ", where what was appended after " : ", with " : ", without ", last->argument, "");
	buf_printf(p->out, there && is(p, last, put) ? " (line %ju) comes before it" : there ? ", which line %ju had removed" :
		   ", which line %ju had %s", line_of(last), did);
	return true;
}

/* Two who have it. */
static bool tell_lock(const struct plaint *p)
{
	const struct history_call *w = p->worst, *other = NULL;

	if (p->c->members == 1 && is(p, w, "release")) {
		buf_puts(p->out, ", but it had not acquired it");
		return true;
	}
	for (uint32_t i = 0; i < p->c->members; i++)
		if (member(p, i) != w && is(p, member(p, i), "acquire"))
			other = member(p, i);
	if (!other || !is(p, w, "acquire") || p->c->members > 3)
		return false;
	if (other->process == w->process)
		buf_printf(p->out, ", but it had it already, since line %ju", line_of(other));
	else
		buf_printf(p->out, ", but process %s had it, since line %ju", history_call_process(p->h, other), line_of(other));
	return true;
}

static bool tell_shape(struct plaint *p, const char *model)
{
	static const struct passage queue = { "enqueue", "dequeue", "enqueued", "dequeued" };
	static const struct passage stack = { "push", "pop", "pushed", "popped" };

	if (!strcmp(model, "queue"))
		return tell_passage(p, &queue, false);
	if (!strcmp(model, "stack"))
		return tell_passage(p, &stack, true);
	if (!strcmp(model, "set"))
		return tell_list(p, "add", "added");
	if (!strcmp(model, "log"))
		return tell_list(p, "append", "appended");
	return !strcmp(model, "lock") && tell_lock(p);
}

/* --- Any of them --- */

void objects_reason(struct buf *out, const struct model_case *m, const struct judge_contradiction *c, const char *but)
{
	const struct history *h = m->history;
	struct buf shape = { 0 };
	struct plaint p = { .h = h, .c = c, .out = &shape, .initial = m->initial };
	struct deed d;

	p.call = history_calls(h, c->key, &p.calls);
	if (c->members) {
		p.worst = member(&p, objects_worst(h, c));
		if (but) {
			buf_puts(&shape, but);
		} else if (!tell_shape(&p, m->model->name)) {
			buf_clear(&shape, 0);
			buf_puts(&shape, c->members > 1 ? ", which no order fits with " : ", which no order fits");
			kind_put_others(&shape, h, c, (uint32_t)(p.worst - p.call));
		}
		objects_deed(&d, h, c->key, (uint32_t)(p.worst - p.call));
		buf_printf(out, "line %ju: process %s %s", (uintmax_t)deed_line(&d), d.process, d.words.at);
		deed_put_key(out, h, c->key, " of key ");
		deed_release(&d);
		buf_add(out, shape.at, shape.len);
	} else {
		buf_puts(out, "no order fits, but there was not enough time or memory to say which operations contradict each other");
	}
	buf_putc(out, '\0');
	buf_release(&shape);
}

void objects_why(struct buf *out, const struct history *h, const struct judge_contradiction *c)
{
	(void)h;
	buf_puts(out, c->why);
}
