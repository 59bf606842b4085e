/*
 * proc_files: emulates the files in /proc whose contents differ from run to run.
 *
 * The run appears to be alone on a machine with one processor and 16 GiB, half of them free, as in sysinfo.
 * A text is generated again for each read, and the kernel keeps the file offset.
 */
#include "cmd/simtime/files/opened.h"
#include "cmd/simtime/files/proc_machine.h"
#include "cmd/simtime/files/special.h"
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/kit/procfs.h"
#include "cmd/simtime/kit/rng.h"
#include "cmd/simtime/process/process.h"
#include "cmd/simtime/time/time.h"
#include "lib/base/buf.h"
#include "lib/base/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#define PROC "/proc/"

struct text { struct thread *t; int pid; char *real; struct buf out; };

static void write_uptime(struct text *x)
{
	double s;

	count_clock_read(x->t);
	s = (double)(BOOT_NS + sched.now_ns) / 1e9;
	buf_printf(&x->out, "%.2f %.2f\n", s, s);
}

static void write_loadavg(struct text *x)
{
	int last = 0;

	for (const struct thread *t = tasks.threads; t; t = t->next)
		last = MAX(last, t->id);
	buf_printf(&x->out, "0.00 0.00 0.00 1/%d %d\n", tasks_count_threads(), last);
}

/* Each thread that was created counts as one fork and one context switch. */
static void write_machine(struct text *x)
{
	uint64_t idle = (BOOT_NS + sched.now_ns) / (SECOND_NS / 100);

	for (int i = 0; i < 2; i++)
		buf_printf(&x->out, "cpu%s 0 0 0 %" PRIu64 " 0 0 0 0 0 0\n", i ? "0" : " ", idle);
	buf_printf(&x->out, "intr 0\nctxt %" PRIu64 "\nbtime %" PRIu64 "\nprocesses %" PRIu64 "\nprocs_running 1\n"
		   "procs_blocked 0\nsoftirq 0 0 0 0 0 0 0 0 0 0 0\n", tasks.threads_created,
		   (later(clock_base(CLOCK_REALTIME), BOOT_NS) - BOOT_NS) / SECOND_NS, tasks.threads_created);
}

static void write_online(struct text *x)
{
	buf_puts(&x->out, "0\n");
}

static void write_uuid(struct buf *out, uint64_t a, uint64_t b)
{
	buf_printf(out, "%08" PRIx64 "-%04" PRIx64 "-4%03" PRIx64 "-%04" PRIx64 "-%012" PRIx64 "\n", a >> 32, a >> 16 & 0xffff,
		   a & 0xfff, (b >> 48 & 0x3fff) | 0x8000, b & UINT64_C(0xffffffffffff));
}

static void write_random(struct text *x)
{
	uint64_t a = rng_u64();

	write_uuid(&x->out, a, rng_u64());
}

static void write_boot(struct text *x)
{
	static uint64_t a, b;

	if (!a) {
		a = rng_u64();
		b = rng_u64();
	}
	write_uuid(&x->out, a, b);
}

/* The reading process is running, and all others sleep.  The kernel would show them as traced. */
static const char *state(const struct text *x, const char *real)
{
	if (!strchr("tRSD", *real))
		return real;
	return x->pid == x->t->process->pid ? "R (running)" : "S (sleeping)";
}

/* Allocated data stands in for resident memory, which depends on what other processes have read. */
static uint64_t data_pages(const struct text *x)
{
	unsigned long long pages = 0;
	char text[128];

	procfs_read(text, sizeof(text), PROCFS_PATH(PROC "%d/statm", x->pid));
	sscanf(text, "%*u %*u %*u %*u %*u %llu", &pages);
	return MIN(pages, ANONYMOUS_BYTES / (uint64_t)sysconf(_SC_PAGESIZE));
}

