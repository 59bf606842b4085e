/* help: prints a tool's options and commands for -h and --help: see opt.h */
#include "lib/base/cli/opt.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>

enum {
	WIDTH = 79,
	LABEL_WIDTH_MAX = 28,   /* a longer `-n, --name ARGUMENT` has its help on the next line */
	LABEL_BYTES_MAX = 128,
};

/* --- Text --- */

/* Columns of UTF-8 text: bytes that continue a character take none. */
static size_t columns(const char *text, size_t bytes)
{
	size_t n = 0;

	for (size_t i = 0; i < bytes; i++)
		n += (text[i] & 0xc0) != 0x80;
	return n;
}

static size_t put_line_start(size_t indent)
{
	printf("\n%*s", (int)indent, "");
	return indent;
}

/* Prints text from column `at`, and wraps it to column `indent`. Returns the final column. */
static size_t put_wrapped(const char *text, size_t at, size_t indent)
{
	while (*text) {
		if (*text == '\n') {
			at = put_line_start(indent);
			text++;
			continue;
		}
		size_t gap = strspn(text, " "), word = strcspn(text + gap, " \n");
		size_t wide = columns(text + gap, word);
		if (at > indent && at + gap + wide > WIDTH) {
			at = put_line_start(indent);
			text += gap;
			gap = 0;
		}
		printf("%.*s", (int)(gap + word), text);
		text += gap + word;
		at += gap + wide;
	}
	return at;
}

/* ` (one, two)` */
static void put_choices(const char *choices, size_t at, size_t indent)
{
	const char *before = " (";

	while (*choices) {
		size_t word = strcspn(choices, " ");
		char piece[OPT_NAME_BYTES_MAX + 4];
		snprintf(piece, sizeof(piece), "%s%.*s%s", before, (int)word, choices, choices[word] ? "," : ")");
		at = put_wrapped(piece, at, indent);
		choices += word + (choices[word] == ' ');
		before = " ";
	}
}

/* Prints a label of width `at`, and its help from column `indent`. Returns the final column. */
static size_t put_row(const char *text, size_t at, const char *help, size_t indent)
{
	fputs(text, stdout);
	if (at + 2 > indent)
		at = put_line_start(indent);
	printf("%*s", (int)(indent - at), "");
	return put_wrapped(help, indent, indent);
}

static size_t wider(size_t widest, size_t wide)
{
	return wide <= LABEL_WIDTH_MAX && wide > widest ? wide : widest;
}

void opt_print_paragraph(const char *text)
{
	putchar('\n');
	put_wrapped(text, 0, 0);
	putchar('\n');
}

void opt_print_examples(const char *lines)
{
	bool is_continued = false;

	puts("\nExamples:");
	while (*lines) {
		size_t length = strcspn(lines, "\n");

		printf("%s%.*s\n", is_continued ? "    " : "  $ ", (int)length, lines);
		is_continued = length && lines[length - 1] == '\\';
		lines += length + (lines[length] == '\n');
	}
}

/* --- Options --- */

static size_t label(char *text, const struct opt *o)
{
	char letter[] = "    ";

	if (opt_letter(o))
		snprintf(letter, sizeof(letter), "-%c, ", opt_letter(o));
	int length = snprintf(text, LABEL_BYTES_MAX, "  %s--%s%s%s", letter, o->name,
	                      o->argument ? " " : "", o->argument ? o->argument : "");
	assert(length > 0 && length < LABEL_BYTES_MAX);
	return columns(text, (size_t)length);
}

static void put_option(const struct opt *o, size_t indent)
{
	char text[LABEL_BYTES_MAX];
	size_t at = put_row(text, label(text, o), o->help, indent);

	if (o->hint == OPT_CHOICE && *o->choices != ' ')
		put_choices(o->choices, at, indent);
	putchar('\n');
}

static void put_main_options(const struct opt_tool *tool, const char *names)
{
	char text[LABEL_BYTES_MAX];
	size_t indent = 0;

	puts("\nMain options:");
	for (size_t i = 0; i < tool->count; i++)
		if (opt_is_among(names, tool->options[i].name))
			indent = wider(indent, label(text, &tool->options[i]));
	for (size_t i = 0; i < tool->count; i++)
		if (opt_is_among(names, tool->options[i].name))
			put_option(&tool->options[i], indent + 2);
}

