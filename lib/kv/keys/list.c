/*
 * The commands on the keys of a prefix, and the list of sessions.  A page is printed, or deleted, while the next one is asked for.
 */
#include "lib/base/visible.h"
#include "lib/kv/keys/data.h"
#include "lib/kv/keys/pipeline.h"
#include "lib/base/cli/value.h"

#include <stdio.h>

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

/* Waits for the page that was requested.  Exits after an error. */
static struct page take_page(const struct command *c, struct pipeline *p)
{
	const struct wire_line *answer =
		command_require(c, pipeline_must_receive(p), c->sessions ? "sessions" : "list");
	struct wire_value more = data_member(c, answer, "more"), item, pair[2], last = { .kind = WIRE_ABSENT };
	struct page page = { .answer = answer, .items = data_array(c, answer, "items"), .more = wire_true(&more) };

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

static void print_page(const struct command *c, struct page *page)
{
	struct wire_value item, pair[2];
	struct buf out = { 0 };

	while (wire_walk_next(&page->items, &item)) {
		if (c->json || c->sessions) {
			value_write(&out, &item, true, true);
		} else {
			take_item(c, page, item, pair);
			value_write(&out, &pair[0], false, true);
			buf_putc(&out, '\t');
			value_write(&out, &pair[1], false, true);
		}
		buf_putc(&out, '\n');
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
		buf_putc(b, before);
		buf_puts(b, "[\"d\",");
		buf_add(b, pair[0].json.p, pair[0].json.len);
		buf_putc(b, ']');
	}
	buf_putc(b, ']');
	pipeline_send(p, r);
}

/* Prints or deletes all keys of the prefix. */
static void each_page(struct command *c, const char *prefix, bool deletes)
{
	struct pipeline *p = pipeline_new(c);
	struct page page = { 0 };

	ask_page(c, p, prefix, page.last, deletes);
	do {
		page = take_page(c, p);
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
	each_page(c, c->operands ? c->operand[0] : "", false);
}

void data_delete_prefix(struct command *c)
{
	c->about = c->prefix;
	each_page(c, c->prefix ? c->prefix : "", true);
}
