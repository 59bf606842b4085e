/* scene: see scene.h. */
#include "cmd/spacetime/player/scene/scene.h"
#include "lib/base/err.h"
#include "lib/base/utf8.h"

#include <assert.h>
#include <search.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

enum { KIND_BITS = 4, PROCESS_BITS = 6 };

void scene_release(struct scene *s)
{
	for (size_t i = 0; i < s->transit_count; i++)
		free(s->transit[i].json);
	free(s->transit);
	free(s->step);
	free(s->fact);
	free(s->latest_fact);
	tdestroy(s->texts, free);
	memory_release(&s->memory);
}

void *scene_allocate(struct scene *s, size_t bytes)
{
	char *block;

	if (!MEMORY_NEW(&s->memory, block, bytes))
		die_of_memory(bytes);
	return block;
}

uint32_t scene_number(struct scene *s, struct numbering *numbering, uint64_t key)
{
	uint32_t number = numbering_add(numbering, &s->memory, key);

	if (number == INDEX_NONE)
		die_of_memory(numbering->count * sizeof key);
	return number;
}

unsigned scene_assign_colour(struct scene *s, const char *text)
{
	return scene_number(s, &s->colours, (uintptr_t)text) % SCENE_COLOURS + 1;
}

/* --- Texts --- */

static int compare_texts(const void *a, const void *b)
{
	return strcmp(a, b);
}

const char *scene_excerpt(struct scene *s, struct wire_text whole, size_t bytes_max)
{
	char text[SCENE_TEXT_BYTES_MAX + sizeof "…"] = "";
	char **stored;

	assert(bytes_max <= SCENE_TEXT_BYTES_MAX);
	if (whole.len)
		snprintf(text, sizeof text, "%.*s%s", (int)utf8_prefix(whole.p, whole.len, bytes_max), whole.p,
			 whole.len > bytes_max ? "…" : "");
	stored = tsearch(text, &s->texts, compare_texts);
	if (!stored)
		die_of_memory(sizeof text);
	if (*stored == text)
		*stored = must_strdup(text);
	return *stored;
}

[[gnu::format(printf, 2, 0)]]
static const char *format_text(struct scene *s, const char *format, va_list arguments)
{
	char text[2 * SCENE_TEXT_BYTES_MAX];

	vsnprintf(text, sizeof text, format, arguments);
	return scene_excerpt(s, wire_text_of(text), SCENE_TEXT_BYTES_MAX);
}

const char *scene_text(struct scene *s, const char *format, ...)
{
	const char *text;
	va_list arguments;

	va_start(arguments, format);
	text = format_text(s, format, arguments);
	va_end(arguments);
	return text;
}

/* --- Facts --- */

static bool values_are_equal(const struct fact_value *a, const struct fact_value *b)
{
	return a->text[0] == b->text[0] && a->text[1] == b->text[1] && a->text[2] == b->text[2] && a->number == b->number &&
	       a->colour == b->colour && a->is_unproven == b->is_unproven;
}

static void add_fact(struct scene *s, uint64_t subject_key, struct fact fact)
{
	uint32_t subject = scene_number(s, &s->subjects, subject_key);

	MUST_RESERVE(s->latest_fact, s->subject_room, (size_t)subject + 1);
	MUST_RESERVE(s->fact, s->fact_room, s->fact_count + 1);
	s->latest_fact[subject] = (uint32_t)s->fact_count;
	s->fact[s->fact_count++] = fact;
}

void scene_set(struct scene *s, enum fact_kind kind, int process, uint64_t key, struct fact_value value)
{
	static const struct fact_value unknown;
	uint32_t subject, step = (uint32_t)s->step_count;
	struct fact *latest = nullptr;
	uint64_t subject_key;

	if (process == SCENE_HIDDEN)
		return;
	assert(process < SCENE_PROCESSES_MAX);
	assert(key <= WIRE_NUMBER_MAX);
	subject_key = (key << PROCESS_BITS | (unsigned)process) << KIND_BITS | kind;
	subject = numbering_find(&s->subjects, subject_key);
	if (subject != INDEX_NONE)
		latest = &s->fact[s->latest_fact[subject]];
	if (values_are_equal(&value, latest ? &latest->value : &unknown))
		return;
	s->has_changed = true;
	if (latest && latest->from == step) {
		latest->value = value;
		return;
	}
	if (latest)
		latest->until = step;
	add_fact(s, subject_key, (struct fact){ kind, process, key, step, SCENE_NEVER, value });
}

void scene_reveal_index(struct scene *s, uint64_t index, bool is_overwritten)
{
	if (index > s->last_column)
		s->last_column = index;
	else if (is_overwritten && index + SCENE_LOG_COLUMNS <= s->last_column)
		s->last_column = index + SCENE_LOG_COLUMNS - 1;
	scene_set(s, FACT_LAST_COLUMN, 0, 0, (struct fact_value){ .number = s->last_column });
}

/* --- Steps --- */

static void add_step(struct scene *s, struct step step)
{
	MUST_RESERVE(s->step, s->step_room, s->step_count + 1);
	s->step[s->step_count++] = step;
}

void scene_start(struct scene *s, uint64_t at_ns)
{
	assert(!scene_has_started(s));
	scene_reveal_index(s, SCENE_LOG_COLUMNS, false);
	s->initial_column = s->last_column;
	s->has_changed = false;
	add_step(s, (struct step){ .at_ns = at_ns, .caption = at_ns ? "The selection starts." : "The run starts." });
}

void scene_begin_event(struct scene *s, uint64_t at_ns)
{
	/* The times of an edited trace may decrease. */
	if (at_ns > s->next.at_ns)
		s->next.at_ns = at_ns;
}

void scene_caption(struct scene *s, int process, enum weight weight, const char *format, ...)
{
	va_list arguments;

	if (process == SCENE_HIDDEN || !scene_has_started(s))
		return;
	if (weight >= WEIGHT_MAJOR && s->next.weight >= WEIGHT_MAJOR)
		scene_end_event(s);
	if (weight <= s->next.weight)
		return;
	va_start(arguments, format);
	s->next.caption = format_text(s, format, arguments);
	va_end(arguments);
	s->next.weight = weight;
	s->has_changed |= weight >= WEIGHT_MINOR;
}

uint32_t scene_add_transit(struct scene *s, struct transit transit)
{
	MUST_RESERVE(s->transit, s->transit_room, s->transit_count + 1);
	transit.ended = SCENE_NEVER;
	s->transit[s->transit_count] = transit;
	s->has_changed = true;
	return (uint32_t)s->transit_count++;
}

void scene_end_transit(struct scene *s, uint32_t transit, const char *loss)
{
	s->transit[transit].ended = (uint32_t)s->step_count;
	s->transit[transit].loss = loss;
	s->has_changed = true;
}

void scene_end_event(struct scene *s)
{
	if (s->has_changed && scene_has_started(s))
		add_step(s, s->next);
	s->next = (struct step){ .at_ns = s->next.at_ns };
	s->has_changed = false;
}
