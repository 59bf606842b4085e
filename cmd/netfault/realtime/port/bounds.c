/* bounds: see bounds.h */
#include "cmd/netfault/realtime/port/bounds.h"
#include "lib/base/os/allocator.h"

#include <ctype.h>
#include <errno.h>

enum {
	FIRST_BYTES = 512,                      /* examined to detect other protocols */
	LARGE_BYTES = 1 << 20,
};

void bounds_trim_heap(size_t bytes)
{
	if (bytes >= LARGE_BYTES)
		allocator_trim();
}

void bounds_drop_partial(struct port *p, size_t keep)
{
	size_t had = p->partial.room;

	buf_clear(&p->partial, keep);
	budget_update(p);
	intake_end_line(p);
	if (!keep)
		bounds_trim_heap(had);
}

void bounds_dismiss(struct port *p, enum closing kind, const char *why)
{
	if (!p->all->closings[kind]++ && why)
		warn("%s is closed: %s", p->end.label, why);
	p->dismissed = true;
	p->broken = ECONNABORTED;
	bounds_drop_partial(p, 0);
	port_touch(p);
}

/* Returns a reason if the first line, which may be incomplete, belongs to another protocol. Else returns nullptr. */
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
		return nullptr;
	return line[word + 1] == '/' || memmem(line, len, " HTTP/", 6) ? "it begins as HTTP" : nullptr;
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

void bounds_log_closed(const struct ports *all)
{
	static const char *const why[CLOSINGS] = {
		[CLOSED_FOREIGN] = "that began as HTTP, TLS or SSH", [CLOSED_SLOW] = "whose lines did not end",
		[CLOSED_UNREAD] = "that did not read",
		[CLOSED_SILENT] = "that were silent while others waited", [CLOSED_MANY] = "that were too many",
		[CLOSED_MEMORY] = "that held the most memory", [CLOSED_DISPLACED] = "that made room for other clients",
		[CLOSED_REVOKED] = "of revoked clients or removed peers", [CLOSED_NODE] = "of refused or replaced nodes",
	};
	struct buf text = {};

	for (int i = 0; i < CLOSINGS; i++)
		if (all->closings[i])
			buf_printf(&text, "%s%ju %s", text.len ? ", " : "", (uintmax_t)all->closings[i], why[i]);
	if (text.len)
		warn("connections closed: %.*s", (int)text.len, text.at);
	buf_release(&text);
}
