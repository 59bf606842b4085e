/* exits: see exits.h. */
#include "lib/client/exits.h"
#include "lib/base/err.h"
#include "lib/base/json/wire.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const uint64_t QUERY_NS = 300 * MS_NS;

/* --- The query --- */

static void add_reply(json_t *exits, const struct wire_line *reply, bool all)
{
	json_t *body = json_loadb(reply->body.p, reply->body.len, 0, nullptr), *log = json_object_get(body, "log"), *item;
	size_t i;

	json_array_foreach(json_object_get(body, "exits"), i, item) {
		if (!json_is_string(json_object_get(item, "node")) || (!all && json_object_get(item, "requested")))
			continue;
		if (log)
			json_object_set(item, "log", log);
		json_array_append(exits, item);
	}
	json_array_foreach(json_object_get(body, "unreachable"), i, item)
		if (all && json_is_string(item))
			json_array_append_new(exits, json_pack("{s:O, s:O*}", "node", item, "log", log));
	json_array_foreach(json_object_get(body, "mute"), i, item)
		if (all && json_is_string(item))
			json_array_append_new(exits, json_pack("{s:O, s:b}", "node", item, "mute", true));
	json_decref(body);
}

/* Like a greeting, the request has the msg_id 0. */
static void send_query(struct link *link, const char *name, uint64_t deadline_ns)
{
	struct buf line = {};

	wire_begin(&line, name, strlen(name), "net", strlen("net"));
	buf_puts(&line, "\"type\":\"exits\",\"msg_id\":0");
	wire_end(&line);
	if (!link_open(link, nullptr, 0, deadline_ns))
		(void)!link_send(link, line.at, line.len, deadline_ns);
	buf_release(&line);
}

static bool receive_reply(struct link *link, const char *name, struct wire_line *reply, uint64_t deadline_ns)
{
	char *line;
	size_t len;

	while (link->in >= 0 && link_line(link, &line, &len, deadline_ns) == 1)
		if (!wire_parse(reply, line, len) && wire_text_is(reply->src, "net") && wire_text_is(reply->dest, name))
			return wire_text_is(reply->type, "exits_ok");
	return false;
}

json_t *exits_query(const struct address *address, size_t addresses, uint64_t timeout_ns, bool all)
{
	uint64_t deadline_ns = monotonic_ns() + earlier(QUERY_NS, timeout_ns / 4);
	struct link *link = must_calloc(addresses, sizeof(*link));
	char name[32];
	json_t *exits = json_array();
	struct wire_line reply;

	snprintf(name, sizeof(name), "kv-%08x%08x-exits", randombytes_random(), randombytes_random());
	for (size_t i = 0; i < addresses; i++) {
		link_init(&link[i], &address[i], 1);
		send_query(&link[i], name, deadline_ns);
	}
	for (size_t i = 0; i < addresses; i++) {
		if (receive_reply(&link[i], name, &reply, deadline_ns))
			add_reply(exits, &reply, all);
		link_release(&link[i]);
	}
	free(link);
	return exits;
}

/* --- The description --- */

static const char *text_of(const json_t *exit, const char *field)
{
	return json_string_value(json_object_get(exit, field));
}

static bool ended_alike(const json_t *a, const json_t *b)
{
	static const char *const fields[] = { "status", "signal", "requested", "restarts", "mute" };

	for (size_t i = 0; i < sizeof(fields) / sizeof(*fields); i++) {
		const json_t *of_a = json_object_get(a, fields[i]), *of_b = json_object_get(b, fields[i]);

		if (of_a != of_b && !json_equal(of_a, of_b))
			return false;
	}
	return true;
}

static void put_end(struct buf *text, const json_t *exit)
{
	const json_t *status = json_object_get(exit, "status"), *signal = json_object_get(exit, "signal");

	if (json_object_get(exit, "requested"))
		buf_puts(text, " crashed on request");
	else if (json_object_get(exit, "mute"))
		buf_puts(text, " wrote no message to standard output");
	else if (status)
		buf_printf(text, " exited with status %" JSON_INTEGER_FORMAT, json_integer_value(status));
	else if (signal)
		buf_printf(text, " died of signal %" JSON_INTEGER_FORMAT, json_integer_value(signal));
	else
		buf_puts(text, " cannot be reached");
	if (json_object_get(exit, "restarts"))
		buf_puts(text, " and will be restarted");
}

static void put_reason(struct buf *text, const json_t *exit)
{
	const char *log = text_of(exit, "log"), *message = text_of(exit, "message");

	if (!log)
		buf_puts(text, "; the reason is logged on netfault's standard error");
	else if (!strcmp(log, "/dev/null"))
		buf_puts(text, "; netfault's log goes to /dev/null");
	else
		buf_printf(text, "; the reason is logged on netfault's standard error, in %s", log);
	if (message)
		buf_printf(text, "; %s: %s", text_of(exit, "node"), message);
}

void exits_describe(struct buf *text, const json_t *exits)
{
	const json_t *exit, *first_failure = nullptr;
	bool continues = false;
	size_t i;

	json_array_foreach(exits, i, exit) {
		const json_t *next = json_array_get(exits, i + 1);

		buf_printf(text, "%s%s", continues ? ", " : "; ", text_of(exit, "node"));
		continues = next && ended_alike(exit, next);
		if (!continues)
			put_end(text, exit);
		if (!first_failure && !json_object_get(exit, "requested") && !json_object_get(exit, "mute"))
			first_failure = exit;
	}
	if (first_failure)
		put_reason(text, first_failure);
}
