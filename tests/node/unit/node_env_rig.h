/*
 * node_env_rig: the environment of a node in a unit test: a clock, a worker and a disk that the test controls.
 *
 * Time advances only through pass_time.  A job for the worker thread stays queued until the test finishes it.  The JSON
 * in the tests has single quotes, which json_text replaces with double quotes.
 */
#ifndef TESTS_NODE_ENV_RIG_H
#define TESTS_NODE_ENV_RIG_H

#include "lib/base/err.h"
#include "lib/node/runtime.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include <cmocka.h>

#define MS UINT64_C(1000000)
#define SECOND (1000 * MS)
#define ELECTION_MIN_NS (150 * MS)
#define ELECTION_MAX_NS (300 * MS)
#define HEARTBEAT_NS (50 * MS)
#define TIMEOUT_NS (4 * SECOND)

enum { JOBS_MAX = 8 };

/* The rig takes the place of the runtime's top level.  A module above the one under test is nullptr. */
static struct node node;
static struct node_options options;

static struct {
	struct job { void (*work)(void *), (*done)(void *); void *arg; } job[JOBS_MAX];
	size_t jobs;
} worker;

static struct {
	char directory[64];             /* "": the store is volatile */
	uint64_t total, free;           /* what the file system reports; total 0: unlimited */
	unsigned syncs;
	bool failing;
} disk;

static struct {
	char **text;                    /* all results of json_text */
	size_t texts, text_room;
	json_t *unread, *read;          /* the lines that the node has sent */
} kept;

/* --- The clock and the worker --- */

static inline void pass_time(uint64_t ns)
{
	node.env.now_ns += ns;
}

static inline void queue_job(struct node *n, void (*work)(void *), void (*done)(void *), void *arg)
{
	(void)n;
	assert_true(worker.jobs < JOBS_MAX);
	worker.job[worker.jobs++] = (struct job){ work, done, arg };
}

/* Runs the job at this position in the queue.  The oldest job is at 0. */
static inline void finish_job(size_t position)
{
	struct job job;

	assert_true(position < worker.jobs);
	job = worker.job[position];
	worker.jobs--;
	memmove(worker.job + position, worker.job + position + 1, (worker.jobs - position) * sizeof(job));
	job.work(job.arg);
	job.done(job.arg);
}

static inline void finish_all_jobs(void)
{
	while (worker.jobs)
		finish_job(0);
}

/* --- The disk: these definitions replace those of the C library --- */

int fdatasync(int fd)
{
	(void)fd;
	disk.syncs++;
	if (!disk.failing)
		return 0;
	errno = EIO;
	return -1;
}

int fsync(int fd)
{
	return fdatasync(fd);
}

int fstatvfs(int fd, struct statvfs *fs)
{
	(void)fd;
	*fs = (struct statvfs){ .f_frsize = 1, .f_blocks = disk.total, .f_bavail = disk.free };
	return 0;
}

/* --- Texts: they stay valid until the test ends --- */

[[gnu::format(printf, 1, 2)]]
static inline struct wire_text json_text(const char *format, ...)
{
	va_list ap;
	char *text;
	int len;

	va_start(ap, format);
	len = vasprintf(&text, format, ap);
	va_end(ap);
	assert_true(len >= 0);
	for (char *quote = text; (quote = strchr(quote, '\''));)
		*quote = '"';
	MUST_RESERVE(kept.text, kept.text_room, kept.texts + 1);
	kept.text[kept.texts++] = text;
	return (struct wire_text){ text, (size_t)len };
}

static inline void assert_text_equal(struct wire_text actual, struct wire_text expected)
{
	assert_int_equal(actual.len, expected.len);
	assert_memory_equal(actual.p, expected.p, expected.len);
}

/* Parses a line to this node.  The result is valid until the next call. */
static inline const struct wire_line *parse_line(const char *src, struct wire_text body)
{
	static struct wire_line line;
	struct wire_text text = json_text("{'src':'%s','dest':'n1','body':%s}", src, body.p);

	assert_int_equal(wire_parse(&line, text.p, text.len), 0);
	return &line;
}

#define line_from(src, ...) parse_line(src, json_text(__VA_ARGS__))

/* --- Output --- */

/* An object matches if it has the fields of the pattern.  A field that is null in the pattern must be absent. */
static inline bool matches(json_t *value, json_t *pattern)
{
	bool same = value && json_typeof(value) == json_typeof(pattern);
	const char *name;
	json_t *part;
	size_t i;

	if (json_is_null(pattern))
		return !value;
	if (json_is_object(pattern)) {
		json_object_foreach(pattern, name, part)
			same = same && matches(json_object_get(value, name), part);
		return same;
	}
	if (json_is_array(pattern)) {
		json_array_foreach(pattern, i, part)
			same = same && matches(json_array_get(value, i), part);
		return same && json_array_size(value) == json_array_size(pattern);
	}
	return json_equal(value, pattern);
}

static inline void assert_matches(json_t *value, struct wire_text pattern_text)
{
	json_t *pattern = json_loads(pattern_text.p, 0, nullptr);
	char actual[1024] = "nothing";
	bool same;

	assert_non_null(pattern);
	same = matches(value, pattern);
	json_decref(pattern);
	if (value && !same)
		json_dumpb(value, actual, sizeof(actual) - 1, JSON_COMPACT);
	if (!same)
		fail_msg("expected %s, got %s", pattern_text.p, actual);
}

static inline void collect_output(void)
{
	struct wire_text ready = outbox_ready(node.outbox);

	for (size_t at = 0, len; at < ready.len; at += len + 1) {
		len = (size_t)((const char *)memchr(ready.p + at, '\n', ready.len - at) - (ready.p + at));
		assert_int_equal(json_array_append_new(kept.unread, json_loadb(ready.p + at, len, 0, nullptr)), 0);
	}
	outbox_discard(node.outbox);
}

/* Returns the body of the oldest unread line to `dest`, or nullptr. */
static inline json_t *next_sent(const char *dest)
{
	json_t *line;
	size_t i;

	collect_output();
	json_array_foreach(kept.unread, i, line) {
		if (strcmp(json_string_value(json_object_get(line, "dest")), dest) != 0)
			continue;
		json_array_append(kept.read, line);
		json_array_remove(kept.unread, i);
		return json_object_get(line, "body");
	}
	return nullptr;
}

static inline json_t *expect_sent_text(const char *dest, struct wire_text pattern)
{
	json_t *body = next_sent(dest);

	assert_matches(body, pattern);
	return body;
}

/* The next line to `dest` must match the pattern.  Returns its body. */
#define expect_sent(dest, ...) expect_sent_text(dest, json_text(__VA_ARGS__))
#define expect_error(dest, code) expect_sent(dest, "{'type':'error','code':%d}", code)
#define expect_nothing_sent(dest) assert_null(next_sent(dest))

static inline uint64_t number_in(const json_t *object, const char *field)
{
	return (uint64_t)json_integer_value(json_object_get(object, field));
}

#endif
