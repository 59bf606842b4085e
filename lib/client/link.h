/*
 * link: a connection to one of several addresses, lines in and out of it, each with a deadline.
 *
 * Of several addresses the first to answer is taken (race.h), beginning with the one behind the last connection.
 * What was sent is not sent again: that is the caller's.  Standard input and output can be a link too; it cannot
 * be made anew.
 *
 * Times are nanoseconds of the monotonic clock.
 */
#ifndef KV_LINK_H
#define KV_LINK_H

#include "lib/base/clock.h"
#include "lib/base/buf.h"
#include "lib/base/line.h"
#include "lib/base/os/address.h"

#include <stdint.h>
#include <time.h>

#define MS_NS UINT64_C(1000000)
#define SECOND_NS UINT64_C(1000000000)

struct link {
	const struct address *address;  /* the caller's, kept; none: descriptors that were given */
	size_t addresses, at;
	int in, out;                    /* one and the same for a socket; -1: not connected */
	enum sharing out_sharing;       /* `lines` has that of `in` */
	const char *why;                /* after -1: a clause */
	struct line_reader lines;
	struct buf early;               /* received while a send was blocked, and not yet in `lines` */
	uint64_t sent_ns, received_ns;  /* when a part of a long line last left, and arrived; 0: never */
	size_t unsent;                  /* the bytes in the socket's send queue at the last look */
	/* An owner with other work sets this hook.  It runs every few milliseconds of a wait, and must not use the link. */
	void (*while_waiting)(void *owner);
	void *owner;
	uint64_t hook_due_ns;           /* 0: at the start of the next wait */
	/* If set, this function connects to the only address.  It returns a socket that does not block, or -1 and sets errno. */
	int (*connect)(void);
};

/* A transfer counts as running for this long after it last moved.  A running one is checked at the second interval. */
#define LINK_STALL_NS (2 * SECOND_NS)
#define LINK_CHECK_NS (500 * MS_NS)

struct timespec link_timespec(uint64_t ns);
void link_sleep_until(uint64_t ns);
/* The same, but it runs the link's hook meanwhile. */
void link_pause_until(struct link *, uint64_t ns);
/* Runs the link's hook if it is due.  Returns how long a wait until `until_ns` may block before the next call. */
uint64_t link_yield(struct link *, uint64_t until_ns);

void link_init(struct link *, const struct address *, size_t addresses);
/* Takes ownership of two results of own_descriptor. */
void link_init_given(struct link *, int in, int out);
void link_release(struct link *);

/*
 * 0 where it is connected now; else -1.  With several addresses the greeting, a line, is sent before all else: its
 * answer, which may come or not, is for the caller to ignore.
 */
__attribute__((warn_unused_result))
int link_open(struct link *, const char *greeting, size_t len, uint64_t deadline_ns);

/* Closes a connection, and leaves what was given as it is. */
void link_close(struct link *);

/* True if the link was given and is closed: it cannot be opened again. */
static inline bool link_is_gone(const struct link *l)
{
	return !l->addresses && l->in < 0;
}

/* All of it: 0, or -1 and the link is closed. */
__attribute__((warn_unused_result))
int link_send(struct link *, const char *text, size_t len, uint64_t deadline_ns);

/* Sends what the link accepts by this time, and advances *text.  0, or -1 and the link is closed. */
__attribute__((warn_unused_result))
int link_send_some(struct link *, const char **text, size_t *len, uint64_t until_ns);
/* Closes the link, because only a part of a line was sent in time.  Returns -1. */
int link_abandon(struct link *);
/* Updates `sent_ns` if the send queue has become shorter.  Returns true while much of it remains. */
bool link_is_sending(struct link *);

/* The next line: 1, or 0 when it is too late, or -1 and the link is closed.  It is valid until the next call. */
__attribute__((warn_unused_result))
int link_line(struct link *, char **line, size_t *len, uint64_t deadline_ns);

#endif
