/*
 * opt: one table of a tool's options makes its getopt_long, its -h, its --help and its
 * completions; a test compares it with the man page.
 *
 * --help (-h) and --version (-V) are in every table by themselves, the letters where
 * the table leaves them free.  So are the hidden --completion SHELL (bash, zsh, fish),
 * which `make install` runs, and --complete, which these scripts run; they are known as
 * the first argument only.
 */
#ifndef BASE_OPT_H
#define BASE_OPT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
	OPT_COUNT_MAX = 80,             /* options of a tool */
	OPT_COMMANDS_MAX = 64,
	OPT_NAME_BYTES_MAX = 32,        /* of a long name, of an argument's name, of a choice */
};

/*
 * The type of an argument, for the completions. opt_next accepts any text. OPT_LIST is a comma-separated list that
 * replaces an earlier one, which causes a warning.  opt_next trims these lists, and any other argument named LIST.
 */
enum opt_hint { OPT_TEXT, OPT_FILE, OPT_DIRECTORY, OPT_CHOICE, OPT_LIST };

struct opt {
	int id;                 /* what opt_next returns, not 0 or -1; a letter or digit is the short option too */
	const char *name;       /* long name */
	const char *argument;   /* NULL: takes none; else its name in --help, as "FILE" */
	const char *help;       /* one clause; wrapped, the choices put after it */
	enum opt_hint hint;
	const char *choices;    /* OPT_CHOICE: plain words parted by a space; where one is before the first, --help leaves them out */
	const char *heading;    /* starts a group in --help, shown with a colon; or NULL */
};

/* Of a tool whose first operand says what it does, as `kv get K`. */
struct opt_command {
	const char *name;
	const char *operands;   /* as `K [N]`: words in capitals stand for others; behind `--` is a command to run; "": none */
	const char *help;       /* one clause */
	const char *options;    /* long names, parted by a space, of those that only some commands take; or NULL */
	const char *elsewhere;  /* what other programs call it, parted by a space; or NULL */
	const char *heading;    /* as of struct opt */
};

/* Options or commands that users expect and the tool does not have.  They change only the error message. */
struct opt_guess {
	const char *words;      /* separated by spaces; options have their dashes */
	const char *advice;     /* one clause that names the right form */
};

/* A word that TAB is to complete. */
struct opt_asked {
	const char *what;       /* it stands for, in the tables: "NODE" */
	const char *begun;      /* what there is of it */
	char **operand;         /* those before it */
	size_t operands;
	char **argv;            /* the tool and all words before it; the word too, where it is the argument of an option */
	int argc;
};

/* What -h shows.  It must fit in 24 lines of 80 columns. */
struct opt_brief {
	const char *summary;    /* one or two lines; NULL: -h is the same as --help */
	const char *examples;   /* three, for opt_print_examples; --help has them too */
	const char *options;    /* long names of the main options, separated by spaces; or NULL */
	const char *commands;   /* the same for the main commands */
};

/* Texts are wrapped at 79 columns; a line of them that fits is shown as it is. */
struct opt_tool {
	const char *name;
	const char *usage;      /* what follows `usage: ` in --help; lines by '\n', not wrapped */
	const char *purpose;    /* a sentence or more, after the usage */
	const struct opt *options;
	size_t count;
	const char *ending;     /* after the options, or NULL */
	const struct opt_command *(*command)(size_t i); /* the i-th, NULL behind the last; or NULL: it has none */
	void (*offer)(const struct opt_asked *);        /* calls opt_offer for each word that it could be; or NULL */
	const struct opt_guess *guesses;                /* ends with a zeroed entry; or NULL */
	struct opt_brief brief;
	void (*explain)(const char *command, bool is_brief);    /* prints the middle of a command's help; or NULL */
	bool has_free_operand;  /* the lone operand `help` names a file or a program, and does not show the help */
};

struct opt_state {
	const struct opt_tool *tool;
	const char *argument;   /* of the option just returned, or NULL; valid until the process exits */
	const char *untrimmed;  /* the same as it is in argv */
	const char *given;      /* which it is: "-r" or "--replicas", in full; until the next opt_next */
	int argc, operand;      /* operands are argv[operand .. argc - 1] once opt_next said -1 */
	char **argv;            /* operands are moved behind the options, as GNU getopt does */
	int options, before;    /* where options end in argv, and those that came before the first operand */
	void *table;            /* opt.c's, until opt_next said -1 */
};

