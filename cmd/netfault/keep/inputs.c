/* inputs: see inputs.h */
#include "cmd/netfault/keep/inputs.h"
#include "cmd/netfault/keep/listing.h"
#include "lib/base/err.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void add(struct inputs *in, const struct stat *st, enum input_use use)
{
	if (S_ISDIR(st->st_mode))
		return;
	MUST_RESERVE(in->file, in->room, in->count + 1);
	in->file[in->count++] = (struct input_file){ .device = st->st_dev, .inode = st->st_ino, .use = use };
}

static void add_path(struct inputs *in, const char *path, enum input_use use)
{
	struct stat st;

	if (path && !stat(path, &st))
		add(in, &st, use);
}

/* A word may be a shell command.  In it, a name without a slash refers to the run's directory. */
static void add_word(struct inputs *in, const char *word)
{
	static const char *const homes[] = { "$FAULTLINE_HOME/", "${FAULTLINE_HOME}/" };
	const char *equals = strchr(word, '=');
	char *copy = must_strdup(word), *to = copy;

	add_path(in, word, INPUT_NAMED);
	if (equals)
		add_path(in, equals + 1, INPUT_NAMED);
	for (const char *from = word; *from; from++)
		if (*from != '"' && *from != '\'')
			*to++ = *from;
	*to = '\0';
	for (char *rest = copy, *path; (path = strsep(&rest, " \t\n`;|&()<>=,"));) {
		if (!strchr(path, '/'))
			continue;
		add_path(in, path, INPUT_NAMED);
		for (size_t i = 0; i < sizeof(homes) / sizeof(*homes); i++)
			if (!strncmp(path, homes[i], strlen(homes[i])))
				add_path(in, path + strlen(homes[i]), INPUT_NAMED);
	}
	free(copy);
}

void inputs_init(struct inputs *in, const struct net_options *o)
{
	struct stat st;

	*in = (struct inputs){ .count = 0 };
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		if (!fstat(fd, &st))
			add(in, &st, fd == STDIN_FILENO ? INPUT_NAMED : INPUT_WRITTEN);
	add_path(in, o->faults.trace, INPUT_WRITTEN);
	add_path(in, o->faults.replay, INPUT_REPLAYED);
	add_path(in, o->faults.replay, INPUT_NAMED);
	for (const char *const *word = o->faults.given; word && *word; word++)
		add_word(in, *word);
	for (char *const *word = o->topology.argv; word && *word; word++)
		add_word(in, *word);
}

bool inputs_have(const struct inputs *in, const char *root, const char *path, enum input_use use)
{
	struct stat st;

	if (!listing_stat(root, path, &st))
		return false;
	for (size_t i = 0; i < in->count; i++)
		if (in->file[i].device == st.st_dev && in->file[i].inode == st.st_ino && in->file[i].use == use)
			return true;
	return false;
}

void inputs_release(struct inputs *in)
{
	free(in->file);
	*in = (struct inputs){ .count = 0 };
}
