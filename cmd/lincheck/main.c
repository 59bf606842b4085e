/*
 * lincheck: is a history of clients linearizable?  The options, the reading, and how they are wired; the work is in
 * cmd/lincheck/history, lib/core/lin, cmd/lincheck/core/serial and cmd/lincheck.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/clock.h"
#include "lib/base/cli/duration.h"
#include "lib/base/err.h"
#include "lib/base/cli/opt.h"
#include "lib/base/cli/start.h"
#include "lib/base/os/init.h"
#include "lib/base/output.h"
#include "lib/base/os/stop.h"
#include "lib/base/cli/value.h"
#include "lib/base/json/wire.h"
#include "cmd/lincheck/check/judge.h"
#include "cmd/lincheck/history/read.h"
#include "cmd/lincheck/model/model.h"
#include "cmd/lincheck/model/program.h"
#include "cmd/lincheck/report/report.h"

enum option {
	OPT_TIMEOUT = 256, OPT_MEMORY, OPT_ORDER, OPT_SVG, OPT_KEY, OPT_ALL, OPT_STATS, OPT_JSON, OPT_MODEL, OPT_LEVEL, OPT_INITIAL,
	OPT_PAIRS, OPT_FAILED_CAS, OPT_SUCCESS,
};

#define SECOND_NS UINT64_C(1000000000)
#define MEMORY_MIN (UINT64_C(1) << 16)
#define MEMORY_MAX (UINT64_C(1) << 46)
enum { PROGRESS_MS = 250 };

static const struct opt options[] = {
	{ OPT_MODEL, "model", "MODEL", "check each key as a register (the default), set, counter, queue, stack, lock, "
	  "bank, log, string or stream, or with the model program that MODEL runs", OPT_TEXT, NULL, "What to check" },
	{ OPT_LEVEL, "level", "LEVEL", "check transactions at this level, by default the first", OPT_CHOICE,
	  "strict-serializable serializable snapshot-isolation read-committed read-uncommitted", NULL },
	{ OPT_INITIAL, "initial", "VALUE", "start each key with this JSON value", OPT_TEXT, NULL, NULL },
	{ OPT_KEY, "key", "KEY", "check only this key; a string that is not JSON needs no quotes", OPT_TEXT, NULL, NULL },
	{ OPT_ALL, "all", NULL, "report every key that fails, the earliest failure first", OPT_TEXT, NULL, NULL },
	{ OPT_SUCCESS, "require-success", NULL, "exit with status 4 if no operation succeeded", OPT_TEXT, NULL, NULL },
	{ OPT_PAIRS, "pairs", "WHAT", "read [a,b] as a key and its value, or as one value; inferred by default",
	  OPT_CHOICE, "key value", "Histories from Jepsen and other tools" },
	{ OPT_FAILED_CAS, "failed-cas", "WHAT", "assume that a cas that failed without an error code observed another "
	  "value, or by default nothing", OPT_CHOICE, "other nothing", NULL },
	{ OPT_TIMEOUT, "timeout", "T", "give up after T, as in 30s (default: never)", OPT_TEXT, NULL, "Resources" },
	{ OPT_MEMORY, "memory", "SIZE", "use at most SIZE, as in 500M (default: RAM/2)", OPT_TEXT, NULL, NULL },
	{ 'j', "jobs", "N", "check N keys in parallel (default: 1)", OPT_TEXT, NULL, NULL },
	{ OPT_JSON, "json", NULL, "print the verdict as a JSON object", OPT_TEXT, NULL, "Output" },
	{ OPT_ORDER, "order", "FILE", "on success, write the order to FILE as JSON lines", OPT_FILE, NULL, NULL },
	{ OPT_SVG, "svg", "FILE", "on failure, write a diagram to FILE", OPT_FILE, NULL, NULL },
	{ OPT_STATS, "stats", NULL, "report the time and memory used", OPT_TEXT, NULL, NULL },
};

static const struct opt_tool tool = {
	.name = "lincheck",
	.usage = "lincheck [options] [HISTORY ...]",
	.purpose = "Checks that a recorded history of client operations is linearizable, or that its "
		   "transactions satisfy an isolation level. Reads files or standard input. On failure, names the "
		   "anomaly and lists the operations that contradict each other.",
	.options = options,
	.count = sizeof options / sizeof *options,
	.ending = "Exit status: 0 valid, 1 not valid, 2 usage, 3 malformed history, 4 no verdict.  See lincheck(1).",
	.brief = {
		.summary = "Check that a recorded history of client operations is linearizable, or that\n"
			   "its transactions satisfy an isolation level.",
		.examples = START_CLUSTER "\n"
			    "kvload -s unix:net --clients 5 --ops 1000 --keys 10 --history history\n"
			    "lincheck --svg anomaly.svg history  # draws a diagram only on failure",
		.options = "model key all timeout json svg",
	},
	.has_free_operand = true,
};

struct setup {
	struct judge_options judge;
	struct history_options history;
	const char *key, *order, *svg;
	uint64_t timeout_ns;
	bool json, stats, require_success;
	bool quiet;                     /* standard output has the order or the picture alone */
	char **path;
	int paths;
};

