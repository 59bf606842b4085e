/*
 * Adds the details of a set, a queue or another object to the diagram of a contradiction.
 *
 * A bar has no room for a long result, so a read states how it relates to the elements that the explanation names.
 */
#include "lib/base/json/cursor.h"
#include "cmd/lincheck/report/objects.h"
#include "cmd/lincheck/report/scene.h"

enum { WHOLE_LIST_BYTES = 48, MISSING_BYTES = 24 };

/* Returns how often the list has the element, or its length if the element is empty. */
static uintmax_t count_elements(struct wire_text list, struct wire_text element)
{
	struct wire_value value;
	struct wire_walk walk;
	uintmax_t count = 0;

	if (wire_walk_init(&walk, list))
		while (wire_walk_next(&walk, &value))
			count += !element.len || wire_text_equal(value.json, element);
	return count;
}

static void put_position(struct buf *words, struct wire_text list, uint64_t position)
{
	struct wire_value value;
	struct wire_walk walk;

	if (!wire_walk_init(&walk, list))
		return;
	for (uint64_t i = 0; i < position; i++)
		if (!wire_walk_next(&walk, &value))
			return;
	operation_put_text(words, "\nwith ", value.json);
	buf_printf(words, " at position %ju", (uintmax_t)position);
}

static void put_presence(struct buf *words, struct wire_text list, struct wire_text element)
{
	uintmax_t times = count_elements(list, element);

	operation_put_text(words, times ? "\nwith " : "\nwithout ", element);
	if (times > 1)
		buf_printf(words, " (%ju times)", times);
}

/* Lists the acknowledged elements that the read lacks, unless the bar already names the only one. */
static void put_missing(struct buf *words, const struct scene *s, const struct history_call *read)
{
	struct lost_writes missing = {};

	lost_writes_of_read(&missing, s->h, s->c->key, read);
	if (missing.count < 2)
		return;
	buf_printf(words, "\n%ju are missing: ", (uintmax_t)missing.count);
	lost_writes_put_elements(words, s->h, &missing, MISSING_BYTES);
}

static void describe_list(struct scene *s, uint32_t bar, const struct history_call *call)
{
	const struct judge_focus *focus = &s->c->focus;
	struct wire_text list = history_text(s->h, call->answer);
	struct buf *words = &s->operation[bar].words;
	bool read = history_call_is(s->h, call, "read");

	if (call->outcome != HISTORY_OK || *list.p != '[' || !(read || history_call_is(s->h, call, "drain")))
		return;
	words->len--;
	if (list.len > WHOLE_LIST_BYTES) {
		uintmax_t count = count_elements(list, (struct wire_text){});

		words->len = 0;
		buf_printf(words, "%s %ju element%s", read ? "read" : "drained", count, count == 1 ? "" : "s");
	}
	if (focus->position)
		put_position(words, list, focus->position);
	for (size_t i = 0; i < sizeof(focus->element) / sizeof(*focus->element) && focus->element[i].len; i++)
		put_presence(words, list, focus->element[i]);
	if (read && s->index[bar] == s->c->culprit)
		put_missing(words, s, call);
	buf_putc(words, '\0');
	s->picture.bar[bar].words = words->at;
}

void scene_of_object(struct scene *s)
{
	uint32_t count;
	const struct history_call *call = history_calls(s->h, s->c->key, &count);

	for (uint32_t i = 0; i < s->members; i++) {
		uint32_t value = objects_colour(s->h, s->c->key, s->index[i]);

		s->picture.bar[i].colour = value ? scene_colour(s, value) : 0;
		if (s->c->focus.element->len || s->c->focus.position)
			describe_list(s, i, &call[s->index[i]]);
	}
	scene_mark_culprit(s, s->c->culprit);
	scene_add_times(s);
}
