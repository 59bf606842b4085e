/* hand_over: see hand_over.h. */
#include "cmd/netfault/realtime/ends/hand_over.h"
#include "lib/base/os/descriptor.h"
#include "cmd/netfault/realtime/ends/restricted.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static bool is_stream_socket(int fd)
{
	int type;
	socklen_t len = sizeof(type);

	return !getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &len) && type == SOCK_STREAM;
}

void hand_over_stdin(const char *text)
{
	struct address address;
	const char *why = "it must be unix:PATH";
	char message[WIRE_NAME_BYTES_MAX + 1], reply;
	const char *path = restricted_split_address("--hand-over", text, message);
	size_t len = strlen(message);
	int channel;

	if (address_parse(&address, path, &why) || !address.is_unix)
		die_usage("--hand-over '%s': %s", text, why);
	if (!is_stream_socket(STDIN_FILENO))
		die_usage("--hand-over: standard input is not a stream socket");
	errno = 0;
	channel = address_connect(&address, &why);
	if (channel < 0)
		die(EXIT_SYSTEM, "cannot connect to '%s': %s", text, errno ? strerror(errno) : why);
	message[len++] = '\n';
	if (descriptor_send(channel, message, len, 0, STDIN_FILENO) != (ssize_t)len || shutdown(channel, SHUT_WR) ||
	    read(channel, &reply, 1) != 1 || reply != '\n')
		die(EXIT_SYSTEM, "cannot hand the connection over: '%s' is not an address of %s, or is full", path,
		    path == text ? "--listen-peers" : "--listen-clients '*=ADDR'");
	close(channel);
}

static bool is_valid_message(const char *message, size_t len, bool needs_name)
{
	if (!len || message[len - 1] != '\n')
		return false;
	return needs_name ? !restricted_name_fault((struct wire_text){ message, len - 1 }) : len == 1;
}

bool hand_over_receive(struct port *p, bool needs_name, char message[static WIRE_NAME_BYTES_MAX + 1])
{
	int in, out = -1;
	ssize_t len;

	/* An ordinary connection keeps its first bytes. */
	len = descriptor_receive(p->io.in->fd, message, WIRE_NAME_BYTES_MAX + 1, MSG_PEEK, &in);
	if (len < 0 || in < 0)
		return false;
	if (is_valid_message(message, (size_t)len, needs_name) && is_stream_socket(in) && !fcntl(in, F_SETFL, O_NONBLOCK))
		out = fcntl(in, F_DUPFD_CLOEXEC, 0);
	if (out < 0) {
		close(in);
		return false;
	}
	recv(p->io.in->fd, message, (size_t)len, 0);
	message[len - 1] = '\0';
	send(p->io.in->fd, "\n", 1, MSG_NOSIGNAL);
	port_close(p);
	port_open(p, (struct socket){ .fd = in }, out);
	return true;
}