/* proc(5) counts the fields from 1. */
static void write_stat(struct text *x)
{
	enum { STATE = 3, PARENT, GROUP, SESSION, TERMINAL_GROUP = 8, FAULTS = 10, PRIORITY = 18, NICE, START = 22, MEMORY = 24,
	       STACK = 29, SIGNALS = 31, CHANNEL = 35, PROCESSOR = 39, POLICY = 41, DELAY, DATA = 45 };
	const struct priority priority = priority_of(atoi(x->real));
	char *name = strchr(x->real, ' '), *rest = strrchr(x->real, ')');
	int field = STATE;

	if (!rest)
		return;
	buf_printf(&x->out, "%d%.*s", id_of(atoi(x->real)), (int)(rest + 1 - name), name);
	for (char *at = strtok(rest + 1, " \n"); at; at = strtok(nullptr, " \n"), field++) {
		if (field == STATE)
			buf_printf(&x->out, " %.1s", state(x, at));
		else if ((field >= PARENT && field <= SESSION) || field == TERMINAL_GROUP)
			buf_printf(&x->out, " %d", id_of(atoi(at)));
		else if (field == PRIORITY)
			buf_printf(&x->out, " %d", priority_rank(priority));
		else if (field == NICE)
			buf_printf(&x->out, " %d", priority.nice);
		else if (field == POLICY)
			buf_printf(&x->out, " %d", priority.policy);
		else if (field == START)
			buf_printf(&x->out, " %" PRIu64, BOOT_NS / (SECOND_NS / 100));
		else if (field == MEMORY)
			buf_printf(&x->out, " %" PRIu64, data_pages(x));
		else if ((field >= FAULTS && field < PRIORITY) || (field >= STACK && field < SIGNALS) || field == CHANNEL ||
			 field == PROCESSOR || (field >= DELAY && field < DATA))
			buf_puts(&x->out, " 0");
		else
			buf_printf(&x->out, " %s", at);
	}
	buf_putc(&x->out, '\n');
}

static void write_pages(struct text *x)
{
	unsigned long long size = 0, text = 0, data = 0;

	sscanf(x->real, "%llu %*u %*u %llu %*u %llu", &size, &text, &data);
	buf_printf(&x->out, "%llu %" PRIu64 " 0 %llu 0 %llu 0\n", size, data_pages(x), text, data);
}

static bool is_one_of(const char *line, const char *const keys[])
{
	size_t n = strcspn(line, ":");

	for (; *keys; keys++)
		if (strlen(*keys) == n && !strncmp(line, *keys, n))
			return true;
	return false;
}

static void write_status(struct text *x)
{
	static const char *const ids[] = { "Tgid", "Pid", "PPid", "NStgid", "NSpid", "NSpgid", "NSsid", nullptr };
	static const char *const memory[] = { "VmHWM", "VmRSS", "RssAnon", nullptr };
	static const char *const none[] = { "RssFile", "RssShmem", "VmSwap", nullptr };
	static const char *const zero[] = {
		"TracerPid", "Ngid", "Cpus_allowed_list", "voluntary_ctxt_switches", "nonvoluntary_ctxt_switches", nullptr,
	};

	for (char *line = x->real, *end; (end = strchr(line, '\n')); line = end + 1) {
		int key = (int)strcspn(line, ":") + 1;

		*end = '\0';
		buf_printf(&x->out, "%.*s", key, line);
		if (is_one_of(line, ids))
			for (char *at = strtok(line + key, "\t "); at; at = strtok(nullptr, "\t "))
				buf_printf(&x->out, "\t%d", id_of(atoi(at)));
		else if (is_one_of(line, memory))
			buf_printf(&x->out, "\t%8" PRIu64 " kB", data_pages(x) * (uint64_t)sysconf(_SC_PAGESIZE) / 1024);
		else if (is_one_of(line, none))
			buf_printf(&x->out, "\t%8d kB", 0);
		else if (!strncmp(line, "VmPTE", 5))
			buf_printf(&x->out, "\t%8d kB", 64);
		else if (is_one_of(line, zero))
			buf_puts(&x->out, "\t0");
		else if (!strncmp(line, "State", 5))
			buf_printf(&x->out, "\t%s", state(x, line + key + 1));
		else if (!strncmp(line, "Cpus_allowed", 12))
			buf_puts(&x->out, "\t1");
		else if (!strncmp(line, "SigQ", 4))
			buf_printf(&x->out, "\t0%s", line + strcspn(line, "/"));
		else
			buf_puts(&x->out, line + key);
		buf_putc(&x->out, '\n');
	}
}

/* Shows all counters as 0. */
static void write_counters(struct text *x)
{
	for (const char *at = x->real, *end; *at; at = end) {
		size_t word = strcspn(at, " \t\n"), digits = strspn(at, "0123456789");

		end = at + word + strspn(at + word, " \t\n");
		if (digits && digits == word)
			buf_puts(&x->out, "0");
		else
			buf_add(&x->out, at, word);
		buf_add(&x->out, at + word, (size_t)(end - at) - word);
	}
}

/* Hides the inode numbers of shared anonymous memory. */
static void write_maps(struct text *x)
{
	for (char *line = x->real, *end; (end = strchr(line, '\n')); line = end + 1) {
		const char *number = strstr(line, " 00:01 "), *rest = line;

		if (number && number < end) {
			rest = strchr(number + 7, ' ');
			buf_printf(&x->out, "%.*s1", (int)(number + 7 - line), line);
		}
		buf_add(&x->out, rest, (size_t)(end + 1 - rest));
	}
}

