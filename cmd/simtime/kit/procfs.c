/* procfs: see procfs.h. */
#include "cmd/simtime/kit/procfs.h"

#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

enum { SYS_MOUNTS_MAX = 64 };

struct procfs_path procfs_path(const char *fmt, ...)
{
	struct procfs_path path;
	va_list args;

	va_start(args, fmt);
	vsnprintf(path.text, sizeof(path.text), fmt, args);
	va_end(args);
	return path;
}

void procfs_read(char *text, size_t bytes, const char *path)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t got = 0;

	if (fd >= 0) {
		got = read(fd, text, bytes - 1);
		close(fd);
	}
	text[MAX(got, 0)] = '\0';
}

bool procfs_readlink(char *text, size_t bytes, const char *path)
{
	ssize_t got = readlink(path, text, bytes - 1);

	text[MAX(got, 0)] = '\0';
	return got > 0;
}

uint64_t procfs_number(const char *text, const char *key, int base)
{
	const char *at = strstr(text, key);

	return at ? strtoull(at + strlen(key), nullptr, base) : 0;
}

bool procfs_has_device(uint64_t dev)
{
	static struct stat proc;

	if (!proc.st_ino && stat("/proc/", &proc))
		return false;
	return proc.st_dev == dev;
}

/* Returns how many devices it has stored. */
static size_t list_sys_devices(uint64_t devices[SYS_MOUNTS_MAX])
{
	FILE *mounts = fopen("/proc/self/mountinfo", "re");
	char path[sizeof("/sys/")];
	unsigned major, minor;
	size_t count = 0;

	if (!mounts)
		return 0;
	while (count < SYS_MOUNTS_MAX && fscanf(mounts, "%*u %*u %u:%u %*s %5s%*[^\n]", &major, &minor, path) == 3)
		if (!strcmp(path, "/sys") || !strcmp(path, "/sys/"))
			devices[count++] = makedev(major, minor);
	fclose(mounts);
	return count;
}

bool procfs_is_sys_device(uint64_t dev)
{
	static uint64_t devices[SYS_MOUNTS_MAX];
	static size_t count;
	static bool is_listed;

	if (!is_listed)
		count = list_sys_devices(devices);
	is_listed = true;
	for (size_t i = 0; i < count; i++)
		if (devices[i] == dev)
			return true;
	return false;
}

bool mapping_after(int tid, uint64_t at, struct mapping *m)
{
	FILE *maps = fopen(PROCFS_PATH("/proc/%d/maps", tid), "re");
	char line[sizeof(m->name) + 128];

	*m = (struct mapping){};
	if (!maps)
		return false;
	while (m->to <= at && fgets(line, sizeof(line), maps))
		sscanf(line, "%lx-%lx %4s %lx %x:%x %lu %4095[^\n]", &m->from, &m->to, m->permissions, &m->offset, &m->major,
		       &m->minor, &m->inode, m->name);
	fclose(maps);
	return m->to > at;
}
