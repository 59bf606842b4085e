/*
 * options: setsockopt and getsockopt.
 *
 * Each call runs on a kernel socket of the same kind, which is never connected.  The kernel thus checks the values and
 * supplies the defaults.  The emulated socket keeps a list of what was set, and acts on the options that it knows.
 */
#ifndef SIMTIME_INET_OPTIONS_H
#define SIMTIME_INET_OPTIONS_H

#include "cmd/simtime/inet/sock.h"

/* An option that the program has set.  A longer value is truncated. */
struct sockopt {
	int level, name;
	socklen_t len;
	int value[8];
};

/* Returns nullptr if the program has not set the option. */
struct sockopt *sockopt_find(const struct sock *, int level, int name);
int sockopt_int(const struct sock *, int level, int name, int otherwise);
/* True if the program has set the option to a value other than 0. */
bool sockopt_is_on(const struct sock *, int level, int name);

void sockopt_inherit(struct sock *, const struct sock *listener);
/* Copies the options that the program's end of the pair implements to that end. */
void sockopt_apply_to_pair(const struct sock *, int fd);
/* Returns a new kernel socket of the same kind and with the same options, or -1. */
int sockopt_kernel_socket(const struct sock *);

long sock_setsockopt(struct sock *, struct thread *);
long sock_getsockopt(struct sock *, struct thread *);

#endif
