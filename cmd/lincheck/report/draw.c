/* Draws a contradiction: its members, the details of its kind of history (scene_of_...), and the explanation. */
#include "lib/base/err.h"
#include "cmd/lincheck/report/kind.h"
#include "cmd/lincheck/report/why.h"

#include <stdlib.h>

/* --- For all kinds --- */

bool scene_add(struct scene *s, uint32_t index)
{
	uint32_t i = s->picture.bars;
	struct operation *d = &s->operation[i];

	if (i == CONTRADICTION_BARS_MAX)
		return false;
	s->picture.bars++;
	kind_of(s->h)->operation(d, s->h, s->c->key, index);
	s->index[i] = index;
	s->picture.bar[i] = (struct contradiction_bar){
		.process = d->process, .words = d->words.at, .from = d->called,
		.to = history_untimed(s->h) ? d->called : d->returned == LIN_NEVER ? CONTRADICTION_OPEN : d->returned,
	};
	return true;
}

uint32_t scene_add_failed(struct scene *s, uint32_t key, uint32_t value)
{
	uint32_t i = s->picture.bars;
	struct buf *words = &s->operation[i].words;
	struct history_failure f;

	if (i == CONTRADICTION_BARS_MAX || !history_find_failure(s->h, key, value, &f))
		return CONTRADICTION_BARS_MAX;
	s->picture.bars++;
	s->index[i] = SCENE_FAILED;
	operation_put_micro(words, s->h, SERIAL_WRITE, kind_of(s->h)->by_key ? OPERATION_NO_KEY : key, value);
	buf_puts(words, "\n(failed)");
	buf_putc(words, '\0');
	s->picture.bar[i] = (struct contradiction_bar){ .process = operation_client(f.process), .words = words->at,
							.from = f.called, .to = f.returned };
	return i;
}

void scene_add_arrow(struct scene *s, uint32_t from, uint32_t to, const char *label)
{
	if (s->picture.arrows < CONTRADICTION_ARROWS_MAX)
		s->picture.arrow[s->picture.arrows++] = (struct contradiction_arrow){ .from = from, .to = to, .label = label };
}

static bool is_before(const struct scene *s, uint32_t a, uint32_t b)
{
	return s->picture.bar[a].to < s->picture.bar[b].from;
}

void scene_add_times(struct scene *s)
{
	for (uint32_t a = 0; a < s->members; a++) {
		for (uint32_t b = 0; b < s->members; b++) {
			bool between = false;

			for (uint32_t m = 0; m < s->members && !between; m++)
				between = is_before(s, a, m) && is_before(s, m, b);
			if (is_before(s, a, b) && !between)
				scene_add_arrow(s, a, b, NULL);
		}
	}
}

unsigned scene_colour(struct scene *s, uint32_t value)
{
	unsigned k = 0;

	while (k < s->colours && s->colour[k] != value)
		k++;
	if (k == s->colours)
		s->colour[s->colours++] = value;
	return k + 1;
}

void scene_mark_culprit(struct scene *s, uint32_t index)
{
	for (uint32_t i = 0; i < s->members; i++)
		if (s->index[i] == index)
			s->picture.bar[i].worst = true;
}

/* --- The whole --- */

static void put_title(struct buf *title, const struct history *h, const struct judge_contradiction *c)
{
	buf_printf(title, "Not %s", kind_of(h)->property[c->level]);
	operation_put_key(title, h, kind_of(h)->by_key ? c->key : OPERATION_NO_KEY, ": key ");
	if (c->anomaly)
		buf_printf(title, ": %s", c->anomaly);
	buf_putc(title, '\0');
}

void judge_draw(FILE *out, const struct history *h, const struct judge_contradiction *c)
{
	struct scene *s = must_calloc(1, sizeof(*s));
	struct buf title = { 0 };
	const uint32_t *listed;
	uint32_t count;

	s->h = h;
	s->c = c;
	put_title(&title, h, c);
	s->picture.title = title.at;
	s->picture.sentence = c->why;
	listed = why_listed(c, &count);
	while (s->members < count && scene_add(s, listed[s->members]))
		s->members++;
	s->picture.left_out = c->members - s->members;
	kind_of(h)->draw(s);
	contradiction_draw(out, &s->picture);
	for (uint32_t i = 0; i < s->picture.bars; i++)
		operation_release(&s->operation[i]);
	buf_release(&title);
	free(s);
}
