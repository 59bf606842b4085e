/* initial: see initial.h */
#include "cmd/kv/keys/initial.h"
#include "lib/base/json/canon.h"
#include "lib/base/cli/value.h"
#include "cmd/kv/keys/data.h"

#include <stdlib.h>

/* A value that a key had. */
struct version {
	char *text;                     /* the canonical key, and then the value */
	size_t key_len, value_len;      /* value_len 0: the key was deleted */
	size_t order;                   /* later versions have greater numbers */
};

struct versions {
	struct version *at;
	size_t count, room;
};

static struct wire_text key_of(const struct version *v)
{
	return (struct wire_text){ v->text, v->key_len };
}

static void add_version(struct versions *all, const struct wire_value *key, const struct wire_value *value)
{
	struct buf scratch = {};
	struct wire_text name = canon(key->json, &scratch);
	struct version v = { .key_len = name.len, .order = all->count };

	if (value->kind)
		v.value_len = value->json.len;
	v.text = must_malloc(v.key_len + v.value_len);
	memcpy(v.text, name.p, name.len);
	if (value->kind)
		memcpy(v.text + v.key_len, value->json.p, v.value_len);
	MUST_RESERVE(all->at, all->room, all->count + 1);
	all->at[all->count++] = v;
	buf_release(&scratch);
}

/* Adds the page after the last key.  Returns true if more pages follow. */
static bool add_page(struct versions *all, struct command *c, const char *prefix)
{
	struct request r = { .type = "list" };
	const struct wire_line *reply;
	struct wire_value item, pair[2], more;
	size_t before = all->count;

	request_string(&r, "prefix", prefix);
	if (before)
		request_json(&r, "after", key_of(&all->at[before - 1]));
	reply = command_call(c, &r);
	for (struct wire_walk items = data_array(c, reply, "items"); wire_walk_next(&items, &item);) {
		if (value_elements(item, pair, 2) != 2)
			command_strange(c, reply);
		add_version(all, &pair[0], &pair[1]);
	}
	more = data_member(c, reply, "more");
	if (wire_true(&more) && all->count == before)
		command_strange(c, reply);
	return wire_true(&more);
}

static int by_key_and_order(const void *left, const void *right)
{
	const struct version *a = left, *b = right;
	int order = canon_order(key_of(a), key_of(b));

	return order ? order : (a->order > b->order) - (a->order < b->order);
}

/* Reports the last version of each key that exists, and frees all versions. */
static void report_latest(struct versions *all, const struct command *c, uint64_t index, initial_report *report)
{
	struct json_scan why;

	if (all->count)
		qsort(all->at, all->count, sizeof(*all->at), by_key_and_order);
	for (size_t i = 0; i < all->count; i++) {
		struct version *v = &all->at[i];
		bool latest = i + 1 == all->count || canon_order(key_of(v), key_of(v + 1));

		if (latest && v->value_len)
			report(c, &(struct watch_event){
				.index = index,
				.key = wire_alone(v->text, v->key_len, &why),
				.value = wire_alone(v->text + v->key_len, v->value_len, &why),
			});
		free(v->text);
	}
	free(all->at);
}

/* Returns the index of the cluster's next entry, at which a new watch starts.  The position of `w` is kept. */
static uint64_t next_index(struct watch_stream *w)
{
	struct command *c = w->command;
	uint64_t position = w->index, next;

	w->index = 0;
	if (!watch_stream_start(w, monotonic_ns() + c->timeout_ns))
		command_no_answer(c);
	watch_stream_suspend(w);
	next = w->index;
	w->index = position;
	return next;
}

void initial_keys(struct watch_stream *w, const char *prefix, initial_report *report)
{
	struct versions all = {};
	struct watch_event event;
	uint64_t end;
	bool beyond = false;

	watch_stream_suspend(w);
	while (add_page(&all, w->command, prefix))
		;
	end = w->stop = next_index(w);
	while (!beyond && watch_stream_next(w, &event, UINT64_MAX)) {
		beyond = event.index >= end;
		if (!beyond)
			add_version(&all, &event.key, &event.value);
	}
	w->stop = 0;
	report_latest(&all, w->command, end - 1, report);
	if (beyond)
		report(w->command, &event);
}
