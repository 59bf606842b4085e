/* fields: see fields.h. */
#include "lib/spacetime/player/derive/fields.h"

void fields_parse(struct fields *f, struct wire_text json)
{
	struct wire_walk walk;

	f->count = 0;
	if (!json.len || !wire_walk_object(&walk, json))
		return;
	while (f->count < FIELDS_MAX && wire_walk_member(&walk, &f->name[f->count], &f->value[f->count]))
		f->count++;
}

struct wire_value fields_get(const struct fields *f, const char *name)
{
	struct wire_text wanted = wire_text_of(name);

	for (size_t i = 0; i < f->count; i++)
		if (wire_text_equal(f->name[i], wanted))
			return f->value[i];
	return (struct wire_value){ .kind = WIRE_ABSENT, .json = { "", 0 } };
}

bool fields_has(const struct fields *f, const char *name)
{
	return fields_get(f, name).kind != WIRE_ABSENT;
}

bool fields_is_true(const struct fields *f, const char *name)
{
	return wire_text_is(fields_get(f, name).json, "true");
}

bool fields_has_type(const struct fields *f, const char *type)
{
	return wire_text_is(fields_unquote(fields_get(f, "type")), type);
}

uint64_t fields_number(const struct fields *f, const char *name)
{
	struct wire_value value = fields_get(f, name);
	uint64_t number;

	return wire_u64(&value, &number) ? number : 0;
}

bool fields_walk(const struct fields *f, const char *name, struct wire_walk *walk)
{
	struct wire_value value = fields_get(f, name);

	return value.kind == WIRE_OTHER && wire_walk_init(walk, value.json);
}

uint64_t fields_length(const struct fields *f, const char *name)
{
	struct wire_value element;
	struct wire_walk walk;
	uint64_t length = 0;

	if (fields_walk(f, name, &walk))
		while (wire_walk_next(&walk, &element))
			length++;
	return length;
}

struct wire_text fields_unquote(struct wire_value value)
{
	if (value.kind != WIRE_STRING)
		return value.json;
	return (struct wire_text){ value.json.p + 1, value.json.len - 2 };
}
