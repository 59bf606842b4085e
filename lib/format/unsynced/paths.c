/* paths: finds the files in a journal's directory, and resolves the program's paths. */
#include "lib/format/unsynced/inside.h"
#include "lib/core/kit/splitmix.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

struct journal_head *journal_map(const char *directory, int flags)
{
	char path[PATH_MAX];
	void *at = MAP_FAILED;
	int fd;

	snprintf(path, sizeof(path), "%s/" JOURNAL_NAME, directory);
	fd = open(path, O_RDWR | O_CLOEXEC | flags, 0600);
	if (fd < 0)
		return NULL;
	if (!ftruncate(fd, JOURNAL_BYTES_MAX))
		at = mmap(NULL, (size_t)JOURNAL_BYTES_MAX, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_NORESERVE, fd, 0);
	close(fd);
	return at == MAP_FAILED ? NULL : at;
}

struct journal_path journal_wrote_path(const char *directory, uint64_t ino, const char *file)
{
	struct journal_path path;

	while (*file)
		ino = splitmix_mix(ino) + (unsigned char)*file++;
	snprintf(path.text, PATH_MAX, "%s/" WROTE_NAME ".%jx", directory, (uintmax_t)ino);
	return path;
}

struct journal_path journal_saved_path(const char *directory, uint64_t saved)
{
	struct journal_path path;

	snprintf(path.text, PATH_MAX, "%s/" SAVED_NAME ".%ju", directory, (uintmax_t)saved);
	return path;
}

bool journal_place(struct place *p, const char *base, const char *path)
{
	char given[PATH_MAX], *last;
	struct stat st;
	size_t n = (size_t)snprintf(given, PATH_MAX, "/%s/%s", base, path);

	if (n >= PATH_MAX)
		return false;
	while (n > 2 && given[n - 1] == '/')
		given[--n] = '\0';
	p->there = !lstat(given, &p->st);
	last = strrchr(given, '/');
	*last++ = '\0';
	if (!realpath(given, p->path) || stat(p->path, &st))
		return false;
	p->dev = st.st_dev;
	p->dir = st.st_ino;
	n = p->path[1] ? strlen(p->path) : 0;
	return (size_t)snprintf(p->path + n, PATH_MAX - n, "/%s", last) < PATH_MAX - n;
}
