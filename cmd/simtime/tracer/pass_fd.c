/* pass_fd: installs a descriptor of the tracer in the program, by sending it through a Unix socket. */
#include "cmd/simtime/tracer/scratch.h"
#include "lib/base/clock.h"

#include <errno.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/un.h>
#include <unistd.h>

struct scm_rights_message {
	struct msghdr header;
	alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))];
};

/* Binds the thread's datagram socket `receiver` to a new name, and sends `own` there. */
static bool send_fd(struct thread *t, int receiver, int own)
{
	static int sender = -1;
	struct sockaddr_un name = { .sun_family = AF_UNIX };
	const struct call bind_receiver = { SYS_bind, { (uint64_t)receiver, 0, sizeof(name) } };
	struct scm_rights_message m = { { &name, sizeof(name), nullptr, 0, m.control, sizeof(m.control), 0 }, {} };
	struct cmsghdr *rights = CMSG_FIRSTHDR(&m.header);

	snprintf(name.sun_path + 1, sizeof(name.sun_path) - 1, "simtime %d %ju", getpid(), (uintmax_t)monotonic_ns());
	remote_fd_call(t, bind_receiver, POINTER_ARG(1), &name, sizeof(name));
	*rights = (struct cmsghdr){ CMSG_LEN(sizeof(own)), SOL_SOCKET, SCM_RIGHTS };
	memcpy(CMSG_DATA(rights), &own, sizeof(own));
	if (sender < 0)
		sender = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	return sendmsg(sender, &m.header, MSG_DONTWAIT) >= 0;
}

/* Returns the number under which the thread has received the descriptor. */
static long receive_fd(struct thread *t, int receiver)
{
	struct scm_rights_message m = { .header.msg_controllen = sizeof(m.control) };
	const struct cmsghdr *rights = (const void *)m.control;
	struct remote_scratch scratch;
	int fd;

	scratch_borrow(t, &scratch, &m, sizeof(m));
	m.header.msg_control = (void *)(uintptr_t)(scratch.at + offsetof(struct scm_rights_message, control));
	tracee_poke(t, scratch.at, &m, sizeof(m));
	inject_syscall(t, (struct call){ SYS_recvmsg, { (uint64_t)receiver, scratch.at, MSG_DONTWAIT } });
	scratch_restore(t, &scratch, &m);
	if (rights->cmsg_type != SCM_RIGHTS)
		return -EMFILE;
	memcpy(&fd, m.control + CMSG_LEN(0), sizeof(fd));
	return fd;
}

static void close_fd(struct thread *t, long fd)
{
	inject_syscall(t, (struct call){ SYS_close, { (uint64_t)fd } });
}

/* Passes `own` through the socket `receiver`, and moves it to the number `fd`.  Returns 0 or -errno. */
static long pass_to(struct thread *t, int receiver, int own, int fd, int flags)
{
	long received;

	if (!send_fd(t, receiver, own))
		return -EXDEV;
	received = receive_fd(t, receiver);
	if (received < 0)
		return received;
	inject_syscall(t, (struct call){ SYS_dup3, { (uint64_t)received, (uint64_t)fd, (uint64_t)flags } });
	close_fd(t, received);
	descriptor_set_kind(t, fd, KIND_UNKNOWN);
	return 0;
}

/* Returns an epoll instance that watches the descriptor, or -1.  Instances are usually older than their sockets. */
static int find_epoll(const struct thread *t, int fd, struct epoll_event *event)
{
	char line[256];
	unsigned events;
	unsigned long long data;
	int found = -1, its;

	for (int epoll = 0; found < 0 && epoll < MAX(fd, 64); epoll++) {
		FILE *info = fopen(PROCFS_PATH("/proc/%d/fdinfo/%d", t->tid, epoll), "re");

		while (info && found < 0 && fgets(line, sizeof(line), info))
			if (sscanf(line, "tfd: %d events: %x data: %llx", &its, &events, &data) == 3 && its == fd) {
				*event = (struct epoll_event){ events, { .u64 = data } };
				found = epoll;
			}
		if (info)
			fclose(info);
	}
	return found;
}

static long replace_fd(struct thread *t, int receiver, int own, int fd)
{
	struct epoll_event event;
	const int epoll = find_epoll(t, fd, &event);
	const struct call watch = { SYS_epoll_ctl, { (uint64_t)epoll, EPOLL_CTL_ADD, (uint64_t)fd } };
	const bool cloexec = inject_syscall(t, (struct call){ SYS_fcntl, { (uint64_t)fd, F_GETFD } });
	const long error = pass_to(t, receiver, own, fd, cloexec ? O_CLOEXEC : 0);

	close_fd(t, receiver);
	if (error)
		return error;
	if (epoll >= 0)
		inject_with_memory(t, watch, POINTER_ARG(3), &event, sizeof(event));
	return fd;
}

/* The receiving socket holds the lowest free number, so a new descriptor takes its place. */
long remote_fd_install(struct thread *t, int own, int at, int flags)
{
	const long receiver = inject_syscall(t, (struct call){ SYS_socket, { AF_UNIX, SOCK_DGRAM } });
	long error;

	if (receiver < 0)
		return receiver;
	if (at >= 0)
		return replace_fd(t, (int)receiver, own, at);
	error = pass_to(t, (int)receiver, own, (int)receiver, flags);
	if (!error)
		return receiver;
	close_fd(t, receiver);
	return error;
}
