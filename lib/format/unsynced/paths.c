/* paths: finds the files in a journal's directory, and resolves the program's paths. */
#include "lib/format/unsynced/inside.h"
#include "lib/base/clock.h"
#include "lib/core/kit/splitmix.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

/* The other three quarters of the address space are for the models, which list each sector of the records. */
enum { ADDRESSES_PER_JOURNAL_BYTE = 4 };

static uint64_t resource_limit(int resource)
{
	struct rlimit limit;

	return getrlimit(resource, &limit) ? RLIM_INFINITY : limit.rlim_cur;
}

size_t journal_capacity(void)
{
	static size_t bytes;

	if (!bytes)
		bytes = earlier(earlier(resource_limit(RLIMIT_AS) / ADDRESSES_PER_JOURNAL_BYTE, resource_limit(RLIMIT_FSIZE)), JOURNAL_BYTES_MAX);
	return bytes;
}

struct journal_head *journal_map(const char *directory, int flags)
{
	char path[PATH_MAX];
	void *at = MAP_FAILED;
	int fd;

	snprintf(path, sizeof(path), "%s/" JOURNAL_NAME, directory);
	fd = open(path, O_RDWR | O_CLOEXEC | flags, 0600);
	if (fd < 0)
		return nullptr;
	if (!ftruncate(fd, (off_t)journal_capacity()))
		at = mmap(nullptr, journal_capacity(), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_NORESERVE, fd, 0);
	close(fd);
	return at == MAP_FAILED ? nullptr : at;
}

void journal_unmap(struct journal_head *head)
{
	munmap(head, journal_capacity());
}

int journal_open_file(const char *path, const struct stat *st, int flags)
{
	int fd = open(path, flags | O_CLOEXEC);

	if (fd < 0 && errno == EACCES && !chmod(path, st->st_mode | S_IRUSR | S_IWUSR)) {
		fd = open(path, flags | O_CLOEXEC);
		chmod(path, st->st_mode);
	}
	return fd;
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
