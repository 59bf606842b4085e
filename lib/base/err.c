/*
 * err: messages on stderr and the end of a process.
 *
 * A message is one write(2) of whole lines no longer than PIPE_BUF, so that those of
 * several processes on one pipe do not mix.  It needs no stdio, and no memory
 * except to keep the end of a longer message.
 */
#include "lib/base/err.h"
#include "lib/base/visible.h"
#include "lib/base/utf8.h"
#include "lib/base/write.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdio_ext.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
	TEXT_BYTES_MAX = PIPE_BUF,
	NAME_BYTES_MAX = 64,    /* of the tool's name that are shown */
	TAIL_BYTES_MAX = NAME_BYTES_MAX + 32,
	END_BYTES = 512,        /* of a long message that are kept */
};

static const char *tool_name;
static int output_errno;        /* why stdout lost output, where that was seen */

static bool dying;
static void (*observe)(enum exit_status, const char *message);
static bool (*divert)(const char *lines, size_t len);

#ifdef __SANITIZE_ADDRESS__
/* A process that dies does not free; what leaks in one that ends well is still told. */
int __lsan_is_turned_off(void);
int __lsan_is_turned_off(void)
{
	return dying;
}
#endif

/* musl buffers stdout by lines until its first write, and the cause of that write's failure would be lost before `finish`. */
static void buffer_stdout(void)
{
#ifndef __GLIBC__
	static char buffer[8192];

	if (!isatty(STDOUT_FILENO))
		setvbuf(stdout, buffer, _IOFBF, sizeof(buffer));
#endif
}

void err_tool(const char *name)
{
	if (!tool_name)
		buffer_stdout();
	tool_name = name;
}

const char *err_tool_name(void)
{
	return tool_name ? tool_name : program_invocation_short_name;
}

void err_observe(void (*observer)(enum exit_status, const char *message))
{
	observe = observer;
}

void err_divert(bool (*taker)(const char *lines, size_t len))
{
	divert = taker;
}

void err_write(const char *lines, size_t len)
{
	/* A failure has nowhere to be reported. */
	if (!divert || !divert(lines, len))
		(void)!write_all(STDERR_FILENO, lines, len);
}

/* The cause stands last, so a text of `room` bytes or more loses its middle.  `to` may be the text.  Returns the length. */
static size_t shorten(char *to, size_t room, const char *text, size_t length)
{
	static const char gap[] = "...";
	size_t start = utf8_trim(text, room - sizeof(gap) - END_BYTES), end = length - END_BYTES;

	while (end < length && (text[end] & 0xc0) == 0x80)
		end++;
	memmove(to, text, start);
	memmove(to + start + strlen(gap), text + end, length - end);
	memcpy(to + start, gap, strlen(gap));
	return start + strlen(gap) + length - end;
}

/* Returns the length, which is less than `room`. */
__attribute__((format(printf, 3, 0)))
static size_t format(char *to, size_t room, const char *fmt, va_list args)
{
	va_list copy;
	size_t length;
	char *whole;
	int needed;

	va_copy(copy, args);
	needed = vsnprintf(to, room, fmt, copy);
	va_end(copy);
	length = needed > 0 ? (size_t)needed : 0;
	if (length < room)
		return length;
	whole = malloc(length + 1);
	if (!whole)
		return utf8_trim(to, room - 1);
	vsnprintf(whole, length + 1, fmt, args);
	length = shorten(to, room, whole, length);
	free(whole);
	return length;
}

/* `tool: MESSAGE`, the tail after it, in one write. */
__attribute__((format(printf, 3, 0)))
static void say(enum exit_status status, const char *tail, const char *fmt, va_list args)
{
	char text[TEXT_BYTES_MAX], shown[6 * TEXT_BYTES_MAX];
	size_t room = sizeof(text) - TAIL_BYTES_MAX;
	int saved = errno;

	int head = snprintf(text, room, "%.*s: ", NAME_BYTES_MAX, err_tool_name());
	size_t length = head > 0 ? (size_t)head : 0;
	length += format(text + length, room - length, fmt, args);

	text[length] = '\0';
	length = visible_text(text, length, "", shown);
	if (length >= room)
		length = shorten(shown, room, shown, length);
	int end = snprintf(shown + length, TAIL_BYTES_MAX, "%s", tail);
	length += end > 0 ? (size_t)end : 0;

	err_write(shown, length);
	if (observe && head > 0)
		observe(status, text + head);
	errno = saved;
}

