/* signature: see signature.h */
#include "lib/netfault/kit/signature.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

static bool starts_with(const char *text, const char *prefix)
{
	return !strncmp(text, prefix, strlen(prefix));
}

/* lincheck names the anomaly first, and kvload its reason.  Details of the run follow. */
static const char *end_of_cause(const char *message)
{
	static const char lincheck[] = "lincheck: ";

	if (starts_with(message, lincheck))
		return strchrnul(message + strlen(lincheck), ':');
	return strchrnul(message, starts_with(message, "kvload: ") ? ';' : '\0');
}

/* True if the word is the line of a source file, as in raft.c:120. */
static bool is_line_number(const char *message, const char *word)
{
	const char *suffix;

	if (word == message || word[-1] != ':')
		return false;
	for (suffix = word - 1; suffix > message && islower((unsigned char)suffix[-1]);)
		suffix--;
	return suffix > message && suffix < word - 1 && suffix[-1] == '.' && !starts_with(suffix, "log:");
}

static bool is_error_code(const char *message, const char *word)
{
	static const char *const labels[] = { "errno ", "errno=", "error ", "code ", "code=" };

	for (size_t i = 0; i < sizeof(labels) / sizeof(*labels); i++) {
		const size_t len = strlen(labels[i]);

		if ((size_t)(word - message) >= len && !strncmp(word - len, labels[i], len))
			return true;
	}
	return false;
}

static bool varies(const char *word, size_t len)
{
	const bool is_hex = strspn(word, "abcdef") == len && (len == 2 || len > 5);

	return strcspn(word, "0123456789") < len || (len == 1 && islower((unsigned char)*word)) || is_hex || starts_with(word, "tmp");
}

void signature_append(char *to, size_t room, const char *message)
{
	const char *end = end_of_cause(message);

	for (const char *word = message; word < end;) {
		const size_t used = strlen(to);
		size_t len = 0;

		while (isalnum((unsigned char)word[len]) || word[len] & 0x80)
			len++;
		/* A count also decides on the plural. */
		if (len && (!varies(word, len) || is_line_number(message, word) || is_error_code(message, word)))
			snprintf(to + used, room - used, " %.*s", (int)len - (word[len - 1] == 's'), word);
		word += len ? len : 1;
	}
}
