/* message: the buffers and the address of a call that reads or writes, in one form for all such calls. */
#ifndef SIMTIME_MESSAGE_H
#define SIMTIME_MESSAGE_H

#include "lib/simtime/inside.h"

#include <limits.h>

/* All pointers are the program's. */
struct message {
	struct msghdr header;           /* for other calls than sendmsg and recvmsg: only the name and msg_iovlen */
	uint64_t header_at;             /* 0: the call has no header */
	uint64_t name_len_at;           /* where a receiving call wants the length of the name */
	int flags;                      /* MSG_... */
	size_t bytes;                   /* of all pieces */
	struct iovec piece[IOV_MAX];
};

/* Reads the arguments of the thread's call.  `index` counts the messages of sendmmsg and recvmmsg.  0 or -errno. */
int message_read(struct message *, const struct thread *, unsigned index);
/* Checks the address and the control messages of a message to send.  0 or -errno. */
int message_check(const struct message *, const struct thread *);
/* Copies n bytes from or to the pieces, starting `skip` bytes into them.  False: bad address. */
bool message_get(const struct message *, const struct thread *, size_t skip, void *to, size_t n);
bool message_put(const struct message *, const struct thread *, const void *from, size_t n);

#endif
