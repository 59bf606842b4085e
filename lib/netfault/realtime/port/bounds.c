/*
 * bounds: limits the number of connections, and closes those that speak another protocol. budget.c limits their memory.
 *
 * No connection is closed only for being idle or slow. When slots are short, the newest connection that has sent nothing,
 * or only part of a line, is closed. Each kind of listener has its own limit (access_quota).
 */
#include "lib/netfault/realtime/inside.h"
#include "lib/base/os/allocator.h"

#include <ctype.h>
#include <errno.h>
#include <poll.h>
#include <string.h>

enum {
	PIECE_BYTES = 1 << 16,                  /* a line's progress is measured in such pieces */
	SLOW_MS = 2000,                         /* allowed for one piece, or for the first bytes */
	FIRST_BYTES = 512,                      /* examined to detect other protocols */
	WARN_EVERY_MS = 60000,                  /* about refused connections, per listener */
	OWN_DESCRIPTORS = 24,
	LARGE_BYTES = 1 << 20,
};

void bounds_dismiss(struct port *p, enum closing kind, const char *why)
{
	if (!p->net->closings[kind]++ && why)
		warn("%s is closed: %s", p->end.label, why);
	p->dismissed = true;
	p->broken = ECONNABORTED;
	bounds_drop(p, 0);
	port_touch(p);
}

/* --- Other protocols --- */

/* Returns a reason if the first line, which may be incomplete, belongs to another protocol. Else returns NULL. */
static const char *protocol(const char *line, size_t len)
{
	size_t word = 0;

	if (len >= 2 && !memcmp(line, "\x16\x03", 2))
		return "it begins as TLS";
	if (len >= 4 && !memcmp(line, "SSH-", 4))
		return "it begins as SSH";
	/* A method is any token (RFC 9110, 5.6.2). */
	while (word < len && (isalnum((unsigned char)line[word]) || (line[word] && strchr("!#$%&'*+-.^_`|~", line[word]))))
		word++;
	if (!word || word + 1 >= len || line[word] != ' ')
		return NULL;
	return line[word + 1] == '/' || memmem(line, len, " HTTP/", 6) ? "it begins as HTTP" : NULL;
}

bool bounds_foreign(struct port *p, const char *bytes, size_t len)
{
	const char *newline = memchr(bytes, '\n', len), *why;
	size_t had = p->partial.len, more = newline ? (size_t)(newline - bytes) : len;
	char first[FIRST_BYTES];

	p->known = newline;
	if (had >= FIRST_BYTES)
		return false;
	more = least(more, FIRST_BYTES - had);
	if (had)
		memcpy(first, p->partial.at, had);
	memcpy(first + had, bytes, more);
	why = protocol(first, had + more);
	if (why)
		bounds_dismiss(p, CLOSED_FOREIGN, why);
	return why;
}

/* --- Unfinished lines --- */

void bounds_trim_heap(size_t bytes)
{
	if (bytes >= LARGE_BYTES)
		allocator_trim();
}

void bounds_drop(struct port *p, size_t keep)
{
	size_t had = p->partial.room;

	buf_clear(&p->partial, keep);
	budget_update(p);
	intake_end_line(p);
	if (!keep)
		bounds_trim_heap(had);
}

void bounds_add_partial(struct port *p, const char *bytes, size_t len)
{
	size_t all = p->partial.len + len;

	if (!p->partial.len || all - p->pace_len >= PIECE_BYTES) {
		p->pace_ms = uv_now(&p->net->loop);
		p->pace_len = all;
	}
	budget_append(p, &p->partial, bytes, len);
}

/* --- Connection slots --- */

static bool is_full(const struct listener *l)
{
	static const size_t most[ACCESS_KINDS] = {
		[ACCESS_ALL] = NET_CLIENTS_MAX, [ACCESS_CONTROL] = NET_CONTROLS_MAX, [ACCESS_CLIENTS] = NET_CLIENTS_MAX,
		[ACCESS_PEERS] = NET_PEERS_MAX + NET_PEERS_MAX,   /* a dead connection may linger */
	};

	return l->connections >= most[l->access];
}

static bool lacks_descriptors(const struct net *n, enum access access)
{
	size_t descriptors = 3 * n->children + 2 * (n->peers + n->client_count) + n->send_buffers.descriptors + OWN_DESCRIPTORS;

	return descriptors >= access_quota(access, n->descriptors);
}

bool bounds_admit(struct net *n, const struct listener *l)
{
	struct pollfd waiting = { .fd = l->watch->fd, .events = POLLIN };
	uint64_t now = uv_now(&n->loop);

	if (!(is_full(l) || lacks_descriptors(n, l->access)) || poll(&waiting, 1, 0) != 1)
		return true;
	for (struct port *p = n->clients; p; p = p->next) {
		if (p->end.access != l->access || (p->listener != l && is_full(l)) || p->gone || p->dismissed ||
		    (p->known && !p->partial.len && !p->skipping) ||
		    now - p->pace_ms < SLOW_MS)
			continue;
		bounds_dismiss(p, CLOSED_SILENT, "other clients are waiting, and it has sent no complete line");
		return true;
	}
	return false;
}

void bounds_refused(struct listener *l)
{
	uint64_t now = uv_now(&l->net->loop);

	l->net->closings[CLOSED_MANY]++;
	l->refused++;
	if (now < l->warn_ms)
		return;
	l->warn_ms = now + WARN_EVERY_MS;
	warn("too many connections at '%s': refused one (%ju so far), because %zu are open and %s", l->address.text,
	     (uintmax_t)l->refused, l->connections, is_full(l) ? "that is the limit" : "`ulimit -Hn` allows no more");
}

void bounds_log_closed(const struct net *n)
{
	static const char *const why[CLOSINGS] = {
		[CLOSED_FOREIGN] = "that began as HTTP, TLS or SSH", [CLOSED_SLOW] = "whose lines did not end", [CLOSED_UNREAD] = "that did not read",
		[CLOSED_SILENT] = "that were silent while others waited", [CLOSED_MANY] = "that were too many",
		[CLOSED_MEMORY] = "that held the most memory",
	};
	struct buf text = { 0 };

	for (int i = 0; i < CLOSINGS; i++)
		if (n->closings[i])
			buf_printf(&text, "%s%ju %s", text.len ? ", " : "", (uintmax_t)n->closings[i], why[i]);
	if (text.len)
		warn("connections closed: %.*s", (int)text.len, text.at);
	buf_release(&text);
}
