/* connector: see connector.h */
#include "lib/kv/redis/connector.h"
#include "lib/base/err.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

struct reply {
	int error;
	struct iovec data;
	struct msghdr message;
	_Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))];
};

/* The parent's end of the socket pair. */
static int channel = -1;

static void reply_init(struct reply *r)
{
	memset(r, 0, sizeof(*r));
	r->data = (struct iovec){ .iov_base = &r->error, .iov_len = sizeof(r->error) };
	r->message.msg_iov = &r->data;
	r->message.msg_iovlen = 1;
	r->message.msg_control = r->control;
	r->message.msg_controllen = sizeof(r->control);
}

/* --- The connector --- */

static bool send_connection(int parent, const struct address *address)
{
	int fd = address_connect_begin(address, NULL), error = errno;
	struct cmsghdr *header;
	struct reply r;
	bool is_sent;

	reply_init(&r);
	if (fd < 0) {
		r.error = error;
		r.message.msg_controllen = 0;
		return sendmsg(parent, &r.message, MSG_NOSIGNAL) >= 0;
	}
	header = CMSG_FIRSTHDR(&r.message);
	header->cmsg_level = SOL_SOCKET;
	header->cmsg_type = SCM_RIGHTS;
	header->cmsg_len = CMSG_LEN(sizeof(fd));
	memcpy(CMSG_DATA(header), &fd, sizeof(fd));
	is_sent = sendmsg(parent, &r.message, MSG_NOSIGNAL) >= 0;
	close(fd);
	return is_sent;
}

__attribute__((noreturn))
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

int connector_connect(void)
{
	const struct cmsghdr *header;
	struct reply r;
	int fd;

	reply_init(&r);
	if (TEMP_FAILURE_RETRY(send(channel, "", 1, MSG_NOSIGNAL)) != 1 ||
	    TEMP_FAILURE_RETRY(recvmsg(channel, &r.message, MSG_CMSG_CLOEXEC)) != sizeof(r.error))
		die(EXIT_SYSTEM, "cannot reach the cluster: the process that connects to it has exited");
	header = CMSG_FIRSTHDR(&r.message);
	if (!header) {
		/* The kernel drops a descriptor for which the receiver has no room. */
		errno = r.error ? r.error : EMFILE;
		return -1;
	}
	memcpy(&fd, CMSG_DATA(header), sizeof(fd));
	return fd;
}