/* --- Options --- */

/* Is the argument the second of its two words? */
static bool is_second(const struct opt_state *o, const char *first, const char *second)
{
	if (strcmp(o->argument, first) != 0 && strcmp(o->argument, second) != 0)
		die_usage("%s '%s': must be %s or %s", o->given, o->argument, first, second);
	return !strcmp(o->argument, second);
}

/* The argument, which must be JSON. */
static const char *json_option(const struct opt_state *o)
{
	struct json_scan why;

	if (!wire_alone(o->argument, strlen(o->argument), &why).kind)
		die_usage("%s '%s': not JSON (a string needs double quotes): byte %zu: %s", o->given, o->argument,
			  why.at + 1, why.error);
	return o->argument;
}

static void take_option(struct setup *s, const struct opt_state *o, int id)
{
	switch (id) {
	case OPT_MODEL: s->judge.model = o->argument; break;
	case OPT_LEVEL: s->judge.level = (enum judge_level)opt_choice(o, "level", o->argument, judge_level_name); break;
	case OPT_INITIAL: s->history.initial = s->judge.initial = json_option(o); break;
	case OPT_PAIRS: s->history.pairs = is_second(o, "key", "value") ? HISTORY_PAIRS_VALUE : HISTORY_PAIRS_KEY; break;
	case OPT_FAILED_CAS: s->history.failed_cas = is_second(o, "other", "nothing") ? HISTORY_CAS_NOTHING : HISTORY_CAS_OTHER; break;
	case OPT_SUCCESS: s->require_success = true; break;
	case OPT_KEY: s->key = opt_last(o, s->key); break;
	case OPT_ALL: s->judge.all = true; break;
	case OPT_TIMEOUT: s->timeout_ns = duration_option(o, SECOND_NS / 1000, 365 * 24 * 3600 * SECOND_NS); break;
	case OPT_MEMORY: s->judge.memory_max = opt_size(o, MEMORY_MIN, MEMORY_MAX); break;
	case 'j': s->judge.jobs = (unsigned)opt_number(o, 1, JUDGE_JOBS_MAX); break;
	case OPT_JSON: s->json = true; break;
	case OPT_ORDER: s->order = o->argument; break;
	case OPT_SVG: s->svg = o->argument; break;
	case OPT_STATS: s->stats = true; break;
	}
}

static void parse(struct setup *s, int argc, char **argv)
{
	static char dash[] = "-", *standard_input[] = { dash };
	struct opt_state o;
	int id;

	opt_init(&o, &tool, argc, argv);
	while ((id = opt_next(&o)) != -1)
		take_option(s, &o, id);
	s->path = o.operand < argc ? argv + o.operand : standard_input;
	s->paths = o.operand < argc ? argc - o.operand : 1;
	s->quiet = output_is_stdout(s->order) || output_is_stdout(s->svg);
	if (s->paths > 1 && (s->order || s->svg))
		die_usage("%s needs a single history", s->order ? "--order" : "--svg");
	if (s->quiet && (s->json || (output_is_stdout(s->order) && output_is_stdout(s->svg))))
		die_usage("only one of --json, --order - and --svg - can use standard output");
	s->judge.want_order = s->order;
	if (s->timeout_ns)
		s->judge.deadline_ns = monotonic_ns() + s->timeout_ns;
	if (!s->judge.memory_max)
		s->judge.memory_max = (size_t)sysconf(_SC_PHYS_PAGES) / 2 * (size_t)sysconf(_SC_PAGESIZE);
	s->history.memory_max = s->judge.memory_max;
	s->history.objects = s->judge.model && strcmp(s->judge.model, "register") != 0;
	s->history.object_of = model_of_function;
	s->history.streams = s->history.objects && !strcmp(s->judge.model, "stream") && !program_overrides("stream");
	if (s->history.streams && s->judge.initial)
		die_usage("--initial does not apply to --model stream: a stream starts empty");
	s->history.nameless = s->history.objects && !s->history.streams && model_find(s->judge.model) == &model_program;
	if (s->history.nameless && !program_is_there(s->judge.model))
		die_usage("--model '%s': not a program or a built-in model (register, set, counter, queue, stack, "
			  "lock, bank, log, string, stream)", s->judge.model);
}

