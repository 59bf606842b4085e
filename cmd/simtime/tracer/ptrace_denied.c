/* ptrace_denied: explains why the kernel does not allow tracing, and what the user can do. */
#include "cmd/simtime/tracer/tracer.h"
#include "lib/base/err.h"

#include <errno.h>
#include <stdlib.h>

void report_ptrace_denied(const struct process *p, const char *why)
{
	/* Under another simtime, the child's pid is virtual and unknown to the kernel. */
	const bool unknown = errno == ESRCH, read_only = errno == EROFS;
	char scope[16], status[4096], name[64];

	procfs_read(scope, sizeof(scope), "/proc/sys/kernel/yama/ptrace_scope");
	procfs_read(status, sizeof(status), "/proc/self/status");
	if (read_only || !*status)
		die(EXIT_SYSTEM, "virtual time needs /proc, which is %s here", read_only ? "read-only" : "not mounted");
	if (unknown || procfs_number(status, "TracerPid:", 10))
		die(EXIT_SYSTEM, "another tracer is here already, such as strace, gdb or simtime; "
		    "a program can have only one");
	if (atoi(scope) > 1)
		die(EXIT_SYSTEM, "nothing can be traced here, as kernel.yama.ptrace_scope is %d: "
		    "virtual time needs 0 or 1", atoi(scope));
	if (!p)
		die(EXIT_SYSTEM, "nothing can be traced here: %s; "
		    "in Docker, 'docker run --cap-add SYS_PTRACE' allows it", why);
	procfs_read(name, sizeof(name), PROCFS_PATH("/proc/%d/comm", p->pid));
	name[strcspn(name, "\n")] = '\0';
	die(EXIT_SYSTEM, "'%s' has become another user, whose memory is closed to us (%s): "
	    "start simtime as that user, or in Docker by 'docker run --cap-add SYS_PTRACE'", name, why);
}
