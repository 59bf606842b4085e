/*
 * spawn: starts a child process, which runs a program or a function.
 *
 * The child sets up its process group, signals, descriptors and directory.  It then calls `function` and executes
 * `argv`.  The parent waits for the setup and the exec, and receives their error.  A zero field changes nothing:
 *
 *     struct spawn s = { SPAWN_SHELL("ls"), .in = SPAWN_NULL, .out = STDERR_FILENO, .death_signal = SIGKILL };
 *
 * Without `keep_signals`, the child blocks no signal, drops the parent's stop handlers, and does not ignore SIGPIPE.
 */
#ifndef BASE_SPAWN_H
#define BASE_SPAWN_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

enum { SPAWN_PIPE = -2, SPAWN_NULL = -3 };      /* a new pipe to the parent; /dev/null */

/* Initializes `program` and `argv` for `sh -c COMMAND [NAME [ARGUMENT...]]`. */
#define SPAWN_SHELL(...) \
	.program = "/bin/sh", .argv = (char *const *)(uintptr_t)(const char *[]){ "sh", "-c", __VA_ARGS__, NULL }

struct spawn {
	char *const *argv;              /* ends with NULL; NULL: the child exits with 0 when `function` returns */
	const char *program;            /* the file to execute; NULL: argv[0], searched in PATH */
	void (*function)(void *with);   /* optional; without argv, the parent does not wait for it */
	void *with;
	char *const *more;              /* NAME=VALUE for the program, over the parent's environment; ends with NULL */
	const char *directory;
	int in, out, err;               /* a descriptor, SPAWN_PIPE or SPAWN_NULL; applied in order, so err 1 is 2>&1 */
	int inherited, inherited_as;    /* one more descriptor, and its number in the child */
	int death_signal;               /* the child receives it when the thread that started the child exits */
	bool own_group;                 /* the child leads a new process group */
	bool keep_signals;
	bool same_addresses;            /* turns address space randomization off, if the system allows that */
};

struct spawned {
	pid_t pid;
	int in, out, err;               /* the parent's end of each SPAWN_PIPE, blocking and close-on-exec; else -1 */
};

/* Returns 0, or an errno value.  After an error no child remains. */
__attribute__((warn_unused_result))
int spawn_start(const struct spawn *, struct spawned *);

/* spawn_start for a node: it has three pipes and its own process group, and is killed when the parent exits. */
__attribute__((warn_unused_result))
int spawn_process(const struct spawn *, struct spawned *);

/* spawn_start for a child without pipes.  Returns its pid, or exits with status 4 and `cannot WHAT: REASON`. */
pid_t spawn_must_start(const struct spawn *, const char *what);

/* Like execvpe, and with every C library it runs a script that has no #! line by /bin/sh.  Returns only with errno set. */
void spawn_exec(const char *program, char *const *argv, char *const *variables);

/* Waits for the child's exit, also across signals.  Returns the status of waitpid. */
int spawn_wait(pid_t);

/* If this leader of a group has exited, kills the rest of the group, sets the status of waitpid, and returns true. */
bool spawn_reap_group(pid_t, int *status);

/*
 * True if the child is in its exit, or is a zombie.  Its descriptors close some time before waitpid can report it.
 * False without /proc.
 */
bool spawn_is_exiting(pid_t);

/* True if the child has died of a signal.  It is not reaped. */
bool spawn_was_killed(pid_t);

/* Pins this process and its future children to one CPU: if they take turns, that is faster than waking another CPU. */
void spawn_pin(void);

#endif
