/* obstacles: explains why the kernel does not allow tracing, and what the user can do. */
#include "lib/simtime/inside.h"
#include "lib/base/err.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

/* Returns the rest of the line after `key` in a kernel file, or "" if the key is missing. */
static const char *value_in(const char *path, const char *key)
{
	static char text[4096];
	char *at;

	kernel_text(text, sizeof(text), path);
	at = strstr(text, key);
	if (!at)
		return "";
	at += strlen(key);
	at[strcspn(at, "\n")] = '\0';
	return at;
}

void obstacle_report(const struct process *p, const char *why)
{
	/* Under another simtime, the child's pid is virtual and unknown to the kernel. */
	const bool unknown = errno == ESRCH, read_only = errno == EROFS;
	int scope = atoi(value_in("/proc/sys/kernel/yama/ptrace_scope", ""));

	if (read_only || access("/proc/self/status", F_OK))
		die(EXIT_SYSTEM, "virtual time needs /proc, which is %s here", read_only ? "read-only" : "not mounted");
	if (unknown || atoi(value_in("/proc/self/status", "TracerPid:\t")))
		die(EXIT_SYSTEM, "another tracer is here already, such as strace, gdb or simtime; "
		    "a program can have only one");
	if (scope > 1)
		die(EXIT_SYSTEM, "nothing can be traced here, as kernel.yama.ptrace_scope is %d: "
		    "virtual time needs 0 or 1", scope);
	if (!p)
		die(EXIT_SYSTEM, "nothing can be traced here: %s; "
		    "in Docker, 'docker run --cap-add SYS_PTRACE' allows it", why);
	die(EXIT_SYSTEM, "'%s' has become another user, whose memory is closed to us (%s): "
	    "start simtime as that user, or in Docker by 'docker run --cap-add SYS_PTRACE'",
	    value_in(KERNEL_PATH("/proc/%d/status", p->pid), "Name:\t"), why);
}
