/* options: parses the argument of --workload: a name, and settings that override the defaults. */
#include "cmd/netfault/maelstrom/inside.h"
#include "lib/base/cli/duration.h"
#include "lib/base/err.h"
#include "lib/format/names.h"
#include "lib/base/os/arrival.h"

#include <stdio.h>
#include <stdlib.h>

static const struct maelstrom_workload *const workloads[] = {
	&maelstrom_echo, &maelstrom_unique_ids, &maelstrom_broadcast, &maelstrom_g_set, &maelstrom_g_counter, &maelstrom_pn_counter,
	&maelstrom_kafka, &maelstrom_lin_kv, &maelstrom_txn_list_append, &maelstrom_txn_rw_register,
};
enum { WORKLOADS = sizeof(workloads) / sizeof(*workloads) };

enum { WEIGHT_MAX = 1000000 };

#define SECOND UINT64_C(1000000000)
#define HOUR (3600 * SECOND)

const char *maelstrom_workload_name(const struct maelstrom_workload *w)
{
	return w->name;
}

static const struct maelstrom_workload *find(const struct opt_state *o, const char *name)
{
	const char *names[WORKLOADS + 1] = { nullptr };

	for (int i = 0; i < WORKLOADS; i++)
		names[i] = workloads[i]->name;
	return workloads[opt_choice(o, "workload", name, names)];
}

/* --- Settings --- */

static uint64_t topology(const struct opt_state *o, uint64_t min, uint64_t max)
{
	static const char *const topologies[] = { "grid", "line", "total", "tree2", "tree3", "tree4", nullptr };

	(void)min;
	(void)max;
	return strcmp(o->argument, "tree") != 0 ? opt_choice(o, "topology", o->argument, topologies) : TOPOLOGY_TREE2;
}

static uint64_t level(const struct opt_state *o, uint64_t min, uint64_t max)
{
	(void)min;
	(void)max;
	return opt_choice(o, "level", o->argument, judge_level_name);
}

/* Accepts 0.99, 99%, or "total", which is Maelstrom's word for 1. */
static uint64_t fraction(const struct opt_state *o, uint64_t min, uint64_t max)
{
	struct opt_state number = *o;
	size_t len = strlen(o->argument);
	char *text = must_strdup(o->argument);
	bool percent = len && text[len - 1] == '%';
	uint64_t millionths;

	if (percent)
		text[len - 1] = '\0';
	number.argument = strcmp(text, "total") != 0 ? text : "1";
	millionths = opt_millionths(&number, min, percent ? 100 * max : max) / (percent ? 100 : 1);
	free(text);
	return millionths;
}

/* Returns the kind that starts a part of a mix, or MIX_KINDS. */
static enum maelstrom_mix mix_kind(const char *part)
{
	enum maelstrom_mix kind = MIX_READ;

	while (kind < MIX_KINDS && !wire_text_is((struct wire_text){ part, strcspn(part, ",=") }, maelstrom_mix_name[kind]))
		kind++;
	return kind;
}

/* Parses KIND[=WEIGHT],..., as kvload's --mix.  The parts after the first are removed from the settings in *rest. */
static void parse_mix(struct maelstrom_options *w, const char *given, const char *part, char **rest)
{
	if (w->workload != &maelstrom_lin_kv)
		die_usage("%s: only lin-kv has this setting", given);
	memset(w->mix, 0, sizeof(w->mix));
	for (; part; part = *rest && mix_kind(*rest) < MIX_KINDS ? strsep(rest, ",") : nullptr) {
		const char *weight = strchr(part, '=');
		const struct opt_state number = { .given = given, .argument = weight ? weight + 1 : "1" };

		if (mix_kind(part) == MIX_KINDS)
			die_usage("%s '%s': must be read, write or cas, as in mix=read,write or mix=read=3,write=1", given,
				  part);
		w->mix[mix_kind(part)] = opt_number(&number, 0, WEIGHT_MAX);
	}
	if (!w->mix[MIX_WRITE])
		die_usage("%s: must include write, because only a write creates a key", given);
}

