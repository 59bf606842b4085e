/* program_path: is there such a program? */
#include "cmd/lincheck/model/program.h"
#include "lib/base/buf.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static const char word[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+./";

/* Searches PATH for an executable file, and writes its path to `file`. */
static bool search_path(const char *name, struct buf *file)
{
	for (const char *path = getenv("PATH"); path;) {
		size_t len = strcspn(path, ":");
		struct stat st;

		file->len = 0;
		buf_printf(file, "%.*s%s%s", (int)len, path, len ? "/" : "", name);
		buf_putc(file, '\0');
		if (!access(file->at, X_OK) && !stat(file->at, &st) && !S_ISDIR(st.st_mode))
			return true;
		path = path[len] ? path + len + 1 : nullptr;
	}
	return false;
}

bool program_is_there(const char *command)
{
	struct buf file = {};
	bool found;

	if (!command[strspn(command, " \t\n")])
		return false;
	if (command[strspn(command, word)] || !getenv("PATH"))
		return true;            /* only the shell can tell */
	if (strchr(command, '/'))
		return !access(command, X_OK);
	found = search_path(command, &file);
	buf_release(&file);
	return found;
}

/* ImageMagick installs a command named `stream`.  It is a small executable that names this library near its start. */
static bool is_imagemagick(const char *path)
{
	static const char library[] = "libMagick";
	FILE *file = fopen(path, "re");
	char start[1 << 15];
	size_t len;

	if (!file)
		return false;
	len = fread(start, 1, sizeof(start), file);
	fclose(file);
	return memmem(start, len, library, strlen(library));
}

bool program_overrides(const char *name)
{
	struct buf file = {};
	bool overrides = search_path(name, &file) && !is_imagemagick(file.at);

	buf_release(&file);
	return overrides;
}
