/* checks: see checks.h. */
#include "cmd/netfault/crashtest/checks.h"
#include "lib/base/clock.h"
#include "cmd/netfault/crashtest/children.h"
#include "cmd/netfault/sandbox/isolation.h"
#include "cmd/netfault/sandbox/scratch.h"

#include <errno.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

struct isolation { const struct workspace *workspace; const char *image; };

static bool start_loopback(void)
{
	struct ifreq loopback = { .ifr_name = "lo", .ifr_flags = IFF_UP | IFF_RUNNING };

	return !ioctl(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0), SIOCSIFFLAGS, &loopback);
}

/* A failure counts as that of the check, which is then repeated without isolation. */
static void isolate(void *isolation)
{
	const struct isolation *i = isolation;

	if (isolation_unshare(CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWIPC) && start_loopback() &&
	    !mount(i->image, i->workspace->live, nullptr, MS_BIND, nullptr) && !chdir(i->workspace->live_files))
		return;
	warn("cannot isolate the check: %s", strerror(errno));
	_exit(EXIT_SYSTEM);
}

static void move(const char *from, const char *to)
{
	if (rename(from, to))
		die(EXIT_SYSTEM, "cannot move a state to '%s': %s", to, strerror(errno));
}

int checks_run(const struct workspace *w, const char *image, bool has_exited, int log)
{
	char *environment[] = {
		scratch_text("FAULTLINE_STDOUT=%s/" IMAGE_STDOUT, w->live), scratch_text("FAULTLINE_STDERR=%s/" IMAGE_STDERR, w->live),
		scratch_text("FAULTLINE_EXITED=%d", has_exited), nullptr,
	};
	struct spawn shell = { SPAWN_SHELL(w->options.check, "check"), .more = environment, .out = log };
	struct isolation isolation = { w, image };
	int status;

	if (w->is_isolated) {
		shell.function = isolate;
		shell.with = &isolation;
	} else {
		move(image, w->live);
		shell.directory = w->live_files;
	}
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	status = children_run_shell(shell, monotonic_ns() + w->check_ns_max);
	children_kill_all();
	if (!w->is_isolated)
		workspace_empty_live();
	return status;
}
