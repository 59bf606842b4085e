/* markup: see markup.h */
#include "lib/hashring/markup.h"

#include <stdbool.h>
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

size_t markup_blank_fences(char *text, size_t len)
{
	char *end = text + len, *outside = text;
	size_t line = 1, first = 0, fences = 0, margin = 0;

	while (margin < len && text[margin] == ' ')     /* the whole file may be indented */
		margin++;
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

/* Returns the start of the line's comment, or NULL.  The slashes of a URL or a path follow a word. */
static char *find_comment(char *line, const char *end)
{
	bool quoted = false;

	for (char *at = line; at + 1 < end && (quoted || *at != '#'); at++) {
		if (*at == '\\')
			at++;
		else if (*at == '"')
			quoted = !quoted;
		else if (!quoted && *at == '/' && (at[1] == '/' || at[1] == '*') && (at == line || strchr(" \t,;{}[]\"", at[-1])))
			return at;
	}
	return NULL;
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
