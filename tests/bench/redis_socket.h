/* redis_socket: a load generator's connection to a Unix socket. */
#ifndef BENCH_REDIS_SOCKET_H
#define BENCH_REDIS_SOCKET_H

#include <err.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum { PATIENCE_MS = 60000, FAILURE = 4 };

/* Returns the socket, whose input events have `owner` as their pointer. */
static inline int redis_socket_open(const char *path, int epoll, void *owner)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_STREAM, 0);

	snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
	if (fd < 0 || connect(fd, (struct sockaddr *)&address, sizeof(address)) ||
	    epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &(struct epoll_event){ .events = EPOLLIN, .data.ptr = owner }))
		err(FAILURE, "cannot connect to '%s'", path);
	return fd;
}

/* Reads once, and returns the number of newlines.  Only an error or a missing key may put a minus sign into the replies. */
static inline unsigned redis_socket_count_lines(int fd)
{
	char bytes[8192];
	ssize_t len = read(fd, bytes, sizeof(bytes));
	unsigned lines = 0;

	if (len <= 0)
		errx(FAILURE, "the server closed a connection");
	if (memchr(bytes, '-', (size_t)len))
		errx(FAILURE, "unexpected reply: %.*s", (int)len, bytes);
	for (ssize_t i = 0; i < len; i++)
		lines += bytes[i] == '\n';
	return lines;
}

#endif
