/*
 * opt: the option table of a tool, read by getopt_long.
 *
 * getopt_long returns LONG_BASE + i for the i-th long name and the letter itself for a
 * short one, so that it is always known how an option was written, in errors too.  The
 * table it works from is the tool's with --help and --version after it.
 */
#include "lib/base/cli/opt.h"
#include "lib/base/cli/overwrite.h"

#include <assert.h>
#include <ctype.h>
#include <getopt.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/err.h"

#ifndef FAULTLINE_VERSION
#define FAULTLINE_VERSION "0.0.0"       /* the Makefile says which */
#endif

enum {
	LONG_BASE = 0x10000,
	DISTANCE_BYTES_MAX = 64,
	CHOICES_BYTES = 512,
};

struct table {
	struct opt_tool tool;
	struct opt options[OPT_COUNT_MAX + 2];
	struct option longs[OPT_COUNT_MAX + 3];
	char letters[1 + 2 * (OPT_COUNT_MAX + 2) + 1];
	char given[OPT_NAME_BYTES_MAX + 3];
	const char *lists[OPT_COUNT_MAX + 2];   /* the latest argument of each OPT_LIST option */
};

int opt_letter(const struct opt *o)
{
	return o->id > 0 && o->id < 128 && isalnum(o->id) ? o->id : 0;
}

/* ---- near misses ---- */

static size_t smaller(size_t a, size_t b)
{
	return a < b ? a : b;
}

/* Damerau-Levenshtein, no substring edited twice: insert, delete, change or swap costs 1. */
static size_t distance(const char *a, const char *b)
{
	size_t rows[3][DISTANCE_BYTES_MAX + 1] = { 0 };
	size_t *before = rows[0], *above = rows[1], *row = rows[2];
	size_t length = strlen(b);

	for (size_t j = 0; j <= length; j++)
		above[j] = j;
	for (size_t i = 1; a[i - 1]; i++) {
		row[0] = i;
		for (size_t j = 1; j <= length; j++) {
			row[j] = above[j - 1] + (a[i - 1] != b[j - 1]);
			row[j] = smaller(row[j], smaller(above[j], row[j - 1]) + 1);
			if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
				row[j] = smaller(row[j], before[j - 2] + 1);
		}
		size_t *oldest = before;
		before = above;
		above = row;
		row = oldest;
	}
	return above[length];
}

const char *opt_name(const struct opt_tool *tool, int id)
{
	const struct opt *o = tool->options;

	while (o->id != id)
		o++;
	return o->name;
}

/* One slip in three letters is a typing error; more is another word. */
const char *opt_near(const char *typed, const char *const *words)
{
	const char *nearest = NULL;
	size_t length = strlen(typed);
	size_t least = (length + 1) / 3 + 1;

	if (length < 2 || length > DISTANCE_BYTES_MAX)
		return NULL;
	for (; *words; words++) {
		if (strlen(*words) > DISTANCE_BYTES_MAX)
			continue;
		size_t d = distance(typed, *words);
		if (d < least) {
			least = d;
			nearest = *words;
		}
	}
	return nearest;
}

size_t opt_choice(const struct opt_state *s, const char *kind, const char *word, const char *const *words)
{
	const char *near = opt_near(word, words);
	char all[CHOICES_BYTES] = "";
	size_t used = 0;

	for (size_t i = 0; words[i]; i++) {
		if (!strcmp(words[i], word))
			return i;
		if (used < sizeof(all))
			used += (size_t)snprintf(all + used, sizeof(all) - used, "%s%s", !i ? "" : words[i + 1] ? ", " : " and ", words[i]);
	}
	if (near)
		die_usage("%s '%s': there is no %s '%s': did you mean '%s'?", s->given, s->argument, kind, word, near);
	die_usage("%s '%s': there is no %s '%s': there are %s", s->given, s->argument, kind, word, all);
}

/* ---- wrong options ---- */

