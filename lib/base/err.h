/*
 * err: how a tool speaks on stderr and how it ends.
 *
 * For cmd/ and the modules that run a tool (cmd/hashring, lib/node).  The other
 * modules return an error and print nothing.
 */
#ifndef BASE_ERR_H
#define BASE_ERR_H

#include "lib/core/kit/memory.h"

#include <stdbool.h>

/* Exit status of every tool. */
enum exit_status {
	EXIT_DONE = 0,
	EXIT_NO = 1,            /* the answer is no */
	EXIT_USAGE = 2,         /* usage or configuration */
	EXIT_DATA = 3,          /* input is not what its format says */
	EXIT_SYSTEM = 4,        /* disk, memory, network: a retry may help */
};

/* The tool's name, for messages; kept, not copied.  opt_init calls it. */
void err_tool(const char *name);
const char *err_tool_name(void);

/*
 * `tool: MESSAGE` and a newline on stderr, in one write of at most PIPE_BUF bytes; a
 * longer message loses its middle, a control character in it is escaped (visible.h).  errno is kept.
 */
__attribute__((format(printf, 1, 2)))
void warn(const char *fmt, ...);

/* The same after what is on stdout, then ends the process as finish does. */
__attribute__((format(printf, 2, 3), noreturn))
void die(enum exit_status, const char *fmt, ...);

/* Writes whole lines to stderr as they are.  A server must log only through this function, warn and die. */
void err_write(const char *lines, size_t len);

/* For os/log_queue: sets a function that gets the lines of err_write first, and returns true if it has taken them. */
void err_divert(bool (*taker)(const char *lines, size_t len));

/* Sets a function that gets each printed message, without the tool's name, and the status of die (else EXIT_DONE). */
void err_observe(void (*observer)(enum exit_status, const char *message));

/* Starts the last line of a usage error.  netfault looks for it in the output of other tools. */
#define ERR_HELP_HINT "Try '"

/* A usage error: the message, then `Try 'tool --help'.`, and status 2. */
__attribute__((format(printf, 1, 2), noreturn))
void die_usage(const char *fmt, ...);

/* As die, after the caller has printed the error. */
__attribute__((noreturn))
void die_silently(enum exit_status);

/*
 * First in every main: a standard descriptor that the caller closed is held by one that fails,
 * so that no file opened later is taken for it.  With glibc, stdout and stderr then also work with O_NONBLOCK.
 */
void hold_descriptors(void);

/*
 * Before a read that may block: what is on stdout goes out.  Where that fails the process
 * ends as by finish, at once and not after hours of input.
 */
void flush_output(void);
/* The same where there is still something to do: 0, or errno, which finish tells in the end. */
int flush_answers(void);

/*
 * Every main's end: flushes and closes stdout and exits with the status, but with
 * EXIT_SYSTEM and a message where output was lost.
 */
__attribute__((noreturn))
void finish(enum exit_status);

/*
 * Memory or the end: exit 4 and how much was wanted, which is also the end of a
 * count * size that overflows.  Never NULL, not even for 0 bytes.
 */
__attribute__((warn_unused_result)) void *must_malloc(size_t bytes);
__attribute__((warn_unused_result)) void *must_calloc(size_t count, size_t size);
__attribute__((warn_unused_result)) void *must_realloc(void *, size_t bytes);
__attribute__((warn_unused_result)) char *must_strdup(const char *);

/* MEMORY_RESERVE for an array from malloc: makes room for `need` elements, or exits as must_malloc does. */
#define MUST_RESERVE(array, room, need) \
	(MEMORY_RESERVE(NULL, array, room, need) ? (void)0 : die_of_memory((size_t)(need) * sizeof(*(array))))
__attribute__((noreturn)) void die_of_memory(size_t bytes_wanted);

#endif
