/* info: INFO, CONFIG GET and COMMAND, which describe the server in the terms that Redis clients expect. */
#include "lib/base/clock.h"
#include "cmd/kv-redis/commands/call.h"
#include "cmd/kv-redis/protocol/pattern.h"
#include "cmd/kv-redis/protocol/unsupported.h"

#include <ctype.h>
#include <unistd.h>

/* --- INFO --- */

static bool is_selected(const struct call *c, const char *name)
{
	bool selected = c->argc == 1;

	for (size_t i = 1; i < c->argc; i++)
		selected |= resp_is_word(c->argv[i], name) || resp_is_word(c->argv[i], "default") ||
			    resp_is_word(c->argv[i], "all") || resp_is_word(c->argv[i], "everything");
	return selected;
}

bool redis_info_needs_health(const struct call *c)
{
	return is_selected(c, "persistence") || is_selected(c, "faultline");
}

/* Appends the section's heading and returns true, if the arguments select it. */
static bool begin_section(const struct call *c, struct buf *text, const char *name)
{
	bool selected = is_selected(c, name);

	if (selected)
		buf_printf(text, "%s# %c%s\r\n", text->len ? "\r\n" : "", toupper((unsigned char)*name), name + 1);
	return selected;
}

void redis_info(struct call *c)
{
	const struct call_statistics *s = c->statistics;
	uintmax_t uptime_s = (monotonic_ns() - s->started_ns) / 1000000000;
	/* A script has just read from the cluster. */
	bool is_reachable = s->health.is_reachable || c->context == CALL_IN_SCRIPT;
	struct buf text = {};

	if (begin_section(c, &text, "server"))
		buf_printf(&text, "redis_version:" REDIS_VERSION "\r\nfaultline_version:" FAULTLINE_VERSION "\r\n"
			   "redis_mode:standalone\r\narch_bits:%zu\r\nprocess_id:%d\r\ntcp_port:%u\r\n"
			   "uptime_in_seconds:%ju\r\nuptime_in_days:%ju\r\n",
			   8 * sizeof(void *), getpid(), s->port, uptime_s, uptime_s / 86400);
	if (begin_section(c, &text, "clients"))
		buf_printf(&text, "connected_clients:%zu\r\nmaxclients:%zu\r\nblocked_clients:0\r\n", s->connections,
			   s->connections_max);
	if (begin_section(c, &text, "memory"))
		buf_printf(&text, "used_memory:%zu\r\nmaxmemory:0\r\nmaxmemory_policy:noeviction\r\n", s->buffer_bytes);
	/* Exporters for Redis know this field. */
	if (begin_section(c, &text, "persistence"))
		buf_printf(&text, "loading:0\r\naof_last_write_status:%s\r\n", is_reachable ? "ok" : "err");
	if (begin_section(c, &text, "stats"))
		buf_printf(&text, "total_connections_received:%ju\r\ntotal_commands_processed:%ju\r\n"
			   "rejected_connections:%ju\r\npubsub_channels:%zu\r\npubsub_patterns:%zu\r\n",
			   (uintmax_t)s->connections_received, (uintmax_t)s->commands, (uintmax_t)s->connections_rejected,
			   s->topics->count[TOPIC_CHANNEL], s->topics->count[TOPIC_PATTERN]);
	if (begin_section(c, &text, "replication"))
		buf_puts(&text, "role:master\r\nconnected_slaves:0\r\n");
	if (begin_section(c, &text, "cluster"))
		buf_puts(&text, "cluster_enabled:0\r\n");
	if (begin_section(c, &text, "faultline"))
		buf_printf(&text, "cluster_reachable:%d\r\n", is_reachable);
	resp_put_verbatim(c->out, c->state->protocol, "txt", (struct wire_text){ text.at, text.len });
	buf_release(&text);
}

/* --- CONFIG GET --- */

struct parameter {
	const char *name, *text;
	size_t number;                  /* if there is no text */
};

/* `patterns` has the arguments in lower case, one after the other. */
static bool is_requested(const struct call *c, const char *patterns, const char *name, int64_t *steps_left)
{
	for (size_t i = 2; i < c->argc && *steps_left >= 0; patterns += c->argv[i++].len)
		if (pattern_match((struct wire_text){ patterns, c->argv[i].len }, wire_text_of(name), steps_left) == PATTERN_MATCHES)
			return true;
	return false;
}

static void put_parameter(struct buf *out, const struct parameter *p)
{
	resp_put_string(out, p->name);
	if (p->text)
		resp_put_string(out, p->text);
	else
		resp_put_decimal(out, p->number);
}

