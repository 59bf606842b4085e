/* start: see start.h. */
#include "cmd/simtime/start.h"
#include "cmd/simtime/host.h"
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/process/process.h"
#include "cmd/simtime/time/time.h"
#include "lib/base/os/aslr.h"
#include "lib/base/buf.h"
#include "lib/base/err.h"
#include "lib/base/os/script.h"

#include <errno.h>
#include <linux/seccomp.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

struct program {
	void (*run)(void *);
	void *with;
};

/* LeakSanitizer traces its own process, which has a tracer already. */
static void disable_leak_check(void)
{
	const char *given = getenv("LSAN_OPTIONS");
	struct buf all = {};

	buf_printf(&all, "%s%sdetect_leaks=0", given ? given : "", given ? ":" : "");
	buf_putc(&all, '\0');
	setenv("LSAN_OPTIONS", all.at, 1);
	buf_release(&all);
}

static void enter_program(void *program)
{
	const struct program *p = program;

	disable_leak_check();
	if (sim.host)
		host_enter();
	if (!sim.realtime) {
		/* Under netfault, address randomization is already off. */
		if (!sim.netfault)
			aslr_disable();
		tsc_open();
		priority_open();
	}
	seccomp_install();
	p->run(p->with);
}

/* A host's process cannot notify netfault when its filter fails, because host_enter has closed that descriptor. */
static void require_filters(void)
{
	if (prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, nullptr) && errno != EFAULT)
		die(EXIT_SYSTEM, "cannot filter system calls: %s", strerror(errno));
}

int start_traced(void (*program)(void *), void *with)
{
	if (sim.host)
		require_filters();
	return tracer_spawn(enter_program, &(struct program){ program, with });
}

void exec_argv(void *argv)
{
	char **words = argv;
	enum exit_status status;

	execvp(words[0], words);
	status = errno == ENOENT ? 127 : 126;
	if (sim.options->script_fault)
		_exit(status);          /* LeakSanitizer's exit handler would hang in a traced process */
	die(status, "cannot run '%s': %s", words[0], script_strerror(words[0], nullptr, errno));
}
