/* cursor: see cursor.h */
#include "lib/base/json/cursor.h"
#include "lib/base/json/skip.h"

static struct skip skip_of(const struct wire_walk *walk)
{
	return (struct skip){ .start = walk->p, .end = walk->end, .p = walk->p, .checked = true };
}

/* Enters a container whose first character must be `open`. */
static bool enter(struct wire_walk *walk, struct wire_text container, char open)
{
	struct skip s;

	*walk = (struct wire_walk){ .p = nullptr };
	if (!container.len || *container.p != open)
		return false;
	s = (struct skip){ .start = container.p, .end = container.p + container.len, .p = container.p };
	if (skip_open(&s, open))
		*walk = (struct wire_walk){ .p = s.p, .end = s.end };
	return true;
}

/* Takes the value at s->p, and advances past its comma or to the end. */
static bool take_value(struct wire_walk *walk, struct skip *s, struct wire_value *value)
{
	if (!skip_value(s, value))
		return false;
	if (!skip_comma(s))
		s->p = s->end;
	walk->p = s->p;
	return true;
}

bool wire_walk_init(struct wire_walk *walk, struct wire_text array)
{
	return enter(walk, array, '[');
}

bool wire_walk_next(struct wire_walk *walk, struct wire_value *element)
{
	struct skip s = skip_of(walk);

	return take_value(walk, &s, element);
}

size_t wire_walk_tuple(struct wire_walk *walk, struct wire_text *json, struct wire_value *elements, size_t most)
{
	struct skip s = skip_of(walk);
	struct wire_value unused = {};
	size_t count = 0;

	if (UNLIKELY(*s.p != '[')) {
		(void)wire_walk_next(walk, &unused);
		*json = unused.json;
		return 0;
	}
	for (bool more = skip_open(&s, '['); more; more = skip_comma(&s))
		count += skip_value(&s, count < most ? &elements[count] : &unused);
	s.p++;
	*json = (struct wire_text){ walk->p, (size_t)(s.p - walk->p) };
	walk->p = skip_comma(&s) ? s.p : s.end;
	return count;
}

bool wire_walk_object(struct wire_walk *walk, struct wire_text object)
{
	return enter(walk, object, '{');
}

bool wire_walk_member(struct wire_walk *walk, struct wire_text *name, struct wire_value *value)
{
	struct skip s = skip_of(walk);
	struct skip_name found;

	if (!skip_name(&s, &found))
		return false;
	*name = found.text;
	return take_value(walk, &s, value);
}

bool wire_take_value(struct wire_walk *walk, struct wire_value *value)
{
	struct skip s = skip_of(walk);

	if (!skip_value(&s, value))
		return false;
	walk->p = s.p;
	return true;
}

bool wire_take_scalar(struct wire_walk *walk, struct wire_value *scalar)
{
	return walk->p != walk->end && *walk->p != '{' && *walk->p != '[' && wire_take_value(walk, scalar);
}

bool wire_take_string(struct wire_walk *walk, struct wire_value *string)
{
	return walk->p != walk->end && *walk->p == '"' && wire_take_scalar(walk, string);
}

bool wire_take_plain(struct wire_walk *walk, struct wire_value *string)
{
	const char *start = walk->p, *quote;

	if (start == walk->end || *start != '"')
		return false;
	quote = plain_end(start + 1, start, walk->end);
	if (quote == walk->end || *quote != '"')
		return false;
	walk->p = quote + 1;
	*string = (struct wire_value){ .kind = WIRE_STRING, .json = { start, (size_t)(walk->p - start) } };
	return true;
}