void warn(const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	say(EXIT_DONE, "\n", fmt, args);
	va_end(args);
}

/* What was answered before the trouble comes before its message; finish tells of a loss. */
int flush_answers(void)
{
	int saved = errno, why = fflush(stdout) ? errno : 0;

	if (why)
		output_errno = why;
	errno = saved;
	return why;
}

void die(enum exit_status status, const char *fmt, ...)
{
	va_list args;

	flush_answers();
	va_start(args, fmt);
	say(status, "\n", fmt, args);
	va_end(args);
	die_silently(status);
}

void die_silently(enum exit_status status)
{
	dying = true;
	finish(status);
}

void die_usage(const char *fmt, ...)
{
	char tail[TAIL_BYTES_MAX];
	va_list args;

	flush_answers();
	snprintf(tail, sizeof(tail), "\n" ERR_HELP_HINT "%.*s --help'.\n", NAME_BYTES_MAX, err_tool_name());
	va_start(args, fmt);
	say(EXIT_USAGE, tail, fmt, args);
	va_end(args);
	dying = true;
	finish(EXIT_USAGE);
}

#ifdef __GLIBC__
static ssize_t write_stream(void *fd, const char *bytes, size_t len)
{
	return write_all((int)(intptr_t)fd, bytes, len) ? (ssize_t)len : 0;
}

static int close_stream(void *fd)
{
	return close((int)(intptr_t)fd);
}

/* stdio discards its buffer at EAGAIN, so a non-blocking descriptor gets a stream that waits.  musl's streams are constant. */
static void make_stream_wait(FILE **stream, int fd, int buffering)
{
	const cookie_io_functions_t functions = { .write = write_stream, .close = close_stream };
	FILE *waiting;

	if (!(fcntl(fd, F_GETFL) & O_NONBLOCK))
		return;
	waiting = fopencookie((void *)(intptr_t)fd, "w", functions);
	if (!waiting)
		return;
	waiting->_fileno = fd;          /* for fileno */
	setvbuf(waiting, NULL, buffering == _IOFBF && isatty(fd) ? _IOLBF : buffering, 0);
	*stream = waiting;
}
#endif

void hold_descriptors(void)
{
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
		/* Open the other way round, it fails as the closed one would have. */
		if (fcntl(fd, F_GETFD) < 0 && errno == EBADF && open("/dev/null", fd ? O_RDONLY : O_WRONLY) != fd)
			_exit(EXIT_SYSTEM);
	}
#ifdef __GLIBC__
	make_stream_wait(&stdout, STDOUT_FILENO, _IOFBF);
	make_stream_wait(&stderr, STDERR_FILENO, _IONBF);
#endif
}

void flush_output(void)
{
	flush_answers();
	if (ferror(stdout))
		finish(EXIT_SYSTEM);
}

void finish(enum exit_status status)
{
	bool lost = ferror(stdout) != 0, pending = __fpending(stdout) > 0;

	/*
	 * fclose and not fflush: it drops what could not be written, which exit would else
	 * write into whatever has got descriptor 1 by then.  A stdout that was closed from
	 * the start is no loss where nothing was to be said.
	 */
	if (fclose(stdout) != 0 && (pending || errno != EBADF)) {
		lost = true;
		output_errno = errno;
	}
	if (lost) {
		warn("cannot write 'stdout': %s", output_errno ? strerror(output_errno) : "an earlier write failed");
		status = EXIT_SYSTEM;
	}
	exit((int)status);
}

void die_of_memory(size_t bytes_wanted)
{
	die(EXIT_SYSTEM, "cannot allocate %zu bytes: %s", bytes_wanted, strerror(ENOMEM));
}

void *must_malloc(size_t bytes)
{
	void *memory = malloc(bytes ? bytes : 1);

	if (!memory)
		die_of_memory(bytes);
	return memory;
}

void *must_calloc(size_t count, size_t size)
{
	void *memory = count && size ? calloc(count, size) : calloc(1, 1);

	if (!memory)
		die(EXIT_SYSTEM, "cannot allocate %zu times %zu bytes: %s", count, size, strerror(ENOMEM));
	return memory;
}

void *must_realloc(void *old, size_t bytes)
{
	void *memory = realloc(old, bytes ? bytes : 1);

	if (!memory)
		die_of_memory(bytes);
	return memory;
}

char *must_strdup(const char *s)
{
	size_t bytes = strlen(s) + 1;

	return memcpy(must_malloc(bytes), s, bytes);
}