/*
 * The id of the next option, or -1 at the end.  Wrong options end the process
 * with status 2 (the near miss named), --help and --version with 0.
 */
void opt_init(struct opt_state *, const struct opt_tool *, int argc, char **argv);
int opt_next(struct opt_state *);

/*
 * The argument of the current option as a number: a whole one in min .. max, a size
 * (512, 64K, 1M, 2G, 1T: powers of 1024, or the small letter), or a decimal in units
 * of 1e-6.  Anything else ends the process with status 2 and names option and range.
 */
uint64_t opt_number(const struct opt_state *, uint64_t min, uint64_t max);
uint64_t opt_size(const struct opt_state *, uint64_t min, uint64_t max);
uint64_t opt_millionths(const struct opt_state *, uint64_t min, uint64_t max);

/*
 * Which of `words` (NULL at the end) is `word`, all or a part of the current option's argument.  If none is: the end, with status 2 and the
 * near miss, or all there are of this `kind`, as "level".
 */
size_t opt_choice(const struct opt_state *, const char *kind, const char *word, const char *const *words);

/*
 * Returns the argument of the current option, and warns if it replaces a different `earlier` one (or NULL).  This is for
 * options that a user may expect to add up, such as filters and checks.  A setting is overridden in silence.
 */
const char *opt_last(const struct opt_state *, const char *earlier);

/* The command of that name; if there is none, the end, with status 2: the name that it has here, or the near miss. */
const struct opt_command *opt_command(const struct opt_tool *, const char *name);
bool opt_command_takes(const struct opt_tool *, const struct opt_command *, const char *option);

/* Returns the command that other programs call `name`, or NULL.  `command` is as in struct opt_tool. */
const struct opt_command *opt_command_alias(const struct opt_command *(*command)(size_t), const char *name);
/* Returns the name of the command that is closest to a misspelt one, or NULL. */
const char *opt_command_near(const struct opt_command *(*command)(size_t), const char *name);

/* What --help and -h show, on stdout.  `about`: a command, or NULL: all. */
void opt_help(const struct opt_tool *, const char *about);
void opt_help_briefly(const struct opt_tool *, const char *about);

/* For opt_tool.explain.  Each prints an empty line first. */
void opt_print_paragraph(const char *text);
void opt_print_commands(const struct opt_command *(*command)(size_t));
/* Each line is a shell command, or continues one after a backslash. */
void opt_print_examples(const char *lines);

/* Its long name. */
const char *opt_name(const struct opt_tool *, int id);

/* The closest of `words` (NULL at the end) to what was typed, or NULL if none is near. */
const char *opt_near(const char *typed, const char *const *words);

/*
 * Returns a comma-separated list without the blanks around its items.  An item that has only blanks is kept.
 * The result is valid until the process exits.
 */
char *opt_list_trim(const char *list);

/* --- Within the module --- */

/* True if `word` is in the space-separated list.  Ignores case, because some users type commands in capitals. */
bool opt_is_among(const char *words, const char *word);

/* Returns the tool's advice for an unknown option or command, or NULL. */
const char *opt_advice(const struct opt_tool *, const char *word);

/* The letter that is its short option, or 0; the option of that letter, or NULL. */
int opt_letter(const struct opt *);
const struct opt *opt_by_letter(const struct opt_tool *, int letter);
/*
 * Finds an option by its long name or a prefix.  Returns NULL if the prefix is unknown or ambiguous.  A name wins over
 * the names that extend it, so adding --lease-id leaves the abbreviations of --lease valid.
 */
const struct opt *opt_by_name(const struct opt_tool *, const char *name, size_t len);

/* Words of a command line, from the first after the tool's name on. */
struct opt_words {
	const struct opt_tool *tool;
	char **operand;                 /* room for all of them */
	size_t operands;
	const struct opt *wants;        /* the next word is its argument; or NULL */
	size_t own;                     /* operands before those that are a command to run */
	bool ended;                     /* all that follows are operands */
};

/* Takes the next word: is it an operand? */
bool opt_word(struct opt_words *, char *word);

/* For TAB, where it begins like the word that is asked for.  `help`: or NULL. */
void opt_offer(const char *word, const char *help);

/* The words that argv could end with, a line each, on stdout: opt_init's.  The exit status. */
int opt_complete(const struct opt_tool *, const char *shell, int argc, char **argv);

/* The completion script on stdout; -1 if the shell is none of bash, zsh, fish.  opt_init's. */
int opt_completion(const struct opt_tool *, const char *shell);

#endif
