/* spacetime_choose: lists of names and globs, as --nodes and --types have them. */
#include "lib/core/fault/inside.h"
#include "lib/spacetime/inside.h"

bool list_item(const char *list, size_t i, const char **item, size_t *len)
{
	while (list) {
		*item = list;
		*len = strcspn(list, ",");
		if (!i--)
			return true;
		list = list[*len] ? list + *len + 1 : NULL;
	}
	return false;
}

int list_find(const char *list, const char *s, size_t len)
{
	const char *item;
	size_t item_len;

	for (size_t i = 0; list_item(list, i, &item, &item_len); i++)
		if (fault_glob(item, item_len, s, len))
			return (int)i;
	return -1;
}

static bool names_heartbeats(const char *item, size_t len)
{
	return wire_text_is((struct wire_text){ item, len }, "heartbeats");
}

/* Each item says yes or no to what it fits, the last one that fits counts; one with '!' at the front begins with all. */
bool types_show(const char *types, const char *type, bool heartbeat)
{
	bool show;
	const char *item;
	size_t len;

	if (!types)
		return true;
	show = *types == '!';
	for (size_t i = 0; list_item(types, i, &item, &len); i++) {
		bool no = len && *item == '!';

		item += no;
		len -= no;
		if (names_heartbeats(item, len) ? heartbeat : fault_glob(item, len, type, strlen(type)))
			show = !no;
	}
	return show;
}

bool types_want_heartbeats(const char *types)
{
	const char *item;
	size_t len;

	for (size_t i = 0; types && list_item(types, i, &item, &len); i++)
		if (names_heartbeats(item, len))
			return true;
	return false;
}