/* `typed` is a whole element of argv, with its dashes and perhaps with =ARGUMENT. */
__attribute__((noreturn))
static void die_unknown_long(const struct opt_tool *tool, const char *typed, const char *behind)
{
	const char *names[OPT_COUNT_MAX + 3] = { NULL };
	char candidates[OPT_COUNT_MAX * (OPT_NAME_BYTES_MAX + 8)] = "";
	size_t length = strcspn(typed, "="), used = 0, matches = 0;

	for (size_t i = 0; i < tool->count; i++) {
		names[i] = tool->options[i].name;
		if (strncmp(names[i], typed + 2, length - 2) != 0)
			continue;
		used += (size_t)snprintf(candidates + used, sizeof(candidates) - used, "%s'--%s'",
		                         matches ? ", " : "", names[i]);
		assert(used < sizeof(candidates));
		matches++;
	}
	if (matches > 1)
		die_usage("ambiguous option '%.*s': could be %s", (int)length, typed, candidates);

	char option[DISTANCE_BYTES_MAX + 4];     /* cut, it is still too long to be near */
	snprintf(option, sizeof(option), "%.*s", (int)length, typed);
	const char *advice = opt_advice(tool, option);
	if (advice)
		die_usage("unknown option '%s': %s", option, advice);
	const char *near = opt_near(option + 2, names);
	if (near)
		die_usage("unknown option '%.*s': did you mean '--%s'?", (int)length, typed, near);
	die_usage("unknown option '%.*s'%s", (int)length, typed, behind);
}

/* `answer` is getopt's '?' or ':'; optopt the long option, the letter, or 0.  `at`: the element of argv it is in. */
__attribute__((noreturn))
static void die_wrong(const struct opt_state *s, int at, int answer)
{
	const struct table *t = s->table;
	const char *typed = s->argv[optind - 1];
	const char *behind = at >= s->before ? "; an operand like that goes behind '--'" : "";

	if (optopt == 0)
		die_unknown_long(&t->tool, typed, behind);
	if (optopt >= LONG_BASE) {
		const struct opt *o = &t->options[optopt - LONG_BASE];
		if (answer == ':')
			die_usage("option '--%s' needs an argument: %s", o->name, o->argument);
		die_usage("option '--%s' takes no argument: '%s'", o->name, strchr(typed, '=') + 1);
	}
	if (answer == ':')
		die_usage("option '-%c' needs an argument: %s", optopt, opt_by_letter(&t->tool, optopt)->argument);
	if (optopt < 0 || optopt > 126)         /* a byte of a longer character */
		die_usage("unknown option '-\\x%02x'%s", (unsigned)optopt & 0xff, behind);

	const char *advice = opt_advice(&t->tool, (char[]){ '-', (char)optopt, '\0' });
	if (advice && !*behind)
		die_usage("unknown option '-%c': %s", optopt, advice);
	die_usage("unknown option '-%c'%s", optopt, behind);
}

/* ---- the table ---- */

/* The tool's options, --help and --version behind them under a heading if there are others. */
static void table_options(struct table *t, const struct opt_tool *tool)
{
	bool headings = false;
	size_t n = tool->count;

	assert(n <= OPT_COUNT_MAX);
	for (size_t i = 0; i < n; i++) {
		t->options[i] = tool->options[i];
		headings = headings || tool->options[i].heading;
	}
	t->options[n] = (struct opt){
		.id = opt_by_letter(tool, 'h') ? LONG_BASE : 'h', .name = "help",
		.help = tool->brief.summary ? "show this help; -h shows a summary" : "show this help",
		.heading = headings ? "Other" : NULL,
	};
	t->options[n + 1] = (struct opt){
		.id = opt_by_letter(tool, 'V') ? LONG_BASE : 'V', .name = "version", .help = "show the version",
	};
	t->tool = *tool;
	t->tool.options = t->options;
	t->tool.count = n + 2;
}

/* What getopt_long wants.  The colon before the letters tells a missing argument from a wrong option. */
static void table_getopt(struct table *t)
{
	char *letter = t->letters;

	*letter++ = ':';
	for (size_t i = 0; i < t->tool.count; i++) {
		const struct opt *o = &t->options[i];
		assert(o->name && strlen(o->name) <= OPT_NAME_BYTES_MAX);
		assert(o->id != 0 && o->id != -1);
		t->longs[i] = (struct option){
			.name = o->name, .val = LONG_BASE + (int)i,
			.has_arg = o->argument ? required_argument : no_argument,
		};
		if (!opt_letter(o))
			continue;
		*letter++ = (char)opt_letter(o);
		if (o->argument)
			*letter++ = ':';
	}
	*letter = '\0';
}

/* Operands behind options, each in their order: getopt_long sees the options alone, and takes no operand for one. */
static void arrange(struct opt_state *s)
{
	struct table *t = s->table;
	struct opt_words words = { .tool = &t->tool, .operand = must_calloc((size_t)s->argc + 1, sizeof(*words.operand)) };

	s->options = s->argc > 0;
	s->before = s->argc;
	for (int i = 1; i < s->argc; i++)
		if (!opt_word(&words, s->argv[i]))
			s->argv[s->options++] = s->argv[i];
		else if (words.operands == 1)
			s->before = s->options;
	if (words.operands)
		memcpy(s->argv + s->options, words.operand, words.operands * sizeof(*words.operand));
	free(words.operand);
}

