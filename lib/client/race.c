/* race: see race.h */
#include "lib/client/race.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* The limit of concurrent attempts, and how long to wait for a reply before any connection will do. */
enum { TRIES_MAX = 64, SILENCE_MS = 250 };

struct try { size_t address; bool greeted; };

struct tries {
	struct link *link;
	const char *greeting;
	size_t greeting_len;
	size_t begun;                   /* addresses started */
	struct addrinfo *hosts, *host;  /* of the last address: all its hosts, and the next */
	struct pollfd fd[TRIES_MAX];
	struct try try[TRIES_MAX];
	size_t count;
};

static bool has_more(const struct tries *t)
{
	return (t->host || t->begun < t->link->addresses) && t->count < TRIES_MAX;
}

/* Resolves the next address.  Returns false if that fails. */
static bool look_up(struct tries *t, const struct address *a)
{
	const struct addrinfo want = { .ai_socktype = SOCK_STREAM };
	int rc;

	t->begun++;
	if (a->is_unix)
		return true;
	if (t->hosts)
		freeaddrinfo(t->hosts);
	t->hosts = t->host = nullptr;
	rc = getaddrinfo(a->host, a->port, &want, &t->hosts);
	if (rc)
		t->link->why = rc == EAI_SYSTEM ? strerror(errno) : gai_strerror(rc);
	t->host = t->hosts;
	return !rc;
}

/* Starts to connect to the next host.  Returns false if that fails immediately. */
static bool begin(struct tries *t)
{
	struct link *l = t->link;
	size_t at = (l->at + t->begun - (t->host != nullptr)) % l->addresses;
	int fd;

	if (!t->host && !look_up(t, &l->address[at]))
		return false;
	fd = address_connect_begin(&l->address[at], t->host);
	if (fd < 0)
		l->why = strerror(errno);
	t->host = t->host ? t->host->ai_next : nullptr;
	if (fd < 0)
		return false;
	address_keep_alive(fd, true);
	t->fd[t->count] = (struct pollfd){ .fd = fd, .events = POLLOUT };
	t->try[t->count++] = (struct try){ .address = at };
	return true;
}

static void drop(struct tries *t, size_t i, int error)
{
	t->link->why = strerror(error);
	close(t->fd[i].fd);
	t->count--;
	t->fd[i] = t->fd[t->count];
	t->try[i] = t->try[t->count];
}

/* Handles an event of attempt i.  Returns 0, or errno if the attempt has failed.  *won: it is the winner. */
static int look(struct tries *t, size_t i, bool *won)
{
	char byte;
	int error;
	ssize_t n;

	if (!t->try[i].greeted) {
		error = address_error(t->fd[i].fd);
		*won = !error && !t->greeting;
		if (error || *won)
			return error;
		t->try[i].greeted = true;
		t->fd[i].events = POLLIN;
		return send(t->fd[i].fd, t->greeting, t->greeting_len, MSG_NOSIGNAL) < 0 ? errno : 0;
	}
	n = recv(t->fd[i].fd, &byte, 1, MSG_PEEK);
	*won = n > 0;
	return n > 0 ? 0 : n ? errno : ECONNRESET;
}

/* Returns the connection to use if no server replies, or `count` if there is none. */
static size_t first_greeted(const struct tries *t)
{
	size_t i = 0;

	while (i < t->count && !t->try[i].greeted)
		i++;
	return i;
}

/* Returns the winning attempt, or `count` if all have failed or the deadline has passed. */
static size_t run(struct tries *t, uint64_t deadline_ns)
{
	uint64_t now = monotonic_ns(), next_ns = now, silence_ns = now + SILENCE_MS * MS_NS, until_ns;

	for (;; now = monotonic_ns()) {
		while (has_more(t) && (now >= next_ns || !t->count))
			if (begin(t))
				next_ns = now + RACE_STEP_MS * MS_NS;
		if (!t->count)
			return 0;
		if (now >= silence_ns && first_greeted(t) < t->count)
			return first_greeted(t);
		if (now >= deadline_ns) {
			t->link->why = strerror(ETIMEDOUT);
			return t->count;
		}
		until_ns = earlier(deadline_ns, has_more(t) ? next_ns : UINT64_MAX);
		if (now < silence_ns)
			until_ns = earlier(until_ns, silence_ns);
		poll(t->fd, t->count, (int)(link_yield(t->link, until_ns) / MS_NS) + 1);
		for (size_t i = t->count; i--;) {
			bool won = false;
			int error = t->fd[i].revents ? look(t, i, &won) : 0;

			if (won)
				return i;
			if (!error)
				continue;
			drop(t, i, error);
			next_ns = 0;            /* start the next attempt now */
		}
	}
}

int race_run(struct link *l, const char *greeting, size_t len, uint64_t deadline_ns)
{
	struct tries t = { .link = l, .greeting = greeting, .greeting_len = len };
	size_t winner = run(&t, deadline_ns);
	int fd = -1;

	for (size_t i = 0; i < t.count; i++)
		if (i != winner)
			close(t.fd[i].fd);
	if (winner < t.count) {
		fd = t.fd[winner].fd;
		l->at = t.try[winner].address;
	}
	if (t.hosts)
		freeaddrinfo(t.hosts);
	return fd;
}
