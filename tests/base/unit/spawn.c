/* tags=tool:base,tier:quick */
/* spawn: each field of struct spawn, and the report of a failed start. */
#include "lib/base/os/spawn.h"
#include "tests/base/unit/base_rig.h"

#include <signal.h>

/* Runs the child with a pipe for stdout, and checks all that it prints. */
static void assert_prints(struct spawn s, const char *expected)
{
	struct spawned child;
	char text[256] = "";
	int writes = 0;

	s.out = SPAWN_PIPE;
	assert_int_equal(spawn_start(&s, &child), 0);
	read_writes(child.out, text, sizeof(text) - 1, &writes);
	close(child.out);
	assert_int_equal(spawn_wait(child.pid), 0);
	assert_string_equal(text, expected);
}

static int lowest_free_descriptor(void)
{
	int fd = dup(STDERR_FILENO);

	close(fd);
	return fd;
}

static void a_program_gets_its_directory_environment_and_descriptors(void **state)
{
	char variable[] = "WORD=new";

	(void)state;
	setenv("WORD", "old", 1);
	assert_prints((struct spawn){ SPAWN_SHELL("cat; pwd; echo $0 $WORD >&2", "name"), .directory = "/",
				      .more = (char *[]){ variable, nullptr }, .in = SPAWN_NULL, .err = STDOUT_FILENO },
		      "/\nname new\n");
}

static void a_descriptor_can_be_inherited_under_its_own_number(void **state)
{
	int fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
	char path[32];

	(void)state;
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	assert_prints((struct spawn){ SPAWN_SHELL("readlink $0", path), .inherited = fd, .inherited_as = fd },
		      "/dev/null\n");
	close(fd);
}

static void a_failed_start_returns_its_errno_and_leaves_nothing(void **state)
{
	char missing[] = "/no/such/program";
	int before = lowest_free_descriptor();
	struct spawned child;

	(void)state;
	assert_int_equal(spawn_process(&(struct spawn){ .argv = (char *[]){ missing, nullptr } }, &child), ENOENT);
	assert_int_equal(spawn_start(&(struct spawn){ SPAWN_SHELL(":"), .directory = "/dev/null" }, &child), ENOTDIR);
	assert_int_equal(lowest_free_descriptor(), before);
	assert_int_equal(wait(nullptr), -1);
}

static void print_state(void *label)
{
	sigset_t mask;

	sigprocmask(SIG_SETMASK, nullptr, &mask);
	dprintf(STDOUT_FILENO, "%s: leader %d, blocks %d, ignores %d", (char *)label, getpgrp() == getpid(),
		sigismember(&mask, SIGUSR1), signal(SIGPIPE, SIG_DFL) == SIG_IGN);
}

static void a_function_runs_with_reset_signals_unless_they_are_kept(void **state)
{
	char label[] = "child";
	sigset_t blocked;

	(void)state;
	sigemptyset(&blocked);
	sigaddset(&blocked, SIGUSR1);
	sigprocmask(SIG_BLOCK, &blocked, nullptr);
	signal(SIGPIPE, SIG_IGN);
	assert_prints((struct spawn){ .function = print_state, .with = label, .own_group = true },
		      "child: leader 1, blocks 0, ignores 0");
	assert_prints((struct spawn){ .function = print_state, .with = label, .keep_signals = true },
		      "child: leader 0, blocks 1, ignores 1");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_program_gets_its_directory_environment_and_descriptors),
		cmocka_unit_test(a_descriptor_can_be_inherited_under_its_own_number),
		cmocka_unit_test(a_failed_start_returns_its_errno_and_leaves_nothing),
		cmocka_unit_test(a_function_runs_with_reset_signals_unless_they_are_kept),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
