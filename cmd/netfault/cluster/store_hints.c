/* store_hints: see store_hints.h */
#include "cmd/netfault/cluster/store_hints.h"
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
	char *other_directory;          /* the operand of a `cd`, or nullptr */
};

/* --- Directories --- */

/* True if the directory, or the node's default directory in it, holds a store. */
static bool has_store(const void *member, const char *directory)
{
	static const char *const defaults[] = { nullptr, "raft", "paxos" };
	const struct member *m = member;
	struct buf path = {};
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

static bool is_log(const char *path)
{
	return pattern_matches("\\.(log|out|err)$", path);
}

/* True if the word may lead to a script in a place where it is not searched. */
static bool hides_path(const char *word)
{
	return !is_log(word) && pattern_matches("^(pushd|cwd|PATH)$|chdir$|^~[[:alnum:]]*/|[*?]/|/[*?]", word);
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
	if (is_log(path) && access(path, X_OK))
		return COMMAND_PLAIN;
	if (!script_read(path, script, sizeof(script)))
		return !strncmp(word, "./", 2) && !access(path, X_OK) ? COMMAND_OPAQUE : COMMAND_PLAIN;
	if (i->depth == 1 || strchr(word, '/') || !strstr(path, "bin/") || mentions_node(script))
		return classify_text(i, script);
	return pattern_matches("^(/usr)?/s?bin/", path) ? COMMAND_PLAIN : COMMAND_OPAQUE;
}

static enum member_command classify_word(struct inspection *i, const char *word, bool uses_variables) /* NOLINT(misc-no-recursion) */
{
	const char *variable = uses_variables ? getenv(word + (*word == '$')) : nullptr;
	enum member_command found;
	char *path;

	if (variable)
		return classify_text(i, variable);
	if (has_store(i->member, word))
		return COMMAND_STORE;
	if (hides_path(word))
		return COMMAND_OPAQUE;
	path = i->other_directory ? script_locate(word, i->other_directory) : nullptr;
	path = path ? path : script_locate(word, i->member->directory);
	found = path ? classify_file(i, word, path) : COMMAND_PLAIN;
	free(path);
	return found;
}

/* Only one change of the directory is followed. */
static enum member_command follow_cd(struct inspection *i, const char *operand)
{
	const char *from = i->member->directory;

	if (i->other_directory)
		return COMMAND_OPAQUE;
	i->other_directory = from && *operand != '/' ? path_of(from, operand) : must_strdup(operand);
	return access(i->other_directory, X_OK) ? COMMAND_OPAQUE : COMMAND_PLAIN;
}

static enum member_command classify_line(struct inspection *i, char *line, bool uses_variables) /* NOLINT(misc-no-recursion) */
{
	enum member_command found = COMMAND_PLAIN;
	const char *previous = "";

	line[strcspn(line, "#")] = '\0';
	for (char *word; found != COMMAND_STORE && (word = strsep(&line, WORD_SEPARATORS));) {
		if (!*word)
			continue;
		found = more_cautious(found, classify_word(i, word, uses_variables));
		if (!strcmp(previous, "cd"))
			found = more_cautious(found, follow_cd(i, word));
		previous = word;
	}
	return found;
}

/* The text is an argument, a script or the value of a variable. */
static enum member_command classify_text(struct inspection *i, const char *text) /* NOLINT(misc-no-recursion) */
{
	const bool uses_variables = pattern_matches("[$`]|environ|getenv|ENV|\\.env", text);
	enum member_command found = uses_variables ? COMMAND_OPAQUE : COMMAND_PLAIN;
	char *copy, *rest;

	if (mentions_node(text))
		return COMMAND_STORE;
	if (++i->texts > TEXTS_MAX)
		return COMMAND_OPAQUE;
	i->depth++;
	rest = copy = must_strdup(text);
	for (char *line; found != COMMAND_STORE && (line = strsep(&rest, "\n"));)
		found = more_cautious(found, classify_line(i, line, uses_variables));
	free(copy);
	i->depth--;
	return found;
}

enum member_command store_hints_classify(const struct member *m)
{
	enum member_command found = store_hints_has_data(m) ? COMMAND_STORE : COMMAND_PLAIN;

	for (char *const *argument = m->argv; *argument; argument++) {
		struct inspection inspection = { .member = m };

		found = more_cautious(found, classify_text(&inspection, *argument));
		free(inspection.other_directory);
	}
	return found;
}
