/* presence: see presence.h. */
#include "lib/format/log/presence.h"

#include <dirent.h>
#include <errno.h>
#include <string.h>

enum { DIGITS_MIN = 8 };

/* The directory may also have files of the user, such as 1.log. */
static bool is_store_file(const char *name)
{
	size_t digits = strspn(name, "0123456789");

	return digits >= DIGITS_MIN && (!strcmp(name + digits, ".log") || !strcmp(name + digits, ".snapshot"));
}

enum store_presence store_presence(const char *path)
{
	DIR *dir = opendir(path);
	struct dirent *entry;
	bool found = false;

	if (!dir)
		return errno == EACCES ? STORE_HIDDEN : STORE_ABSENT;
	while (!found && (entry = readdir(dir)))
		found = is_store_file(entry->d_name);
	closedir(dir);
	return found ? STORE_PRESENT : STORE_ABSENT;
}
