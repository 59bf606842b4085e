/* The text of a plan: see plan.h. */
#include "tests/node/search/plan.h"
#include "lib/base/err.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { KNOBS_MAX = 128, K = 1024 };

struct knob { const char *name; uint64_t value; };
struct action { uint64_t at_ns; const char *text; };

struct settings set = {
#define X(name, usual) .name = (usual),
	SETTINGS(X)
#undef X
};

/* The ratios of these limits are part of the design, so they shrink together. */
static const struct knob small[] = {
	{ "KV_ANSWER_BYTES_MAX", K }, { "KV_ANSWERS_BYTES_MAX", 40 << 10 }, { "KV_SESSIONS_TOLD_BYTES_MAX", 16 << 10 },
	{ "KV_SESSION_ANSWER_TOLD_MAX", 256 }, { "KV_TXN_SESSIONS_BYTES_MAX", 16 << 10 },
	{ "KV_VALUE_BYTES_MAX", 12 << 10 }, { "KV_LIST_BYTES_MAX", 4 << 10 }, { "KV_TXN_BYTES_MAX", 4 << 10 },
	{ "KV_CHANGES_BYTES_MAX", 64 << 10 }, { "CHANGES_PIECE_BYTES", K },
	{ "NODE_LINE_SLACK_BYTES", 2 << 10 }, { "NODE_REQUEST_BYTES_MAX", 256 << 10 }, { "NODE_CACHE_BYTES", 2 << 10 },
	{ "NODE_BACKLOG_BYTES", 64 << 10 }, { "MESSAGE_BYTES", 256 }, { "WINDOW_BYTES", 8 << 10 }, { "MARK_BYTES", 64 },
	{ "FORWARD_LINE_BYTES", 128 }, { "SNAPSHOT_CHUNK_BYTES", K }, { "BACKUP_CHUNK_BYTES", K },
	{ "PAXOS_TEXT_BYTES_MAX", K }, { "SNAPSHOT_HOLD_BYTES", 256 << 10 }, { "MACHINE_WAITING_BYTES_MAX", K },
	{ "LOG_BLOCK_BYTES", 512 }, { "WATCH_PIECE_BYTES", K }, { "WATCH_AHEAD_BYTES", K },
	{ "MACHINE_CHECKS_KEPT", 256 }, { nullptr, 0 },
};
static const struct knob few_answers[] = {
	{ "KV_ANSWER_BYTES_MAX", 128 }, { "KV_ANSWERS_BYTES_MAX", 4608 }, { "KV_TXN_SESSIONS_BYTES_MAX", 2 << 10 },
	{ "KV_ANSWER_SMALL_BYTES", 40 }, { nullptr, 0 },
};

static struct knob knobs[KNOBS_MAX];
static struct action *actions;
static size_t knob_count, action_count, action_room, taken;

static const struct knob *find_knob(const char *name)
{
	for (size_t i = 0; i < knob_count; i++)
		if (!strcmp(knobs[i].name, name))
			return &knobs[i];
	return nullptr;
}

uint64_t plan_knob(const char *name, uint64_t usual)
{
	const struct knob *knob = find_knob(name);

	return knob ? knob->value : usual;
}

/* The first value of a knob counts. */
static void add_knobs(const struct knob *knob)
{
	for (; knob->name; knob++)
		if (!find_knob(knob->name) && knob_count < KNOBS_MAX)
			knobs[knob_count++] = *knob;
}

static bool take_setting(const char *word, uint64_t value)
{
#define X(name, usual) if (!strcmp(word, #name)) return set.name = value, true;
	SETTINGS(X)
#undef X
	return false;
}

static bool take_line(const char *line)
{
	char name[64];
	uint64_t value;
	int used = 0;

	if (sscanf(line, "set %63s %" SCNu64, name, &value) == 2)
		return take_setting(name, value);
	if (sscanf(line, "knob %63s %" SCNu64, name, &value) == 2) {
		add_knobs((struct knob[]){ { must_strdup(name), value }, { nullptr, 0 } });
		return true;
	}
	if (sscanf(line, "%" SCNu64 " %n", &value, &used) != 1)
		return *line == '#';
	MUST_RESERVE(actions, action_room, action_count + 1);
	actions[action_count++] = (struct action){ value * 1000, line + used };
	return true;
}

void plan_read(const char *text)
{
	static char *copy;
	char *rest;

	copy = must_strdup(text);
	for (char *line = strtok_r(copy, "\n", &rest); line; line = strtok_r(nullptr, "\n", &rest))
		if (!take_line(line))
			die(EXIT_DATA, "not a line of a plan: '%.60s'", line);
	if (set.few_answers)
		add_knobs(few_answers);
	if (set.small)
		add_knobs(small);
	add_knobs((struct knob[]){ { "SEGMENT_BYTES_MIN", 4 << 10 }, { nullptr, 0 } });
}

char **plan_environment(void)
{
	/* Freed memory is overwritten, so that a use of it often shows even without a sanitizer. */
	static char tunables[] = "GLIBC_TUNABLES=glibc.malloc.tcache_count=0:glibc.malloc.perturb=165";
	static char *all[KNOBS_MAX + 2];

	all[knob_count] = tunables;
	for (size_t i = 0; i < knob_count; i++)
		if (!all[i] && asprintf(&all[i], "KNOB_%s=%" PRIu64, knobs[i].name, knobs[i].value) < 0)
			die(EXIT_SYSTEM, "out of memory");
	return all;
}

uint64_t plan_next_ns(void)
{
	return taken < action_count ? actions[taken].at_ns : NEVER;
}

const char *plan_take(void)
{
	return actions[taken++].text;
}
