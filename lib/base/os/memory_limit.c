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

enum {
	TEXT_BYTES = 8192, CACHE_FIELDS = 3,
	/* The kernel's memory for the processes, and for a socket with the smallest buffer. */
	PROCESS_KERNEL_BYTES = 16 << 20, SOCKET_KERNEL_BYTES = 8 << 10,
};

/* --- The cgroup --- */

struct hierarchy {
	const char *controller;         /* in /proc/self/cgroup; "" for version 2 */
	const char *file_system;
	const char *files[2];           /* with limits.  Above memory.high, the kernel nearly stops a process that cannot swap. */
	const char *usage_file;
	const char *cache_fields[CACHE_FIELDS];         /* in memory.stat */
	const char *kernel_file;        /* with the kernel's memory, if no field has the caches among it */
};

/* The cgroup with the lowest limit so far. */
struct cgroup {
	uint64_t limit;
	const struct hierarchy *hierarchy;
	char directory[PATH_MAX];
};

static const struct hierarchy hierarchies[] = {
	{ "memory", "cgroup", { "memory.limit_in_bytes" }, "memory.usage_in_bytes", { "total_active_file", "total_inactive_file" },
	  "memory.kmem.usage_in_bytes" },
	{ "", "cgroup2", { "memory.max", "memory.high" }, "memory.current", { "active_file", "inactive_file", "slab_reclaimable" }, nullptr },
};

static FILE *open_in(const char *directory, const char *name)
{
	char path[PATH_MAX];

	return snprintf(path, sizeof(path), "%s/%s", directory, name) < (int)sizeof(path) ? fopen(path, "re") : nullptr;
}

static uint64_t read_limit(const char *directory, const char *name)
{
	FILE *file = name ? open_in(directory, name) : nullptr;
	uint64_t bytes = UINT64_MAX;
	char text[32];

	if (!file)
		return bytes;
	if (fgets(text, sizeof(text), file) && isdigit((unsigned char)*text))
		bytes = strtoull(text, nullptr, 10);
	fclose(file);
	return bytes < UNLIMITED_BYTES ? bytes : UINT64_MAX;
}

/* Returns a field of memory.stat, or `absent`. */
static uint64_t stat_field(const char *text, const char *name, uint64_t absent)
{
	size_t len = strlen(name);

	for (const char *at = text; (at = strstr(at, name)); at += len)
		if ((at == text || at[-1] == '\n') && at[len] == ' ')
			return strtoull(at + len, nullptr, 10);
	return absent;
}

/* The text is empty after a failure. */
static void read_text(FILE *file, char text[static TEXT_BYTES])
{
	ssize_t len = file ? pread(fileno(file), text, TEXT_BYTES - 1, 0) : 0;

	text[MAX(len, 0)] = '\0';
}

