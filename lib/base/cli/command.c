/* command: looks up the subcommands of a tool, and its advice for wrong guesses: see opt.h */
#include "lib/base/cli/opt.h"

#include <string.h>

#include "lib/base/err.h"

bool opt_is_among(const char *words, const char *word)
{
	size_t len = strlen(word);

	for (; words && *words; words += strspn(words, " ")) {
		size_t n = strcspn(words, " ");

		if (n == len && !strncasecmp(words, word, n))
			return true;
		words += n;
	}
	return false;
}

const char *opt_advice(const struct opt_tool *tool, const char *word)
{
	for (const struct opt_guess *guess = tool->guesses; guess && guess->words; guess++)
		if (opt_is_among(guess->words, word))
			return guess->advice;
	return nullptr;
}

const struct opt_command *opt_command_alias(const struct opt_command *(*command)(size_t), const char *name)
{
	const struct opt_command *c;

	for (size_t i = 0; (c = command(i)); i++)
		if (opt_is_among(c->elsewhere, name) || opt_is_among(c->name, name))
			return c;
	return nullptr;
}

const char *opt_command_near(const struct opt_command *(*command)(size_t), const char *name)
{
	const char *names[OPT_COMMANDS_MAX + 1] = { nullptr };

	for (size_t i = 0; command(i); i++)
		names[i] = command(i)->name;
	return opt_near(name, names);
}

const struct opt_command *opt_command(const struct opt_tool *tool, const char *name)
{
	const struct opt_command *c;
	const char *near;

	for (size_t i = 0; (c = tool->command(i)); i++)
		if (!strcmp(c->name, name))
			return c;
	c = opt_command_alias(tool->command, name);
	if (c)
		die_usage("'%s' is called '%s' here: %s %s%s%s", name, c->name, tool->name, c->name,
			  *c->operands ? " " : "", c->operands);
	if (opt_advice(tool, name))
		die_usage("'%s': no such command: %s", name, opt_advice(tool, name));
	near = opt_command_near(tool->command, name);
	if (near)
		die_usage("'%s': no such command: did you mean '%s'?", name, near);
	die_usage("'%s': no such command", name);
}

bool opt_command_takes(const struct opt_tool *tool, const struct opt_command *command, const char *option)
{
	const struct opt_command *c;

	if (opt_is_among(command->options, option))
		return true;
	for (size_t i = 0; (c = tool->command(i)); i++)
		if (opt_is_among(c->options, option))
			return false;
	return true;
}
