/* watch_set: see watch_set.h */
#include "cmd/kv-redis/data/watch_set.h"
#include "lib/base/err.h"

#include <stdlib.h>

struct wire_text watch_set_key(const struct watch_set *set, size_t i)
{
	return (struct wire_text){ set->text.at + set->keys[i].offset, set->keys[i].len };
}

bool watch_set_has(const struct watch_set *set, struct wire_text key)
{
	for (size_t i = 0; i < set->count; i++)
		if (wire_text_equal(watch_set_key(set, i), key))
			return true;
	return false;
}

void watch_set_add(struct watch_set *set, struct linked_list *all, struct wire_text key, const struct stored_key *stored)
{
	if (!set->count)
		linked_list_prepend(all, &set->link);
	MUST_RESERVE(set->keys, set->room, set->count + 1);
	set->keys[set->count++] = (struct watched_key){
		.offset = set->text.len, .len = key.len, .existed = stored->value.kind, .index = stored->index,
	};
	buf_add(&set->text, key.p, key.len);
}

void watch_set_clear(struct watch_set *set)
{
	if (set->count)
		linked_list_remove(&set->link);
	free(set->keys);
	buf_release(&set->text);
	*set = (struct watch_set){};
}

bool watch_set_is_changed(const struct watch_set *set, const struct view *view)
{
	for (size_t i = 0; i < set->count; i++) {
		const struct view_entry *e = view_find(view, watch_set_key(set, i));

		if (e && e->changed)
			return true;
	}
	return false;
}

void watch_sets_notice_commit(struct linked_list *all, const struct view *view)
{
	struct watch_set *set;

	LINKED_EACH(set, all, link)
		set->broken = set->broken || watch_set_is_changed(set, view);
}
