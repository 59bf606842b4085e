/*
 * complete: what TAB offers, in bash, zsh and fish, from a tool's tables of options and commands.
 *
 * The scripts ask the tool itself, `TOOL --complete zsh WORD...`, where the last word is the one that has begun, and need no
 * library of completion functions.  bash cuts words at colons too: it gives the line up to the cursor, and what of it
 * will be replaced.  What a word like `K` of the commands stands for, the tool knows (opt_tool.offer).
 */
#include "lib/base/cli/opt.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/err.h"

/* What a tool ends with where the shell itself is to offer something. */
enum { FILES = 10, DIRECTORIES = 11 };

/* The word that is to be completed, and for which shell: opt_offer compares with it. */
static struct {
	enum { BASH, ZSH, FISH } shell;
	char before[OPT_NAME_BYTES_MAX + 4];    /* `--to=`, in the same word; or "" */
	const char *begun;                      /* the rest of it */
	char quote;                             /* bash: it is still open; or 0 */
	size_t kept;                            /* bash: so many bytes of the word stay in the line */
} asker;

/* --- Words --- */

static void put(const char *text, const char *escaped)
{
	for (; *text; text++) {
		if (strchr(escaped, *text))
			putchar('\\');
		putchar(*text);
	}
}

static void put_bash(const char *word)
{
	static const char special[] = " \t\"'\\$`!&|;<>()[]{}*?#~^";

	if (asker.quote != '\'') {
		put(word, asker.quote ? "\"\\$`" : special);
		return;
	}
	for (; *word; word++)
		fputs(*word == '\'' ? "'\\''" : (char[]){ *word, '\0' }, stdout);
}

/* No word has a control character: it might control the terminal.  A tab is none, but fish takes it for the end. */
static bool can_be_offered(const char *word)
{
	for (; *word; word++)
		if (((unsigned char)*word < ' ' && (*word != '\t' || asker.shell == FISH)) || *word == 0x7f)
			return false;
	return true;
}

void opt_offer(const char *word, const char *help)
{
	size_t before = strlen(asker.before), kept = asker.kept < before ? asker.kept : before;

	if (!*word || strncmp(word, asker.begun, strlen(asker.begun)) != 0 || !can_be_offered(word))
		return;
	switch (asker.shell) {
	case BASH:
		fputs(asker.before + kept, stdout);
		put_bash(word + asker.kept - kept);
		break;
	case ZSH:
		fputs(asker.before, stdout);
		put(word, "\\:");
		printf("%s%s", help ? ":" : "", help ? help : "");
		break;
	case FISH:
		printf("%s%s%s%s", asker.before, word, help ? "\t" : "", help ? help : "");
		break;
	}
	putchar('\n');
}

/* --- Options --- */

static int offer_options(const struct opt_tool *tool, const struct opt_command *command)
{
	for (size_t i = 0; i < tool->count; i++) {
		const struct opt *o = &tool->options[i];
		char name[OPT_NAME_BYTES_MAX + 3], letter[] = { '-', (char)opt_letter(o), '\0' };

		if (command && !opt_command_takes(tool, command, o->name))
			continue;
		snprintf(name, sizeof(name), "--%s", o->name);
		opt_offer(name, o->help);
		if (letter[1])
			opt_offer(letter, o->help);
	}
	return EXIT_DONE;
}

/* What a word of --help stands for. */
static int offer(const struct opt_tool *tool, const char *what, const struct opt_asked *asked)
{
	struct opt_asked whole = *asked;

	if (!strcmp(what, "FILE") || !strcmp(what, "COMMAND"))
		return FILES;
	whole.what = what;
	if (tool->offer)
		tool->offer(&whole);
	return EXIT_DONE;
}

static int offer_argument(const struct opt_tool *tool, const struct opt *o, const struct opt_asked *asked)
{
	char word[OPT_NAME_BYTES_MAX + 1];

	if (o->hint == OPT_FILE || o->hint == OPT_DIRECTORY)
		return o->hint == OPT_FILE ? FILES : DIRECTORIES;
	if (o->hint != OPT_CHOICE)
		return offer(tool, o->argument, asked);
	for (const char *c = o->choices; *c; c += strcspn(c, " ")) {
		c += strspn(c, " ");
		snprintf(word, sizeof(word), "%.*s", (int)strcspn(c, " "), c);
		opt_offer(word, NULL);
	}
	return EXIT_DONE;
}

