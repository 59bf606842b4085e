/* tags=tool:netfault,tier:quick */
/*
 * libFuzzer: netfault's table of names, with its cache for numbered clients, finds the same owners as an array.
 *
 * Each line of an input is one byte for an action, and a name.  `a` and `b` give the name to that owner, `A` and `B` remove
 * all names of the owner, and `-` removes the name.  After each line, all names so far are looked up.
 */
#include "cmd/netfault/kit/names.h"
#include "lib/base/json/wire.h"
#include "tests/fuzz/fuzz.h"

#include <string.h>

enum { ENTRIES_MAX = 64 };              /* enough to make the table grow */

struct entry {
	struct wire_text name;
	void *owner;
};

struct model {
	struct entry entry[ENTRIES_MAX];
	size_t count;
};

static struct entry *find_or_add(struct model *m, struct wire_text name)
{
	for (size_t i = 0; i < m->count; i++)
		if (wire_text_equal(m->entry[i].name, name))
			return &m->entry[i];
	m->entry[m->count].name = name;
	return &m->entry[m->count++];
}

static void act(struct names *names, struct model *m, char action, struct wire_text name)
{
	static char owners[2];
	struct entry *e = find_or_add(m, name);
	void *owner = &owners[action & 1];

	if (action == 'a' || action == 'b') {
		bool is_valid = name.len && name.len <= WIRE_NAME_BYTES_MAX;

		CHECK(names_put(names, name.p, name.len, owner) == is_valid);
		if (is_valid)
			e->owner = owner;
	} else if (action == 'A' || action == 'B') {
		names_forget(names, owner, 0);
		for (e = m->entry; e < m->entry + m->count; e++)
			if (e->owner == owner)
				e->owner = nullptr;
	} else if (action == '-') {
		names_drop(names, name.p, name.len);
		e->owner = nullptr;
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct model m = {};
	struct names names;

	names_init(&names, 1);
	for (size_t at = 0, len; at < size && m.count < ENTRIES_MAX; at += len + 1) {
		const char *line = (const char *)data + at, *newline = memchr(line, '\n', size - at);

		len = newline ? (size_t)(newline - line) : size - at;
		if (len)
			act(&names, &m, line[0], (struct wire_text){ line + 1, len - 1 });
		for (const struct entry *e = m.entry; e < m.entry + m.count; e++)
			CHECK(names_find(&names, e->name.p, e->name.len) == e->owner);
	}
	names_release(&names);
	return 0;
}