/* Prints the command's options, or all options if `command` is nullptr. */
static void put_options(const struct opt_tool *tool, const struct opt_command *command)
{
	char text[LABEL_BYTES_MAX];
	const char *heading = "";
	size_t indent = 0;

	for (size_t i = 0; i < tool->count; i++)
		indent = wider(indent, label(text, &tool->options[i]));
	indent += 2;
	for (size_t i = 0; i < tool->count; i++) {
		const struct opt *o = &tool->options[i];

		heading = o->heading ? o->heading : heading;
		if (command && !opt_command_takes(tool, command, o->name))
			continue;
		if (heading)
			printf(*heading ? "\n%s:\n" : "\n", heading);
		heading = nullptr;
		put_option(o, indent);
	}
}

/* --- Commands --- */

static size_t command_label(char *text, const struct opt_command *c)
{
	int length = snprintf(text, LABEL_BYTES_MAX, "  %s%s%s", c->name, *c->operands ? " " : "", c->operands);

	assert(length > 0 && length < LABEL_BYTES_MAX);
	return columns(text, (size_t)length);
}

/* Prints the commands with these names, or all commands under their headings if `names` is nullptr. */
static void put_commands(const struct opt_command *(*command)(size_t), const char *names)
{
	char text[LABEL_BYTES_MAX];
	const struct opt_command *c;
	size_t indent = 0;

	for (size_t i = 0; (c = command(i)); i++)
		if (!names || opt_is_among(names, c->name))
			indent = wider(indent, command_label(text, c));
	for (size_t i = 0; (c = command(i)); i++) {
		if (names && !opt_is_among(names, c->name))
			continue;
		if (c->heading && !names)
			printf("\n%s:\n", c->heading);
		size_t at = command_label(text, c);
		put_row(text, at, c->help, indent + 2);
		putchar('\n');
	}
}

void opt_print_commands(const struct opt_command *(*command)(size_t))
{
	put_commands(command, nullptr);
}

/* --- The whole page --- */

static void put_usage(const char *usage)
{
	fputs("usage: ", stdout);
	for (; *usage; usage++) {
		putchar(*usage);
		if (*usage == '\n')
			fputs("       ", stdout);
	}
	putchar('\n');
}

static void put_command(const struct opt_tool *tool, const struct opt_command *command, bool is_brief)
{
	printf("usage: %s [options] %s%s%s\n", tool->name, command->name, *command->operands ? " " : "", command->operands);
	putchar(toupper((unsigned char)*command->help));
	put_wrapped(command->help + 1, 1, 0);
	puts(".");
	if (tool->explain)
		tool->explain(command->name, is_brief);
}

void opt_help(const struct opt_tool *tool, const char *about)
{
	const struct opt_command *command = tool->command && about ? opt_command(tool, about) : nullptr;

	if (command) {
		put_command(tool, command, false);
	} else {
		put_usage(tool->usage);
		put_wrapped(tool->purpose, 0, 0);
		putchar('\n');
		if (tool->brief.examples)
			opt_print_examples(tool->brief.examples);
		if (tool->command)
			opt_print_commands(tool->command);
	}
	put_options(tool, command);
	if (tool->ending)
		opt_print_paragraph(tool->ending);
}

/* --- One screen --- */

static void put_brief(const struct opt_tool *tool)
{
	printf("usage: %.*s\n", (int)strcspn(tool->usage, "\n"), tool->usage);
	put_wrapped(tool->brief.summary, 0, 0);
	putchar('\n');
	opt_print_examples(tool->brief.examples);
	if (tool->command) {
		puts("\nMain commands:");
		put_commands(tool->command, tool->brief.commands);
	}
	if (tool->brief.options)
		put_main_options(tool, tool->brief.options);
}

void opt_help_briefly(const struct opt_tool *tool, const char *about)
{
	const struct opt_command *command = tool->command && about ? opt_command(tool, about) : nullptr;

	if (command) {
		put_command(tool, command, true);
		if (command->options)
			put_main_options(tool, command->options);
		printf("\nMore: %s help %s, man ", tool->name, command->name);
	} else {
		put_brief(tool);
		printf("\nMore: %s --help, man ", tool->name);
	}
	/* The page of `faultline crash-test` is faultline-crash-test(1). */
	for (const char *p = tool->name; *p; p++)
		putchar(*p == ' ' ? '-' : *p);
	putchar('\n');
}
