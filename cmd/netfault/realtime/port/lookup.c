/* lookup: see lookup.h */
#include "cmd/netfault/realtime/port/lookup.h"
#include "lib/base/err.h"
#include "lib/base/os/thread.h"

#include <errno.h>
#include <netdb.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

struct lookup {
	atomic_int users;               /* the loop and the thread; the last one frees it */
	struct address address;
	struct addrinfo *hosts;
	atomic_int status;              /* of getaddrinfo; publishes `hosts` */
	int event;                      /* readable once there is a result */
	struct watch *watch;
	lookup_done *done;
	void *owner;
};

static void release(struct lookup *l)
{
	if (--l->users)
		return;
	if (l->hosts)
		freeaddrinfo(l->hosts);
	close(l->event);
	free(l);
}

static bool resolve(struct lookup *l, int flags)
{
	const struct addrinfo want = { .ai_socktype = SOCK_STREAM, .ai_flags = flags };

	l->status = getaddrinfo(l->address.host, l->address.port, &want, &l->hosts);
	return !l->status;
}

static void *run_thread(void *lookup)
{
	struct lookup *l = lookup;

	pthread_detach(pthread_self());
	resolve(l, 0);
	eventfd_write(l->event, 1);
	release(l);
	return nullptr;
}

/* Returns 0, or an errno. */
static int start_thread(struct lookup *l)
{
	pthread_t thread;
	int why;

	l->users++;
	why = helper_thread_start(&thread, run_thread, l);
	if (why)
		l->users--;
	return why;
}

static void on_result(void *lookup)
{
	struct lookup *l = lookup;
	const int status = l->status;

	l->done(l->owner, l->hosts, status ? gai_strerror(status) : nullptr);
	lookup_cancel(&l);
}

struct lookup *lookup_start(uv_loop_t *loop, const struct address *address, lookup_done *done, void *owner)
{
	const int event = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	struct lookup *l;
	int why = 0;

	if (event < 0)
		return nullptr;
	l = must_malloc(sizeof(*l));
	*l = (struct lookup){ .users = 1, .address = *address, .event = event, .done = done, .owner = owner };
	l->watch = watch_new(loop, event, on_result, l);
	watch_for(l->watch, UV_READABLE);
	if (resolve(l, AI_NUMERICHOST))
		eventfd_write(event, 1);
	else
		why = start_thread(l);
	if (why)
		lookup_cancel(&l);
	errno = why;
	return l;
}

void lookup_cancel(struct lookup **l)
{
	if (!*l)
		return;
	watch_release(&(*l)->watch);
	release(*l);
	*l = nullptr;
}
