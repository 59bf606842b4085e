/* proc_machine: see proc_machine.h */
#include "cmd/simtime/files/proc_machine.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

/* In KiB.  The free memory and the five uses after it add up to the total. */
enum {
	TOTAL = MEMORY_BYTES / 1024,
	FREE = TOTAL / 2,
	ANONYMOUS = ANONYMOUS_BYTES / 1024,
	CACHED = 64 << 10,
	PAGE_TABLES = 32 << 10,
	STACKS = 16 << 10,
	SLAB = TOTAL - FREE - ANONYMOUS - CACHED - PAGE_TABLES - STACKS,
	SMALL_MAPPED = 64 << 10,        /* the part of the kernel's direct map that has small pages */
};

/* The names in meminfo and in vmstat, which counts pages.  All other fields are 0. */
static const struct { const char *meminfo, *vmstat[2]; uint64_t kib; } amounts[] = {
	{ "MemTotal", { 0 }, TOTAL },
	{ "MemFree", { "nr_free_pages" }, FREE },
	{ "MemAvailable", { 0 }, FREE },
	{ "Cached", { "nr_file_pages" }, CACHED },
	{ "Active", { 0 }, ANONYMOUS },
	{ "Inactive", { 0 }, CACHED },
	{ "Active(anon)", { "nr_active_anon", "nr_zone_active_anon" }, ANONYMOUS },
	{ "Inactive(file)", { "nr_inactive_file", "nr_zone_inactive_file" }, CACHED },
	{ "AnonPages", { "nr_anon_pages" }, ANONYMOUS },
	{ "Mapped", { "nr_mapped" }, CACHED / 2 },
	{ "Slab", { 0 }, SLAB },
	{ "SUnreclaim", { "nr_slab_unreclaimable" }, SLAB },
	{ "KernelStack", { "nr_kernel_stack" }, STACKS },
	{ "PageTables", { "nr_page_table_pages" }, PAGE_TABLES },
	{ "CommitLimit", { 0 }, TOTAL / 2 },
	{ "Committed_AS", { 0 }, ANONYMOUS },
	{ "VmallocTotal", { 0 }, (UINT64_C(1) << 35) - 1 },
	{ "VmallocUsed", { "nr_vmalloc" }, STACKS },
	{ "Percpu", { 0 }, 1024 },
	{ "Hugepagesize", { 0 }, 2048 },
	{ "DirectMap4k", { 0 }, SMALL_MAPPED },
	{ "DirectMap2M", { 0 }, TOTAL - SMALL_MAPPED },
	{ nullptr, { "nr_dirty_threshold" }, FREE / 5 },
	{ nullptr, { "nr_dirty_background_threshold" }, FREE / 10 },
};

static bool is_field(const char *line, const char *name)
{
	return name && strcspn(line, ": ") == strlen(name) && !strncmp(line, name, strlen(name));
}

static uint64_t amount_kib(const char *line)
{
	for (size_t i = 0; i < sizeof(amounts) / sizeof(*amounts); i++)
		if (is_field(line, amounts[i].meminfo) || is_field(line, amounts[i].vmstat[0]) ||
		    is_field(line, amounts[i].vmstat[1]))
			return amounts[i].kib;
	return 0;
}

void proc_machine_meminfo(struct buf *out, char *real)
{
	for (char *line = strtok(real, "\n"); line; line = strtok(nullptr, "\n")) {
		const int key = (int)strcspn(line, ":") + 1;

		buf_printf(out, "%-15.*s %*" PRIu64 "%s\n", key, line, 23 - MAX(key, 15), amount_kib(line),
			   strstr(line, " kB") ? " kB" : "");
	}
}

void proc_machine_vmstat(struct buf *out, char *real)
{
	for (char *line = strtok(real, "\n"); line; line = strtok(nullptr, "\n")) {
		const uint64_t unit_kib = is_field(line, "nr_kernel_stack") ? 1 : (uint64_t)sysconf(_SC_PAGESIZE) / 1024;

		buf_printf(out, "%.*s %" PRIu64 "\n", (int)strcspn(line, " "), line, amount_kib(line) / unit_kib);
	}
}

/* Shows only the first processor, with a constant speed. */
void proc_machine_cpuinfo(struct buf *out, char *real)
{
	char *end = strstr(real, "\n\n");

	if (end)
		*end = '\0';
	for (char *line = strtok(real, "\n"); line; line = strtok(nullptr, "\n")) {
		const int key = (int)strcspn(line, ":");

		if (!strncmp(line, "cpu MHz", 7))
			buf_printf(out, "%.*s: 1111.111\n", key, line);
		else if (!strncmp(line, "siblings", 8) || !strncmp(line, "cpu cores", 9))
			buf_printf(out, "%.*s: 1\n", key, line);
		else
			buf_printf(out, "%s\n", line);
	}
	buf_putc(out, '\n');
}

/* Returns the end of the next word if it is a number, or else nullptr. */
static char *skip_number(char *at)
{
	size_t digits;

	at += strspn(at, " ");
	digits = strspn(at, "0123456789");
	return digits && (!at[digits] || at[digits] == ' ') ? at + digits : nullptr;
}

/* Shows one column of counters, as the kernel has one for each processor that is online. */
void proc_machine_interrupts(struct buf *out, char *real)
{
	char *line = strtok(real, "\n");

	if (line)
		buf_printf(out, "%*sCPU0       \n", (int)strspn(line, " "), "");
	while (line && (line = strtok(nullptr, "\n"))) {
		char *rest = line + strcspn(line, ":");

		rest += *rest == ':';
		buf_printf(out, "%.*s %10d", (int)(rest - line), line, 0);
		for (char *next; (next = skip_number(rest)); )
			rest = next;
		buf_printf(out, "%s\n", rest);
	}
}

/* Keeps each device's numbers and name. */
void proc_machine_diskstats(struct buf *out, char *real)
{
	for (char *line = strtok(real, "\n"); line; line = strtok(nullptr, "\n")) {
		char *at = line;

		for (int word = 0; word < 3; word++) {
			at += strspn(at, " ");
			at += strcspn(at, " ");
		}
		buf_add(out, line, (size_t)(at - line));
		while ((at = skip_number(at)))
			buf_puts(out, " 0");
		buf_putc(out, '\n');
	}
}

/* The machine has no swap space, so only the heading remains. */
void proc_machine_swaps(struct buf *out, char *real)
{
	buf_printf(out, "%.*s\n", (int)strcspn(real, "\n"), real);
}
