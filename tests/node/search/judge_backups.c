/* A backup is fetched to its end, and has to hold the state at its index. The last one serves the next restore. */
#include "tests/node/search/judge.h"

#include <inttypes.h>

enum { CHECKSUM_BYTES = 9 };

struct backup last_backup;

static bool is_right_timer(const struct key_timer *timer, const json_t *record)
{
	if (number_in(record, "deadline") != timer->deadline_us)
		return false;
	return timer->deadline_us || (number_in(record, "ttl") == timer->ttl_ms && number_in(record, "set") == timer->index);
}

static bool is_right_key(const struct state *state, const json_t *record)
{
	const struct cell *cell = &state->cell[key_number(field(record, "key"))];

	return json_equal(cell->value, field(record, "value")) && is_right_timer(&cell->timer, record) &&
	       !strcmp(cell->lease ? cell->lease : "", string_of(field(record, "lease")));
}

static json_t *records_of(const struct buf *text)
{
	json_t *records = json_array();

	if (!is_whole_snapshot(text->at, text->len))
		return nullptr;
	for (const char *line = text->at, *end; line < text->at + text->len; line = end + 1) {
		end = memchr(line, '\n', (size_t)(text->at + text->len - line));
		if (json_array_append_new(records, json_loadb(line + CHECKSUM_BYTES,
							      (size_t)(end - line - CHECKSUM_BYTES), 0, nullptr)))
			return nullptr;
	}
	return records;
}

static bool is_read_elsewhere(const struct call *first)
{
	for (size_t i = 0; i < call_count; i++)
		if (!calls[i]->first && json_equal(field(calls[i]->request, "backup"), field(first->reply, "backup")))
			return true;
	return false;
}

static void judge_whole(const struct call *c)
{
	json_t *records = records_of(&c->backup), *registers = json_object(), *record;
	uint64_t index = number_in(json_array_get(records, 0), "index"), at = entry_of(history, index), keys = 0, right = 0;
	bool stale = json_is_true(field(c->request, "stale"));
	size_t i;

	/* A node verifies what is read in order. For the rest it relies on the client, which verifies the checksums. */
	if (!records && c->node->damaged && is_read_elsewhere(c))
		return;
	if (!records || (at < (stale ? c->settled : c->low) && !set.machine)) {
		found("a backup is broken or old", "from %s, of entry %" PRIu64 " after %" PRIu64, c->node->name, at,
		      c->low);
		return;
	}
	/* A backup of nothing has index 1. */
	if (at <= 1 || at > history->top)
		return;
	json_array_foreach(records, i, record) {
		right += field(record, "key") && is_right_key(history->entry[at].state, record);
		if (field(record, "instance"))
			json_object_set(registers, string_of(field(record, "instance")), record);
	}
	for (int key = 0; key < KEYS_MAX; key++)
		keys += history->entry[at].state->cell[key].value && !history->entry[at].state->cell[key].lock;
	if (right != keys)
		found("a backup has wrong keys", "from %s, of entry %" PRIu64, c->node->name, at);
	if (!stale)
		registers_judge_backup(registers, c->sent_ns);
	last_backup = (struct backup){ history, index, c->backup, registers };
}

static void fetch_more(void *arg)
{
	struct call *last = arg, *next;

	if (last->history != history)
		return;
	next = call_own(last->node, "backup", text_of(",\"backup\":%" PRIu64 ",\"offset\":%zu",
						      number_in(last->reply, "backup"), last->first->backup.len));
	if (next)
		next->first = last->first;
}

void judge_backup(struct call *c)
{
	const json_t *data = field(c->reply, "data");

	/* A plan may read at any offset, which only has to do no harm. */
	if (!c->first && field(c->request, "offset"))
		return;
	if (!c->first)
		c->first = c;
	buf_add(&c->first->backup, json_string_value(data), json_string_length(data));
	if (json_is_true(field(c->reply, "done")))
		judge_whole(c->first);
	else
		after(MS, fetch_more, c);
}