#define AT(member) offsetof(struct maelstrom_options, member)

static const struct setting {
	const char *name;
	size_t at;                      /* the offset of a uint64_t in the options */
	uint64_t (*read)(const struct opt_state *, uint64_t min, uint64_t max);
	uint64_t min, max;
} settings[] = {
	{ "clients", AT(clients), opt_number, 1, MAELSTROM_CLIENTS_MAX },
	{ "rate", AT(rate), opt_millionths, ARRIVAL_RATE_MIN, ARRIVAL_RATE_MAX },
	{ "time", AT(time_ns), duration_option, 1, 24 * HOUR },
	{ "rest", AT(rest_ns), duration_option, 0, 24 * HOUR },
	{ "timeout", AT(timeout_ns), duration_option, 1000000, HOUR },
	{ "ops", AT(ops), opt_number, 1, UINT32_MAX },
	{ "only", 0, nullptr, 0, 0 },
	{ "mix", AT(mix), nullptr, 0, 0 },
	{ "keys", AT(keys), opt_number, 1, 100000 },
	{ "txn-ops", AT(txn_ops), opt_number, 1, 64 },
	{ "topology", AT(topology), topology, 0, 0 },
	{ "level", AT(level), level, 0, 0 },
	{ "messages", AT(limits.messages), opt_millionths, 1, UINT64_C(1000000000000) },
	{ "median", AT(limits.median_ns), duration_option, 1, HOUR },
	{ "max", AT(limits.max_ns), duration_option, 1, HOUR },
	{ "availability", AT(limits.availability), fraction, 0, 1000000 },
};
enum { SETTINGS = sizeof(settings) / sizeof(*settings) };

/* `text` is a copy of the setting that starts at `original` in the argument.  *rest has the next ones. */
static void parse_setting(struct maelstrom_options *w, const struct opt_state *o, const char *original, char *text,
			  char **rest)
{
	const char *names[SETTINGS + 1] = { nullptr };
	char *value = strchr(text, '='), given[64];
	const struct setting *s;

	if (!value)
		die_usage("%s '%s': '%s' must be SETTING=VALUE", o->given, o->argument, text);
	*value++ = '\0';
	for (int i = 0; i < SETTINGS; i++)
		names[i] = settings[i].name;
	s = &settings[opt_choice(o, "setting", text, names)];
	snprintf(given, sizeof(given), "%s %s", o->given, text);
	w->timed |= s->at == AT(time_ns) || s->at == AT(ops);
	if (s->at == AT(mix)) {
		parse_mix(w, given, value, rest);
		return;
	}
	if (!s->read) {
		w->only = original + (value - text);
		if (!arrivals_check(w->only))
			die_usage("%s '%s': must be rising numbers from 1 on, as 1-3+7", given, value);
		return;
	}
	*(uint64_t *)((char *)w + s->at) = s->read(&(struct opt_state){ .given = given, .argument = value }, s->min, s->max);
}

void maelstrom_read(struct maelstrom_options *w, const struct opt_state *o)
{
	char *text = must_strdup(o->argument), *rest = strchr(text, ':');

	*w = (struct maelstrom_options){
		.clients = 2, .rate = 100000000, .time_ns = 20 * SECOND, .rest_ns = 10 * SECOND, .timeout_ns = 5 * SECOND, .keys = 10,
		.txn_ops = 4, .mix = { [MIX_READ] = 2, [MIX_WRITE] = 1, [MIX_CAS] = 1 },
	};
	if (rest)
		*rest++ = '\0';
	w->workload = find(o, text);
	while (rest && *rest) {
		const char *original = o->argument + (rest - text);
		char *setting = strsep(&rest, ",");

		parse_setting(w, o, original, setting, &rest);
	}
	if (w->level && w->workload != &maelstrom_txn_list_append && w->workload != &maelstrom_txn_rw_register)
		die_usage("%s '%s': only txn-list-append and txn-rw-register have a level", o->given, o->argument);
	free(text);
}