/* --- Operands --- */

/*
 * The word whose turn it is after these operands, in one alternative of `leader | caught-up [NODE]`.  `...` repeats the word
 * before it.  False: no word.
 */
static bool whose_turn(const char *words, char **operand, size_t operands, char what[static OPT_NAME_BYTES_MAX])
{
	static const char gap[] = " []-";

	words += strspn(words, gap);
	for (size_t i = 0; *words && *words != '|'; i++) {
		size_t len = strcspn(words, " ]");
		const char *next = words + len + strspn(words + len, gap);

		snprintf(what, OPT_NAME_BYTES_MAX, "%.*s", (int)len, words);
		if (i == operands)
			return true;
		if (*what >= 'a' && *what <= 'z' && strcmp(what, operand[i]) != 0)
			return false;
		if (strncmp(next, "...", 3) != 0)
			words = next;
	}
	return false;
}

static int offer_operand(const struct opt_tool *tool, const struct opt_command *command, const struct opt_asked *asked)
{
	const struct opt_command *c;
	char what[OPT_NAME_BYTES_MAX];
	int status = EXIT_DONE;

	if (!tool->command)
		return FILES;
	if (!asked->operands || (asked->operands == 1 && !strcmp(asked->operand[0], "help"))) {
		for (size_t i = 0; (c = tool->command(i)); i++)
			opt_offer(c->name, c->help);
		return EXIT_DONE;
	}
	for (const char *words = command ? command->operands : NULL; words && *words; words = strchr(words + 1, '|')) {
		if (!whose_turn(words + (*words == '|'), asked->operand + 1, asked->operands - 1, what))
			continue;
		if (*what >= 'a' && *what <= 'z')
			opt_offer(what, NULL);
		else
			status = offer(tool, what, asked);
	}
	return status;
}

/* --- The question --- */

/* argv: the tool, the words before the one that has begun, and that. */
static int complete(const struct opt_tool *tool, int argc, char **argv)
{
	struct opt_words w = { .tool = tool, .operand = must_calloc((size_t)argc, sizeof(*w.operand)) };
	struct opt_asked asked = { .argc = argc - 1, .argv = argv, .operand = w.operand };
	const struct opt_command *command = NULL;
	size_t name = strcspn(argv[argc - 1], "=");
	int status;

	for (int i = 1; i < argc - 1; i++)
		opt_word(&w, argv[i]);
	asker.begun = argv[argc - 1];
	if (!w.wants && !w.ended && !strncmp(asker.begun, "--", 2) && asker.begun[name] && name + 2 < sizeof(asker.before)) {
		snprintf(asker.before, sizeof(asker.before), "%.*s", (int)name, asker.begun);
		opt_word(&w, asker.before);
		memcpy(asker.before + name, "=", 2);
		asker.begun += name + 1;
	}
	asked.operands = w.operands;
	asked.argc += w.wants && !*asker.before;        /* without its argument the option would be wrong */
	asked.begun = asker.begun;
	for (size_t i = 0; tool->command && w.operands && (command = tool->command(i)) && strcmp(command->name, w.operand[0]) != 0;)
		i++;
	if (w.wants)
		status = offer_argument(tool, w.wants, &asked);
	else if (!w.ended && *asker.begun == '-')
		status = offer_options(tool, command);
	else
		status = offer_operand(tool, command, &asked);
	free(w.operand);
	return status;
}

/* A word as bash would read it, up to a blank or `end`: where it ends.  *open: the quote that is not closed, or 0. */
static const char *unquote(char *out, const char *p, const char *end, char *open)
{
	for (*open = '\0'; p < end && (*open || (*p != ' ' && *p != '\t')); p++) {
		if (*open && *p == *open) {
			*open = '\0';
			continue;
		}
		if (!*open && (*p == '\'' || *p == '"')) {
			*open = *p;
			continue;
		}
		p += *p == '\\' && *open != '\'' && p + 1 < end;
		*out++ = *p;
	}
	*out = '\0';
	return p;
}

