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

enum { PATIENCE_MS = 60000, FAILURE = 4, PIPELINES_MAX = 1000 };

/* A connection that sends one pipeline at a time. */
struct pipeline {
	int fd;
	unsigned awaited_lines;
};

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

/* Waits for input on sockets whose owners are pipelines.  Lists those that now have all their replies, and returns their number. */
static inline int redis_socket_receive(int epoll, struct pipeline *complete[static PIPELINES_MAX])
{
	struct epoll_event events[PIPELINES_MAX];
	int count = epoll_wait(epoll, events, PIPELINES_MAX, PATIENCE_MS), listed = 0;

	if (count <= 0)
		errx(FAILURE, "the server does not reply");
	for (int i = 0; i < count; i++) {
		struct pipeline *p = events[i].data.ptr;

		p->awaited_lines -= redis_socket_count_lines(p->fd);
		if (!p->awaited_lines)
			complete[listed++] = p;
	}
	return listed;
}

#endif
