/*
 * sharing: reads and writes a descriptor whose O_NONBLOCK flag belongs to other processes too.
 *
 * A tool never changes that flag on an inherited descriptor, and works with either value of it.
 */
#ifndef BASE_SHARING_H
#define BASE_SHARING_H

#include <sys/types.h>

/* How a call on a descriptor avoids blocking. */
enum sharing {
	SHARING_NONE,                   /* a plain call: the descriptor has O_NONBLOCK, or is a file */
	SHARING_SOCKET,                 /* MSG_DONTWAIT */
	SHARING_POLLED,                 /* poll first; the call can still block if another process is faster */
};

enum sharing sharing_of(int fd);

/* One read(2) or write(2), which fails with EAGAIN instead of blocking. */
ssize_t sharing_read(int fd, enum sharing, void *bytes, size_t len);
ssize_t sharing_write(int fd, enum sharing, const void *bytes, size_t len);

/* Call after a failed call.  If errno is EAGAIN, waits for the poll(2) event and returns true. */
bool sharing_await(int fd, short event);

/* One read(2), which blocks even if the descriptor has O_NONBLOCK. */
ssize_t read_blocking(int fd, void *bytes, size_t len);

#endif