/* `replaced`: the end of the line that bash will put something else for. */
static int complete_line(const struct opt_tool *tool, const char *line, const char *replaced)
{
	const char *end = line + strlen(line), *word, *p = line;
	size_t back = strlen(replaced);
	char **argv = must_calloc(strlen(line) + 2, sizeof(*argv)), *head, open;
	int argc = 0, status;

	do {
		word = p + strspn(p, " \t");
		argv[argc] = must_calloc(strlen(word) + 1, 1);
		p = unquote(argv[argc++], word, end, &asker.quote);
	} while (*p);
	head = must_calloc(strlen(word) + 1, 1);
	if (back < (size_t)(end - word))
		unquote(head, word, end - back, &open);
	asker.kept = strlen(head);
	status = complete(tool, argc, argv);
	while (argc)
		free(argv[--argc]);
	free(argv);
	free(head);
	return status;
}

int opt_complete(const struct opt_tool *tool, const char *shell, int argc, char **argv)
{
	asker.shell = *shell == 'z' ? ZSH : *shell == 'f' ? FISH : BASH;
	if (asker.shell == BASH)
		return argc == 3 ? complete_line(tool, argv[1], argv[2]) : EXIT_USAGE;
	return argc > 1 ? complete(tool, argc, argv) : EXIT_USAGE;
}

/* --- The scripts --- */

/* TOOL is its name, FUNCTION that with no dash in it. */
static const struct script { const char *shell, *text; } scripts[] = {
	{ "bash",
	  "# bash completion of TOOL, by `TOOL --completion bash`\n"
	  "_FUNCTION()\n"
	  "{\n"
	  "\tlocal words\n"
	  "\tCOMPREPLY=()\n"
	  "\twords=$(TOOL --complete bash \"${COMP_LINE:0:COMP_POINT}\" \"$2\" 2>/dev/null)\n"
	  "\tcase $? in\n"
	  "\t0) [[ -z $words ]] || mapfile -t COMPREPLY <<<\"$words\" ;;\n"
	  "\t10) compopt -o default 2>/dev/null ;;\n"
	  "\t11) compopt -o dirnames 2>/dev/null ;;\n"
	  "\tesac\n"
	  "}\n"
	  "complete -F _FUNCTION TOOL\n" },
	{ "zsh",
	  "#compdef TOOL\n"
	  "# zsh completion of TOOL, by `TOOL --completion zsh`\n"
	  "local found\n"
	  "local -a offered\n"
	  "found=$(TOOL --complete zsh \"${(@Q)words[2,CURRENT-1]}\" \"${(Q)PREFIX}\" 2>/dev/null)\n"
	  "case $? in\n"
	  "(0)\n"
	  "\toffered=(${(f)found})\n"
	  "\t_describe TOOL offered\n"
	  "\t;;\n"
	  "(10) compset -P '--*='; _files ;;\n"
	  "(11) compset -P '--*='; _files -/ ;;\n"
	  "esac\n" },
	{ "fish",
	  "# fish completion of TOOL, by `TOOL --completion fish`\n"
	  "function __complete_FUNCTION\n"
	  "\tset -l word (commandline -ct)\n"
	  "\tset -l begun (string unescape -- \"$word\"; or echo -- \"$word\")\n"
	  "\tset -l before (string match -r -- '^--[^=]*=' \"$word\")\n"
	  "\tTOOL --complete fish (commandline -opc)[2..-1] \"$begun\" 2>/dev/null\n"
	  "\tswitch $status\n"
	  "\t\tcase 10\n"
	  "\t\t\t__fish_complete_path (string replace -- \"$before\" '' \"$word\") | string replace -r -- '^' \"$before\"\n"
	  "\t\tcase 11\n"
	  "\t\t\t__fish_complete_directories (string replace -- \"$before\" '' \"$word\") | string replace -r -- '^' \"$before\"\n"
	  "\tend\n"
	  "end\n"
	  "complete -c TOOL -f -a '(__complete_FUNCTION)'\n" },
};

/* The name of a function has no dash in a posix shell. */
static void put_function(const char *tool)
{
	for (; *tool; tool++)
		putchar(*tool == '-' ? '_' : *tool);
}

int opt_completion(const struct opt_tool *tool, const char *shell)
{
	for (size_t i = 0; i < sizeof(scripts) / sizeof(*scripts); i++) {
		if (strcmp(scripts[i].shell, shell) != 0)
			continue;
		for (const char *p = scripts[i].text; *p; p++) {
			if (!strncmp(p, "TOOL", 4)) {
				fputs(tool->name, stdout);
				p += 3;
			} else if (!strncmp(p, "FUNCTION", 8)) {
				put_function(tool->name);
				p += 7;
			} else {
				putchar(*p);
			}
		}
		return 0;
	}
	return -1;
}
