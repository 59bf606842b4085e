/* proc: paths in /proc.  Processes appear under their virtual ids (ids.c), and those outside the run are hidden. */
#include "lib/simtime/linux.h"
#include "lib/simtime/metadata.h"
#include "lib/base/buf.h"
#include "lib/base/clock.h"

#include <ctype.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PROC "/proc/"
#define TASK "/task/"

bool proc_has(uint64_t dev)
{
	static struct stat proc;

	if (!proc.st_ino && stat(PROC, &proc))
		return false;
	return proc.st_dev == dev;
}

/* Traps lookups early if an argument names /proc, or after a late start: an earlier incarnation may have made files. */
void proc_begin(struct thread *t)
{
	char arguments[4096] = "";

	kernel_text(arguments, sizeof(arguments), KERNEL_PATH(PROC "%d/cmdline", t->process->pid));
	if (memmem(arguments, sizeof(arguments), "/proc", 5) || sim.now_ns >= SECOND_NS / 1000)
		calls_watch(t);
}

/* --- Names --- */

struct kernel_path proc_directory(const struct thread *t, int dir)
{
	return dir == AT_FDCWD ? kernel_path(PROC "%d/cwd", t->tid) : kernel_path(PROC "%d/fd/%d", t->tid, dir);
}

/* Replaces virtual ids with kernel ids in place.  Slashes pad the path to the same length. */
static bool make_real(const struct thread *t, int dir, char *text)
{
	size_t from = strncmp(text, PROC, strlen(PROC)) ? 0 : strlen(PROC);
	bool any = false;
	struct stat st;

	if (!from && (!isdigit((unsigned char)*text) || stat(proc_directory(t, dir).text, &st) || !proc_has(st.st_dev)))
		return false;
	for (char *at = text + from, *end; at; at = strchr(at, '/') ? strchr(at, '/') + 1 : NULL) {
		long id = strtol(at, &end, 10);
		int tid = end == at || (*end && *end != '/') || id < sim.root->id - 1 ? INT32_MAX : tid_of((int)id);

		if (tid == INT32_MAX)
			continue;
		memset(at, '/', (size_t)(end - at));
		for (int rest = tid; rest; rest /= 10)
			at++;
		for (char *digit = at; tid; tid /= 10)
			*--digit = "0123456789"[tid % 10];
		any = true;
	}
	return any;
}

/* Rewrites a path for the tracer, to which `self` would otherwise refer. */
void proc_real(const struct thread *t, int dir, char *path, size_t n)
{
	static const struct { const char *name, *means; } names[] = {
		{ "/proc/self", "" }, { "/proc/thread-self", "" }, { "/dev/fd", "/fd" }, { "/dev/stdin", "/fd/0" },
		{ "/dev/stdout", "/fd/1" }, { "/dev/stderr", "/fd/2" },
	};
	char text[FILE_PATH];

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++) {
		size_t len = strlen(names[i].name);

		if (strncmp(path, names[i].name, len) != 0 || (path[len] && path[len] != '/'))
			continue;
		snprintf(text, sizeof(text), PROC "%d%s%s", t->tid, names[i].means, path + len);
		snprintf(path, n, "%s", text);
		return;
	}
	if (!sim.follows)
		make_real(t, dir, path);
}

bool proc_call(struct thread *t, int dir, uint64_t at)
{
	char text[FILE_PATH], real[FILE_PATH];

	if (!at || !tracee_get_text(t, at, text, sizeof(text)))
		return false;
	memcpy(real, text, sizeof(real));
	if (!make_real(t, dir, real))
		return false;
	tracee_put(t, at, real, strlen(real));
	call_make(t, &t->call);
	tracee_put(t, at, text, strlen(text));
	return true;
}

/* These calls need only their path translated.  The path is the first argument, or follows a directory. */
static void on_path(struct thread *t)
{
	const bool at = t->call.nr == SYS_faccessat || t->call.nr == SYS_faccessat2;

	proc_call(t, at ? (int)t->call.a[0] : AT_FDCWD, t->call.a[at]);
}

/* Reads the whole target of a link in /proc, because the program's buffer may hold only a part of an id. */
static void read_target(const struct thread *t, uint64_t name, const char *path, char target[FILE_PATH])
{
	char text[FILE_PATH];
	const char *last = tracee_get_text(t, name, text, sizeof(text)) ? basename(text) : "";

	if (!strcmp(last, "self"))
		snprintf(target, FILE_PATH, "%d", t->process->pid);
	else if (!strcmp(last, "thread-self"))
		snprintf(target, FILE_PATH, "%d" TASK "%d", t->process->pid, t->tid);
	else
		kernel_link(target, FILE_PATH, path);
}

/* Translates ids (self, or a path in /proc) or an inode number (pipe:[1]).  Adds nothing if the target has neither. */
static void show_target(struct buf *shown, const char *path, char *target)
{
	char *id = target + (strncmp(target, PROC, strlen(PROC)) ? 0 : strlen(PROC)), *rest;
	const char *bracket = *target == '/' ? NULL : strstr(target, ":[");
	uint64_t number;

	if (isdigit((unsigned char)*id)) {
		buf_printf(shown, "%.*s%d", (int)(id - target), target, id_of((int)strtol(id, &rest, 10)));
		if (!strncmp(rest, TASK, strlen(TASK)))
			buf_printf(shown, TASK "%d", id_of((int)strtol(rest + strlen(TASK), &rest, 10)));
		buf_puts(shown, rest);
	} else if (bracket && isdigit((unsigned char)bracket[2]) && (number = file_number(path))) {
		buf_printf(shown, "%.*s:[%" PRIu64 "]", (int)(bracket - target), target, number);
	}
}

static void on_readlink(struct thread *t)
{
	const bool at = t->call.nr == SYS_readlinkat;
	const uint64_t name = t->call.a[at], to = t->call.a[at + 1], room = (uint32_t)t->call.a[at + 2];
	const int dir = at ? (int)t->call.a[0] : AT_FDCWD;
	char path[FILE_PATH], target[FILE_PATH];
	struct buf shown = { 0 };
	struct stat st;

	if (!file_path(t, dir, name, path) || lstat(path, &st) || !proc_has(st.st_dev))
		return;
	read_target(t, name, path, target);
	if ((proc_call(t, dir, name) ? machine_result(&t->machine) : call_make(t, &t->call)) <= 0)
		return;
	show_target(&shown, path, target);
	if (shown.len)
		call_reply(t, to, shown.at, earlier(shown.len, room), (long)earlier(shown.len, room));
	buf_release(&shown);
}

const struct handler proc_calls[] = {
	{ SYS_chdir, on_path }, { SYS_getxattr, on_path }, { SYS_lgetxattr, on_path }, { SYS_faccessat, on_path },
	{ SYS_faccessat2, on_path }, { SYS_readlinkat, on_readlink },
	{ SYS_readlink, on_readlink }, { SYS_access, on_path },
	{ 0, NULL },
};
