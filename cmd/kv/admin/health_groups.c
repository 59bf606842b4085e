/* health_groups: the command `health`.  Behind a shard router, each group must be healthy and serve all its slots. */
#include "cmd/kv/admin/health.h"
#include "cmd/kv/command/shards.h"

static bool is_healthy(const json_t *verdict)
{
	return json_is_true(json_object_get(verdict, "healthy"));
}

static bool is_degraded(const json_t *verdict)
{
	return json_is_true(json_object_get(verdict, "degraded"));
}

static const char *word_of(const json_t *verdict)
{
	if (is_degraded(verdict))
		return "degraded";
	return is_healthy(verdict) ? "healthy" : "unhealthy";
}

/* Appends the reason if the group does not serve the shard. */
static void check_markers(const struct command *c, const struct shard *shard, struct buf *why)
{
	struct command *group = shards_open_command(c, shard->group);
	struct request read = { .type = "read", .is_final = shards_is_unavailable };
	const struct wire_line *reply;

	buf_puts(&read.members, "\"key\":null,\"probe\":true");
	request_json(&read, "needs", shard->needs);
	reply = client_ask(&group->client, &read, monotonic_ns() + c->timeout_ns);
	if (!reply)
		buf_printf(why, "no reply from group '%s' within %s", shard->group, c->timeout);
	else if (!client_is(reply, "read_ok") && !client_is_error(reply, WIRE_NO_KEY))
		shards_explain(why, shard->group, reply);
	buf_release(&read.members);
	shards_close_command(group);
}

/* A move that ends within the timeout only delays the clients, so it is not a failure. */
static void await_markers(const struct command *c, struct shards *all, struct buf *why)
{
	uint64_t deadline_ns = monotonic_ns() + c->timeout_ns;

	do {
		why->len = 0;
		for (size_t i = 0; i < all->count && !why->len; i++)
			if (!wire_text_is(all->shard[i].needs, "[]"))
				check_markers(c, &all->shard[i], why);
		if (why->len)
			link_sleep_until(monotonic_ns() + SHARDS_PAUSE_NS);
	} while (why->len && monotonic_ns() < deadline_ns && shards_fetch(all, c));
}

/* Appends the group's line, which ends with a NUL. */
static json_t *check_group(const struct command *c, const char *name, struct buf *lines)
{
	struct command *group = shards_open_command(c, name);
	struct buf text = {};
	json_t *verdict = health_check(group, &text);

	if (!verdict)
		die(EXIT_USAGE, "cannot check the health of group '%s': %.*s", name, (int)text.len, text.at);
	buf_printf(lines, "group %s: %s: %.*s%c", name, word_of(verdict), (int)text.len, text.at, '\0');
	buf_release(&text);
	shards_close_command(group);
	return verdict;
}

/* Replaces the router's error in `text` with the summary. */
static json_t *check_groups(const struct command *c, struct buf *text, struct buf *lines)
{
	struct shards all = {};
	json_t *groups, *verdict;
	bool has_degraded = false;

	if (!shards_fetch(&all, c))
		die(EXIT_USAGE, "cannot check health: %.*s; check each group with --to GROUP", (int)text->len, text->at);
	shards_add_meta(&all, c);
	groups = json_object();
	text->len = 0;
	for (size_t i = 0; i < all.count; i++) {
		if (!shards_starts_group(&all, i))
			continue;
		verdict = check_group(c, all.shard[i].group, lines);
		if (!is_healthy(verdict))
			buf_printf(text, "%s%s", text->len ? ", " : "failing groups: ", all.shard[i].group);
		has_degraded |= is_degraded(verdict);
		json_object_set_new(groups, all.shard[i].group, verdict);
	}
	if (!text->len)
		await_markers(c, &all, text);
	verdict = json_pack("{s:b, s:o, s:b}", "healthy", !text->len, "groups", groups, "degraded", !text->len && has_degraded);
	if (text->len)
		json_object_set_new(verdict, "error", json_stringn(text->at, text->len));
	else
		buf_puts(text, "all groups serve their keys");
	shards_release(&all);
	return verdict;
}

void command_health(struct command *c)
{
	struct buf text = {}, lines = {};
	json_t *verdict = health_check(c, &text);
	enum exit_status status = EXIT_DONE;

	if (!verdict)
		verdict = check_groups(c, &text, &lines);
	if (!is_healthy(verdict) || (c->fails_if_degraded && is_degraded(verdict)))
		status = EXIT_NO;
	if (c->json) {
		command_print_object(json_incref(verdict));
	} else {
		command_print_line("%s: %.*s", word_of(verdict), (int)text.len, text.at);
		for (const char *line = nullptr; (line = buf_next_string(&lines, line));)
			command_print_line("%s", line);
	}
	json_decref(verdict);
	buf_release(&text);
	buf_release(&lines);
	finish(status);
}