/* A program would size itself by the limits of the caller's cgroup. */
static void write_no_cgroup(struct text *x)
{
	(void)x;
}

static const struct {
	const char *name;
	bool of_process;
	void (*write)(struct text *);
	void (*convert)(struct buf *out, char *real);   /* if there is no `write` */
} texts[] = {
	{ "uptime", false, write_uptime, nullptr }, { "loadavg", false, write_loadavg, nullptr },
	{ "stat", false, write_machine, nullptr }, { "online", false, write_online, nullptr },
	{ "uuid", false, write_random, nullptr }, { "boot_id", false, write_boot, nullptr },
	{ "softirqs", false, write_counters, nullptr },
	{ "meminfo", false, nullptr, proc_machine_meminfo }, { "vmstat", false, nullptr, proc_machine_vmstat },
	{ "cpuinfo", false, nullptr, proc_machine_cpuinfo }, { "interrupts", false, nullptr, proc_machine_interrupts },
	{ "diskstats", false, nullptr, proc_machine_diskstats }, { "swaps", false, nullptr, proc_machine_swaps },
	{ "stat", true, write_stat, nullptr }, { "statm", true, write_pages, nullptr }, { "status", true, write_status, nullptr },
	{ "maps", true, write_maps, nullptr }, { "io", true, write_counters, nullptr }, { "schedstat", true, write_counters, nullptr },
	{ "dev", true, write_counters, nullptr }, { "snmp6", true, write_counters, nullptr }, { "netstat", true, write_counters, nullptr },
	{ "cgroup", true, write_no_cgroup, nullptr },
};

/* Reads the kernel's text, and appends a NUL. */
static void read_real(const char *path, struct buf *real)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t got;

	while (fd >= 0 && (got = read(fd, buf_room(real, 4096), 4096)) > 0)
		real->len += (size_t)got;
	buf_putc(real, '\0');
	if (fd >= 0)
		close(fd);
}

static struct { const char *at; size_t len; } rest;

static long copy_rest(struct thread *t, uint64_t at, size_t n)
{
	n = MIN(n, rest.len);
	if (n && !tracee_write(t, at, rest.at, n))
		return -EFAULT;
	rest.at += n;
	rest.len -= n;
	return (long)n;
}

/* The kernel keeps the file offset. */
static void return_text(struct thread *t, const struct buf *out)
{
	const uint64_t offset = (uint64_t)file_seek(t, 0, SEEK_CUR);
	const uint64_t at = MIN(offset, out->len);
	long n;

	rest.at = out->at + at;
	rest.len = out->len - at;
	transfer_read(t, copy_rest);
	n = registers_result(&t->regs);
	if (n > 0)
		file_seek(t, (off_t)at + n, SEEK_SET);
	call_return(t, n);              /* again, in case the thread itself had to seek */
}

/* Returns false if the file in /proc/PID/net is not a list of sockets. */
static bool read_socket_list(struct thread *t, const char *name)
{
	const bool from_start = file_seek(t, 0, SEEK_CUR) == 0;
	const struct buf *text = tracer.hooks->list_sockets(t, name, from_start);

	if (!text)
		return false;
	return_text(t, text);
	return true;
}

void proc_file_read(struct thread *t)
{
	char path[256];
	const char *name;
	struct buf real = {};
	struct text x = { .t = t };

	if (!procfs_readlink(path, sizeof(path), PROCFS_PATH(PROC "%d/fd/%d", t->tid, (int)t->call.args[0])))
		return;
	if (strcmp(path, PROCFS_CPUS_ONLINE) != 0)
		seccomp_trap_lookups(t);
	/* Each lookup of a file in /proc/net makes its open descriptors appear as "NAME (deleted)". */
	path[strcspn(path, " ")] = '\0';
	name = strrchr(path, '/') + 1;
	x.pid = atoi(path + strlen(PROC));
	if (x.pid && strstr(path, "/net/") && read_socket_list(t, name))
		return;
	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++) {
		if (strcmp(name, texts[i].name) != 0 || texts[i].of_process != (x.pid != 0))
			continue;
		read_real(path, &real);
		x.real = real.at;
		if (texts[i].write)
			texts[i].write(&x);
		else
			texts[i].convert(&x.out, real.at);
		return_text(t, &x.out);
		buf_release(&real);
		buf_release(&x.out);
		return;
	}
}
