/*
 * notify: tells the node's supervisor when the node is ready for requests.  It writes a newline to --notify-fd, and
 * sends a datagram to the Unix socket named by $NOTIFY_SOCKET, as sd_notify(3) does.
 */
#include "lib/node/startup/notify.h"
#include "lib/base/err.h"
#include "lib/base/visible.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* A long load is not a failed start: each progress report extends the supervisor's timeout. */
#define READING "EXTEND_TIMEOUT_USEC=60000000\n"

/* Sends `begin`, followed by "STATUS=node 'ID' " and `what`. */
static void send_status(const struct node_env *env, const char *begin, const char *what)
{
	const char *name = env->options->lockstep ? nullptr : getenv("NOTIFY_SOCKET");
	struct sockaddr_un to = { .sun_family = AF_UNIX };
	size_t len = name ? strlen(name) : 0;
	char text[6 * sizeof(env->id) + 256], id[6 * sizeof(env->id) + 1];
	int fd, size;

	if (!len)
		return;
	if ((*name != '/' && *name != '@') || len >= sizeof(to.sun_path)) {
		warn("NOTIFY_SOCKET is '%s', not a path or @NAME of at most %zu bytes", name, sizeof(to.sun_path) - 1);
		return;
	}
	memcpy(to.sun_path, name, len);
	if (*name == '@')       /* an abstract socket */
		to.sun_path[0] = '\0';
	id[visible_text(env->id, env->id_len, "", id)] = '\0';
	size = snprintf(text, sizeof(text), "%sSTATUS=node '%s' %s", begin, id, what);
	fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0 || sendto(fd, text, (size_t)size, MSG_NOSIGNAL, (struct sockaddr *)&to,
			     (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len)) < 0)
		warn("cannot write to NOTIFY_SOCKET '%s': %s", name, strerror(errno));
	if (fd >= 0)
		close(fd);
}

void notify_loading(const struct node_env *env, const char *progress)
{
	char what[128];

	snprintf(what, sizeof(what), "is %s", progress);
	send_status(env, READING, what);
}

void notify_ready(const struct node_env *env)
{
	int fd = env->options->notify_fd;

	send_status(env, "READY=1\n", "is ready");
	if (fd < 0)
		return;
	if (write(fd, "\n", 1) != 1)
		warn("cannot write to descriptor %d: %s", fd, strerror(errno));
	close(fd);
}
