/* script: see script.h */
#include "lib/base/os/script.h"
#include "lib/base/pattern.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define BLANKS " \t"
#define SHELL_PATTERN "(^|/)(ba|da|k|z)?sh$"

enum { LINE_BYTES = 256 };      /* Linux reads this much of a #! line */

static thread_local char fault[SCRIPT_FAULT_BYTES];

/* --- Files --- */

static bool resolve(char path[PATH_MAX], const char *name, const char *directory)
{
	if (*name == '/' || !directory)
		return snprintf(path, PATH_MAX, "%s", name) < PATH_MAX;
	return snprintf(path, PATH_MAX, "%s/%s", directory, name) < PATH_MAX;
}

static bool is_executable(const char *path, struct stat *file)
{
	return !stat(path, file) && S_ISREG(file->st_mode) && !access(path, X_OK);
}

/* Returns false if PATH has two such programs, because exec passes over a script whose interpreter is missing. */
static bool find(char path[PATH_MAX], const char *program, const char *directory)
{
	char name[PATH_MAX], candidate[PATH_MAX];
	struct stat first = {}, file;
	bool found = false;

	if (strchr(program, '/'))
		return resolve(path, program, directory) && is_executable(path, &file);
	for (const char *entry = getenv("PATH"), *end; entry; entry = *end ? end + 1 : nullptr) {
		int len = (int)((end = strchrnul(entry, ':')) - entry);

		if (snprintf(name, sizeof(name), "%.*s%s%s", len, entry, len ? "/" : "", program) >= PATH_MAX ||
		    !resolve(candidate, name, directory) || !is_executable(candidate, &file))
			continue;
		if (found && (file.st_dev != first.st_dev || file.st_ino != first.st_ino))
			return false;
		memcpy(path, candidate, strlen(candidate) + 1);
		first = file;
		found = true;
	}
	return found;
}

/* Returns the length of the string, which is 0 after a failure. */
static size_t read_start(const char *path, char *text, size_t room)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t len;

	if (fd < 0)
		return 0;
	len = read(fd, text, room - 1);
	close(fd);
	if (len <= 0)
		return 0;
	text[len] = '\0';
	return (size_t)len;
}

char *script_locate(const char *name, const char *directory)
{
	char path[PATH_MAX];
	struct stat file;

	if (!resolve(path, name, directory))
		return nullptr;
	/* If PATH has two such programs, `find` fails and leaves the first in `path`. */
	if (stat(path, &file) || !S_ISREG(file.st_mode))
		(void)find(path, name, directory);
	return stat(path, &file) || !S_ISREG(file.st_mode) ? nullptr : realpath(path, nullptr);
}

bool script_read(const char *path, char *text, size_t room)
{
	size_t len = read_start(path, text, room);

	return len && strlen(text) == len;
}

/* Reads the first line without its LF.  Returns false unless the line is complete and starts with #!. */
static bool read_shebang(char line[LINE_BYTES], const char *path)
{
	if (!read_start(path, line, LINE_BYTES))
		return false;
	line[strcspn(line, "\n")] = '\0';
	return !strncmp(line, "#!", 2) && strlen(line) < LINE_BYTES - 1;
}

/* --- The #! line --- */

/* Some interpreters ignore a CR after an option, as in `perl -w` and `env -S`.  Shells and Python reject it. */
static bool is_broken_by_cr(const char *interpreter, const char *argument)
{
	if (strchr(interpreter, '\r'))
		return true;
	if (!strchr(argument, '\r'))
		return false;
	return *argument != '-' || pattern_matches("sh$|/python", interpreter);
}

static const char *check(const char *program, const char *directory)
{
	char path[PATH_MAX], line[LINE_BYTES], *interpreter, *argument;

	if (!find(path, program, directory) || !read_shebang(line, path))
		return nullptr;
	interpreter = line + 2 + strspn(line + 2, BLANKS);
	argument = interpreter + strcspn(interpreter, BLANKS);
	if (*argument)
		*argument++ = '\0';
	argument += strspn(argument, BLANKS);
	if (is_broken_by_cr(interpreter, argument)) {
		snprintf(fault, sizeof(fault), "script '%.200s' has CR LF line endings: convert it with dos2unix",
			 program);
		return fault;
	}
	if (!*interpreter || !resolve(path, interpreter, directory) || !access(path, X_OK))
		return nullptr;
	snprintf(fault, sizeof(fault), "script '%.200s' needs the interpreter '%.100s' of its #! line: %s", program,
		 interpreter, strerror(errno));
	return fault;
}

