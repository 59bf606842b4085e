/*
 * address: where programs meet: `unix:PATH` or `tcp:HOST:PORT`.
 *
 * HOST is a name or a number, an IPv6 one in brackets; PORT a number, 0 to listen on any that is free.  `unix://PATH`,
 * `tcp://HOST:PORT` and a mere `HOST:PORT` are understood too.
 */
#ifndef BASE_ADDRESS_H
#define BASE_ADDRESS_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/un.h>

enum {
	ADDRESS_HOST_BYTES_MAX = 255,
	ADDRESS_BYTES_MAX = 300,        /* of any text that is one */
	ADDRESS_LIST_BYTES_MAX = 4096,  /* of several */
	ADDRESS_DEAD_MS = 5000,
};

struct address {
	const char *text;               /* the caller's, kept */
	bool is_unix, is_tls;
	char path[sizeof(((struct sockaddr_un *)0)->sun_path)];
	char host[ADDRESS_HOST_BYTES_MAX + 1];
	char port[6];
};

/* 0; or -1 where the text is none, and why, a constant. */
__attribute__((warn_unused_result))
int address_parse(struct address *, const char *text, const char **why);

/* The same, and it accepts `tls:HOST:PORT`.  The caller adds TLS to the TCP socket. */
__attribute__((warn_unused_result))
int address_parse_tls(struct address *, const char *text, const char **why);

/* Of several with commas between them: why they are not, a constant; NULL: they are right. */
const char *address_list_wrong(const char *text);

/*
 * A socket, close-on-exec: one that listens and does not block, or one that is connected and does.  -1:
 * errno says why, or is 0 and *why does.  A socket file that nobody listens on any more is replaced.
 */
__attribute__((warn_unused_result))
int address_listen(const struct address *, const char **why);
__attribute__((warn_unused_result))
int address_connect(const struct address *, const char **why);

/*
 * The same without waiting: a socket that does not block and is connected once it can be written and address_error is
 * 0.  `host` is one of getaddrinfo's, NULL for a Unix socket.  -1: errno.
 */
struct addrinfo;
__attribute__((warn_unused_result))
int address_connect_begin(const struct address *, const struct addrinfo *host);
/* The same, to the address that the socket `fd` is connected to. */
__attribute__((warn_unused_result))
int address_connect_again(int fd);
/* 0, or errno of a connection that could not be made. */
int address_error(int fd);

/* The port a listening TCP socket has got. */
unsigned address_port(int fd);

/* Can only this machine reach the listening socket? */
bool address_is_own(int fd);

/* Does the connection lead to one of our own sockets, this one that listens? */
bool address_leads_to(int fd, int listener);

/* Answers are small and wanted at once: no waiting for more to send.  No effect on other sockets. */
void address_no_delay(int fd);
/* Limits the output that the kernel buffers.  For TCP, only the unsent bytes count, so that a long link keeps its window. */
void address_limit_unsent(int fd, int bytes);

/*
 * A host that is gone is found out though it says nothing: within some seconds by one that is silent, and with `takes`
 * within ADDRESS_DEAD_MS where what was sent is not taken.
 */
void address_keep_alive(int fd, bool takes);

/*
 * Sets the options of a host's connection.  An idle one ends after 11 s without a reply to keepalive probes.  A peer's also
 * ends as with `takes`.  A client may pause reading, so the kernel instead holds only 128 KiB of unsent bytes for it.
 */
void address_tune_remote(int fd, bool is_peer);

/* The numeric address of the other side, or "?". */
struct address_host { char text[80]; };
struct address_host address_remote_host(int fd);

#endif
