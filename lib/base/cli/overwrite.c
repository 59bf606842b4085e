/* overwrite: see overwrite.h */
#include "lib/base/cli/overwrite.h"
#include "lib/base/buf.h"
#include "lib/base/err.h"
#include "lib/base/path.h"

#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The command line in its original order.  It ends with nullptr. */
static char **typed;

void overwrite_init(int argc, char *const *argv)
{
	free(typed);
	typed = must_calloc((size_t)argc + 2, sizeof(*typed));
	memcpy(typed, argv, (size_t)argc * sizeof(*argv));
}

/* --- Identity --- */

static bool is_same(const struct stat *a, const struct stat *b)
{
	return a->st_dev == b->st_dev && a->st_ino == b->st_ino;
}

/* For two missing files: true if creating one would create the other. */
static bool is_same_place(const char *one, const char *other)
{
	char *a = path_follow(one), *b = path_follow(other);
	struct stat a_parent, b_parent;
	const bool same = a && b && !strcmp(path_name(a), path_name(b)) && !stat(dirname(a), &a_parent) &&
			  !stat(dirname(b), &b_parent) && is_same(&a_parent, &b_parent);

	free(a);
	free(b);
	return same;
}

static bool is_same_file(const char *output, const char *input)
{
	const bool is_stdin = !strcmp(input, "-");
	struct stat out, in;

	if (stat(output, &out))
		return !is_stdin && (!strcmp(output, input) || is_same_place(output, input));
	if (!S_ISREG(out.st_mode) || (is_stdin ? fstat(STDIN_FILENO, &in) : stat(input, &in)) || !is_same(&out, &in))
		return false;
	return !is_stdin || lseek(STDIN_FILENO, 0, SEEK_CUR) < in.st_size;
}

static bool has_other_contents(const char *path, const char *output_start)
{
	char start[32];
	struct stat st;
	ssize_t len;
	int fd;

	if (stat(path, &st) || !S_ISREG(st.st_mode) || (fd = open(path, O_RDONLY | O_CLOEXEC)) < 0)
		return false;
	len = read(fd, start, strnlen(output_start, sizeof(start)));
	close(fd);
	return len > 0 && memcmp(start, output_start, (size_t)len) != 0;
}

/* --- The message --- */

/* Resolves a name such as /dev/stdin or `.`, to which no suffix can be added.  The caller frees the result. */
static char *plain_path(const char *path)
{
	char real[PATH_MAX], here[PATH_MAX];
	const char *relative;

	if (!realpath(path, real))
		return must_strdup(path);
	relative = getcwd(here, sizeof(here)) ? path_below(real, here) : nullptr;
	return must_strdup(relative && strcmp(relative, ".") != 0 ? relative : real);
}

/* The argument is the end of a word, which may start with its option. */
static void put_word(struct buf *command, const char *word, const char *argument, const char *replacement)
{
	const size_t len = strlen(word), tail = strlen(argument);
	struct buf changed = {};

	if (len >= tail && word + len - tail == argument)
		buf_printf(&changed, "%.*s%s%c", (int)(len - tail), word, replacement, '\0');
	buf_put_shell_word(command, changed.len ? changed.at : word);
	buf_release(&changed);
}

[[noreturn]] static void refuse(const char *argument, const char *output, const char *input, const char *alternative)
{
	const char *unused = path_unused(plain_path(argument), ".new");
	struct buf command = {}, as = {};
	struct stat in;

	if (!strcmp(input, "-"))
		buf_puts(&as, " as standard input");
	else if (strcmp(input, output) != 0)
		buf_printf(&as, " as '%s'", input);
	buf_putc(&as, '\0');
	for (char **word = typed + 1; *word; word++)
		put_word(&command, *word, argument, unused);
	if (!fstat(STDIN_FILENO, &in) && S_ISREG(in.st_mode)) {
		buf_puts(&command, " <");
		buf_put_shell_word(&command, plain_path("/dev/stdin"));
	}
	die(EXIT_USAGE, "cannot overwrite '%s': this command has yet to read it%s; %srun: %s%.*s", output, as.at,
	    alternative, err_tool_name(), (int)command.len, command.at);
}

/* --- The checks --- */

void overwrite_refuse(const char *argument, const char *output, const char *input)
{
	if (argument && input && is_same_file(output, input))
		refuse(argument, output, input, "");
}

/* The word may also name a program in PATH. */
static bool names_file(const void *output, const char *word)
{
	if (!strcmp(word, path_name(output)) && !access(output, X_OK))
		return true;
	return strcmp(word, "-") != 0 && is_same_file(output, word);
}

void overwrite_refuse_named(const char *argument, const char *output, const char *output_start, const char *command)
{
	if (argument && command && has_other_contents(output, output_start) && path_any_in_command(command, names_file, output))
		refuse(argument, output, output, "remove the file if it is not an input; otherwise ");
}