/* True for `TOOL help`, and for `TOOL help COMMAND` with any options. */
static bool wants_help(const struct opt_state *s)
{
	if (s->options >= s->argc || strcmp(s->argv[s->options], "help") != 0)
		return false;
	return s->tool->command || (s->argc == 2 && !s->tool->has_free_operand);
}

void opt_init(struct opt_state *s, const struct opt_tool *tool, int argc, char **argv)
{
	struct table *t = must_calloc(1, sizeof(*t));

	err_tool(tool->name);
	overwrite_init(argc, argv);
	table_options(t, tool);
	table_getopt(t);
	*s = (struct opt_state){ .tool = tool, .argc = argc, .argv = argv, .table = t };
	optind = 0;             /* glibc: from the start, and forget the last argv */
	opterr = 0;

	if (argc > 2 && !strcmp(argv[1], "--complete"))
		finish((enum exit_status)opt_complete(&t->tool, argv[2], argc - 2, argv + 2));
	if (argc < 2 || strcmp(argv[1], "--completion") != 0) {
		arrange(s);
		if (!wants_help(s))
			return;
		opt_help(&t->tool, argv[s->options + 1]);
		finish(EXIT_DONE);
	}
	if (argc < 3)
		die_usage("option '--completion' needs an argument: SHELL");
	if (opt_completion(&t->tool, argv[2]) < 0)
		die_usage("--completion '%s': must be bash, zsh or fish", argv[2]);
	finish(EXIT_DONE);
}

/* Calls getopt_long.  If argv[at] names a long option, getopt_long gets only that one, so opt_by_name decides. */
static int next_answer(const struct opt_state *s, int at)
{
	const struct table *t = s->table;
	const struct opt *named = NULL;
	struct option only[2] = { 0 };
	char *const first_operand = s->argv[s->options];
	int answer;

	if (at < s->options && !strncmp(s->argv[at], "--", 2))
		named = opt_by_name(&t->tool, s->argv[at] + 2, strcspn(s->argv[at] + 2, "="));
	if (named)
		only[0] = t->longs[named - t->options];
	/* musl looks for NULL, not at the count, to notice that the last option lacks its argument. */
	s->argv[s->options] = NULL;
	answer = getopt_long(s->options, s->argv, t->letters, named ? only : t->longs, NULL);
	s->argv[s->options] = first_operand;
	return answer;
}

static void take_list(struct opt_state *s, const struct opt *o)
{
	struct table *t = s->table;
	const char **earlier = &t->lists[o - t->options];

	s->argument = opt_list_trim(s->argument);
	if (o->hint == OPT_LIST && *earlier && strcmp(*earlier, s->argument) != 0)
		warn("%s '%s' replaces the earlier list '%s': to use both, join them with a comma", s->given,
		     s->argument, *earlier);
	*earlier = s->argument;
}

const char *opt_last(const struct opt_state *s, const char *earlier)
{
	if (earlier && strcmp(earlier, s->argument) != 0)
		warn("%s '%s' replaces the earlier '%s': only the last one counts", s->given, s->argument, earlier);
	return s->argument;
}

int opt_next(struct opt_state *s)
{
	struct table *t = s->table;

	assert(t);
	int at = optind ? optind : 1;
	int answer = next_answer(s, at);
	s->argument = s->untrimmed = optarg;
	if (answer == -1) {
		s->operand = optind;
		s->given = NULL;
		s->table = NULL;
		free(t);
		return -1;
	}
	if (answer == '?' || answer == ':')
		die_wrong(s, at, answer);

	const struct opt *o = answer < LONG_BASE ? opt_by_letter(&t->tool, answer) : &t->options[answer - LONG_BASE];
	assert(o);
	if (o == &t->options[s->tool->count]) {
		const char *about = s->options < s->argc ? s->argv[s->options] : NULL;

		if (answer == 'h' && t->tool.brief.summary)
			opt_help_briefly(&t->tool, about);
		else
			opt_help(&t->tool, about);
		finish(EXIT_DONE);
	}
	if (o == &t->options[s->tool->count + 1]) {
		printf("%s %s\n", s->tool->name, FAULTLINE_VERSION);
		finish(EXIT_DONE);
	}
	if (answer >= LONG_BASE)
		snprintf(t->given, sizeof(t->given), "--%s", o->name);
	else
		snprintf(t->given, sizeof(t->given), "-%c", answer);
	s->given = t->given;
	if (o->argument && (o->hint == OPT_LIST || !strcmp(o->argument, "LIST")))
		take_list(s, o);
	return o->id;
}
