/*
 * redis_pubsub SOCKET SECONDS PUBLISHERS PIPELINE: publishes to one channel with ten subscribers.
 *
 * Prints the messages per second that have reached every subscriber.  A single publisher waits for that before it sends the
 * next message, so the inverse of its rate is the latency.
 */
#include "tests/bench/now.h"
#include "tests/bench/redis_socket.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { SUBSCRIBERS = 10, PUBLISHERS_MAX = 100, PIPELINE_MAX = 100, CONNECTIONS_MAX = SUBSCRIBERS + PUBLISHERS_MAX };

#define ARGUMENTS "$4\r\nnews\r\n$16\r\n0123456789abcdef\r\n"
static const char PUBLISH[] = "*3\r\n$7\r\nPUBLISH\r\n" ARGUMENTS, PUBLISHED[] = ":10\r\n";
static const char MESSAGE[] = "*3\r\n$7\r\nmessage\r\n" ARGUMENTS;
static const char SUBSCRIBE[] = "SUBSCRIBE news\r\n", SUBSCRIBED[] = "*3\r\n$9\r\nsubscribe\r\n$4\r\nnews\r\n:1\r\n";

/* The subscribers come first. */
static struct connection { int fd; size_t awaited_bytes; } connections[CONNECTIONS_MAX];
static size_t all_awaited_bytes;

static void expect(struct connection *c, size_t bytes)
{
	c->awaited_bytes += bytes;
	all_awaited_bytes += bytes;
}

static void send_copies(struct connection *c, const char *command, const char *reply, size_t copies)
{
	char bytes[PIPELINE_MAX * sizeof(PUBLISH)], *end = bytes;

	for (size_t i = 0; i < copies; i++)
		end = stpcpy(end, command);
	if (write(c->fd, bytes, (size_t)(end - bytes)) != end - bytes)
		err(FAILURE, "cannot send a command");
	expect(c, copies * strlen(reply));
}

static void receive(int epoll)
{
	static char bytes[1 << 18];
	struct epoll_event events[CONNECTIONS_MAX];
	int count = epoll_wait(epoll, events, CONNECTIONS_MAX, PATIENCE_MS);

	if (count <= 0)
		errx(FAILURE, "a reply or a message is missing");
	for (int i = 0; i < count; i++) {
		struct connection *c = events[i].data.ptr;
		ssize_t len = read(c->fd, bytes, sizeof(bytes));

		if (len <= 0 || (size_t)len > c->awaited_bytes || memchr(bytes, '-', (size_t)len))
			errx(FAILURE, "the server closed a connection, or sent an unexpected reply");
		c->awaited_bytes -= (size_t)len;
		all_awaited_bytes -= (size_t)len;
	}
}

static void receive_all(int epoll)
{
	while (all_awaited_bytes)
		receive(epoll);
}

/* Each idle publisher sends its pipeline.  Returns the number of messages. */
static size_t publish(size_t publishers, size_t pipeline)
{
	size_t messages = 0;

	for (size_t i = SUBSCRIBERS; i < SUBSCRIBERS + publishers; i++) {
		if (connections[i].awaited_bytes)
			continue;
		send_copies(&connections[i], PUBLISH, PUBLISHED, pipeline);
		messages += pipeline;
	}
	for (size_t i = 0; i < SUBSCRIBERS; i++)
		expect(&connections[i], messages * strlen(MESSAGE));
	return messages;
}

int main(int argc, char **argv)
{
	size_t publishers, pipeline, messages = 0;
	int epoll = epoll_create1(0);
	double start, end;

	if (argc != 5)
		errx(2, "usage: redis_pubsub SOCKET SECONDS PUBLISHERS PIPELINE");
	publishers = strtoul(argv[3], nullptr, 10);
	pipeline = strtoul(argv[4], nullptr, 10);
	if (publishers > PUBLISHERS_MAX || pipeline > PIPELINE_MAX)
		errx(2, "at most %d publishers, with pipelines of %d", PUBLISHERS_MAX, PIPELINE_MAX);
	for (size_t i = 0; i < SUBSCRIBERS + publishers; i++)
		connections[i].fd = redis_socket_open(argv[1], epoll, &connections[i]);
	for (size_t i = 0; i < SUBSCRIBERS; i++)
		send_copies(&connections[i], SUBSCRIBE, SUBSCRIBED, 1);
	receive_all(epoll);
	start = now();
	end = start + strtod(argv[2], nullptr);
	while (now() < end) {
		messages += publish(publishers, pipeline);
		if (publishers == 1)
			receive_all(epoll);
		else
			receive(epoll);
	}
	receive_all(epoll);
	printf("%.0f\n", (double)messages / (now() - start));
	return 0;
}
