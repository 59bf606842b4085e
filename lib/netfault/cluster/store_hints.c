/* store_hints: see store_hints.h */
#include "lib/netfault/cluster/store_hints.h"
#include "lib/base/os/script.h"
#include "lib/base/pattern.h"
#include "lib/format/log/presence.h"

enum { SCRIPT_BYTES = 1 << 14 };        /* the rest of a longer script is ignored */

/* --- Words --- */

typedef bool word_test(const struct member *, const char *word);

/* An argument may be a path, --NAME=PATH or a shell command. */
static bool argument_has_word(const struct member *m, const char *argument, word_test *test)
{
	static const char *const separators[] = { "", "=", "'\"", " \t\n='\";&|()" };
	bool found = false;

	for (size_t i = 0; i < sizeof(separators) / sizeof(*separators) && !found; i++) {
		char *copy = must_strdup(argument), *rest = copy;

		for (char *word; !found && (word = strsep(&rest, separators[i]));)
			found = *word && test(m, word);
		free(copy);
	}
	return found;
}

static bool command_has_word(const struct member *m, word_test *test)
{
	for (char *const *argument = m->argv; *argument; argument++)
		if (argument_has_word(m, *argument, test))
			return true;
	return false;
}

/* --- Directories --- */

/* True if the directory, or the node's default directory in it, holds a store. */
static bool has_store(const struct member *m, const char *directory)
{
	static const char *const defaults[] = { NULL, "raft", "paxos" };
	struct buf path = { 0 };
	bool found = false;

	for (size_t i = 0; i < sizeof(defaults) / sizeof(*defaults) && !found; i++) {
		path.len = 0;
		if (m->directory && *directory != '/')
			buf_printf(&path, "%s/", m->directory);
		buf_puts(&path, directory);
		if (defaults[i])
			buf_printf(&path, "/%s.%s", m->end->name, defaults[i]);
		buf_putc(&path, '\0');
		found = store_presence(path.at) == STORE_PRESENT;
	}
	buf_release(&path);
	return found;
}

bool store_hints_has_data(const struct member *m)
{
	if (m->run->options->virtual_time.hosts)
		return false;
	return has_store(m, ".") || command_has_word(m, has_store);
}

/* --- Programs --- */

/*
 * A version may follow the name.  A comment, a directory or a file such as raft-node.log does not count.
 * The other programs connect to a host or a container, whose node cannot be inspected.
 */
static bool mentions_node(const char *text)
{
	return pattern_matches("(^|\n)([^#\n]*(raft|paxos)-node[-.0-9]*|([^#\n]*[^-._[:alnum:]#])?(ssh|socat|docker|podman|kubectl))"
			       "([^-./_[:alnum:]]|$)", text);
}

static bool runs_node(const struct member *m, const char *word)
{
	char script[SCRIPT_BYTES];

	return mentions_node(word) || (script_read(word, m->directory, script, sizeof(script)) && mentions_node(script));
}

/* True for an expansion, a script, or a program that is named by a relative path. */
static bool hides_program(const struct member *m, const char *word)
{
	char script[SCRIPT_BYTES];

	return strpbrk(word, "$`") || !strncmp(word, "./", 2) || script_read(word, m->directory, script, sizeof(script));
}

enum member_command store_hints_classify(const struct member *m)
{
	if (command_has_word(m, runs_node) || store_hints_has_data(m))
		return COMMAND_STORE;
	return command_has_word(m, hides_program) ? COMMAND_OPAQUE : COMMAND_PLAIN;
}
