/*
 * splice: the least that carries connections, to measure netfault --tcp beside.
 *
 *     splice PORT SERVER-PORT
 *
 * Both of 127.0.0.1.  epoll says that a socket has something; splice(2) moves it into a pipe and from there into the other socket.
 * A pipe for each way; no end of one way alone, no faults, and one that fails ends all.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

enum { EVENTS = 256, MOVE_BYTES = 1 << 20 };

struct way { int from, to, pipe[2]; struct way *back; };

static int epoll;

[[noreturn]] static void fail(const char *what)
{
	fprintf(stderr, "splice: %s: %s\n", what, strerror(errno));
	exit(1);
}

static struct sockaddr_in local(const char *port)
{
	return (struct sockaddr_in){ .sin_family = AF_INET, .sin_port = htons((uint16_t)strtoul(port, nullptr, 10)),
				     .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
}

static void watch(int fd, struct way *w)
{
	struct epoll_event event = { .events = EPOLLIN, .data.ptr = w };

	if (epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event))
		fail("epoll");
}

static void open_both(int client, const char *port)
{
	struct way *w = calloc(2, sizeof(*w));
	struct sockaddr_in to = local(port);
	int server = socket(AF_INET, SOCK_STREAM, 0), on = 1;

	if (!w || client < 0 || connect(server, (struct sockaddr *)&to, sizeof(to)))
		fail("connection");
	setsockopt(client, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
	setsockopt(server, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
	w[0] = (struct way){ .from = client, .to = server, .back = &w[1] };
	w[1] = (struct way){ .from = server, .to = client, .back = &w[0] };
	for (int i = 0; i < 2; i++) {
		if (pipe(w[i].pipe))
			fail("pipe");
		fcntl(w[i].pipe[0], F_SETPIPE_SZ, MOVE_BYTES);
		watch(w[i].from, &w[i]);
	}
}

/* It waits where the receiver is slow. */
static void carry(struct way *w)
{
	ssize_t got = splice(w->from, nullptr, w->pipe[1], nullptr, MOVE_BYTES, SPLICE_F_NONBLOCK | SPLICE_F_MOVE);

	if (got <= 0) {
		epoll_ctl(epoll, EPOLL_CTL_DEL, w->from, nullptr);
		shutdown(w->to, SHUT_WR);
		return;
	}
	for (ssize_t put; got > 0; got -= put) {
		put = splice(w->pipe[0], nullptr, w->to, nullptr, (size_t)got, SPLICE_F_MOVE);
		if (put <= 0)
			fail("splice");
	}
}

int main(int argc, char **argv)
{
	struct epoll_event event[EVENTS];
	struct sockaddr_in at;
	int listener = socket(AF_INET, SOCK_STREAM, 0), on = 1;
	struct rlimit limit;

	if (argc != 3) {
		fputs("usage: splice PORT SERVER-PORT\n", stderr);
		return 2;
	}
	signal(SIGPIPE, SIG_IGN);
	getrlimit(RLIMIT_NOFILE, &limit);
	limit.rlim_cur = limit.rlim_max;
	setrlimit(RLIMIT_NOFILE, &limit);
	at = local(argv[1]);
	epoll = epoll_create1(0);
	setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	if (bind(listener, (struct sockaddr *)&at, sizeof(at)) || listen(listener, SOMAXCONN))
		fail(argv[1]);
	watch(listener, nullptr);
	for (;;) {
		int ready = epoll_wait(epoll, event, EVENTS, -1);

		for (int i = 0; i < ready; i++) {
			if (event[i].data.ptr)
				carry(event[i].data.ptr);
			else
				open_both(accept(listener, nullptr, nullptr), argv[2]);
		}
	}
}
