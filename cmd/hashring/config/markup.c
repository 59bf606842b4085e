/* markup: see markup.h */
#include "cmd/hashring/config/markup.h"

#include <ctype.h>
#include <string.h>

static void blank(char *at, const char *end)
{
	for (; at < end; at++)
		if (*at != '\n')
			*at = ' ';
}

static char *line_end(char *at, char *end)
{
	char *newline = memchr(at, '\n', (size_t)(end - at));

	return newline ? newline : end;
}

/* An indented fence may be the text of a YAML value. */
static bool is_fence(const char *at, const char *end)
{
	return end - at >= 3 && (!memcmp(at, "```", 3) || !memcmp(at, "~~~", 3));
}

/* Returns the indentation of the first fence if it names a language or starts the text, and else 0. */
static size_t find_margin(char *text, char *end)
{
	bool starts = true;

	for (char *at = text, *stop; at < end; at = stop + 1) {
		char *word = at;

		stop = line_end(at, end);
		while (word < stop && (*word == ' ' || *word == '\r'))
			word++;
		if (is_fence(word, stop))
			return starts || (stop - word > 3 && isalpha((unsigned char)word[3])) ? (size_t)(word - at) : 0;
		starts &= word == stop;
	}
	return 0;
}

size_t markup_blank_fences(char *text, size_t len)
{
	char *end = text + len, *outside = text;
	const size_t margin = find_margin(text, end);
	size_t line = 1, first = 0, fences = 0;

	for (char *at = text, *stop; at < end; at = stop + 1, line++) {
		stop = line_end(at, end);
		if ((size_t)(stop - at) < margin || !is_fence(at + margin, stop))
			continue;
		blank(fences++ % 2 ? at : outside, stop);
		outside = stop;
		first = first ? first : line;
	}
	if (fences && fences % 2 == 0)
		blank(outside, end);
	return first;
}

/* The slashes of a URL or a path follow a word, and no space follows them. */
static bool starts_comment(const char *line, const char *at, const char *end)
{
	if (*at != '/' || (at[1] != '/' && at[1] != '*'))
		return false;
	return at == line || strchr(" \t,;{}[]\"", at[-1]) || (isdigit((unsigned char)at[-1]) && at + 2 < end && at[2] == ' ');
}

/* Returns the start of the line's comment, or nullptr. */
static char *find_comment(char *line, const char *end)
{
	bool quoted = false;

	for (char *at = line; at + 1 < end && (quoted || *at != '#'); at++) {
		if (*at == '\\')
			at++;
		else if (*at == '"')
			quoted = !quoted;
		else if (!quoted && starts_comment(line, at, end))
			return at;
	}
	return nullptr;
}

size_t markup_blank_comments(char *text, size_t len)
{
	char *end = text + len;
	size_t line = 1, first = 0;

	for (char *at = text, *stop; at < end; at = stop + 1, line++) {
		char *comment, *close;

		stop = line_end(at, end);
		comment = find_comment(at, stop);
		if (!comment)
			continue;
		first = first ? first : line;
		if (comment[1] == '/') {
			blank(comment, stop);
			if (comment > at && comment[-1] == ' ')
				*comment = '#';         /* keeps the indentation of a YAML text block */
			continue;
		}
		close = memmem(comment + 2, (size_t)(end - comment - 2), "*/", 2);
		blank(comment, close ? close + 2 : end);
	}
	return first;
}
