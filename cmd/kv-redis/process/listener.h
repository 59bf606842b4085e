/* listener: the sockets of --listen. */
#ifndef KV_REDIS_LISTENER_H
#define KV_REDIS_LISTENER_H

#include "lib/base/os/address.h"

#include <sys/stat.h>

enum { LISTENERS_MAX = 16 };

struct listeners {
	struct address address[LISTENERS_MAX];
	int fd[LISTENERS_MAX];
	struct stat file[LISTENERS_MAX];        /* of each Unix socket, when it was created */
	size_t count, open;
};

/* An invalid address is a usage error.  The text is kept. */
void listeners_add(struct listeners *, const char *text);

/* Exits if an address cannot be used.  Warns of each that other hosts can reach. */
void listeners_open(struct listeners *);
/* Also removes the files of Unix sockets, unless other files have replaced them. */
void listeners_close(struct listeners *);

/* Returns the first TCP port, or 0. */
unsigned listeners_port(const struct listeners *);

/* Raises the limit of open files as far as needed and allowed.  Returns the number of connections that fit. */
size_t listeners_reserve_descriptors(void);

#endif
