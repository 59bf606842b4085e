/* log_queue: see log_queue.h */
#include "lib/base/os/log_queue.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/base/os/own.h"
#include "lib/base/os/simulated.h"
#include "lib/base/write.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { QUEUE_BYTES_MAX = 4 << 20, RETRY_MS = 20, ACTIVE_RETRY_MS = 1 };

static const uint64_t PATIENCE_NS = 5 * UINT64_C(1000000000);

struct entry {
	struct entry *next;
	size_t len, written;
	char text[];
};

static struct queue {
	pid_t owner;                    /* 0: never opened */
	int fd;
	enum sharing sharing;
	pthread_mutex_t lock;           /* other threads log too */
	bool is_closed;
	struct entry *first, *last;
	_Atomic size_t bytes;           /* the memory of the entries; log_queue_flush reads it without the lock */
	uintmax_t dropped;              /* lines that are not reported yet */
} queue;

/* --- Under the lock --- */

/*
 * Returns how many bytes stderr has accepted, or has refused for good.  Each write ends with a line and has at most
 * PIPE_BUF bytes, so that the lines of several processes do not mix.
 */
static size_t write_lines(const char *text, size_t len)
{
	size_t done = 0;

	while (done < len) {
		const size_t most = earlier(len - done, PIPE_BUF);
		const char *newline = memrchr(text + done, '\n', most);
		const size_t piece = newline ? (size_t)(newline + 1 - (text + done)) : most;
		const size_t written = write_shared(queue.fd, queue.sharing, text + done, piece);

		done += written;
		if (written < piece)
			return errno == EAGAIN ? done : len;
	}
	return done;
}

/* Returns false if there is no room. */
static bool append(const char *text, size_t len)
{
	const size_t bytes = sizeof(struct entry) + len;
	struct entry *e = queue.bytes + bytes <= QUEUE_BYTES_MAX ? malloc(bytes) : nullptr;

	if (!e)
		return false;
	*e = (struct entry){ .len = len };
	memcpy(e->text, text, len);
	if (queue.first)
		queue.last->next = e;
	else
		queue.first = e;
	queue.last = e;
	queue.bytes += bytes;
	return true;
}

static bool submit(const char *text, size_t len)
{
	const size_t written = queue.first ? 0 : write_lines(text, len);

	return written == len || append(text + written, len - written);
}

static void report_dropped(void)
{
	char text[256];
	const int len = snprintf(text, sizeof(text), "%.64s: dropped %ju log lines, because standard error was not read in time\n",
				 err_tool_name(), queue.dropped);

	if (submit(text, (size_t)len))
		queue.dropped = 0;
}

/* Returns true if stderr has accepted anything. */
static bool write_entries(void)
{
	bool has_moved = false;

	while (queue.first) {
		struct entry *e = queue.first;
		const size_t written = write_lines(e->text + e->written, e->len - e->written);

		has_moved |= written > 0;
		e->written += written;
		if (e->written < e->len)
			break;
		queue.first = e->next;
		queue.bytes -= sizeof(*e) + e->len;
		free(e);
	}
	/* Waiting for this much room keeps a slow reader's log from filling with these reports. */
	if (queue.dropped && queue.bytes <= QUEUE_BYTES_MAX / 2)
		report_dropped();
	return has_moved;
}

static void drain(uint64_t patience_ns)
{
	uint64_t moved_ns = monotonic_ns();

	while (queue.first && monotonic_ns() - moved_ns < patience_ns) {
		poll(&(struct pollfd){ .fd = queue.fd, .events = POLLOUT }, 1, RETRY_MS);
		if (write_entries())
			moved_ns = monotonic_ns();
	}
}

/* --- The interface --- */

/* Returns false if this process has no queue. */
static bool lock(void)
{
	return queue.owner && queue.owner == getpid() && !pthread_mutex_lock(&queue.lock);
}

static bool take_lines(const char *text, size_t len)
{
	bool is_taken;

	if (!lock())
		return false;
	is_taken = !queue.is_closed;
	if (is_taken)
		write_entries();
	else
		drain(UINT64_MAX);
	if (is_taken && (queue.dropped || !submit(text, len)))
		for (size_t i = 0; i < len; i++)
			queue.dropped += text[i] == '\n';
	pthread_mutex_unlock(&queue.lock);
	return is_taken;
}

bool log_queue_open(void)
{
	struct stat st;
	int fd;

	if (fstat(STDERR_FILENO, &st) || S_ISREG(st.st_mode) || is_simulated())
		return false;
	/* kv-redis --isolate may read any descriptor above 2, so this one must not be readable. */
	fd = own_reopen(STDERR_FILENO, O_WRONLY);
	if (fd < 0)
		fd = STDERR_FILENO;
	if (!queue.owner)
		atexit(log_queue_close);
	queue = (struct queue){ .owner = getpid(), .fd = fd, .sharing = sharing_of(fd), .lock = PTHREAD_MUTEX_INITIALIZER };
	err_divert(take_lines);
	return true;
}

int log_queue_flush(void)
{
	int retry_ms;

	if (!queue.bytes || !lock())
		return -1;
	retry_ms = write_entries() ? ACTIVE_RETRY_MS : RETRY_MS;
	pthread_mutex_unlock(&queue.lock);
	return queue.bytes ? retry_ms : -1;
}

void log_queue_drain(void)
{
	if (!lock())
		return;
	drain(UINT64_MAX);
	pthread_mutex_unlock(&queue.lock);
}

void log_queue_close(void)
{
	if (!lock())
		return;
	if (!queue.is_closed)
		drain(PATIENCE_NS);
	queue.is_closed = true;
	pthread_mutex_unlock(&queue.lock);
}
