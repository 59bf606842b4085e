/* memory_limit: see memory_limit.h */
#include "lib/base/os/memory_limit.h"
#include "lib/base/err.h"

#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <unistd.h>

/* Version 1 shows a number near 2^63 if there is no limit. */
#define UNLIMITED_BYTES (UINT64_C(1) << 62)

/* --- The cgroup --- */

struct hierarchy {
	const char *controller;         /* in /proc/self/cgroup; "" for version 2 */
	const char *file_system;
	const char *files[2];           /* with limits.  Above memory.high, the kernel nearly stops a process that cannot swap. */
};

static const struct hierarchy hierarchies[] = {
	{ "memory", "cgroup", { "memory.limit_in_bytes" } },
	{ "", "cgroup2", { "memory.max", "memory.high" } },
};

static FILE *open_in(const char *directory, const char *name)
{
	char path[PATH_MAX];

	return snprintf(path, sizeof(path), "%s/%s", directory, name) < (int)sizeof(path) ? fopen(path, "re") : NULL;
}

static uint64_t read_limit(const char *directory, const char *name)
{
	FILE *file = name ? open_in(directory, name) : NULL;
	uint64_t bytes = UINT64_MAX;
	char text[32];

	if (!file)
		return bytes;
	if (fgets(text, sizeof(text), file) && isdigit((unsigned char)*text))
		bytes = strtoull(text, NULL, 10);
	fclose(file);
	return bytes < UNLIMITED_BYTES ? bytes : UINT64_MAX;
}

/* Splits the list at its commas. */
static bool list_has(char *list, const char *word)
{
	for (const char *item; (item = strsep(&list, ","));)
		if (!strcmp(item, word))
			return true;
	return false;
}

/* Returns the path of this process' cgroup in the hierarchy, or NULL.  The caller frees it. */
static char *find_cgroup(const char *root, const struct hierarchy *h)
{
	FILE *file = open_in(root, "proc/self/cgroup");
	char *line = NULL, *path = NULL;
	size_t room = 0;

	while (file && !path && getline(&line, &room, file) > 0) {
		char *rest = line, *controllers;

		line[strcspn(line, "\n")] = '\0';
		strsep(&rest, ":");
		controllers = strsep(&rest, ":");
		if (rest && list_has(controllers, h->controller))
			path = must_strdup(rest);
	}
	free(line);
	if (file)
		fclose(file);
	return path;
}

/* mountinfo writes a space or a backslash in a path as three octal digits. */
static void unescape(char *text)
{
	for (const char *from = text; (*text = *from); text++, from++) {
		if (*from != '\\' || strspn(from + 1, "01234567") < 3)
			continue;
		*text = (char)((from[1] - '0') << 6 | (from[2] - '0') << 3 | (from[3] - '0'));
		from += 3;
	}
}

struct mount {
	char *top;                      /* the cgroup that is mounted */
	char *point;
};

/* False unless the line of mountinfo mounts this hierarchy.  The result points into the line. */
static bool parse_mount(char *line, const struct hierarchy *h, struct mount *mount)
{
	char *tail = strstr(line, " - "), *options;

	if (!tail)
		return false;
	*tail = '\0';
	tail += strlen(" - ");
	if (strcmp(strsep(&tail, " "), h->file_system) != 0)
		return false;
	strsep(&tail, " ");
	options = strsep(&tail, "\n");
	for (int i = 0; i < 4; i++)
		mount->top = strsep(&line, " ");
	mount->point = strsep(&line, " ");
	if (!mount->point || (*h->controller && !list_has(options, h->controller)))
		return false;
	unescape(mount->top);
	unescape(mount->point);
	return true;
}

static uint64_t limit_in_mount(const char *root, const struct hierarchy *h, struct mount mount, const char *cgroup)
{
	size_t top_len = strcmp(mount.top, "/") != 0 ? strlen(mount.top) : 0, point_len = strlen(root) + strlen(mount.point);
	uint64_t least = UINT64_MAX;
	char directory[PATH_MAX], *end;

	if (strncmp(cgroup, mount.top, top_len) != 0 || (cgroup[top_len] && cgroup[top_len] != '/') ||
	    snprintf(directory, sizeof(directory), "%s%s%s", root, mount.point, cgroup + top_len) >= (int)sizeof(directory))
		return least;
	for (end = directory + strlen(directory); end; end = strrchr(directory + point_len, '/')) {
		*end = '\0';
		for (size_t i = 0; i < sizeof(h->files) / sizeof(*h->files); i++) {
			uint64_t bytes = read_limit(directory, h->files[i]);

			least = MIN(least, bytes);
		}
	}
	return least;
}

