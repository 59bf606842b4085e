/* tunnel: see tunnel.h */
#include "cmd/netfault/realtime/ends/tunnel.h"

#include <errno.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PAUSE_MS = 500 };

static void resume_accepting(void *tunnel)
{
	struct tunnel *t = tunnel;

	watch_for(t->listener.watch, UV_READABLE);
}

static void on_connection(void *tunnel)
{
	struct tunnel *t = tunnel;
	const int fd = accept4(t->listener.watch->fd, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);

	if (fd >= 0) {
		relay_open_to_peer(t->relays, &t->listener, fd, t->peer);
	} else if (errno == EMFILE || errno == ENFILE) {
		watch_for(t->listener.watch, 0);
		timer_set(&t->pause, t->peer->all->loop, PAUSE_MS, false, resume_accepting, t);
	}
}

/* Returns nullptr, or why it has failed. */
static const char *start_listening(struct tunnel *t)
{
	const char *why;

	if (address_parse(&t->listener.address, t->text, &why))
		return why;
	return listener_open(&t->listener, t->peer->all->loop, on_connection, t);
}

void tunnel_init(struct tunnel *t, struct relays *relays, const struct port *peer)
{
	const char *directory = peer->all->run->options->real_time.tunnels;
	struct stat file;

	*t = (struct tunnel){ .listener.access = ACCESS_CONTROL, .relays = relays, .peer = peer };
	if (!directory || peer->end.is_group)
		return;
	snprintf(t->text, sizeof(t->text), "unix:%s/to-%s", directory, peer->end.name);
	/* Listening replaces only a socket that nobody serves. */
	if (!lstat(t->text + strlen("unix:"), &file) && !start_listening(t))
		tunnel_close(t);
}

void tunnel_open(struct tunnel *t)
{
	const char *why;

	if (!*t->text)
		return;
	why = start_listening(t);
	if (why)
		warn("cannot listen at '%s': %s", t->text, why);
	else
		resume_accepting(t);
}

void tunnel_close(struct tunnel *t)
{
	if (!t->listener.watch)
		return;
	timer_free(&t->pause);
	relays_close_at(t->relays, &t->listener);
	listener_close(&t->listener);
}
