/*
 * ask: the same request many times, each with a number of its own, through the socket of netfault.
 *
 *     ask SOCKET NODE BODY NUMBERS [IN_FLIGHT [PER_SECOND SECONDS]]
 *
 * BODY is what stands behind the msg_id; in it, # is a number below NUMBERS.  Each number comes once, in no order, or with
 * SECONDS again and again; PER_SECOND requests are begun a second, at even distances, or with 0 as many as are answered.
 * Prints the answers a second; an error is exit 4.
 */
#include "tests/bench/now.h"

#include <errno.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum { BLOCK_BYTES = 1 << 16, LINE_BYTES = 1 << 10, STEP = 7919, PATIENCE = 20 };

struct plan {
	const char *node, *body;
	unsigned long numbers, in_flight;
	double pace, seconds;           /* 0: none was said */
};

[[noreturn]]
static void fail(const char *what)
{
	fprintf(stderr, "ask: %s\n", what);
	exit(4);
}

static int reach(const char *path)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_STREAM, 0);

	snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
	if (fd < 0 || connect(fd, (struct sockaddr *)&address, sizeof(address)))
		fail(strerror(errno));
	return fd;
}

/* The request, with its newline; its length. */
static size_t put_line(char out[LINE_BYTES], const struct plan *p, unsigned long id, unsigned long number)
{
	size_t len = (size_t)snprintf(out, LINE_BYTES, "{\"src\":\"ask\",\"dest\":\"%s\",\"body\":{\"msg_id\":%lu,", p->node, id);
	const char *body = p->body;

	for (; *body && len + 24 < LINE_BYTES; body++)
		if (*body == '#')
			len += (size_t)sprintf(out + len, "%lu", number);
		else
			out[len++] = *body;
	if (*body)
		fail("the body is too long");
	memcpy(out + len, "}}\n", 3);
	return len + 3;
}

static void put(int fd, const char *p, size_t len)
{
	while (len) {
		ssize_t done = write(fd, p, len);

		if (done < 0)
			fail(strerror(errno));
		p += done;
		len -= (size_t)done;
	}
}

/* How many answers came, after a wait of `wait` seconds at most. */
static unsigned long take(int fd, double wait)
{
	static char block[BLOCK_BYTES + 1];
	static size_t have;
	struct pollfd poller = { .fd = fd, .events = POLLIN };
	struct timespec longest = { .tv_sec = (time_t)wait, .tv_nsec = (long)((wait - (double)(time_t)wait) * 1e9) };
	unsigned long answers = 0;
	char *line = block, *end;
	ssize_t got;

	if (ppoll(&poller, 1, &longest, nullptr) <= 0)
		return 0;
	got = read(fd, block + have, BLOCK_BYTES - have);
	if (got <= 0)
		fail("the network closed the connection");
	have += (size_t)got;
	block[have] = '\0';
	for (; (end = strchr(line, '\n')); line = end + 1, answers++) {
		*end = '\0';
		if (strstr(line, "\"type\":\"error\""))
			fail(line);
	}
	have -= (size_t)(line - block);
	memmove(block, line, have);
	return answers;
}

/* How many requests may have begun when so many seconds have passed. */
static unsigned long due(const struct plan *p, double passed, unsigned long answered)
{
	double most = (double)(answered + p->in_flight);

	if (p->pace > 0 && passed * p->pace + 1 < most)
		most = passed * p->pace + 1;
	if (p->seconds <= 0 && most > (double)p->numbers)
		most = (double)p->numbers;
	return (unsigned long)most;
}

/* Answers a second. */
static double run(int fd, const struct plan *p)
{
	static char out[BLOCK_BYTES];
	unsigned long sent = 0, answered = 0;
	double start = now(), heard = start;

	for (;;) {
		double passed = now() - start, wait = PATIENCE;
		bool over = p->seconds > 0 ? passed >= p->seconds : sent == p->numbers;
		unsigned long until = over ? sent : due(p, passed, answered), answers;
		size_t len = 0;

		if (over && answered == sent)
			return (double)answered / (heard - start);
		for (; sent < until && len + LINE_BYTES <= sizeof(out); sent++)
			len += put_line(out + len, p, sent + 1, sent * STEP % p->numbers);
		put(fd, out, len);
		if (p->pace > 0 && !over)
			wait = (double)sent / p->pace - (now() - start);
		answers = take(fd, wait > 0 ? wait : 0);
		answered += answers;
		if (answers || answered == sent)
			heard = now();
		else if (now() - heard > PATIENCE)
			fail("no answer");
	}
}

int main(int argc, char **argv)
{
	struct plan plan = { .in_flight = 100 };

	if (argc < 5 || argc > 8 || argc == 7 || !(plan.numbers = strtoul(argv[4], nullptr, 10)))
		fail("usage: ask SOCKET NODE BODY NUMBERS [IN_FLIGHT [PER_SECOND SECONDS]]");
	plan.node = argv[2];
	plan.body = argv[3];
	if (argc > 5)
		plan.in_flight = strtoul(argv[5], nullptr, 10);
	if (argc > 7) {
		plan.pace = strtod(argv[6], nullptr);
		plan.seconds = strtod(argv[7], nullptr);
	}
	printf("%.0f\n", run(reach(argv[1]), &plan));
	return 0;
}
