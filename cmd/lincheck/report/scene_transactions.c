/* Adds the cycle of dependencies to the diagram of a contradiction of transactions. */
#include "cmd/lincheck/report/scene.h"
#include "cmd/lincheck/report/why.h"
#include "cmd/lincheck/diagram/shorten.h"

#include <string.h>

enum { WHOLE_LIST = 6, LIST_END = 3 };  /* in elements */

static uint32_t bar_of(const struct scene *s, uint32_t index)
{
	uint32_t i = 0;

	while (i < s->picture.bars && s->index[i] != index)
		i++;
	return i;
}

/* The label reads in the direction of the arrow: source, label, target. */
static void put_label(struct buf *b, const struct history *h, const struct serial_step *step)
{
	static const struct { const char *before, *after; } words[] = {
		[SERIAL_WR] = { "wr:", " was read by" }, [SERIAL_WW] = { "ww:", " was next written by" },
		[SERIAL_RW] = { "rw: did not see", " of" }, [SERIAL_RT] = { "rt:", " completed before" },
	};

	buf_puts(b, words[step->why].before);
	if (step->why != SERIAL_RT)
		operation_put_key(b, h, step->key, " ");
	buf_puts(b, words[step->why].after);
}

static void add_step(struct scene *s, uint32_t i)
{
	const struct serial_step *step = &s->c->step[i];
	uint32_t from = bar_of(s, step->txn), to = bar_of(s, s->c->step[(i + 1) % s->c->steps].txn);
	struct buf label = {}, fitted = {};

	if (from == s->picture.bars || to == s->picture.bars || i == CONTRADICTION_BARS_MAX)
		return;
	put_label(&label, s->h, step);
	for (size_t room = OPERATION_VALUE_BYTES; room && (!fitted.len || fitted.len >= sizeof(s->label[i])); ) {
		fitted.len = 0;
		shorten_lists(&fitted, (struct wire_text){ label.at, label.len }, room /= 2);
	}
	snprintf(s->label[i], sizeof(s->label[i]), "%.*s", (int)fitted.len, fitted.at);
	buf_release(&label);
	buf_release(&fitted);
	scene_add_arrow(s, from, to, s->label[i]);
}

static bool has_key(const struct serial_step *step, uint32_t key)
{
	return step->why != SERIAL_RT && step->why != SERIAL_NO_ORDER && step->key == key;
}

/* True if a step of the contradiction concerns the key. */
static bool is_key_of_steps(const struct scene *s, uint32_t key)
{
	for (uint32_t i = 0; i < s->c->steps; i++)
		if (has_key(&s->c->step[i], key))
			return true;
	return false;
}

/* True if a step of the contradiction names the element of the list, or a member appends it. */
static bool is_involved(const struct scene *s, uint32_t key, uint32_t element)
{
	for (uint32_t i = 0; i < s->c->steps; i++)
		if (has_key(&s->c->step[i], key) && s->c->step[i].value == element)
			return true;
	for (uint32_t i = 0; i < s->members; i++) {
		const struct serial_txn *t = history_transaction(s->h, s->index[i]);

		for (const struct serial_micro *m = t->micro; m < t->micro + t->count; m++)
			if (m->kind == SERIAL_APPEND && m->key == key && m->value == element)
				return true;
	}
	return false;
}

/* A long list is reduced to its end, and to the involved elements with their predecessors. */
static void put_elements(struct buf *words, const struct scene *s, const struct serial_micro *read)
{
	bool skipped = false;

	for (uint32_t i = 0; i < read->count; i++) {
		bool shown = read->count <= WHOLE_LIST || i + LIST_END >= read->count ||
			     is_involved(s, read->key, read->list[i]) || is_involved(s, read->key, read->list[i + 1]);

		if (shown) {
			buf_puts(words, skipped || !i ? "" : ",");
			shorten_element(words, history_text(s->h, read->list[i]), OPERATION_VALUE_BYTES);
		} else if (!skipped) {
			buf_puts(words, "...");
		}
		skipped = !shown;
	}
}

