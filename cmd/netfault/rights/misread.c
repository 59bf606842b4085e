/* misread: see misread.h. */
#include "cmd/netfault/rights/misread.h"
#include "lib/base/visible.h"

#include <stdio.h>

struct range { uint32_t first, last; };

/* Controls, spaces other than U+0020 and the tab, and Unicode's default ignorable code points. */
static const struct range invisible[] = {
	{ 0x00, 0x08 }, { 0x0A, 0x1F }, { 0x7F, 0xA0 }, { 0xAD, 0xAD }, { 0x34F, 0x34F }, { 0x61C, 0x61C }, { 0x115F, 0x1160 },
	{ 0x1680, 0x1680 }, { 0x17B4, 0x17B5 }, { 0x180B, 0x180F }, { 0x2000, 0x200F }, { 0x2028, 0x202F }, { 0x205F, 0x206F },
	{ 0x2800, 0x2800 }, { 0x3000, 0x3000 }, { 0x3164, 0x3164 }, { 0xFE00, 0xFE0F }, { 0xFEFF, 0xFEFF }, { 0xFFA0, 0xFFA0 },
	{ 0xE0000, 0xE0FFF },
};

static const struct range quotes[] = {
	{ '"', '"' }, { '\'', '\'' }, { '`', '`' }, { 0xAB, 0xAB }, { 0xB4, 0xB4 }, { 0xBB, 0xBB }, { 0x2018, 0x201F },
	{ 0x2032, 0x2033 }, { 0x2039, 0x203A }, { 0x300C, 0x300F }, { 0xFF02, 0xFF02 },
};

static const struct range separators[] = { { ',', ',' }, { ';', ';' }, { '|', '|' }, { 0x3001, 0x3001 }, { 0xFF0C, 0xFF0C } };

/* Returns the first character of the text that is in one of the ranges, or VISIBLE_NONE. */
static uint32_t find(struct wire_text text, const struct range *ranges, size_t count)
{
	for (const char *at = text.p, *end = text.p + text.len; at < end;) {
		uint32_t character = visible_next(&at, end);

		for (size_t i = 0; i < count; i++)
			if (character >= ranges[i].first && character <= ranges[i].last)
				return character;
	}
	return VISIBLE_NONE;
}

#define FIND(text, ranges) find(text, ranges, sizeof(ranges) / sizeof(*(ranges)))

static bool contains(struct wire_text text, const char *part)
{
	return memmem(text.p, text.len, part, strlen(part));
}

const char *misread_invisible(struct wire_text text)
{
	static char message[128];
	uint32_t character = FIND(text, invisible);
	const char *kind = "";

	if (character == VISIBLE_NONE)
		return nullptr;
	if (character == 0xA0 || character == 0x202F)
		kind = " (a no-break space)";
	else if (character == 0x200B)
		kind = " (a zero-width space)";
	else if (character == 0xFEFF)
		kind = " (a byte order mark)";
	snprintf(message, sizeof(message), "the rule contains the invisible character U+%04X%s: type the line again",
		 (unsigned)character, kind);
	return message;
}

bool misread_is_list(struct wire_text word)
{
	return FIND(word, separators) != VISIBLE_NONE;
}

/* Quotes make a comma or a * deliberate, except where a list or a pattern would have it. */
static const char *misread_quoted(struct wire_text inside)
{
	if (wire_text_is(inside, "*"))
		return "a quoted \"*\" matches only keys that start with an asterisk: write * without quotes for all keys";
	if (inside.p[inside.len - 1] == '*' || contains(inside, "/*") || contains(inside, ":*"))
		return "a prefix is not a pattern, so its * matches only an asterisk: remove the *";
	if (contains(inside, "/,") || contains(inside, ":,") || contains(inside, "/;"))
		return "a prefix is not a list, so a key must contain the comma or semicolon too: write one line per prefix";
	if (wire_text_starts(inside, wire_text_of("database ")))
		return "a quoted \"database N\" is a prefix of keys: write it without quotes for a Redis database";
	return nullptr;
}

const char *misread_prefix(struct wire_text word)
{
	const char *hidden = misread_invisible(word);

	if (hidden)
		return hidden;
	if (*word.p == '"')
		return misread_quoted((struct wire_text){ word.p + 1, word.len - 2 });
	if (misread_is_list(word))
		return "a prefix is not a list, so a key must contain the comma or other separator too: "
		       "write one line per prefix, or put this prefix in double quotes";
	if (FIND(word, quotes) != VISIBLE_NONE)
		return "a quotation mark is part of the prefix: remove it, or put the whole prefix in plain double quotes";
	if (memchr(word.p, '#', word.len))
		return "the # is part of the prefix: put a space before a comment, or put this prefix in double quotes";
	return nullptr;
}
