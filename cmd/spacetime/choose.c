/* choose: lists of names and globs, as --nodes and --types have them. */
#include "lib/core/fault/inside.h"
#include "cmd/spacetime/inside.h"

bool list_item(const char *list, size_t i, struct wire_text *item)
{
	while (list) {
		*item = (struct wire_text){ list, strcspn(list, ",") };
		if (!i--)
			return true;
		list = list[item->len] ? list + item->len + 1 : NULL;
	}
	return false;
}

int list_find(const char *list, const char *s, size_t len)
{
	struct wire_text item;

	for (size_t i = 0; list_item(list, i, &item); i++)
		if (fault_glob(item.p, item.len, s, len))
			return (int)i;
	return -1;
}

static bool type_matches(struct wire_text item, const struct body *b, bool heartbeat)
{
	if (wire_text_is(item, "heartbeats"))
		return heartbeat;
	return (b->pre_vote && wire_text_is(item, "pre-vote")) || fault_glob(item.p, item.len, b->type, strlen(b->type));
}

/* Each item says yes or no to what it fits, the last one that fits counts; one with '!' at the front begins with all. */
bool types_show(const char *types, const struct body *b, bool heartbeat)
{
	bool show = !b->is_bare && (!types || *types == '!');
	struct wire_text item;

	for (size_t i = 0; list_item(types, i, &item); i++) {
		bool no = *item.p == '!';

		item.p += no;
		item.len -= no;
		if (type_matches(item, b, heartbeat))
			show = !no;
	}
	return show;
}

bool types_want_heartbeats(const char *types)
{
	struct wire_text item;

	for (size_t i = 0; list_item(types, i, &item); i++)
		if (wire_text_is(item, "heartbeats"))
			return true;
	return false;
}
