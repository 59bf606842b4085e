/* hand_over: see hand_over.h. */
#include "lib/netfault/realtime/hand_over.h"
#include "lib/base/os/descriptor.h"
#include "lib/netfault/realtime/inside.h"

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
	char reply;
	int channel;

	if (address_parse(&address, text, &why) || !address.is_unix)
		die_usage("--hand-over '%s': %s", text, why);
	if (!is_stream_socket(STDIN_FILENO))
		die_usage("--hand-over: standard input is not a stream socket");
	errno = 0;
	channel = address_connect(&address, &why);
	if (channel < 0)
		die(EXIT_SYSTEM, "cannot connect to '%s': %s", text, errno ? strerror(errno) : why);
	if (descriptor_send(channel, "\n", 1, 0, STDIN_FILENO) != 1 || shutdown(channel, SHUT_WR) ||
	    read(channel, &reply, 1) != 1 || reply != '\n')
		die(EXIT_SYSTEM, "cannot hand the connection over: '%s' is not an address of --listen-peers, or is full", text);
	close(channel);
}

bool hand_over_receive(struct port *p)
{
	int in, out = -1;
	char byte;

	if (p->end.access != ACCESS_PEERS || !p->listener->address.is_unix)
		return false;
	/* An ordinary connection keeps its first byte. */
	if (descriptor_receive(p->in->fd, &byte, 1, MSG_PEEK, &in) < 0 || in < 0)
		return false;
	if (is_stream_socket(in) && !fcntl(in, F_SETFL, O_NONBLOCK))
		out = fcntl(in, F_DUPFD_CLOEXEC, 0);
	if (out < 0) {
		close(in);
		return false;
	}
	recv(p->in->fd, &byte, 1, 0);
	send(p->in->fd, "\n", 1, MSG_NOSIGNAL);
	port_close(p);
	port_open(p, p->net, in, out);
	return true;
}
