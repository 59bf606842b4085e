/* help: prints a tool's options and commands for --help: see opt.h */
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

/* Prints the command's options, or all options if `command` is NULL. */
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
		heading = NULL;
		size_t at = put_row(text, label(text, o), o->help, indent);
		if (o->hint == OPT_CHOICE && *o->choices != ' ')
			put_choices(o->choices, at, indent);
		putchar('\n');
	}
}

/* --- Commands --- */

static size_t command_label(char *text, const struct opt_command *c)
{
	int length = snprintf(text, LABEL_BYTES_MAX, "  %s%s%s", c->name, *c->operands ? " " : "", c->operands);

	assert(length > 0 && length < LABEL_BYTES_MAX);
	return columns(text, (size_t)length);
}

static void put_commands(const struct opt_tool *tool)
{
	char text[LABEL_BYTES_MAX];
	const struct opt_command *c;
	size_t indent = 0;

	for (size_t i = 0; (c = tool->command(i)); i++)
		indent = wider(indent, command_label(text, c));
	for (size_t i = 0; (c = tool->command(i)); i++) {
		if (c->heading)
			printf("\n%s:\n", c->heading);
		size_t at = command_label(text, c);
		put_row(text, at, c->help, indent + 2);
		putchar('\n');
	}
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

void opt_help(const struct opt_tool *tool, const char *about)
{
	const struct opt_command *command = tool->command && about ? opt_command(tool, about) : NULL;

	if (command) {
		printf("usage: %s [options] %s%s%s\n", tool->name, command->name, *command->operands ? " " : "", command->operands);
		putchar(toupper((unsigned char)*command->help));
		put_wrapped(command->help + 1, 1, 0);
		putchar('.');
	} else {
		put_usage(tool->usage);
		put_wrapped(tool->purpose, 0, 0);
	}
	putchar('\n');
	if (tool->command && !command)
		put_commands(tool);
	put_options(tool, command);
	if (tool->ending) {
		putchar('\n');
		put_wrapped(tool->ending, 0, 0);
		putchar('\n');
	}
}
