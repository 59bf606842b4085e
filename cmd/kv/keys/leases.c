/* leases: prints the leases without a lock, and then the locks, one page at a time. */
#include "cmd/kv/command/shards.h"
#include "cmd/kv/keys/data.h"
#include "lib/base/cli/value.h"
#include "lib/base/visible.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* The leader scans all leases for each page. */
enum { PAGE_ITEMS = 5000 };

enum { NAME, HOLDER, WAITERS, REMAINING, KEYS, FIELDS };

struct kind { const char *name, *request; };

static void put_object(const struct command *c, const struct kind *kind, struct wire_text item, struct buf *out)
{
	buf_putc(out, '{');
	if (c->group) {
		buf_puts(out, "\"group\":");
		wire_put_string(out, c->group, strlen(c->group));
		buf_putc(out, ',');
	}
	buf_printf(out, "\"kind\":\"%s\",", kind->name);
	buf_add(out, item.p + 1, item.len - 1);
}

/* Returns false if a field is invalid. */
static bool put_row(const struct command *c, const struct kind *kind, const struct wire_value field[FIELDS], struct buf *out)
{
	uint64_t waiters, remaining_ms, keys;

	if (field[HOLDER].kind != WIRE_STRING || !wire_u64(&field[WAITERS], &waiters) ||
	    !wire_u64(&field[REMAINING], &remaining_ms) || !wire_u64(&field[KEYS], &keys))
		return false;
	value_write(out, &field[NAME], false, true);
	buf_printf(out, "\t%s\t", kind->name);
	value_write(out, &field[HOLDER], false, true);
	buf_printf(out, "\t%ju\t%.1fs\t%ju", (uintmax_t)waiters, (double)remaining_ms / 1000, (uintmax_t)keys);
	if (c->group)
		buf_printf(out, "\t%s", c->group);
	return true;
}

/* Stores the last name in `after`, or empties that if no page follows. */
static void print_page(const struct command *c, const struct kind *kind, const struct wire_line *reply, struct buf *after)
{
	struct wire_value more = data_member(c, reply, "more"), item, field[FIELDS] = {};
	struct wire_walk items = data_array(c, reply, "items");
	struct buf out = {};

	while (wire_walk_next(&items, &item)) {
		if (*item.json.p != '{')
			command_strange(c, reply);
		wire_body(WIRE_NAMES("name", "holder", "waiters", "remaining_ms", "keys"), item.json, field);
		if (field[NAME].kind == WIRE_ABSENT || (!c->json && !put_row(c, kind, field, &out)))
			command_strange(c, reply);
		if (c->json)
			put_object(c, kind, item.json, &out);
		buf_putc(&out, '\n');
	}
	visible_print(stdout, out.at, out.len);
	buf_release(&out);
	flush_output();
	after->len = 0;
	if (!wire_true(&more))
		return;
	if (field[NAME].kind == WIRE_ABSENT)
		command_strange(c, reply);
	buf_add(after, field[NAME].json.p, field[NAME].json.len);
}

static const struct wire_line *fetch_page(struct command *c, const struct kind *kind, const struct buf *after)
{
	struct request r = { .type = kind->request };
	const struct wire_line *reply;

	request_string(&r, "scope", "*");
	request_string(&r, "prefix", c->operands ? c->operand[0] : "");
	if (after->len)
		request_json(&r, "after", (struct wire_text){ after->at, after->len });
	request_number(&r, "limit", PAGE_ITEMS);
	reply = client_ask(&c->client, &r, monotonic_ns() + c->timeout_ns);
	buf_release(&r.members);
	if (!reply && c->group)
		die(EXIT_SYSTEM, "the list is incomplete: no reply from group '%s' within %s", c->group, c->timeout);
	if (!reply)
		command_no_answer(c);
	return reply;
}

static void require_page(const struct command *c, const struct kind *kind, const struct wire_line *reply)
{
	char text[CLIENT_TEXT_BYTES];
	uint64_t code;

	if (client_is_ok(reply, kind->request))
		return;
	code = command_code(c, reply, text);
	if (wire_reason_of(reply) == REASON_UNKNOWN_TYPE)
		die(EXIT_USAGE, "cannot list the %s: node '%.*s' runs a --machine",
		    kind->request, (int)reply->src.len, reply->src.p);
	die(command_exit(code), "cannot list the %s: %s", kind->request, text);
}

/* Returns false, without any output, if the server is a shard router, and then fills in `shards` unless that is nullptr. */
static bool list_cluster(struct command *c, struct shards *shards)
{
	static const struct kind kinds[] = { { "lease", "leases" }, { "lock", "locks" } };
	static bool has_heading;
	struct buf after = {};

	for (const struct kind *kind = kinds; kind < kinds + sizeof(kinds) / sizeof(*kinds); kind++) {
		do {
			const struct wire_line *reply = fetch_page(c, kind, &after);

			if (shards && client_is_error(reply, WIRE_NOT_SUPPORTED) && shards_fetch(shards, c))
				return false;
			shards = nullptr;
			require_page(c, kind, reply);
			if (!has_heading && !c->json && isatty(STDOUT_FILENO))
				printf("NAME\tKIND\tHOLDER\tWAITERS\tREMAINING\tKEYS%s\n", c->group ? "\tGROUP" : "");
			has_heading = true;
			print_page(c, kind, reply, &after);
		} while (after.len);
	}
	buf_release(&after);
	return true;
}

void command_leases(struct command *c)
{
	struct shards shards = {};
	bool is_router = !list_cluster(c, &shards);

	if (is_router)
		shards_add_meta(&shards, c);
	for (size_t i = 0; is_router && i < shards.count; i++) {
		struct command *group;

		if (!shards_starts_group(&shards, i))
			continue;
		group = shards_open_command(c, shards.shard[i].group);
		list_cluster(group, nullptr);
		shards_close_command(group);
	}
	shards_release(&shards);
}
