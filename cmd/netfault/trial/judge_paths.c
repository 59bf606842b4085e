/*
 * judge_paths: lets the judge name the caller's programs by relative paths, although it runs in the run's directory.
 *
 * Only programs and scripts are looked up in the caller's directory.  Any other file there may be the stale output of
 * an earlier run, which would pass a run that has written none.  The arguments of grep, echo and similar commands stay
 * as they are, because `! grep -q server.py log` must search for that very text.
 */
#include "cmd/netfault/trial/judge.h"
#include "lib/base/pattern.h"
#include "cmd/netfault/sandbox/scratch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SEPARATORS " \t\n'\"`;|&()<>=:,"

static bool has_interpreter_line(const char *file)
{
	FILE *f = fopen(file, "re");
	const bool has = f && getc(f) == '#' && getc(f) == '!';

	if (f)
		fclose(f);
	return has;
}

/* True if the run's directory lacks the path, and the caller's directory has a program or a script there. */
static bool is_callers(const char *path, const char *directory)
{
	struct stat st;

	if (*path == '/' || stat(path, &st) || !S_ISREG(st.st_mode) ||
	    !access(scratch_text("%s/%s", directory, path), F_OK))
		return false;
	if (pattern_matches("[.](sh|bash|py|pl|rb|js|mjs|lua|awk|jq|jar)$", path))
		return true;
	/* The shell looks for a name without a slash in PATH. */
	return strchr(path, '/') && (!access(path, X_OK) || has_interpreter_line(path));
}

/* True if the word at this position is the file of an output redirection. */
static bool is_written(const char *command, const char *at)
{
	while (at > command && strchr(" \t'\"", at[-1]))
		at--;
	return at > command && at[-1] == '>';
}

/* Returns the length of the caller's path that starts here, or 0.  A path in quotes may contain separators. */
static size_t path_length(const char *command, const char *at, const char *directory)
{
	const bool quoted = at > command && strchr("'\"", at[-1]);
	size_t len = strcspn(at, SEPARATORS);

	if (is_written(command, at))
		return 0;
	if (is_callers(scratch_text("%.*s", (int)len, at), directory))
		return len;
	len = quoted ? (size_t)(strchrnul(at, at[-1]) - at) : 0;
	return is_callers(scratch_text("%.*s", (int)len, at), directory) ? len : 0;
}

/* The position in a shell command, as far as it decides whether a word is text or a path. */
struct scan {
	char quote;                     /* the open quote, or 0 */
	bool in_text;                   /* among the arguments of a command that takes patterns or text */
	char text_quote;                /* the quote that was open at the name of that command */
};

/* Moves over a word of `len` bytes, which may be empty, and over the separator after it. */
static void scan_word(struct scan *s, const char *word, size_t len)
{
	const char separator = word[len];
	const bool substitutes = s->quote != '\'' && (separator == '`' || (separator == '(' && len && word[len - 1] == '$'));

	if (!s->in_text && pattern_matches("(^|/)([efz]?grep|rg|sed|echo|printf)$", scratch_text("%.*s", (int)len, word))) {
		s->in_text = true;
		s->text_quote = s->quote;
	}
	if (substitutes || (s->quote == s->text_quote && (separator == s->quote || strchr(";|&\n`)", separator))))
		s->in_text = false;
	if (separator == s->quote)
		s->quote = 0;
	else if (!s->quote && (separator == '"' || separator == '\''))
		s->quote = separator;
}

/* Returns a path to the caller's directory that needs no quotes. */
static const char *link_to_caller(void)
{
	const char *link = scratch_path("caller"), *home = getenv("FAULTLINE_HOME");

	(void)!symlink(home ? home : "/", link);
	return pattern_matches("[^-A-Za-z0-9_./]", link) ? "../caller" : link;
}

const char *judge_paths(const char *command, const char *directory)
{
	struct buf out = {};
	struct scan scan = {};
	const char *result;

	for (const char *at = command; *at;) {
		size_t len = scan.in_text ? 0 : path_length(command, at, directory);

		if (len)
			buf_printf(&out, "%s/", link_to_caller());
		else
			len = strcspn(at, SEPARATORS);
		scan_word(&scan, at, len);
		len += at[len] != '\0';
		buf_add(&out, at, len);
		at += len;
	}
	result = scratch_text("%.*s", (int)out.len, out.len ? out.at : "");
	buf_release(&out);
	return result;
}
