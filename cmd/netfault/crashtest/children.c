/* children: see children.h. */
#include "cmd/netfault/crashtest/children.h"
#include "lib/base/clock.h"
#include "lib/base/os/pidfd.h"
#include "cmd/netfault/sandbox/scratch.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>

int children_timeout_ms(uint64_t deadline_ns)
{
	return (int)earlier((deadline_ns - earlier(deadline_ns, monotonic_ns())) / 1000000, INT32_MAX);
}

int children_poll(struct pollfd *exited, size_t count, uint64_t deadline_ns)
{
	int ready;

	do
		ready = poll(exited, count, deadline_ns == UINT64_MAX ? -1 : children_timeout_ms(deadline_ns));
	while (ready < 0 && errno == EINTR);
	return ready;
}

int children_wait(pid_t pid, uint64_t deadline_ns)
{
	struct pollfd exited = { .fd = pidfd_of(pid), .events = POLLIN };
	bool is_late;
	int status;

	if (exited.fd < 0)
		die(EXIT_SYSTEM, "cannot wait for a process: %s", strerror(errno));
	is_late = children_poll(&exited, 1, deadline_ns) == 0;
	close(exited.fd);
	if (is_late)
		kill(pid, SIGKILL);
	status = spawn_wait(pid);
	return is_late ? CHILD_TIMED_OUT : status;
}

struct spawned children_start(const struct spawn *s)
{
	struct spawned child;
	const int why = spawn_start(s, &child);

	if (why)
		die(EXIT_SYSTEM, "cannot start %s: %s", s->argv ? s->argv[0] : "a process", strerror(why));
	return child;
}

void *children_share(size_t bytes)
{
	void *memory = mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (memory == MAP_FAILED)
		die_of_memory(bytes);
	return memory;
}

int children_run_shell(struct spawn shell, uint64_t deadline_ns)
{
	shell.in = SPAWN_NULL;
	shell.err = STDOUT_FILENO;
	shell.own_group = true;
	shell.death_signal = SIGKILL;
	return children_wait(spawn_must_start(&shell, "start a shell"), deadline_ns);
}

void children_await_worker(pid_t pid)
{
	const int status = spawn_wait(pid);

	if (WIFSIGNALED(status))
		die(EXIT_SYSTEM, "a worker %s", children_describe(status));
	if (status)
		exit(EXIT_SYSTEM);      /* the worker has printed the reason */
}

/* Returns false if there is no child to kill. */
static bool kill_children(void)
{
	FILE *list = fopen("/proc/thread-self/children", "re");
	bool any = false;
	char id[16];

	if (!list)
		return false;
	while (fscanf(list, "%15s", id) == 1)
		any |= !kill((pid_t)strtol(id, nullptr, 10), SIGKILL);
	fclose(list);
	return any;
}

void children_kill_all(void)
{
	while (kill_children())
		wait(nullptr);
}

const char *children_describe(int status)
{
	if (status == CHILD_TIMED_OUT)
		return "does not finish in time";
	if (WIFSIGNALED(status))
		return scratch_text("is killed by signal %d", WTERMSIG(status));
	return scratch_text("exits with status %d", WEXITSTATUS(status));
}

/* A signal that the caller ignores, as under nohup, stays ignored. */
static sigset_t awaited_signals(void)
{
	static const int signals[] = { SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM };
	struct sigaction action;
	sigset_t set;

	sigemptyset(&set);
	for (size_t i = 0; i < sizeof(signals) / sizeof(*signals); i++)
		if (!sigaction(signals[i], nullptr, &action) && action.sa_handler != SIG_IGN)
			sigaddset(&set, signals[i]);
	return set;
}

/* Returns the child's status, or that of a death by the signal that has arrived first, which is the signal's number. */
static int await_exit_or_signal(pid_t child, const sigset_t *signals)
{
	for (;;) {
		const int signal = sigwaitinfo(signals, nullptr);
		int status;

		if (signal > 0 && signal != SIGCHLD)
			return signal;
		for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;)
			if (pid == child)
				return status;
	}
}

enum exit_status children_supervise(void (*function)(void *), void *with)
{
	const struct spawn child = { .function = function, .with = with, .death_signal = SIGKILL };
	const sigset_t signals = awaited_signals();
	int status;

	sigprocmask(SIG_BLOCK, &signals, nullptr);
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	scratch_root();         /* creates the directory */
	status = await_exit_or_signal(spawn_must_start(&child, "start the test"), &signals);
	children_kill_all();
	scratch_remove();
	sigprocmask(SIG_UNBLOCK, &signals, nullptr);
	if (WIFEXITED(status))
		return (enum exit_status)WEXITSTATUS(status);
	raise(WTERMSIG(status));
	return EXIT_SYSTEM;
}
