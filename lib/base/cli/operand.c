/*
 * operand: classifies the words of a command line as options, option arguments and operands.
 *
 * The rules are those of getopt_long, plus two. A negative number is an operand unless some option is a digit. All
 * words of a command to be run are operands, including its options, even without a preceding `--`.
 */
#include "lib/base/cli/opt.h"

#include <stdlib.h>
#include <string.h>

static bool starts_with(const char *text, const char *prefix, size_t len)
{
	return !strncmp(text, prefix, len);
}

const struct opt *opt_by_name(const struct opt_tool *tool, const char *name, size_t len)
{
	const struct opt *shortest = nullptr, *end = tool->options + tool->count;

	for (const struct opt *o = tool->options; o < end; o++)
		if (starts_with(o->name, name, len) && (!shortest || strlen(o->name) < strlen(shortest->name)))
			shortest = o;
	for (const struct opt *o = tool->options; shortest && o < end; o++)
		if (starts_with(o->name, name, len) && !starts_with(o->name, shortest->name, strlen(shortest->name)))
			return nullptr;
	return shortest;
}

const struct opt *opt_by_letter(const struct opt_tool *tool, int letter)
{
	for (size_t i = 0; i < tool->count; i++)
		if (opt_letter(&tool->options[i]) == letter)
			return &tool->options[i];
	return nullptr;
}

static bool has_digits(const struct opt_tool *tool)
{
	for (int digit = '0'; digit <= '9'; digit++)
		if (opt_by_letter(tool, digit))
			return true;
	return false;
}

static bool is_operand(const struct opt_words *w, const char *word)
{
	const char *first = word + 1 + (word[0] == '-' && word[1] == '.');

	return w->ended || word[0] != '-' || !word[1] || (*first >= '0' && *first <= '9' && !has_digits(w->tool));
}

/* The option whose argument is the next word, or nullptr. */
static const struct opt *wanting(const struct opt_tool *tool, const char *word)
{
	const struct opt *o = nullptr;

	if (word[1] == '-') {
		if (!strchr(word, '='))
			o = opt_by_name(tool, word + 2, strlen(word + 2));
		return o && o->argument ? o : nullptr;
	}
	while (*++word) {
		o = opt_by_letter(tool, *word);
		if (o && o->argument)
			return word[1] ? nullptr : o;
	}
	return nullptr;
}

/* Counts the operands before the command to be run: 2 for `lock NAME -- COMMAND`. SIZE_MAX if it takes none. */
static size_t own_operands(const struct opt_tool *tool, const char *first)
{
	const struct opt_command *c = nullptr;
	const char *command;
	size_t own = 1;

	for (size_t i = 0; tool->command && (c = tool->command(i)) && strcmp(c->name, first) != 0;)
		i++;
	command = c ? strstr(c->operands, "-- ") : nullptr;
	if (!command)
		return SIZE_MAX;
	for (const char *p = c->operands; p < command; p++)
		own += *p == ' ';
	return own;
}

bool opt_word(struct opt_words *w, char *word)
{
	if (w->wants) {
		w->wants = nullptr;
		return false;
	}
	if (!is_operand(w, word)) {
		w->ended = !strcmp(word, "--");
		w->wants = w->ended ? nullptr : wanting(w->tool, word);
		return false;
	}
	if (!w->operands)
		w->own = getenv("POSIXLY_CORRECT") ? 0 : own_operands(w->tool, word);
	w->operand[w->operands++] = word;
	w->ended |= w->operands > w->own;
	return true;
}
