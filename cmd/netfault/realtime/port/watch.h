/*
 * watch: a descriptor in the event loop, and a moment in it.
 *
 * A file, which no poll knows, is ready at every turn of the loop.
 */
#ifndef REALTIME_WATCH_H
#define REALTIME_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include <uv.h>

typedef void watch_ready(void *owner);

struct watch {
	int fd;
	int events;                     /* UV_READABLE, UV_WRITABLE or 0: what is waited for */
	void (*ready)(void *owner);
	void *owner;
	struct watched *watched;
};

/* Takes the descriptor; waits for nothing yet. */
struct watch *watch_new(uv_loop_t *, int fd, void (*ready)(void *owner), void *owner);
/* Returns a second watch of the same descriptor, for the other event.  The descriptor is closed with the last of the two. */
struct watch *watch_share(struct watch *, watch_ready *, void *owner);
/* One of the events, or 0: `ready` is called each time it is there. */
void watch_for(struct watch *, int event);
/* Closes the descriptor, and sets the pointer to NULL.  It may be NULL already. */
void watch_free(struct watch **);
/* The same for the last watch of a descriptor, but returns the descriptor instead of closing it. */
int watch_release(struct watch **);

struct timer {
	uv_timer_t handle;
	struct timer **holder;
	void (*due)(void *owner);       /* or NULL */
	void *owner;
};

/* Replaces the timer. It calls `due` after that time. It repeats if `again`, else is freed before the call. */
void timer_set(struct timer **, uv_loop_t *, uint64_t ms, bool again, void (*due)(void *owner), void *owner);
void timer_free(struct timer **);       /* as watch_free */

#endif
