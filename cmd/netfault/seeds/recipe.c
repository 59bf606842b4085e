/* recipe: the command line and the plan of a run. */
#include "lib/base/cli/duration.h"
#include "cmd/netfault/modes.h"
#include "cmd/netfault/seeds/inside.h"

#include <stdio.h>

void recipe_release(struct recipe *r)
{
	buf_release(&r->words);
	buf_release(&r->plan);
}

void recipe_append(struct recipe *to, const struct recipe *from)
{
	buf_add(&to->words, from->words.at, from->words.len);
	buf_add(&to->plan, from->plan.at, from->plan.len);
}

struct recipe recipe_copy(const struct recipe *from)
{
	struct recipe to = { .seed = from->seed, .argv = from->argv };

	recipe_append(&to, from);
	return to;
}

void recipe_add(struct recipe *r, const char *name, const char *argument)
{
	buf_puts(&r->words, name);
	if (argument)
		buf_printf(&r->words, "=%s", argument);
	buf_putc(&r->words, '\0');
}

bool recipe_remove_one(struct recipe *r, const char *name, size_t occurrence)
{
	for (char *w = buf_next_string(&r->words, nullptr); w; w = buf_next_string(&r->words, w))
		if (modes_lists(name, w) && !occurrence--) {
			r->words.len -= strlen(w) + 1;
			memmove(w, w + strlen(w) + 1, (size_t)(r->words.at + r->words.len - w));
			return true;
		}
	return false;
}

size_t recipe_count(const struct recipe *r, const char *name)
{
	size_t count = 0;

	for (char *w = buf_next_string(&r->words, nullptr); w; w = buf_next_string(&r->words, w))
		count += modes_lists(name, w);
	return count;
}

void recipe_remove(struct recipe *r, const char *name)
{
	while (recipe_remove_one(r, name, 0))
		;
}

const char *recipe_find(const struct recipe *r, const char *name)
{
	const char *found = nullptr;

	for (char *w = buf_next_string(&r->words, nullptr); w; w = buf_next_string(&r->words, w))
		if (modes_lists(name, w))
			found = strchr(w, '=') ? strchr(w, '=') + 1 : "";
	return found;
}

void recipe_set(struct recipe *r, const char *setting, const char *value)
{
	const char *had = recipe_find(r, "workload");
	struct buf b = {};
	size_t name_len;

	if (!had)
		return;
	name_len = strcspn(had, ":");
	buf_add(&b, had, name_len);
	if (value)
		buf_printf(&b, ":%s=%s", setting, value);
	for (had = strchr(had, ':'); had; had = strchr(had + 1, ','))
		if (!modes_lists(setting, had + 1))
			buf_printf(&b, "%c%.*s", b.len > name_len ? ',' : ':', (int)strcspn(had + 1, ","), had + 1);
	buf_putc(&b, '\0');
	recipe_remove(r, "workload");
	recipe_add(r, "workload", b.at);
	buf_release(&b);
}

void recipe_set_default(struct recipe *r, const char *setting, const char *value)
{
	const char *at = recipe_find(r, "workload");

	for (at = at ? strchr(at, ':') : nullptr; at && !modes_lists(setting, at + 1);)
		at = strchr(at + 1, ',');
	if (!at)
		recipe_set(r, setting, value);
}

uint64_t recipe_limit_load(struct recipe *r, uint64_t most_ns)
{
	uint64_t load_ns = 0, ns;
	struct buf words = {};
	char text[DURATION_BYTES];

	for (char *w = buf_next_string(&r->words, nullptr); w; w = buf_next_string(&r->words, w)) {
		const char *at = modes_lists("client", w) ? strstr(w, "kvload ") : nullptr, *rest = w;
		int from = 0, to = 0;

		while (at && !to && (at = strstr(at + 1, " --time")))
			sscanf(at, " --time%*[ =]%n%*[0-9.numsh]%n", &from, &to);
		if (to && duration_read(at + from, (size_t)(to - from), &ns)) {
			duration_write(text, least(ns, most_ns));
			buf_printf(&words, "%.*s%s", (int)(at + from - w), w, text);
			rest = at + to;
			load_ns = later(load_ns, ns);
		}
		buf_add(&words, rest, strlen(rest) + 1);
	}
	buf_release(&r->words);
	r->words = words;
	return load_ns;
}

void recipe_words(struct buf *b, const struct recipe *r)
{
	buf_add(b, "netfault", sizeof("netfault"));
	for (char *w = buf_next_string(&r->words, nullptr); w; w = buf_next_string(&r->words, w))
		buf_printf(b, "--%s%c", w, '\0');
	if (r->argv)
		buf_add(b, "--", sizeof("--"));
	for (char *const *word = r->argv; word && *word; word++)
		buf_add(b, *word, strlen(*word) + 1);
}

void recipe_print(struct buf *b, const struct recipe *r, const char *plan)
{
	buf_puts(b, "netfault");
	for (char *w = buf_next_string(&r->words, nullptr); w; w = buf_next_string(&r->words, w)) {
		size_t len = strcspn(w, "=");

		if (modes_lists("node", w))
			buf_puts(b, " -n");
		else
			buf_printf(b, " --%.*s", (int)len, w);
		if (w[len])
			buf_put_shell_word(b, w + len + 1);
	}
	if (r->plan.len) {
		buf_puts(b, " --plan");
		buf_put_shell_word(b, plan);
	}
	if (r->argv)
		buf_puts(b, " --");
	for (char *const *word = r->argv; word && *word; word++)
		buf_put_shell_word(b, *word);
}
