/* The connection to the conductor, and what a node gets through it: input, output, time and random bytes. */
#include "tests/node/search/virtual/virtual.h"

#include <errno.h>
#include <malloc.h>
#include <poll.h>
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

WRAP(read);
WRAP(write);
WRAP(poll);
WRAP(raise);
WRAP(clock_gettime);
WRAP(time);
WRAP(randombytes_buf);
WRAP(mallopt);

enum { READ_BYTES = 1 << 16 };

struct order order;
struct report report;
struct buf output;

static struct buf input;
static size_t peeked;
static uint64_t dice;

static void read_some(struct buf *b)
{
	ssize_t got = real_read(ORDERS_FD, buf_room(b, READ_BYTES), READ_BYTES);

	if (got <= 0)
		_exit(1);
	b->len += (size_t)got;
}

static void take_order(void)
{
	size_t before = input.len;

	while (input.len < before + sizeof(order))
		read_some(&input);
	memcpy(&order, input.at + before, sizeof(order));
	while (input.len < before + sizeof(order) + order.input_bytes)
		read_some(&input);
	memmove(input.at + before, input.at + before + sizeof(order), order.input_bytes);
	input.len -= sizeof(order);
	disk_take_order();
}

static void send_report(void)
{
	struct iovec parts[] = { { &report, sizeof(report) }, { output.at, output.len } };

	report.output_bytes = (uint32_t)output.len;
	if (!write_frame(REPORTS_FD, parts))
		_exit(1);
	buf_clear(&output, READ_BYTES);
	report.led = false;
}

void link_wait(uint64_t wake_ns)
{
	witness_report();
	report.wake_ns = wake_ns;
	report.heap_bytes = 0;
	if (order.measures) {
		struct mallinfo2 heap = mallinfo2();
		size_t used = heap.uordblks + heap.hblkhd, own = input.room + output.room;

		report.heap_bytes = used > own ? used - own : 0;
	}
	send_report();
	if (!input.len)
		buf_clear(&input, 2 * (size_t)READ_BYTES);
	take_order();
}

void link_last_report(void)
{
	report.exits = true;
	send_report();
}

[[gnu::constructor]]
static void link_open(void)
{
	take_order();
	dice = order.seed;
	atexit(link_last_report);
}

uint64_t link_draw_ns(uint64_t most_ns)
{
	return most_ns - random_below(&dice, most_ns / 2);
}

/* --- Descriptors --- */

bool link_is_ready(int fd)
{
	if (fd >= PROGRAM_TO)
		return program_is_ready(fd);
	return fd == STDIN_FILENO ? input.len || order.input_ends : !order.clogged;
}

ssize_t wrap_read(int fd, void *to, size_t room)
{
	size_t len = input.len < room ? input.len : room;

	if (fd == PROGRAM_FROM)
		return program_read(to, room);
	if (fd != STDIN_FILENO)
		return real_read(fd, to, room);
	if (!link_is_ready(fd)) {
		errno = EAGAIN;
		return -1;
	}
	memcpy(to, input.at, len);
	buf_drop(&input, len);
	return (ssize_t)len;
}

void link_peek(const char *unwritten, size_t len)
{
	if (len > peeked)
		buf_add(&output, unwritten + peeked, len - peeked);
	peeked = len;
}

/* The conductor sees the lines of a clogged node at once, and delays them itself. */
ssize_t wrap_write(int fd, const void *from, size_t len)
{
	if (fd == PROGRAM_TO)
		return program_write(from, len);
	if (fd != STDOUT_FILENO)
		return real_write(fd, from, len);
	link_peek(from, len);
	if (order.clogged) {
		errno = EAGAIN;
		return -1;
	}
	peeked = 0;
	return (ssize_t)len;
}

int wrap_poll(struct pollfd *fds, nfds_t count, int timeout_ms)
{
	int ready = 0;

	(void)timeout_ms;
	for (nfds_t i = 0; i < count; i++) {
		fds[i].revents = (short)(fds[i].fd >= 0 && link_is_ready(fds[i].fd) ? fds[i].events : 0);
		ready += fds[i].revents != 0;
	}
	return ready;
}

/* --- The rest of the host --- */

int wrap_raise(int number)
{
	link_last_report();
	return real_raise(number);
}

int wrap_clock_gettime(clockid_t clock, struct timespec *t)
{
	uint64_t ns = order.now_ns + (clock == CLOCK_REALTIME ? order.epoch_ns : order.boot_ns);

	*t = (struct timespec){ .tv_sec = (time_t)(ns / SECOND), .tv_nsec = (long)(ns % SECOND) };
	return 0;
}

time_t wrap_time(time_t *copy)
{
	time_t now = (time_t)((order.epoch_ns + order.now_ns) / SECOND);

	if (copy)
		*copy = now;
	return now;
}

void wrap_randombytes_buf(void *const to, const size_t len)
{
	for (size_t i = 0; i < len; i++)
		((unsigned char *)to)[i] = (unsigned char)splitmix_next(&dice);
}

/* Returning memory to the kernel early would only slow the search down. */
int wrap_mallopt(int option, int value)
{
	(void)option, (void)value;
	return 1;
}
