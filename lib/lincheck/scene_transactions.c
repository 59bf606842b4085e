/* Adds the cycle of dependencies to the diagram of a contradiction of transactions. */
#include "lib/lincheck/scene.h"
#include "lib/lincheck/why.h"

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
	struct buf label = { 0 };

	if (from == s->picture.bars || to == s->picture.bars || i == CONTRADICTION_BARS_MAX)
		return;
	put_label(&label, s->h, step);
	snprintf(s->label[i], sizeof(s->label[i]), "%.*s", (int)label.len, label.at);
	buf_release(&label);
	scene_add_arrow(s, from, to, s->label[i]);
}

/* True if a step of the contradiction concerns the key. */
static bool is_key_of_steps(const struct scene *s, uint32_t key)
{
	for (uint32_t i = 0; i < s->c->steps; i++)
		if (s->c->step[i].why != SERIAL_RT && s->c->step[i].why != SERIAL_NO_ORDER && s->c->step[i].key == key)
			return true;
	return false;
}

static void mark_minor(struct scene *s)
{
	for (uint32_t i = 0; i < s->members; i++) {
		const struct serial_txn *t = history_transaction(s->h, s->index[i]);

		for (uint32_t m = 0; m < t->count && m < CONTRADICTION_LINES_MAX; m++)
			if (!is_key_of_steps(s, t->micro[m].key))
				s->picture.bar[i].minor |= 1U << m;
	}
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
	mark_minor(s);
	for (uint32_t i = 0; why_is_cycle(s->c) && i < s->c->steps; i++) {
		add_step(s, i);
		scene_mark_culprit(s, s->c->step[i].txn);
	}
	if (!why_is_cycle(s->c) && s->c->steps && s->c->step->why != SERIAL_NO_ORDER)
		add_sight(s);
}
