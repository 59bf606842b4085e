/* listener: see listener.h */
#include "cmd/netfault/realtime/port/listener.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

enum { RETRY_MS = 500 };

const char *listener_open(struct listener *l, uv_loop_t *loop, void (*on_connection)(void *owner), void *owner)
{
	const struct address *a = &l->address;
	const char *why;
	struct stat st;
	int fd;

	errno = 0;
	fd = address_listen(a, &why);
	if (fd < 0)
		return errno ? strerror(errno) : why;
	if (a->is_unix && !lstat(a->path, &st)) {
		l->dev = st.st_dev;
		l->ino = st.st_ino;
	}
	if (a->is_unix)
		snprintf(l->bound, sizeof(l->bound), "unix:%s", a->path);
	else
		snprintf(l->bound, sizeof(l->bound), strchr(a->host, ':') ? "%s:[%s]:%u" : "%s:%s:%u", a->is_tls ? "tls" : "tcp",
			 a->host, address_port(fd));
	watch_free(&l->watch);
	l->watch = watch_new(loop, fd, on_connection, owner);
	return nullptr;
}

void listener_close(struct listener *l)
{
	struct stat st;

	watch_free(&l->watch);
	if (l->address.is_unix && !lstat(l->address.path, &st) && st.st_dev == l->dev && st.st_ino == l->ino)
		unlink(l->address.path);
}

void listeners_resume(struct listeners *all)
{
	for (size_t i = 0; i < all->count; i++)
		if (all->listener[i].watch)
			watch_for(all->listener[i].watch, UV_READABLE);
}

static void on_retry(void *listeners)
{
	listeners_resume(listeners);
}

void listeners_postpone(struct listeners *all, struct listener *l, uv_loop_t *loop)
{
	watch_for(l->watch, 0);
	if (!all->retry)
		timer_set(&all->retry, loop, RETRY_MS, false, on_retry, all);
}

bool listeners_are_target(const struct listeners *all, int fd)
{
	for (size_t i = 0; i < all->count; i++)
		if (all->listener[i].watch && address_leads_to(fd, all->listener[i].watch->fd))
			return true;
	return false;
}

void listeners_close_all(struct listeners *all)
{
	for (size_t i = 0; i < all->count; i++)
		listener_close(&all->listener[i]);
	all->count = 0;
	timer_free(&all->retry);
}
