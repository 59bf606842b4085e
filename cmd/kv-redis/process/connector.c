/* connector: see connector.h */
#include "cmd/kv-redis/process/connector.h"
#include "lib/base/err.h"
#include "lib/base/os/descriptor.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* The parent's end of the socket pair. */
static int channel = -1;

/* --- The connector --- */

static bool send_connection(int parent, const struct address *address)
{
	int fd = address_connect_begin(address, nullptr), error = fd < 0 ? errno : 0;
	bool is_sent = descriptor_send(parent, &error, sizeof(error), 0, fd) >= 0;

	if (fd >= 0)
		close(fd);
	return is_sent;
}

[[noreturn]]
static void serve(int parent, const struct address *address)
{
	char request;

	/* After a signal to the process group, the parent may need a connection to finish its commands. */
	signal(SIGHUP, SIG_IGN);
	signal(SIGINT, SIG_IGN);
	signal(SIGTERM, SIG_IGN);
	while (read(parent, &request, 1) == 1 && send_connection(parent, address))
		;
	_exit(EXIT_DONE);
}

/* --- The parent --- */

void connector_start(const struct address *address)
{
	int pair[2];
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair))
		die(EXIT_SYSTEM, "cannot create a socket pair: %s", strerror(errno));
	pid = fork();
	if (pid < 0)
		die(EXIT_SYSTEM, "cannot start the process that connects to '%s': %s", address->text, strerror(errno));
	if (!pid) {
		close(pair[0]);
		serve(pair[1], address);
	}
	close(pair[1]);
	channel = pair[0];
}

/* Returns false if the child has exited. */
static bool request_connection(int *fd, int *error)
{
	ssize_t bytes;

	do
		bytes = send(channel, "", 1, MSG_NOSIGNAL);
	while (bytes < 0 && errno == EINTR);
	if (bytes != 1)
		return false;
	do
		bytes = descriptor_receive(channel, error, sizeof(*error), 0, fd);
	while (bytes < 0 && errno == EINTR);
	return bytes == sizeof(*error);
}

int connector_connect(void)
{
	int fd, error;

	if (!request_connection(&fd, &error))
		die(EXIT_SYSTEM, "cannot reach the cluster: the process that connects to it has exited");
	/* The kernel drops a descriptor for which the receiver has no room. */
	if (fd < 0)
		errno = error ? error : EMFILE;
	return fd;
}