void redis_config_get(struct call *c)
{
	const struct parameter parameters[] = {
		{ "appendfsync", "always", 0 },
		{ "appendonly", "yes", 0 },
		{ "cluster-enabled", "no", 0 },
		{ "databases", nullptr, REDIS_DATABASES },
		{ "maxclients", nullptr, c->statistics->connections_max },
		{ "maxmemory", nullptr, 0 },
		{ "maxmemory-policy", "noeviction", 0 },
		{ "notify-keyspace-events", "", 0 },
		{ "proto-max-bulk-len", nullptr, REDIS_VALUE_BYTES_MAX },
		{ "save", "", 0 },
		{ "timeout", nullptr, 0 },
	};
	struct buf patterns = {}, pairs = {};
	int64_t steps_left = REDIS_CONFIG_MATCH_STEPS_MAX;
	size_t count = 0;

	for (size_t i = 2; i < c->argc; i++)
		for (size_t k = 0; k < c->argv[i].len; k++)
			buf_putc(&patterns, (char)tolower((unsigned char)c->argv[i].p[k]));
	buf_putc(&patterns, '\0');
	for (size_t i = 0; i < sizeof(parameters) / sizeof(*parameters); i++) {
		if (!is_requested(c, patterns.at, parameters[i].name, &steps_left))
			continue;
		put_parameter(&pairs, &parameters[i]);
		count++;
	}
	if (steps_left < 0) {
		call_refuse(c, PATTERN_TOO_COSTLY_TEXT);
	} else {
		resp_put_map(c->out, c->state->protocol, count);
		buf_add(c->out, pairs.at, pairs.len);
	}
	buf_release(&patterns);
	buf_release(&pairs);
}

/* --- COMMAND --- */

static size_t count_commands(void)
{
	size_t count = 0;

	while (redis_commands[count].name)
		count++;
	return count;
}

static void put_flags(struct call *c, unsigned flags)
{
	resp_put_set(c->out, c->state->protocol,
		     (size_t)!!(flags & CALL_USES_STORE) + !!(flags & CALL_GROWS) + !!(flags & CALL_SCRIPT_KEYS));
	if (flags & CALL_USES_STORE)
		resp_put_status(c->out, flags & CALL_WRITES ? "write" : "readonly");
	if (flags & CALL_GROWS)
		resp_put_status(c->out, "denyoom");
	if (flags & CALL_SCRIPT_KEYS)
		resp_put_status(c->out, "movablekeys");
}

/* The last four fields are empty: ACL categories, tips, key specifications and subcommands. */
static void put_description(struct call *c, const struct redis_command *command)
{
	enum { FIELDS = 10, EMPTY_FIELDS = 4 };

	resp_put_array(c->out, FIELDS);
	resp_put_string(c->out, command->name);
	resp_put_integer(c->out, command->arity);
	put_flags(c, command->flags);
	resp_put_integer(c->out, command->first_key);
	resp_put_integer(c->out, command->last_key);
	resp_put_integer(c->out, command->key_step);
	for (int i = 0; i < EMPTY_FIELDS; i++)
		resp_put_set(c->out, c->state->protocol, 0);
}

void redis_command_all(struct call *c)
{
	resp_put_array(c->out, count_commands());
	for (const struct redis_command *command = redis_commands; command->name; command++)
		put_description(c, command);
}

void redis_command_count(struct call *c)
{
	resp_put_integer(c->out, (int64_t)count_commands());
}

void redis_command_list(struct call *c)
{
	if (c->argc > 2) {
		call_refuse(c, "kv-redis does not support option '%.*s' of COMMAND LIST", resp_excerpt(c->argv[2]), c->argv[2].p);
		return;
	}
	resp_put_array(c->out, count_commands());
	for (const struct redis_command *command = redis_commands; command->name; command++)
		resp_put_string(c->out, command->name);
}

void redis_command_info(struct call *c)
{
	if (c->argc == 2) {
		redis_command_all(c);
		return;
	}
	if (c->argc - 2 > REDIS_COMMAND_NAMES_MAX) {
		call_refuse(c, "COMMAND INFO accepts at most %d names", REDIS_COMMAND_NAMES_MAX);
		return;
	}
	resp_put_array(c->out, c->argc - 2);
	for (size_t i = 2; i < c->argc; i++) {
		const struct redis_command *command = call_find(redis_commands, c->argv[i]);

		if (command)
			put_description(c, command);
		else
			resp_put_null(c->out, c->state->protocol);
	}
}

void redis_command_docs(struct call *c)
{
	resp_put_map(c->out, c->state->protocol, 0);
}

static void put_keys(struct buf *out, const struct redis_command *command, const struct wire_text *argv, size_t argc)
{
	size_t first = (size_t)command->first_key, step = (size_t)command->key_step, end = call_keys_end(command, argc);

	if (command->flags & CALL_SCRIPT_KEYS) {
		first = CALL_SCRIPT_FIRST_KEY;
		step = 1;
		end = first + call_script_keys(argv, argc);
	}
	resp_put_array(out, (end - first + step - 1) / step);
	for (size_t i = first; i < end; i += step)
		resp_put_bulk(out, argv[i]);
}

void redis_command_getkeys(struct call *c)
{
	const struct redis_command *command = call_find(redis_commands, c->argv[2]);

	if (!command && unsupported_may_have_keys(c->argv[2]))
		call_refuse(c, "Invalid command specified");
	else if (!command)
		resp_put_error(c->out, "ERR Invalid command specified");
	else if (!command->first_key && !(command->flags & CALL_SCRIPT_KEYS))
		resp_put_error(c->out, "ERR The command has no key arguments");
	else if (!call_has_arity(command, c->argc - 2))
		resp_put_error(c->out, "ERR Invalid number of arguments specified for command");
	else
		put_keys(c->out, command, c->argv + 2, c->argc - 2);
}