/* --- Progress, on a terminal --- */

static uint64_t progress_next_ns;

static bool progress_is_due(void)
{
	uint64_t now = monotonic_ns();

	if (now < progress_next_ns)
		return false;
	progress_next_ns = now + PROGRESS_MS * (SECOND_NS / 1000);
	return true;
}

static void show_judged(uint32_t done, uint32_t keys)
{
	if (progress_is_due())
		fprintf(stderr, "\r\033[K%ju of %ju keys checked", (uintmax_t)done, (uintmax_t)keys);
}

static void show_read(uint64_t lines)
{
	if (progress_is_due())
		fprintf(stderr, "\r\033[K%ju lines read", (uintmax_t)lines);
}

static void clear_progress(const struct setup *s)
{
	if (s->judge.progress)
		fputs("\r\033[K", stderr);
}

/* --- Reading --- */

/* A pipe by its name may have no writer yet: that is waited for as input is. */
static int open_history(const char *path)
{
	int fd;

	if (!strcmp(path, "-")) {
		if (isatty(STDIN_FILENO))
			warn("reading a history from the terminal");
		return STDIN_FILENO;
	}
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd < 0)
		die(EXIT_SYSTEM, "cannot open '%s': %s", path, strerror(errno));
	return fd;
}

/* --- The verdict --- */

static void explain(const struct setup *s, const struct judge_source *source, const struct judgement *j)
{
	const char *name = source->name ? source->name : "", *colon = source->name ? ": " : "";

	if (j->verdict == JUDGE_UNKNOWN && j->lack == JUDGE_MEMORY)
		warn("%s%sunknown: out of memory (--memory is %zu bytes)", name, colon, s->judge.memory_max);
	else if (j->verdict == JUDGE_UNKNOWN)
		warn("%s%sunknown: %s", name, colon, j->lack == JUDGE_TIME ? "--timeout expired" : "too many orders");
	/* The explanation comes last, because netfault quotes the last line of a judge. */
	if (judge_weaker(source, j))
		warn("%s%s%s", name, colon, judge_weaker(source, j));
	for (uint32_t i = 0; i < j->contradictions; i++) {
		char *why = judge_why(&j->contradiction[i]);

		warn("%s%s%s", name, colon, why);
		free(why);
	}
}

static void write_certificates(const struct setup *s, const struct history *h, const struct judgement *j)
{
	struct output o;

	if (s->order && j->verdict == JUDGE_YES) {
		judge_put_order(output_open(&o, s->order), h, j);
		output_close(&o);
	}
	if (s->svg && j->contradictions) {
		judge_draw(output_open(&o, s->svg), h, &j->contradiction[0]);
		output_close(&o);
	}
}

static void tell(const struct setup *s, const struct judge_source *source, const struct judgement *j, double seconds)
{
	struct output o;

	output_open(&o, "-");
	if (s->json)
		judge_json(o.file, source, j, s->stats, seconds);
	else if (!s->quiet)
		judge_tell(o.file, source, j);
	output_close(&o);
	flush_output();
	if (s->stats && !s->json)
		judge_tell_stats(stderr, source, j, seconds);
	explain(s, source, j);
	write_certificates(s, source->history, j);
}

