/* proc: paths in /proc.  Processes appear under their virtual ids, and those outside the run are hidden. */
#include "cmd/simtime/files/handlers.h"
#include "cmd/simtime/files/names.h"
#include "cmd/simtime/kit/config.h"
#include "lib/base/buf.h"

#include <ctype.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#define PROC "/proc/"
#define TASK "/task/"

/* Traps lookups early if an argument names /proc, or after a late start: an earlier incarnation may have made files. */
void proc_begin(struct thread *t)
{
	char arguments[4096] = "";

	procfs_read(arguments, sizeof(arguments), PROCFS_PATH(PROC "%d/cmdline", t->process->pid));
	if (memmem(arguments, sizeof(arguments), "/proc", 5) || sched.now_ns >= SECOND_NS / 1000)
		seccomp_trap_lookups(t);
}

/* --- Names --- */

/* Replaces a component of a path in place, if it is a virtual id.  Slashes pad the kernel's id to the same length. */
static bool replace_id(char *component)
{
	char *end, digits[16];
	const long id = strtol(component, &end, 10);
	int tid, len;

	if (end == component || (*end && *end != '/') || id < tracer_id())
		return false;
	tid = tid_of((int)id);
	if (tid == NO_SUCH_TID)
		return false;
	len = snprintf(digits, sizeof(digits), "%d", tid);
	memset(component, '/', (size_t)(end - component));
	memcpy(component, digits, (size_t)len);
	return true;
}

static bool is_in_proc(const struct thread *t, int dir)
{
	struct stat st;

	return !stat(descriptor_path(t, dir).text, &st) && procfs_has_device(st.st_dev);
}

/* Replaces the virtual ids of a path in /proc.  Returns false if there is none. */
static bool replace_ids(const struct thread *t, int dir, char *path)
{
	char *at = path;
	bool any = false;

	if (!strncmp(path, PROC, strlen(PROC)))
		at += strlen(PROC);
	else if (!isdigit((unsigned char)*path) || !is_in_proc(t, dir))
		return false;
	while (at) {
		if (replace_id(at))
			any = true;
		at = strchr(at, '/');
		if (at)
			at++;
	}
	return any;
}

/* Rewrites a path for the tracer, to which `self` would otherwise refer. */
void proc_translate_path(const struct thread *t, int dir, char *path, size_t n)
{
	static const struct { const char *name, *means; } names[] = {
		{ "/proc/self", "" }, { "/proc/thread-self", "" }, { "/dev/fd", "/fd" }, { "/dev/stdin", "/fd/0" },
		{ "/dev/stdout", "/fd/1" }, { "/dev/stderr", "/fd/2" },
	};
	char text[FILE_PATH_BYTES];

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++) {
		size_t len = strlen(names[i].name);

		if (strncmp(path, names[i].name, len) != 0 || (path[len] && path[len] != '/'))
			continue;
		snprintf(text, sizeof(text), PROC "%d%s%s", t->tid, names[i].means, path + len);
		snprintf(path, n, "%s", text);
		return;
	}
	if (!sim.realtime)
		replace_ids(t, dir, path);
}

bool proc_call(struct thread *t, int dir, uint64_t at)
{
	char text[FILE_PATH_BYTES], real[FILE_PATH_BYTES];

	if (!at || !tracee_read_string(t, at, text, sizeof(text)))
		return false;
	memcpy(real, text, sizeof(real));
	if (!replace_ids(t, dir, real))
		return false;
	tracee_poke(t, at, real, strlen(real));
	call_execute(t, &t->call);
	tracee_poke(t, at, text, strlen(text));
	return true;
}

/* These calls need only their path translated.  The path is the first argument, or follows a directory. */
void sys_with_path(struct thread *t)
{
	const uint64_t *args = t->call.args;

	if (t->call.nr == SYS_faccessat || t->call.nr == SYS_faccessat2)
		proc_call(t, (int)args[0], args[1]);
	else
		proc_call(t, AT_FDCWD, args[0]);
}

/* Reads the whole target of a link in /proc, because the program's buffer may hold only a part of an id. */
static void read_target(const struct thread *t, uint64_t name, const char *path, char target[FILE_PATH_BYTES])
{
	char text[FILE_PATH_BYTES];
	const char *last = tracee_read_string(t, name, text, sizeof(text)) ? basename(text) : "";

	if (!strcmp(last, "self"))
		snprintf(target, FILE_PATH_BYTES, "%d", t->process->pid);
	else if (!strcmp(last, "thread-self"))
		snprintf(target, FILE_PATH_BYTES, "%d" TASK "%d", t->process->pid, t->tid);
	else
		procfs_readlink(target, FILE_PATH_BYTES, path);
}

/* Translates ids (self, or a path in /proc) or an inode number (pipe:[1]).  Adds nothing if the target has neither. */
static void translate_target(struct buf *shown, const char *path, char *target)
{
	const char *bracket = strstr(target, ":[");
	char *id = target, *rest;

	if (!strncmp(target, PROC, strlen(PROC)))
		id += strlen(PROC);
	if (isdigit((unsigned char)*id)) {
		buf_printf(shown, "%.*s%d", (int)(id - target), target, id_of((int)strtol(id, &rest, 10)));
		if (!strncmp(rest, TASK, strlen(TASK)))
			buf_printf(shown, TASK "%d", id_of((int)strtol(rest + strlen(TASK), &rest, 10)));
		buf_puts(shown, rest);
	} else if (*target != '/' && bracket && isdigit((unsigned char)bracket[2])) {
		const uint64_t number = file_number(path);

		if (number)
			buf_printf(shown, "%.*s:[%" PRIu64 "]", (int)(bracket - target), target, number);
	}
}

void sys_readlink(struct thread *t)
{
	const bool at = t->call.nr == SYS_readlinkat;
	const uint64_t name = t->call.args[at], to = t->call.args[at + 1], room = (uint32_t)t->call.args[at + 2];
	const int dir = at ? (int)t->call.args[0] : AT_FDCWD;
	char path[FILE_PATH_BYTES], target[FILE_PATH_BYTES];
	struct buf shown = {};
	struct stat st;

	if (!file_path(t, dir, name, path) || lstat(path, &st) || !procfs_has_device(st.st_dev))
		return;
	read_target(t, name, path, target);
	if (file_call_execute(t, dir, name) <= 0)
		return;
	translate_target(&shown, path, target);
	if (shown.len)
		call_copy_out(t, to, shown.at, MIN(shown.len, room), (long)MIN(shown.len, room));
	buf_release(&shown);
}