static bool list_has(const struct serial_micro *read, uint32_t element)
{
	for (uint32_t i = 0; i < read->count; i++)
		if (read->list[i] == element)
			return true;
	return false;
}

/* True if it matters that the reader lacks the append: a step names the element, or the writer had completed. */
static bool is_missed(const struct scene *s, uint32_t reader, const struct serial_txn *writer,
		      const struct serial_micro *append)
{
	for (const struct serial_step *step = s->c->step; step < s->c->step + s->c->steps; step++)
		if (step->txn == reader && has_key(step, append->key) && step->value == append->value &&
		    (step->why == SERIAL_RW || step->why == SERIAL_MISSED_ITS_OWN))
			return true;
	return s->c->level == JUDGE_STRICT && writer->returned < history_transaction(s->h, reader)->called;
}

/* Appends `read [...7,8] from "x", without 9`. */
static void put_list_read(struct buf *words, const struct scene *s, uint32_t txn, const struct serial_micro *read)
{
	uint32_t missing = 0;

	buf_puts(words, "read [");
	put_elements(words, s, read);
	buf_putc(words, ']');
	operation_put_key(words, s->h, read->key, " from ");
	for (uint32_t i = 0; i < s->members; i++) {
		const struct serial_txn *writer = history_transaction(s->h, s->index[i]);

		for (const struct serial_micro *m = writer->micro; m < writer->micro + writer->count; m++)
			if (m->kind == SERIAL_APPEND && m->key == read->key && !list_has(read, m->value) &&
			    is_missed(s, txn, writer, m))
				operation_put_text(words, missing++ ? " and " : ", without ", history_text(s->h, m->value));
	}
}

/* Rewrites a member's bar.  If the bar has too few lines, it leaves out the keys that no step concerns. */
static void describe_member(struct scene *s, uint32_t bar)
{
	const struct serial_txn *t = history_transaction(s->h, s->index[bar]);
	bool crowded = t->count > CONTRADICTION_LINES_MAX && s->c->steps && s->c->step->why != SERIAL_NO_ORDER;
	struct buf *words = &s->operation[bar].words, all = *words;
	const char *line = all.at;
	uint32_t lines = 0;

	*words = (struct buf){};
	for (const struct serial_micro *m = t->micro; m < t->micro + t->count; m++, line += strcspn(line, "\n") + 1) {
		bool minor = !is_key_of_steps(s, m->key);

		if (minor && crowded)
			continue;
		buf_puts(words, lines ? "\n" : "");
		if (m->kind == SERIAL_READ_LIST && !m->unknown)
			put_list_read(words, s, s->index[bar], m);
		else
			buf_add(words, line, strcspn(line, "\n"));
		if (minor && lines < CONTRADICTION_LINES_MAX)
			s->picture.bar[bar].minor |= 1U << lines;
		lines++;
	}
	if (lines < t->count)
		buf_printf(words, "%s(%ju on other keys)", lines ? "\n" : "", (uintmax_t)(t->count - lines));
	buf_putc(words, '\0');
	s->picture.bar[bar].words = words->at;
	buf_release(&all);
}

/* Marks the transaction with an impossible read, and draws an arrow from the writer. */
static void add_sight(struct scene *s)
{
	const struct serial_step *step = s->c->step;
	uint32_t writer = s->picture.bars;

	scene_mark_culprit(s, step->txn);
	if (step->why == SERIAL_SAW_NOTHING_WRITTEN)
		writer = scene_add_failed(s, step->key, step->value);
	else if (step->why == SERIAL_SAW_MIDST)
		writer = bar_of(s, step[1].txn);
	if (writer < s->picture.bars)
		scene_add_arrow(s, writer, bar_of(s, step->txn), "was read by");
}

void scene_of_transactions(struct scene *s)
{
	for (uint32_t i = 0; i < s->members; i++)
		describe_member(s, i);
	for (uint32_t i = 0; why_is_cycle(s->c) && i < s->c->steps; i++) {
		add_step(s, i);
		scene_mark_culprit(s, s->c->step[i].txn);
	}
	if (!why_is_cycle(s->c) && s->c->steps && s->c->step->why != SERIAL_NO_ORDER)
		add_sight(s);
}
