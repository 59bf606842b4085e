/*
 * The commands on the keys of a prefix, and the list of sessions.  A page is printed, or deleted, while the next one is asked for.
 */
#include "lib/base/visible.h"
#include "cmd/kv/keys/data.h"
#include "cmd/kv/keys/merge.h"
#include "cmd/kv/keys/pipeline.h"
#include "lib/base/cli/value.h"
#include "cmd/kv/keys/split.h"

#include <stdio.h>

enum { BLOCK_BYTES = 64 << 10 };

struct page {
	const struct wire_line *answer;
	struct wire_walk items;
	struct wire_text last;          /* key */
	bool more;
};

static void ask_page(const struct command *c, struct pipeline *p, const char *prefix, struct wire_text after, bool deletes)
{
	struct request r = { .type = c->sessions ? "sessions" : "list" };

	request_string(&r, "prefix", prefix);
	if (after.len)
		request_json(&r, "after", after);
	/* The node looks at all of them for each page. */
	if (c->sessions)
		request_number(&r, "limit", 10000);
	request_flag(&r, "stale", c->stale);
	request_flag(&r, "sizes", c->keys);
	request_flag(&r, "deletes", deletes);
	pipeline_send(p, r);
}

/* Key and value of an item; of a session what it is and its name. */
static void take_item(const struct command *c, const struct page *page, struct wire_value item,
		      struct wire_value pair[2])
{
	if (value_elements(item, pair, 2) != 2)
		command_strange(c, page->answer);
}

/* Exits if the reply is an error. */
static struct page take_page(const struct command *c, const struct wire_line *reply)
{
	const struct wire_line *answer = command_require(c, reply, c->sessions ? "sessions" : "list");
	struct wire_value more = data_member(c, answer, "more"), item, pair[2], last = { .kind = WIRE_ABSENT };
	struct page page = { .answer = answer, .items = data_array(c, answer, "items"), .more = wire_true(&more) };

	data_require_sizes(c, answer);
	for (struct wire_walk walk = page.items; wire_walk_next(&walk, &item);)
		last = item;
	if (last.kind) {
		take_item(c, &page, last, pair);
		page.last = pair[c->sessions].json;
	} else if (page.more) {
		command_strange(c, answer);
	}
	return page;
}

static void put_key_and_size(struct buf *out, const struct wire_value pair[2])
{
	buf_puts(out, "{\"key\":");
	value_write(out, &pair[0], true, true);
	buf_puts(out, ",\"size\":");
	value_write(out, &pair[1], true, true);
	buf_putc(out, '}');
}

static void put_line(const struct command *c, struct buf *out, struct wire_text item, const struct wire_value pair[2])
{
	if (c->keys && c->json) {
		put_key_and_size(out, pair);
	} else if (c->keys) {
		value_write(out, &pair[0], false, true);
	} else if (c->json || c->sessions) {
		value_write(out, &(struct wire_value){ .kind = WIRE_OTHER, .json = item }, true, true);
	} else {
		value_write(out, &pair[0], false, true);
		buf_putc(out, '\t');
		value_write(out, &pair[1], false, true);
	}
	buf_putc(out, '\n');
}

static void put_deletion(struct buf *b, char before, struct wire_text key)
{
	buf_putc(b, before);
	buf_puts(b, "[\"d\",");
	buf_add(b, key.p, key.len);
	buf_putc(b, ']');
}

static void print_page(const struct command *c, struct page *page)
{
	struct wire_value item, pair[2];
	struct buf out = { 0 };

	while (wire_walk_next(&page->items, &item)) {
		if (c->keys || (!c->json && !c->sessions))
			take_item(c, page, item, pair);
		put_line(c, &out, item.json, pair);
	}
	visible_print(stdout, out.at, out.len);
	buf_release(&out);
}

static void delete_page(const struct command *c, struct pipeline *p, struct page *page)
{
	struct request r = { .type = "txn", .once = true };
	struct buf *b = request_field(&r, "txn");
	struct wire_value item, pair[2];

	for (char before = '['; wire_walk_next(&page->items, &item); before = ',') {
		take_item(c, page, item, pair);
		put_deletion(b, before, pair[0].json);
	}
	buf_putc(b, ']');
	pipeline_send(p, r);
}

/* --- Behind a shard router --- */

/* The lines or the deletions of the merged keys. */
struct block {
	struct command *command;
	struct pipeline *deleter;       /* NULL: the keys are printed */
	struct buf text;
};

static void flush_block(struct block *b)
{
	struct split_result result = { 0 };

	if (!b->deleter) {
		visible_print(stdout, b->text.at, b->text.len);
	} else if (b->text.len) {
		buf_putc(&b->text, ']');
		result = split_run(b->command, b->deleter, (struct wire_text){ b->text.at, b->text.len });
	}
	if (result.status)
		die(result.status, "delete is incomplete: %s", result.why);
	b->text.len = 0;
}

static void add_to_block(void *block, struct wire_text item, const struct wire_value pair[2])
{
	struct block *b = block;

	if (b->deleter)
		put_deletion(&b->text, b->text.len ? ',' : '[', pair[0].json);
	else
		put_line(b->command, &b->text, item, pair);
	if (b->text.len >= BLOCK_BYTES)
		flush_block(b);
}

/* Returns false if the server is not a shard router. */
static bool each_shard(struct command *c, const char *prefix, struct pipeline *deleter)
{
	struct block block = { .command = c, .deleter = deleter };

	if (!merge_list(c, prefix, add_to_block, &block))
		return false;
	flush_block(&block);
	buf_release(&block.text);
	return true;
}

/* --- The commands --- */

/* Prints or deletes all keys of the prefix. */
static void each_page(struct command *c, const char *prefix, bool deletes)
{
	struct pipeline *p = pipeline_new(c);
	struct page page = { 0 };

	ask_page(c, p, prefix, page.last, deletes);
	do {
		const struct wire_line *reply = pipeline_must_receive(p);

		if (!page.more && !c->sessions && client_is_error(reply, WIRE_NOT_SUPPORTED) && each_shard(c, prefix, deletes ? p : NULL))
			break;
		page = take_page(c, reply);
		if (!page.last.len)
			break;
		if (deletes)
			delete_page(c, p, &page);
		if (page.more)
			ask_page(c, p, prefix, page.last, deletes);
		if (deletes)
			command_require(c, pipeline_must_receive(p), "txn");
		else
			print_page(c, &page);
	} while (page.more);
	pipeline_free(p);
}

void command_list(struct command *c)
{
	if (c->sessions && c->operands)
		die_usage("list --sessions takes no PREFIX: sessions do not belong to keys");
	if (c->sessions && c->keys)
		die_usage("--sessions and --keys are mutually exclusive");
	each_page(c, c->operands ? c->operand[0] : "", false);
}

void data_delete_prefix(struct command *c)
{
	c->about = c->prefix;
	each_page(c, c->prefix ? c->prefix : "", true);
}
