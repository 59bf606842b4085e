/*
 * valkey_set SOCKET SECONDS PIPELINE: keeps 1000 writes in flight at a Valkey primary, and prints the writes per second.
 *
 * Each connection sends PIPELINE SETs and one WAITAOF.  The writes count once the primary and one replica have flushed them.
 * Values have 64 bytes, and go to 10,000 keys of 16 bytes.  Fails at the first error reply.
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

enum { IN_FLIGHT = 1000, KEYS = 10000, COMMAND_BYTES_MAX = 128 };

static const double warmup_seconds = 0.3;
static const char set_head[] = "*3\r\n$3\r\nSET\r\n$16\r\nkey0000000000000";
static const char set_tail[] = "\r\n$64\r\nvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvv\r\n";
/* Without a timeout, the reply means success.  It has three lines: the head of an array, and two counts. */
static const char waitaof[] = "*4\r\n$7\r\nWAITAOF\r\n$1\r\n1\r\n$1\r\n1\r\n$1\r\n0\r\n";
enum { WAITAOF_REPLY_LINES = 3 };

static void send_pipeline(struct pipeline *c, unsigned pipeline)
{
	static char bytes[(IN_FLIGHT + 1) * COMMAND_BYTES_MAX];
	static uint64_t random = 1;
	char *end = bytes;

	for (unsigned i = 0; i < pipeline; i++) {
		char *digit = stpcpy(end, set_head);

		end = stpcpy(digit, set_tail);
		for (uint32_t key = xorshift_below(&random, KEYS); key; key /= 10)
			*--digit = (char)('0' + key % 10);
	}
	end = stpcpy(end, waitaof);
	c->awaited_lines = pipeline + WAITAOF_REPLY_LINES;
	if (write(c->fd, bytes, (size_t)(end - bytes)) != end - bytes)
		err(FAILURE, "cannot send a pipeline");
}

/* Returns the writes per second. */
static double run(int epoll, unsigned pipeline, double seconds)
{
	uint64_t completed = 0;
	double start = now();

	while (now() < start + seconds) {
		struct pipeline *complete[PIPELINES_MAX];
		int count = redis_socket_receive(epoll, complete);

		for (int i = 0; i < count; i++) {
			completed += pipeline;
			send_pipeline(complete[i], pipeline);
		}
	}
	return (double)completed / (now() - start);
}

int main(int argc, char **argv)
{
	static struct pipeline connections[IN_FLIGHT];
	unsigned pipeline = argc == 4 ? (unsigned)strtoul(argv[3], nullptr, 10) : 0;
	int epoll = epoll_create1(0);

	if (!pipeline || IN_FLIGHT % pipeline)
		errx(2, "usage: valkey_set SOCKET SECONDS PIPELINE, where PIPELINE divides %d", IN_FLIGHT);
	for (unsigned i = 0; i < IN_FLIGHT / pipeline; i++) {
		connections[i].fd = redis_socket_open(argv[1], epoll, &connections[i]);
		send_pipeline(&connections[i], pipeline);
	}
	run(epoll, pipeline, warmup_seconds);
	printf("%.0f\n", run(epoll, pipeline, strtod(argv[2], nullptr)));
	return 0;
}
