/* store_hints: see store_hints.h */
#include "lib/netfault/cluster/store_hints.h"
#include "lib/base/os/script.h"
#include "lib/base/path.h"
#include "lib/base/pattern.h"
#include "lib/format/log/presence.h"

#include <unistd.h>

#define WORD_SEPARATORS " \t='\";&|(){}[],:"
enum { SCRIPT_BYTES = 1 << 14 };        /* the rest of a longer script is ignored */
enum { TEXTS_MAX = 16 };                /* scripts and variables per argument, which may refer to each other */

struct inspection {
	const struct member *member;
	unsigned texts, depth;
};

/* --- Directories --- */

/* True if the directory, or the node's default directory in it, holds a store. */
static bool has_store(const void *member, const char *directory)
{
	static const char *const defaults[] = { NULL, "raft", "paxos" };
	const struct member *m = member;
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
	bool found;

	if (m->run->options->virtual_time.hosts)
		return false;
	found = has_store(m, ".");
	for (char *const *argument = m->argv; *argument && !found; argument++)
		found = path_any_in_command(*argument, has_store, m);
	return found;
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

/* True if the text may run a script from a place where it is not searched. */
static bool hides_paths(const char *text)
{
	return pattern_matches("(^|[^[:alnum:]_])(cd|pushd|chdir|cwd|PATH)([^[:alnum:]_]|$)|~[[:alnum:]]*/|[*?]/|/[*?]", text);
}

static enum member_command classify_text(struct inspection *, const char *text);

/* The classes are ordered from the most cautious one. */
static enum member_command more_cautious(enum member_command a, enum member_command b)
{
	return a < b ? a : b;
}

/*
 * An installed script is inspected only if the command itself names it.  The words of a script could match many by chance.
 * A log may have the messages of an earlier run.
 */
static enum member_command classify_file(struct inspection *i, const char *word, const char *path) /* NOLINT(misc-no-recursion) */
{
	char script[SCRIPT_BYTES];

	if (mentions_node(path_name(path)))
		return COMMAND_STORE;
	if (pattern_matches("\\.(log|out|err)$", path) && access(path, X_OK))
		return COMMAND_PLAIN;
	if (!script_read(path, script, sizeof(script)))
		return !strncmp(word, "./", 2) && !access(path, X_OK) ? COMMAND_OPAQUE : COMMAND_PLAIN;
	if (i->depth > 1 && !strchr(word, '/') && strstr(path, "bin/"))
		return COMMAND_OPAQUE;
	return classify_text(i, script);
}

static enum member_command classify_word(struct inspection *i, const char *word, bool uses_variables) /* NOLINT(misc-no-recursion) */
{
	const char *variable = uses_variables ? getenv(word + (*word == '$')) : NULL;
	enum member_command found;
	char *path;

	if (variable)
		return classify_text(i, variable);
	if (has_store(i->member, word))
		return COMMAND_STORE;
	path = script_locate(word, i->member->directory);
	found = path ? classify_file(i, word, path) : COMMAND_PLAIN;
	free(path);
	return found;
}

/* The text is an argument, a script or the value of a variable. */
static enum member_command classify_text(struct inspection *i, const char *text) /* NOLINT(misc-no-recursion) */
{
	const bool uses_variables = pattern_matches("[$`]|environ|getenv|ENV|\\.env", text);
	enum member_command found = uses_variables || hides_paths(text) ? COMMAND_OPAQUE : COMMAND_PLAIN;
	char *copy, *rest;

	if (mentions_node(text))
		return COMMAND_STORE;
	if (++i->texts > TEXTS_MAX)
		return COMMAND_OPAQUE;
	i->depth++;
	rest = copy = must_strdup(text);
	for (char *line; (line = strsep(&rest, "\n"));) {
		line[strcspn(line, "#")] = '\0';
		for (char *word; found != COMMAND_STORE && (word = strsep(&line, WORD_SEPARATORS));)
			if (*word)
				found = more_cautious(found, classify_word(i, word, uses_variables));
	}
	free(copy);
	i->depth--;
	return found;
}

enum member_command store_hints_classify(const struct member *m)
{
	enum member_command found = store_hints_has_data(m) ? COMMAND_STORE : COMMAND_PLAIN;

	for (char *const *argument = m->argv; *argument; argument++)
		found = more_cautious(found, classify_text(&(struct inspection){ .member = m }, *argument));
	return found;
}
