/* fieldset: see fieldset.h. */
#include "cmd/spacetime/player/derive/fieldset.h"

void fieldset_parse(struct fieldset *f, struct wire_text json)
{
	struct wire_walk walk;

	f->count = 0;
	if (!json.len || !wire_walk_object(&walk, json))
		return;
	while (f->count < FIELDS_MAX && wire_walk_member(&walk, &f->name[f->count], &f->value[f->count]))
		f->count++;
}

struct wire_value fieldset_get(const struct fieldset *f, const char *name)
{
	struct wire_text wanted = wire_text_of(name);

	for (size_t i = 0; i < f->count; i++)
		if (wire_text_equal(f->name[i], wanted))
			return f->value[i];
	return (struct wire_value){ .kind = WIRE_ABSENT, .json = { "", 0 } };
}

bool fieldset_has(const struct fieldset *f, const char *name)
{
	return fieldset_get(f, name).kind != WIRE_ABSENT;
}

bool fieldset_is_true(const struct fieldset *f, const char *name)
{
	return wire_text_is(fieldset_get(f, name).json, "true");
}

bool fieldset_has_type(const struct fieldset *f, const char *type)
{
	return wire_text_is(fieldset_unquote(fieldset_get(f, "type")), type);
}

uint64_t fieldset_number(const struct fieldset *f, const char *name)
{
	struct wire_value value = fieldset_get(f, name);
	uint64_t number;

	return wire_u64(&value, &number) ? number : 0;
}

bool fieldset_walk(const struct fieldset *f, const char *name, struct wire_walk *walk)
{
	struct wire_value value = fieldset_get(f, name);

	return value.kind == WIRE_OTHER && wire_walk_init(walk, value.json);
}

uint64_t fieldset_length(const struct fieldset *f, const char *name)
{
	struct wire_value element;
	struct wire_walk walk;
	uint64_t length = 0;

	if (fieldset_walk(f, name, &walk))
		while (wire_walk_next(&walk, &element))
			length++;
	return length;
}

struct wire_text fieldset_unquote(struct wire_value value)
{
	if (value.kind != WIRE_STRING)
		return value.json;
	return (struct wire_text){ value.json.p + 1, value.json.len - 2 };
}