/* The key as JSON, if it is that and there is one; else as a string. */
static void choose_key(struct setup *s, const char *name, const struct history *h)
{
	struct buf json = { 0 }, string = { 0 };

	if (!s->key)
		return;
	if (history_has_transactions(h))
		die_usage("--key '%s': '%s' has transactions, so its keys cannot be checked separately", s->key, name);
	value_put(&json, s->key, true);
	value_put(&string, s->key, false);
	s->judge.one_key = true;
	if (!history_find_key(h, json.at, json.len, &s->judge.key) && !history_find_key(h, string.at, string.len, &s->judge.key))
		die_usage("--key '%s': no such key in '%s'", s->key, name);
	buf_release(&json);
	buf_release(&string);
}

/* What there was not enough of to read it. */
static enum exit_status lacked(const struct setup *s, const struct judge_source *source, enum judge_lack lack)
{
	const struct judgement j = { .verdict = JUDGE_UNKNOWN, .lack = lack };

	tell(s, source, &j, 0);
	return EXIT_SYSTEM;
}

static enum exit_status judge_history(struct setup *s, const struct judge_source *source, const char *name)
{
	static const enum exit_status status[] = { [JUDGE_YES] = EXIT_DONE, [JUDGE_NO] = EXIT_NO, [JUDGE_UNKNOWN] = EXIT_SYSTEM };
	const struct history_counts counts = history_counts(source->history);
	uint64_t began = monotonic_ns();
	struct judgement j;
	bool of_command;

	choose_key(s, name, source->history);
	if (s->judge.level != JUDGE_STRICT && !history_has_transactions(source->history))
		die_usage("--level %s: '%s' has no transactions; single operations are checked for linearizability",
			  judge_level_name[s->judge.level], name);
	if (!counts.begun)
		warn("'%s': the history has no operations", name);
	else if (!counts.succeeded)
		warn("'%s': no operation succeeded, so the verdict proves little", name);
	judge(&j, source->history, &s->judge);
	clear_progress(s);
	if (*j.problem && !j.problem_line)
		die_usage("--initial '%s': %s", s->judge.initial, j.problem);
	if (*j.problem) {
		of_command = j.problem_line == UINT64_MAX;
		if (of_command)
			warn("%s", j.problem);
		else
			warn("'%s', line %ju: %s", name, (uintmax_t)j.problem_line, j.problem);
		judge_release(&j);
		return of_command ? EXIT_SYSTEM : EXIT_DATA;
	}
	tell(s, source, &j, (double)(monotonic_ns() - began) / SECOND_NS);
	judge_release(&j);
	return s->require_success && !counts.succeeded && j.verdict == JUDGE_YES ? EXIT_SYSTEM : status[j.verdict];
}

static enum exit_status take_history(struct setup *s, const char *path)
{
	const char *name = strcmp(path, "-") ? path : "stdin";
	struct judge_source source = { .name = s->paths > 1 ? name : NULL };
	struct history *h = history_new(&s->history);
	enum exit_status status = EXIT_DATA;
	int fd = open_history(path);
	const struct read_options how = { .deadline_ns = s->judge.deadline_ns, .line_max = s->judge.memory_max,
					  .progress = s->judge.progress ? show_read : NULL };
	enum reading reading;

	if (!h)
		die(EXIT_SYSTEM, "out of memory");
	source.history = h;
	reading = read_history(h, name, fd, &how);
	clear_progress(s);
	switch (reading) {
	case READ_WELL: status = judge_history(s, &source, name); break;
	case READ_BAD: break;
	case READ_LATE: status = lacked(s, &source, JUDGE_TIME); break;
	case READ_NO_MEMORY: status = lacked(s, &source, JUDGE_MEMORY); break;
	}
	history_free(h);
	if (fd != STDIN_FILENO)
		close(fd);
	return status;
}

/* Of several histories the gravest: one that is wrong, one that is none, one of which nothing is known. */
static int gravity(enum exit_status status)
{
	return status == EXIT_NO ? 3 : status == EXIT_DATA ? 2 : status == EXIT_SYSTEM;
}

int main(int argc, char **argv)
{
	struct setup setup = { .judge = { .jobs = 1 } };
	enum exit_status worst = EXIT_DONE;

	hold_descriptors();
	init_if_first(argv);
	stop_init();
	parse(&setup, argc, argv);
	if (isatty(STDERR_FILENO))
		setup.judge.progress = show_judged;
	for (int i = 0; i < setup.paths; i++) {
		enum exit_status status = take_history(&setup, setup.path[i]);

		if (gravity(status) > gravity(worst))
			worst = status;
	}
	finish(worst);
}
