/* program_path: is there such a program? */
#include "lib/lincheck/model/program.h"
#include "lib/base/buf.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static const char word[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+./";

static bool is_in(const char *folder, size_t len, const char *name)
{
	struct buf path = { 0 };
	struct stat st;
	bool there;

	buf_add(&path, folder, len);
	buf_printf(&path, "%s%s", len ? "/" : "", name);
	buf_putc(&path, '\0');
	there = !access(path.at, X_OK) && !stat(path.at, &st) && !S_ISDIR(st.st_mode);
	buf_release(&path);
	return there;
}

bool program_is_there(const char *command)
{
	const char *path = getenv("PATH");

	if (!command[strspn(command, " \t\n")])
		return false;
	if (command[strspn(command, word)] || !path)
		return true;            /* only the shell can tell */
	if (strchr(command, '/'))
		return !access(command, X_OK);
	for (;;) {
		size_t len = strcspn(path, ":");

		if (is_in(path, len, command))
			return true;
		if (!path[len])
			return false;
		path += len + 1;
	}
}
