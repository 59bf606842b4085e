/*
 * redis_mix SOCKET SECONDS: a load like that of `redis-benchmark -c 50 -P 20 -r 100000`, which cannot mix commands.
 *
 * Each command is GET, SET with EX, or INCR, with equal probability.  GET and SET share the keys key:000000000000 and so on,
 * which must exist.  Prints the commands per second and their number.  Fails at the first error reply.
 */
#include "tests/bench/now.h"
#include "tests/bench/redis_socket.h"
#include "tests/lib/xorshift.h"

#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

enum { CONNECTIONS = 50, PIPELINE = 20, KEYS = 100000, BUFFER_BYTES = 4096 };

static const struct command {
	const char *head, *tail;        /* the key's number replaces the last digits of the head */
	unsigned reply_lines;
} commands[] = {
	{ "*2\r\n$3\r\nGET\r\n$16\r\nkey:000000000000", "\r\n", 2 },
	{ "*5\r\n$3\r\nSET\r\n$16\r\nkey:000000000000", "\r\n$3\r\nxxx\r\n$2\r\nEX\r\n$4\r\n3600\r\n", 1 },
	{ "*2\r\n$4\r\nINCR\r\n$20\r\ncounter:000000000000", "\r\n", 1 },
};

static void send_pipeline(struct pipeline *c, uint64_t *random)
{
	char bytes[BUFFER_BYTES], *end = bytes;

	for (int i = 0; i < PIPELINE; i++) {
		const struct command *command = &commands[xorshift_below(random, sizeof(commands) / sizeof(*commands))];
		char *digit = stpcpy(end, command->head);

		end = stpcpy(digit, command->tail);
		for (uint32_t key = xorshift_below(random, KEYS); key; key /= 10)
			*--digit = (char)('0' + key % 10);
		c->awaited_lines += command->reply_lines;
	}
	if (write(c->fd, bytes, (size_t)(end - bytes)) != end - bytes)
		err(FAILURE, "cannot send a pipeline");
}

int main(int argc, char **argv)
{
	struct pipeline connections[CONNECTIONS];
	int epoll = epoll_create1(0), active = CONNECTIONS;
	uint64_t random = (uint64_t)getpid(), completed = 0;
	double start = now(), end;

	if (argc != 3)
		errx(2, "usage: redis_mix SOCKET SECONDS");
	end = start + strtod(argv[2], nullptr);
	for (int i = 0; i < CONNECTIONS; i++) {
		connections[i] = (struct pipeline){ .fd = redis_socket_open(argv[1], epoll, &connections[i]) };
		send_pipeline(&connections[i], &random);
	}
	while (active) {
		struct pipeline *complete[PIPELINES_MAX];
		int count = redis_socket_receive(epoll, complete);

		for (int i = 0; i < count; i++) {
			completed += PIPELINE;
			if (now() < end)
				send_pipeline(complete[i], &random);
			else
				active--;
		}
	}
	printf("%.0f %ju\n", (double)completed / (now() - start), (uintmax_t)completed);
	return 0;
}