static uint64_t limit_in_hierarchy(const char *root, const struct hierarchy *h)
{
	char *cgroup = find_cgroup(root, h), *line = NULL;
	FILE *file = cgroup ? open_in(root, "proc/self/mountinfo") : NULL;
	uint64_t least = UINT64_MAX;
	struct mount mount;
	size_t room = 0;

	while (file && getline(&line, &room, file) > 0) {
		uint64_t bytes = parse_mount(line, h, &mount) ? limit_in_mount(root, h, mount, cgroup) : UINT64_MAX;

		least = MIN(least, bytes);
	}
	free(line);
	free(cgroup);
	if (file)
		fclose(file);
	return least;
}

uint64_t memory_limit_of_cgroup(const char *root)
{
	uint64_t first = limit_in_hierarchy(root, &hierarchies[0]), second = limit_in_hierarchy(root, &hierarchies[1]);

	return MIN(first, second);
}

/* --- All limits --- */

static unsigned memory_share_percent(void)
{
	const char *text = getenv(MEMORY_SHARE_VARIABLE);
	unsigned long percent;
	char *end;

	if (!text || !*text)
		return 100;
	percent = strtoul(text, &end, 10);
	if (*end || !isdigit((unsigned char)*text) || percent < 1 || percent > 100)
		die_usage(MEMORY_SHARE_VARIABLE " '%s': must be a whole percentage from 1 to 100", text);
	return (unsigned)percent;
}

static uint64_t share_of(uint64_t bytes)
{
	uint64_t percent = memory_share_percent();

	return bytes == UINT64_MAX ? bytes : bytes * percent / 100;
}

static uint64_t part_bytes(void)
{
	const char *text = getenv(MEMORY_PART_VARIABLE);
	uint64_t bytes;
	char *end;

	if (!text || !*text)
		return UINT64_MAX;
	bytes = strtoull(text, &end, 10);
	if (*end || !isdigit((unsigned char)*text) || !bytes)
		die_usage(MEMORY_PART_VARIABLE " '%s': must be a positive number of bytes", text);
	return bytes;
}

static uint64_t machine_bytes(void)
{
	long pages = sysconf(_SC_PHYS_PAGES);

	return pages > 0 ? (uint64_t)pages * (uint64_t)sysconf(_SC_PAGESIZE) : UINT64_MAX;
}

static uint64_t mapped_bytes(void)
{
	uint64_t pages = read_limit("/proc/self", "statm");

	return pages == UINT64_MAX ? 0 : pages * (uint64_t)sysconf(_SC_PAGESIZE);
}

static uint64_t resource_limit(int resource)
{
	struct rlimit limit;

	if (getrlimit(resource, &limit) || limit.rlim_cur == RLIM_INFINITY)
		return UINT64_MAX;
	return limit.rlim_cur - (resource == RLIMIT_AS ? MIN(mapped_bytes(), limit.rlim_cur) : 0);
}

static struct memory_limit lower(struct memory_limit a, struct memory_limit b)
{
	return b.bytes < a.bytes ? b : a;
}

struct memory_limit memory_limit_with_children(void)
{
	bool is_shared = memory_share_percent() < 100;
	struct memory_limit machine = {
		.bytes = share_of(machine_bytes()), .source = is_shared ? "its share of the machine's memory" : "the machine's memory",
	};
	struct memory_limit cgroup = {
		.bytes = share_of(memory_limit_of_cgroup("")), .source = is_shared ? "its share of the cgroup" : "the cgroup",
	};
	struct memory_limit part = { .bytes = part_bytes(), .source = "its part of netfault's limit" };

	return lower(lower(machine, cgroup), part);
}

struct memory_limit memory_limit(void)
{
	struct memory_limit data = { resource_limit(RLIMIT_DATA), "ulimit -d", true };
	struct memory_limit address_space = { resource_limit(RLIMIT_AS), "ulimit -v", true };

	return lower(memory_limit_with_children(), lower(data, address_space));
}
