/* signature: see signature.h */
#include "cmd/netfault/kit/signature.h"
#include "cmd/netfault/kit/settings.h"

#include <ctype.h>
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

/* True if the word is an error code, or the line of a source file as in raft.c:120.  A port or an offset can look similar. */
static bool is_fixed_number(const char *message, const char *word)
{
	static const char *const labels[] = {
		"errno ", "errno=", "error ", "code ", "code=",
		".c:", ".h:", ".cc:", ".hh:", ".cpp:", ".hpp:", ".cxx:", ".go:", ".rs:", ".zig:", ".java:", ".kt:", ".scala:", ".clj:",
		".py:", ".rb:", ".js:", ".mjs:", ".cjs:", ".ts:", ".erl:", ".ex:", ".exs:", ".hs:", ".ml:", ".lua:", ".php:", ".swift:",
	};

	for (size_t i = 0; i < sizeof(labels) / sizeof(*labels); i++) {
		const size_t len = strlen(labels[i]);

		if ((size_t)(word - message) >= len && !strncmp(word - len, labels[i], len))
			return true;
	}
	return false;
}

/* The random part of a scratch directory's name can consist of letters only. */
static size_t scratch_name_length(const char *text)
{
	static const char name[] = "netfault.XXXXXX";

	return starts_with(text, "netfault.") ? strnlen(text, strlen(name)) : 0;
}

static bool is_in_word(char c)
{
	return isalnum((unsigned char)c) || c & 0x80;
}

/* Returns the length of the longest process name that starts the text as a whole word, or 0. */
static size_t name_length(const char *text, const struct net_options *o)
{
	size_t longest = 0;

	for (size_t i = 0; o && i < o->topology.nodes + o->topology.clients; i++) {
		const char *name = net_process(o, i)->name;

		if (starts_with(text, name) && !is_in_word(text[strlen(name)]))
			longest = later(longest, strlen(name));
	}
	return longest;
}

static bool varies(const char *word, size_t len)
{
	const bool is_hex = strspn(word, "abcdef") == len && (len == 2 || len > 5);

	return strcspn(word, "0123456789") < len || (len == 1 && islower((unsigned char)*word)) || is_hex || starts_with(word, "tmp");
}

void signature_append(char *to, size_t room, const char *message, const struct net_options *o)
{
	const char *end = end_of_cause(message);

	for (const char *word = message; word < end;) {
		const size_t used = strlen(to);
		size_t len = later(name_length(word, o), scratch_name_length(word));

		if (len) {
			word += len;
			continue;
		}
		while (is_in_word(word[len]))
			len++;
		/* A count also decides on the plural. */
		if (len && (!varies(word, len) || is_fixed_number(message, word)))
			snprintf(to + used, room - used, " %.*s", (int)len - (word[len - 1] == 's'), word);
		word += len ? len : 1;
	}
}
