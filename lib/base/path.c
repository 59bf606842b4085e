/* path: see path.h */
#include "lib/base/path.h"
#include "lib/base/buf.h"
#include "lib/base/err.h"
#include "lib/base/utf8.h"
#include "lib/core/kit/splitmix.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { NAMES_MAX = 10000, LINKS_MAX = 40, HASH_DIGITS = 16 };

char *path_of(const char *directory, const char *name)
{
	struct buf b = {};

	buf_printf(&b, "%s/%s", directory, name);
	buf_putc(&b, '\0');
	return b.at;
}

static uint64_t hash_name(const char *name)
{
	uint64_t hash = 0;

	for (; *name; name++)
		hash = splitmix_mix(hash ^ (unsigned char)*name) + SPLITMIX_GAMMA;
	return hash;
}

char *path_with_suffix(const char *path, const char *suffix)
{
	const char *name = path_name(path);
	const size_t start = (size_t)(name - path), len = strlen(name), added = strlen(suffix);
	const size_t room = start < PATH_MAX && PATH_MAX - start <= NAME_MAX ? PATH_MAX - 1 - start : NAME_MAX;
	struct buf b = {};

	/* A name that is too long by itself stays so, and the caller reports that. */
	if (len + added <= room || len > room || room < HASH_DIGITS + added) {
		buf_puts(&b, path);
	} else {
		buf_add(&b, path, start + utf8_prefix(name, len, room - HASH_DIGITS - added));
		buf_printf(&b, "%0*" PRIx64, HASH_DIGITS, hash_name(name));
	}
	buf_add(&b, suffix, added + 1);
	return b.at;
}

char *path_unused(const char *path, const char *suffix)
{
	char *unused = path_with_suffix(path, suffix), numbered[NAME_MAX];
	struct stat st;

	for (unsigned number = 2; !lstat(unused, &st); number++) {
		free(unused);
		snprintf(numbered, sizeof(numbered), "%s.%u", suffix, number);
		unused = path_with_suffix(path, numbered);
	}
	return unused;
}

/* Returns the path of `name` in the directory that contains `path`. */
static char *path_beside(const char *path, const char *name)
{
	const char *slash = strrchr(path, '/');
	struct buf b = {};

	if (slash && *name != '/')
		buf_add(&b, path, (size_t)(slash + 1 - path));
	buf_add(&b, name, strlen(name) + 1);
	return b.at;
}

/* In a sticky directory that all may write, only the links of this user and of the directory's owner are trusted. */
static bool is_trusted(const char *link, uid_t owner)
{
	const mode_t shared = S_ISVTX | S_IWOTH;
	char *directory = path_beside(link, ".");
	struct stat st;
	bool found = !stat(directory, &st);

	free(directory);
	return found && ((st.st_mode & shared) != shared || owner == geteuid() || owner == st.st_uid);
}

/* Returns the path that one link names, or nullptr with errno set. */
static char *read_link(const char *link, uid_t owner)
{
	char target[PATH_MAX + 1];
	ssize_t len;

	if (!is_trusted(link, owner)) {
		errno = EACCES;
		return nullptr;
	}
	len = readlink(link, target, PATH_MAX);
	if (len < 0)
		return nullptr;
	target[len] = '\0';
	return path_beside(link, target);
}

char *path_follow(const char *path)
{
	char *current = must_strdup(path);
	struct stat st;

	for (int links = 0; current && !lstat(current, &st) && S_ISLNK(st.st_mode); links++) {
		char *next = links < LINKS_MAX ? read_link(current, st.st_uid) : nullptr;
		int error = links < LINKS_MAX ? errno : ELOOP;

		free(current);
		current = next;
		errno = error;
	}
	return current;
}

bool path_write(const char *directory, const char *name, const char *bytes, size_t len)
{
	char *path = path_of(directory, name);
	FILE *f = fopen(path, "we");
	bool written = f && !((fwrite(bytes, 1, len, f) != len) | fclose(f));

	if (!written)
		warn("cannot write '%s': %s", path, strerror(errno));
	free(path);
	return written;
}

char *path_make_new(const char *name)
{
	struct buf b = {};

	for (int n = 1; n < NAMES_MAX; n++) {
		buf_clear(&b, SIZE_MAX);
		buf_printf(&b, n > 1 ? "%s.%d" : "%s", name, n);
		buf_putc(&b, '\0');
		if (!mkdir(b.at, 0777))
			return b.at;
		if (errno != EEXIST)
			break;
	}
	buf_release(&b);
	return nullptr;
}

const char *path_below(const char *path, const char *directory)
{
	const size_t len = strlen(directory);

	if (strncmp(path, directory, len) != 0)
		return nullptr;
	if (!path[len])
		return ".";
	return path[len] == '/' ? path + len + 1 : nullptr;
}

void path_create_parents(const char *path)
{
	char *copy = must_strdup(path);

	for (char *slash = copy; *slash && (slash = strchr(slash + 1, '/')) && slash[strspn(slash, "/")]; *slash = '/') {
		*slash = '\0';
		mkdir(copy, 0777);
	}
	free(copy);
}

int path_open_own(const char *path, int flags)
{
	int fd = open(path, flags | O_CLOEXEC | O_NOFOLLOW);
	struct stat st;

	if (fd < 0 && errno == EACCES && !lstat(path, &st) && !chmod(path, st.st_mode | S_IRUSR | S_IWUSR)) {
		fd = open(path, flags | O_CLOEXEC | O_NOFOLLOW);
		chmod(path, st.st_mode & ~S_IFMT);
	}
	return fd;
}

const char *path_name(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash ? slash + 1 : path;
}

bool path_any_in_command(const char *command, bool (*matches)(const void *ctx, const char *word), const void *ctx)
{
	static const char *const separators[] = { "", "=", "'\"", " \t\n='\"`;&|()<>" };
	bool found = false;

	for (size_t i = 0; i < sizeof(separators) / sizeof(*separators) && !found; i++) {
		char *copy = must_strdup(command), *rest = copy;

		for (char *word; !found && (word = strsep(&rest, separators[i]));)
			found = *word && matches(ctx, word);
		free(copy);
	}
	return found;
}
