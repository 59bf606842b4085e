/* inline: see inline.h */
#include "cmd/kv-redis/protocol/inline.h"
#include "cmd/kv-redis/protocol/resp.h"

#include <ctype.h>
#include <stdlib.h>

static bool is_space(char c)
{
	return isspace((unsigned char)c);
}

static void skip(struct wire_text *line, size_t len)
{
	line->p += len;
	line->len -= len;
}

static char next(struct wire_text *line)
{
	skip(line, 1);
	return line->p[-1];
}

bool inline_has_word(struct wire_text *line)
{
	while (line->len && is_space(*line->p))
		skip(line, 1);
	return line->len;
}

/* Reads the escape after a backslash in double quotes. */
static char read_escape(struct wire_text *line)
{
	static const char letters[] = "nrtba", controls[] = "\n\r\t\b\a";
	char c = next(line);
	const char *letter = memchr(letters, c, strlen(letters));

	if (c == 'x' && line->len >= 2 && isxdigit((unsigned char)line->p[0]) && isxdigit((unsigned char)line->p[1])) {
		const char digits[] = { line->p[0], line->p[1], '\0' };

		skip(line, 2);
		return (char)strtol(digits, nullptr, 16);
	}
	if (letter)
		return controls[letter - letters];
	return c;
}

/* Reads up to the closing quote, which must end the word. */
static bool read_quoted(struct wire_text *line, char quote, struct buf *out)
{
	while (line->len) {
		char c = next(line);

		if (c == quote)
			return !line->len || is_space(*line->p);
		if (c == '\\' && line->len && (quote == '"' || *line->p == quote))
			c = read_escape(line);
		buf_putc(out, c);
	}
	return false;
}

bool inline_read_word(struct wire_text *line, struct buf *out)
{
	while (line->len) {
		char c = next(line);

		if (c == '"' || c == '\'')
			return read_quoted(line, c, out);
		if (c == ' ' || c == '\t' || c == '\r' || c == '\n')
			break;
		buf_putc(out, c);
	}
	return true;
}

/* Removes the first word from the line and returns it.  Quotes have no meaning here. */
static struct wire_text split_word(struct wire_text *line)
{
	struct wire_text word = { line->p, 0 };

	for (; line->len && !is_space(*line->p); skip(line, 1))
		word.len++;
	return word;
}

bool inline_is_http(struct wire_text line, bool is_first)
{
	static const char host[] = "host:", version[] = "http/";
	struct wire_text word = {};
	size_t count = 0;

	for (; inline_has_word(&line); count++) {
		word = split_word(&line);
		if (count)
			continue;
		if (resp_is_word(word, "post") ||
		    (word.len >= strlen(host) && resp_is_word((struct wire_text){ word.p, strlen(host) }, host)))
			return true;
	}
	return is_first && count >= 3 && word.len > strlen(version) &&
	       resp_is_word((struct wire_text){ word.p, strlen(version) }, version) &&
	       isdigit((unsigned char)word.p[strlen(version)]);
}
