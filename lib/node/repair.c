/* repair: see repair.h */
#include "lib/node/repair.h"
#include "lib/base/buf.h"
#include "lib/base/err.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static char directory[PATH_MAX];

void repair_set_directory(const char *dir)
{
	size_t len = dir ? strlen(dir) : 0;

	while (len > 1 && dir[len - 1] == '/')
		len--;
	snprintf(directory, sizeof(directory), "%s%.*s", len && *dir == '-' ? "./" : "", (int)len, dir ? dir : "");
}

void repair_die(const char *damage)
{
	static struct buf command;
	char aside[PATH_MAX + 32];

	if (!*directory)
		die(EXIT_DATA, "%s", damage);
	/* mv would move the directory into one that an earlier repair left. */
	snprintf(aside, sizeof(aside), "%s.damaged", directory);
	for (int i = 2; !access(aside, F_OK); i++)
		snprintf(aside, sizeof(aside), "%s.damaged.%d", directory, i);
	buf_put_shell_word(&command, directory);
	buf_put_shell_word(&command, aside);
	die(EXIT_DATA, "%s; to repair the node from its peers, run `mv%.*s` and start it again (with --join if its "
	    "cluster began as one node)", damage, (int)command.len, command.at);
}
