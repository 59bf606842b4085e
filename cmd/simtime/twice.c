/*
 * twice: checks that the program is deterministic, by running it twice with the same seed.
 *
 * Each run has its own process, so that both start from the same state, and gets the same input.  The outputs are saved
 * in files and compared line by line.
 */
#include "cmd/simtime/simtime.h"
#include "lib/base/err.h"
#include "lib/base/os/difference.h"
#include "lib/base/os/spawn.h"
#include "lib/base/write.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

struct run {
	const struct simtime_options *options;
	FILE *printed[3];               /* by descriptor: stdout and stderr */
	struct simtime_result *result;  /* shared with the child */
	int status;
};

static FILE *must_make_file(void)
{
	FILE *f = tmpfile();

	if (!f)
		die(EXIT_SYSTEM, "cannot make a temporary file: %s", strerror(errno));
	return f;
}

static void copy(int from, int to, const char *what)
{
	if (!write_from(to, from))
		die(EXIT_SYSTEM, "cannot copy %s: %s", what, strerror(errno));
}

static void run_in_child(void *run)
{
	struct run *r = run;

	*r->result = simtime_run(r->options);
}

static void run(struct run *r, const struct simtime_options *options, int input)
{
	struct spawn s = { .function = run_in_child, .with = r, .death_signal = SIGKILL, .keep_signals = true };

	r->options = options;
	s.in = input < 0 ? STDIN_FILENO : input;
	s.out = fileno(r->printed[STDOUT_FILENO] = must_make_file());
	s.err = fileno(r->printed[STDERR_FILENO] = must_make_file());
	r->result = mmap(nullptr, sizeof(*r->result), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (r->result == MAP_FAILED)
		die(EXIT_SYSTEM, "cannot start a process: %s", strerror(errno));
	if (input >= 0 && lseek(input, 0, SEEK_SET))
		die(EXIT_SYSTEM, "cannot read its input again: %s", strerror(errno));
	r->status = spawn_wait(spawn_must_start(&s, "start a process"));
	for (int fd = STDOUT_FILENO; fd <= STDERR_FILENO; fd++)
		rewind(r->printed[fd]);
}

/* Compares two outputs, and reports the first line that differs. */
static bool same(FILE *first, FILE *second, const char *what)
{
	struct difference d;

	if (!difference_find(&d, first, second))
		return true;
	warn("the two runs differ from line %ju of %s on", (uintmax_t)d.line, what);
	difference_show(&d);
	return false;
}

static bool is_failed_exec(int status)
{
	return WIFEXITED(status) && (WEXITSTATUS(status) == 126 || WEXITSTATUS(status) == 127);
}

enum exit_status simtime_twice(const struct simtime_options *options)
{
	struct run first, second;
	int input = -1;

	if (!isatty(STDIN_FILENO)) {
		input = fileno(must_make_file());
		copy(STDIN_FILENO, input, "its input");
	}
	run(&first, options, input);
	copy(fileno(first.printed[STDOUT_FILENO]), STDOUT_FILENO, "its output");
	copy(fileno(first.printed[STDERR_FILENO]), STDERR_FILENO, "its errors");
	/* A failure has already been reported, also that of exec. */
	if (!WIFEXITED(first.status))
		return EXIT_SYSTEM;
	if (first.status)
		return (enum exit_status)WEXITSTATUS(first.status);
	if (is_failed_exec(first.result->status))
		return (enum exit_status)WEXITSTATUS(first.result->status);
	run(&second, options, input);
	rewind(first.printed[STDOUT_FILENO]);
	rewind(first.printed[STDERR_FILENO]);
	if (!same(first.printed[STDOUT_FILENO], second.printed[STDOUT_FILENO], "stdout") ||
	    !same(first.printed[STDERR_FILENO], second.printed[STDERR_FILENO], "stderr"))
		return EXIT_NO;
	if (!second.status && first.result->status == second.result->status)
		return first.result->repeatable && second.result->repeatable ? EXIT_DONE : EXIT_NO;
	warn("the two runs print the same, and end in different ways");
	return EXIT_NO;
}