/* Version 1 also reports the limits of the ancestors that a container cannot see. */
static uint64_t read_inherited_limit(const char *directory)
{
	FILE *file = open_in(directory, "memory.stat");
	char text[TEXT_BYTES];
	uint64_t bytes;

	read_text(file, text);
	if (file)
		fclose(file);
	bytes = stat_field(text, "hierarchical_memory_limit", UINT64_MAX);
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

/* Returns the path of this process' cgroup in the hierarchy, or nullptr.  The caller frees it. */
static char *find_cgroup(const char *root, const struct hierarchy *h)
{
	FILE *file = open_in(root, "proc/self/cgroup");
	char *line = nullptr, *path = nullptr;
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

/* Of two equal limits, that of the ancestor wins, because its usage includes more processes. */
static void search_directory(const struct hierarchy *h, const char *directory, struct cgroup *lowest)
{
	uint64_t limit = read_inherited_limit(directory);

	for (size_t i = 0; i < sizeof(h->files) / sizeof(*h->files); i++) {
		uint64_t bytes = read_limit(directory, h->files[i]);

		limit = MIN(limit, bytes);
	}
	if (limit > lowest->limit)
		return;
	lowest->limit = limit;
	lowest->hierarchy = h;
	snprintf(lowest->directory, sizeof(lowest->directory), "%s", directory);
}

static void search_mount(const char *root, const struct hierarchy *h, struct mount mount, const char *cgroup, struct cgroup *lowest)
{
	size_t top_len = strcmp(mount.top, "/") != 0 ? strlen(mount.top) : 0, point_len = strlen(root) + strlen(mount.point);
	char directory[PATH_MAX], *end;

	if (strncmp(cgroup, mount.top, top_len) != 0 || (cgroup[top_len] && cgroup[top_len] != '/') ||
	    snprintf(directory, sizeof(directory), "%s%s%s", root, mount.point, cgroup + top_len) >= (int)sizeof(directory))
		return;
	for (end = directory + strlen(directory); end; end = strrchr(directory + point_len, '/')) {
		*end = '\0';
		search_directory(h, directory, lowest);
	}
}

static void search_hierarchy(const char *root, const struct hierarchy *h, struct cgroup *lowest)
{
	char *cgroup = find_cgroup(root, h), *line = nullptr;
	FILE *file = cgroup ? open_in(root, "proc/self/mountinfo") : nullptr;
	struct mount mount;
	size_t room = 0;

	while (file && getline(&line, &room, file) > 0)
		if (parse_mount(line, h, &mount))
			search_mount(root, h, mount, cgroup, lowest);
	free(line);
	free(cgroup);
	if (file)
		fclose(file);
}

static void find_lowest_limit(const char *root, struct cgroup *lowest)
{
	*lowest = (struct cgroup){ .limit = UINT64_MAX };
	for (size_t i = 0; i < sizeof(hierarchies) / sizeof(*hierarchies); i++)
		search_hierarchy(root, &hierarchies[i], lowest);
}

uint64_t memory_limit_of_cgroup(const char *root)
{
	struct cgroup lowest;

	find_lowest_limit(root, &lowest);
	return lowest.limit;
}

/* --- The cgroup's usage --- */

bool memory_gauge_open(struct memory_gauge *gauge, const char *root)
{
	struct cgroup lowest;

	find_lowest_limit(root, &lowest);
	if (lowest.limit == UINT64_MAX)
		return false;
	*gauge = (struct memory_gauge){
		.limit = lowest.limit, .cache_fields = lowest.hierarchy->cache_fields,
		.usage = open_in(lowest.directory, lowest.hierarchy->usage_file), .stat = open_in(lowest.directory, "memory.stat"),
	};
	if (lowest.hierarchy->kernel_file) {
		gauge->kernel = open_in(lowest.directory, lowest.hierarchy->kernel_file);
		gauge->sockets = open_in(root, "proc/self/net/sockstat");
	}
	if (gauge->usage && gauge->stat)
		return true;
	memory_gauge_close(gauge);
	return false;
}

void memory_gauge_close(struct memory_gauge *gauge)
{
	FILE *const files[] = { gauge->usage, gauge->stat, gauge->kernel, gauge->sockets };

	for (size_t i = 0; i < sizeof(files) / sizeof(FILE *); i++)
		if (files[i])
			fclose(files[i]);
	*gauge = (struct memory_gauge){};
}

static uint64_t read_number(FILE *file)
{
	char text[TEXT_BYTES];

	read_text(file, text);
	return strtoull(text, nullptr, 10);
}

static uint64_t unexplained_kernel_bytes(const struct memory_gauge *gauge)
{
	uint64_t bytes = read_number(gauge->kernel), explained = PROCESS_KERNEL_BYTES;
	char text[TEXT_BYTES];

	if (bytes > explained) {
		read_text(gauge->sockets, text);
		explained += SOCKET_KERNEL_BYTES * stat_field(text, "sockets: used", 0);
	}
	return bytes - MIN(explained, bytes);
}

struct memory_usage memory_gauge_read(const struct memory_gauge *gauge)
{
	uint64_t usage = read_number(gauge->usage), unexplained = unexplained_kernel_bytes(gauge), cache = unexplained;
	char text[TEXT_BYTES];

	read_text(gauge->stat, text);
	for (size_t i = 0; i < CACHE_FIELDS && gauge->cache_fields[i]; i++)
		cache += stat_field(text, gauge->cache_fields[i], 0);
	return (struct memory_usage){ .bytes = usage - MIN(cache, usage), .unexplained_bytes = unexplained };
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
