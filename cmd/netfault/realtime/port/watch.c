/*
 * watch: see watch.h
 *
 * libuv's streams are not used: the router wants one large read into memory that all share, and one write
 * a turn of whatever came together, at once and without an object for it.
 */
#include "cmd/netfault/realtime/port/watch.h"
#include "lib/base/err.h"

#include <assert.h>
#include <stdlib.h>
#include <unistd.h>

/* A descriptor.  libuv allows only one handle for it. */
struct watched {
	struct watch watch[2];
	int open;                       /* of the two */
	bool always;                    /* a file: `idle` is in use and `poll` is not */
	union {
		uv_handle_t any;
		uv_poll_t poll;
		uv_idle_t idle;
	} handle;
};

static int events_of(const struct watched *d)
{
	return d->watch[0].events | d->watch[1].events;
}

/* The first callback may free both watches, but their memory lasts until the handle is closed. */
static void notify(const struct watched *d, int events)
{
	for (const struct watch *w = d->watch; w < d->watch + 2; w++)
		if (w->events & events)
			w->ready(w->owner);
}

static void on_poll(uv_poll_t *handle, int status, int events)
{
	/* libuv stops at an error; but what came before it is still to be read, and then the error is read too. */
	if (status) {
		events = events_of(handle->data);
		uv_poll_start(handle, events, on_poll);
	}
	notify(handle->data, events);
}

static void on_idle(uv_idle_t *handle)
{
	notify(handle->data, events_of(handle->data));
}

struct watch *watch_new(uv_loop_t *loop, int fd, void (*ready)(void *owner), void *owner)
{
	struct watched *d = must_calloc(1, sizeof(*d));

	d->watch[d->open++] = (struct watch){ .fd = fd, .ready = ready, .owner = owner, .watched = d };
	if (uv_poll_init(loop, &d->handle.poll, fd)) {
		d->always = true;
		uv_idle_init(loop, &d->handle.idle);
	}
	d->handle.any.data = d;
	return d->watch;
}

struct watch *watch_share(struct watch *w, watch_ready *ready, void *owner)
{
	struct watched *d = w->watched;

	assert(!d->watch[1].watched);
	d->watch[d->open++] = (struct watch){ .fd = w->fd, .ready = ready, .owner = owner, .watched = d };
	return &d->watch[1];
}

void watch_for(struct watch *w, int event)
{
	struct watched *d = w->watched;

	if (event == w->events)
		return;
	w->events = event;
	if (d->always && events_of(d))
		uv_idle_start(&d->handle.idle, on_idle);
	else if (d->always)
		uv_idle_stop(&d->handle.idle);
	else if (events_of(d))
		uv_poll_start(&d->handle.poll, events_of(d), on_poll);
	else
		uv_poll_stop(&d->handle.poll);
}

static void on_closed(uv_handle_t *handle)
{
	free(handle->data);
}

int watch_release(struct watch **w)
{
	const int fd = (*w)->fd;

	assert((*w)->watched->open == 1);
	(*w)->events = 0;
	uv_close(&(*w)->watched->handle.any, on_closed);
	*w = NULL;
	return fd;
}

void watch_free(struct watch **w)
{
	if (*w && (*w)->watched->open == 1)
		close(watch_release(w));
	if (!*w)
		return;
	watch_for(*w, 0);
	(*w)->watched->open--;
	*w = NULL;
}

static void on_timer(uv_timer_t *handle)
{
	struct timer *t = handle->data;

	if (!uv_timer_get_repeat(handle))
		timer_free(t->holder);  /* `t` stays valid until the loop closes its handle */
	if (t->due)
		t->due(t->owner);
}

void timer_set(struct timer **holder, uv_loop_t *loop, uint64_t ms, bool again, void (*due)(void *owner), void *owner)
{
	struct timer *t = must_malloc(sizeof(*t));

	timer_free(holder);
	*holder = t;
	*t = (struct timer){ .holder = holder, .due = due, .owner = owner };
	uv_timer_init(loop, &t->handle);
	uv_update_time(loop);           /* ms from now, and not from when the turn began */
	uv_timer_start(&t->handle, on_timer, ms, again ? ms : 0);
	t->handle.data = t;
}

void timer_free(struct timer **t)
{
	if (*t)
		uv_close((uv_handle_t *)&(*t)->handle, on_closed);
	*t = NULL;
}
