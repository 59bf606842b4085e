/* inputs: the files that a command uses, by their identity, so that any path or link to one of them counts. */
#ifndef KEEP_INPUTS_H
#define KEEP_INPUTS_H

#include "cmd/netfault/kit/settings.h"

#include <sys/stat.h>

enum input_use {
	INPUT_NAMED,                    /* as stdin, or in an option, an argument or a shell command */
	INPUT_REPLAYED,
	INPUT_WRITTEN,                  /* as stdout, stderr or the file of --trace */
};

struct input_file {
	dev_t device;
	ino_t inode;
	enum input_use use;
};

struct inputs {
	struct input_file *file;
	size_t count, room;
};

void inputs_init(struct inputs *, const struct net_options *);
/* True if the command uses ROOT/PATH in that way. */
bool inputs_have(const struct inputs *, const char *root, const char *path, enum input_use);
void inputs_release(struct inputs *);

#endif
