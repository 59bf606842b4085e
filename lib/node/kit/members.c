/* members: see members.h */
#include "lib/node/kit/members.h"

#include <string.h>

const struct member *members_find(const struct members *all, const char *name)
{
	for (uint32_t i = 0; i < all->count; i++)
		if (!strcmp(all->member[i].name, name))
			return &all->member[i];
	return nullptr;
}

/* --- Writing --- */

static void put_list(struct buf *b, const char *begin, const struct members *all, bool voters)
{
	bool first = true;

	buf_puts(b, begin);
	for (uint32_t i = 0; i < all->count; i++) {
		const struct member *m = &all->member[i];

		if (m->voter != voters)
			continue;
		buf_puts(b, first ? "" : ",");
		first = false;
		wire_put_string(b, m->name, strlen(m->name));
	}
	buf_putc(b, ']');
}

void members_parse_names(struct members *set, const struct wire_value *array)
{
	char name[WIRE_NAME_BYTES_MAX + 1];
	struct wire_value item;
	struct wire_walk walk;

	set->count = 0;
	if (array->kind != WIRE_OTHER || !wire_walk_init(&walk, array->json))
		return;
	while (wire_walk_next(&walk, &item))
		if (wire_string(&item, name, WIRE_NAME_BYTES_MAX))
			members_add(set, wire_text_of(name));
}

uint64_t members_parse_set(const struct members *members, const struct wire_value *array)
{
	struct wire_value name;
	struct wire_walk names;
	uint64_t set = 0;

	if (array->kind != WIRE_OTHER || !wire_walk_init(&names, array->json))
		return 0;
	while (wire_walk_next(&names, &name))
		for (uint32_t i = 0; i < members->count; i++)
			set |= (uint64_t)wire_is(&name, members->member[i].name) << i;
	return set;
}

void members_put_set(struct buf *b, const struct members *members, uint64_t set)
{
	const char *separator = "";

	buf_putc(b, '[');
	for (uint32_t i = 0; i < members->count; i++) {
		if (!(set >> i & 1))
			continue;
		buf_puts(b, separator);
		wire_put_string(b, members->member[i].name, strlen(members->member[i].name));
		separator = ",";
	}
	buf_putc(b, ']');
}

void members_put_list(struct buf *text, const struct members *members)
{
	struct buf list = {};

	for (uint32_t i = 0; i < members->count; i++)
		buf_printf(&list, "%s%s", i ? "," : "", members->member[i].name);
	buf_putc(&list, '\0');
	buf_put_shell_word(text, list.at);
	buf_release(&list);
}

void members_write(struct buf *b, const struct members *all)
{
	put_list(b, "\"voters\":[", all, true);
	put_list(b, ",\"learners\":[", all, false);
}

void members_write_incarnations(struct buf *b, const struct members *all)
{
	bool any = false;

	for (uint32_t i = 0; i < all->count; i++) {
		const struct member *m = &all->member[i];

		if (!m->incarnation)
			continue;
		buf_puts(b, any ? "," : ",\"incarnations\":{");
		any = true;
		wire_put_string(b, m->name, strlen(m->name));
		buf_putc(b, ':');
		buf_u64(b, m->incarnation);
	}
	buf_puts(b, any ? "}" : "");
}

json_t *members_names(const struct members *all, bool voters)
{
	json_t *list = json_array();

	for (uint32_t i = 0; i < all->count; i++)
		if (all->member[i].voter == voters)
			json_array_append_new(list, json_string(all->member[i].name));
	return list;
}

/* --- Reading --- */

static bool read_list(const json_t *list, bool voters, struct members *all)
{
	json_t *name;
	size_t i;

	json_array_foreach(list, i, name) {
		size_t len = json_string_length(name);

		if (all->count == MEMBERS_MAX || !len || len > WIRE_NAME_BYTES_MAX)
			return false;
		memcpy(all->member[all->count].name, json_string_value(name), len + 1);
		all->member[all->count++].voter = voters;
	}
	return true;
}

bool members_read(const json_t *config, struct members *all)
{
	const json_t *incarnations = json_object_get(config, "incarnations");

	*all = (struct members){};
	if (!read_list(json_object_get(config, "voters"), true, all) || !read_list(json_object_get(config, "learners"), false, all))
		return false;
	for (uint32_t i = 0; i < all->count; i++)
		all->member[i].incarnation = (uint64_t)json_integer_value(json_object_get(incarnations, all->member[i].name));
	return true;
}

bool members_are_in(struct wire_text text)
{
	enum { TYPE_AT = 9 };
	static const char begin[] = "{\"type\":\"config\"";
	struct wire_value type;
	size_t same = text.len > TYPE_AT && !memcmp(text.p, begin, TYPE_AT) ? TYPE_AT : 0;

	/* Fast path: nearly all entries start with their type, written without escapes. */
	while (same < sizeof(begin) - 1 && same < text.len && text.p[same] == begin[same])
		same++;
	if (same >= TYPE_AT && same < text.len && text.p[same] != '\\')
		return same == sizeof(begin) - 1;
	wire_body(WIRE_NAMES("type"), text, &type);
	return wire_is(&type, "config");
}

uint32_t members_add(struct members *all, struct wire_text name)
{
	for (uint32_t i = 0; i < all->count; i++)
		if (wire_text_is(name, all->member[i].name))
			return i;
	if (all->count == MEMBERS_MAX || name.len > WIRE_NAME_BYTES_MAX)
		return MEMBERS_MAX;
	all->member[all->count] = (struct member){ .voter = true };
	memcpy(all->member[all->count].name, name.p, name.len);
	return all->count++;
}

void members_remove(struct members *set, struct wire_text name)
{
	for (uint32_t i = set->count; i-- > 0;)
		if (wire_text_is(name, set->member[i].name))
			set->member[i] = set->member[--set->count];
}
