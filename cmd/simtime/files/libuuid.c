/*
 * libuuid: gives the run its own copy of the state from which libuuid makes time-based UUIDs.
 *
 * libuuid first asks the daemon uuidd. Without the daemon, it keeps the last timestamp and a clock sequence (RFC 9562, 6.3)
 * in a file that all processes share. Both belong to the real machine, so the run finds no daemon, and a file in memory.
 * Without any file, libuuid would choose its sequences at random, and could not guarantee that the UUIDs are unique.
 */
#include "cmd/simtime/files/special.h"
#include "cmd/simtime/kit/notice.h"
#include "cmd/simtime/kit/procfs.h"
#include "cmd/simtime/kit/rng.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/un.h>
#include <unistd.h>

/*
 * The nodes of netfault --virtual share the time and the machine's MAC address, so each has its own range of clock sequences.
 * A node starts in the lower half of its range, because libuuid increments the sequence whenever the clock steps back.
 */
constexpr unsigned SEQUENCES_PER_NODE = 8;

/* Returns simtime's descriptor of the clock file, or -1 with errno set. */
static int clock_file(void)
{
	static int fd = -1;
	unsigned sequence;

	if (fd >= 0)
		return fd;
	fd = memfd_create("clock.txt", MFD_CLOEXEC);
	if (fd < 0)
		return -1;
	/* libuuid would replace a sequence of 0, or one with a time of 0, by a random one. */
	sequence = notice_party() * SEQUENCES_PER_NODE + 1 + rng_u64() % (SEQUENCES_PER_NODE / 2);
	dprintf(fd, "clock: %04x tv: 0 1 adj: 0\n", sequence);
	return fd;
}

/* Each open needs its own offset and lock, so the program does not get a duplicate of simtime's descriptor. */
static long open_clock_file(struct thread *t, int flags)
{
	const int shared = clock_file();
	long fd;
	int own;

	if (shared < 0)
		return -errno;
	own = open(PROCFS_PATH("/proc/self/fd/%d", shared), (flags & O_ACCMODE) | O_CLOEXEC);
	if (own < 0)
		return -errno;
	fd = remote_fd_install(t, own, -1, flags & O_CLOEXEC);
	close(own);
	return fd;
}

bool libuuid_open(struct thread *t, const char *path, int flags)
{
	static const char directory[] = "/var/lib/libuuid/";

	if (strncmp(path, directory, strlen(directory)) != 0 || flags & O_DIRECTORY)
		return false;
	if (strcmp(path + strlen(directory), "clock.txt") == 0)
		call_return(t, open_clock_file(t, flags));
	else
		call_return(t, -ENOENT);
	return true;
}

bool libuuid_connect(struct thread *t)
{
	struct sockaddr_un to = {};

	if (!tracee_read(t, t->call.args[1], &to, MIN((uint32_t)t->call.args[2], sizeof(to) - 1)) || to.sun_family != AF_UNIX)
		return false;
	if (strcmp(to.sun_path, "/run/uuidd/request") != 0 && strcmp(to.sun_path, "/var/run/uuidd/request") != 0)
		return false;
	call_return(t, -ENOENT);
	return true;
}
