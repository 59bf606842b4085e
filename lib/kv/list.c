/*
 * The commands on the keys of a prefix, and the list of sessions.  A page is printed, or deleted, while the next one is asked for.
 */
#include "lib/base/visible.h"
#include "lib/kv/data.h"
#include "lib/kv/flight.h"
#include "lib/base/value.h"

#include <stdio.h>
#include <string.h>

struct page {
	const struct wire_line *answer;
	struct wire_value items;
	struct wire_text last;          /* key */
	bool more;
};

static void ask_page(const struct command *c, struct flight *f, const char *prefix, struct wire_text after)
{
	struct buf b = { 0 };

	buf_puts(&b, "\"prefix\":");
	value_put(&b, prefix, false);
	if (after.len) {
		buf_puts(&b, ",\"after\":");
		buf_add(&b, after.p, after.len);
	}
	/* The node looks at all of them for each page. */
	if (c->sessions)
		buf_puts(&b, ",\"limit\":10000");
	if (c->stale)
		buf_puts(&b, ",\"stale\":true");
	flight_send(f, &(struct request){ .type = c->sessions ? "sessions" : "list", .members = { b.at, b.len } });
	buf_release(&b);
}

/* Key and value of an item; of a session what it is and its name. */
static void take_item(const struct command *c, const struct wire_line *answer, const struct wire_value *item,
		      struct wire_value pair[2])
{
	if (value_elements(*item, pair, 2) != 2)
		command_strange(c, answer);
}

/* The page that was asked for; or the status, where there is none. */
static enum exit_status take_page(const struct command *c, struct flight *f, struct page *page)
{
	const struct wire_line *answer = flight_take(f);
	struct wire_value more, item, pair[2], last = { .kind = WIRE_ABSENT };
	enum exit_status status = command_expect(c, answer, c->sessions ? "sessions_ok" : "list_ok");
	struct wire_walk walk;

	if (status)
		return status;
	more = data_member(c, answer, "more");
	*page = (struct page){ .answer = answer, .items = data_member(c, answer, "items"), .more = wire_true(&more) };
	if (!wire_walk_init(&walk, page->items.json))
		command_strange(c, answer);
	while (wire_walk_next(&walk, &item))
		last = item;
	if (last.kind) {
		take_item(c, answer, &last, pair);
		page->last = pair[c->sessions].json;
	} else if (page->more) {
		command_strange(c, answer);
	}
	return EXIT_DONE;
}

static void print_page(const struct command *c, const struct page *page, struct buf *out)
{
	struct wire_value item, pair[2];
	struct wire_walk walk;

	out->len = 0;
	for (bool more = wire_walk_init(&walk, page->items.json); more && wire_walk_next(&walk, &item); ) {
		if (c->json || c->sessions) {
			value_write(out, &item, true, true);
		} else {
			take_item(c, page->answer, &item, pair);
			value_write(out, &pair[0], false, true);
			buf_putc(out, '\t');
			value_write(out, &pair[1], false, true);
		}
		buf_putc(out, '\n');
	}
	visible_print(stdout, out->at, out->len);
}

enum exit_status command_list(struct command *c)
{
	const char *prefix = c->operands ? c->operand[0] : "";
	struct flight *f = flight_new(c);
	struct page page = { 0 };
	struct buf out = { 0 };
	enum exit_status status;

	if (c->sessions && c->operands)
		die_usage("list --sessions takes no PREFIX: sessions are those of all keys");
	ask_page(c, f, prefix, page.last);
	do {
		status = take_page(c, f, &page);
		if (status)
			break;
		if (page.more)
			ask_page(c, f, prefix, page.last);
		print_page(c, &page, &out);
	} while (page.more);
	buf_release(&out);
	flight_free(f);
	return status;
}

/* --- Deleting --- */

static void delete_page(const struct command *c, struct flight *f, const struct page *page)
{
	struct wire_value item, pair[2];
	struct wire_walk walk;
	struct buf b = { 0 };

	buf_puts(&b, "\"txn\":[");
	for (bool more = wire_walk_init(&walk, page->items.json); more && wire_walk_next(&walk, &item); ) {
		take_item(c, page->answer, &item, pair);
		buf_puts(&b, b.at[b.len - 1] == '[' ? "[\"d\"," : ",[\"d\",");
		buf_add(&b, pair[0].json.p, pair[0].json.len);
		buf_putc(&b, ']');
	}
	buf_putc(&b, ']');
	flight_send(f, &(struct request){ .type = "txn", .members = { b.at, b.len }, .once = true });
	buf_release(&b);
}

enum exit_status data_delete_prefix(struct command *c)
{
	const char *prefix = c->prefix ? c->prefix : "";
	struct flight *f = flight_new(c);
	enum exit_status status;
	struct page page;

	c->about = c->prefix;
	ask_page(c, f, prefix, (struct wire_text){ 0 });
	do {
		status = take_page(c, f, &page);
		if (status || !page.last.len)
			break;
		delete_page(c, f, &page);
		if (page.more)
			ask_page(c, f, prefix, page.last);
		status = data_expect(c, flight_take(f), "txn_ok");
	} while (!status && page.more);
	flight_free(f);
	return status;
}