const char *script_fault(const char *program, const char *directory)
{
	int error = errno;
	const char *found = check(program, directory);

	errno = error;
	return found;
}

const char *script_strerror(const char *program, const char *directory, int error)
{
	char path[PATH_MAX];
	int before = errno;
	const char *found = error == ENOENT || error == EACCES ? check(program, directory) : nullptr;

	if (!found && error == ENOENT && find(path, program, directory))
		found = "the file exists, but its interpreter or dynamic loader is missing";
	errno = before;
	return found ? found : strerror(error);
}

/* --- Shell commands --- */

static bool is_simple(const char *command)
{
	char quote = 0;

	for (const char *p = command; *p; p++) {
		bool redirects = *p == '&' && p > command && strchr("<>", p[-1]);

		if (*p == '\\' && quote != '\'' && p[1])
			p++;
		else if (quote && *p == quote)
			quote = 0;
		else if (!quote && strchr("'\"", *p))
			quote = *p;
		else if (!quote && !redirects && strchr(";&|\n", *p))
			return false;
	}
	return true;
}

/* Copies the next word without its quotes, and returns the rest of the command. */
static const char *next_word(char word[PATH_MAX], const char *command)
{
	const char *p = command + strspn(command, BLANKS);
	size_t len = 0;
	char quote = 0;

	for (; *p && len < PATH_MAX - 1 && (quote || !strchr(BLANKS "<>;&|\n", *p)); p++) {
		if (*p == quote)
			quote = 0;
		else if (!quote && strchr("'\"", *p))
			quote = *p;
		else if (!quote && *p == '\\' && p[1])
			word[len++] = *++p;
		else
			word[len++] = *p;
	}
	word[len] = '\0';
	return p;
}

/* As next_word, for the command's program.  An assignment to PATH is returned instead, because it changes which program runs. */
static const char *next_program(char word[PATH_MAX], const char *command)
{
	do
		command = next_word(word, command);
	while (pattern_matches("^(exec$|env$|[A-Za-z0-9_]+=)", word) && strncmp(word, "PATH=", 5) != 0);
	return command;
}

const char *script_fault_of_command(const char *command, const char *directory)
{
	char word[PATH_MAX];

	if (!is_simple(command))
		return nullptr;
	next_program(word, command);
	return script_fault(word, directory);
}

const char *script_fault_of_argv(char *const *argv, const char *directory)
{
	if (pattern_matches("(^|/)(ba|da)?sh$", argv[0]) && argv[1] && !strcmp(argv[1], "-c") && argv[2])
		return script_fault_of_command(argv[2], directory);
	return script_fault(argv[0], directory);
}

/* Returns the options after which the program's next word is not an input, or nullptr if its operands are unknown. */
static const char *options_without_input(const char *program)
{
	static const char *const readers[][2] = {
		{ SHELL_PATTERN, "^-[a-z]*[so]$" }, { "(^|/)(python[0-9.]*|perl|ruby|node)$", "^-([a-z]*[cem])?$" },
		{ "(^|/)(cat|sort|uniq|wc|head|gzip)$", "^-([a-z]*o|-o.*)?$" },
	};

	for (size_t i = 0; i < sizeof(readers) / sizeof(*readers); i++)
		if (pattern_matches(readers[i][0], program))
			return readers[i][1];
	return nullptr;
}

const char *script_first_input(const char *command) /* NOLINT(misc-no-recursion) */
{
	static thread_local char word[PATH_MAX], other[PATH_MAX];
	const char *no_input;
	bool is_shell;

	command = next_program(word, command);
	is_shell = pattern_matches(SHELL_PATTERN, word);
	no_input = options_without_input(word);
	if (!no_input && strchr(word, '/'))
		return word;
	if (!no_input)
		return find(other, word, nullptr) ? other : nullptr;
	/* A number is the value of an option. */
	for (command = next_word(word, command); pattern_matches(is_shell ? "^-" : "^-|^[0-9,]+$", word); command = next_word(word, command)) {
		if (pattern_matches(no_input, word))
			return nullptr;
		if (is_shell && pattern_matches("^-[a-z]*c$", word)) {
			next_word(word, command);
			return script_first_input(memcpy(other, word, sizeof(other)));
		}
	}
	return word;
}
