/* words: see words.h */
#include "lib/netfault/words.h"
#include "lib/base/visible.h"
#include "lib/base/write.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

enum {
	READ_BYTES = 4096,
	LINE_BYTES_MAX = 1 << 16,       /* a longer one is told in pieces */
};

static int into = STDERR_FILENO;

void words_into(int fd)
{
	into = fd;
}

/* Whole lines, in one write.  A node may say anything: no terminal is steered by it. */
static void tell(const struct words *w, const char *p, const char *end)
{
	bool terminal = w->name && isatty(into);
	struct buf text = { 0 };

	while (w->name && p < end) {
		const char *newline = memchr(p, '\n', (size_t)(end - p));
		const char *stop = newline ? newline + 1 : end;

		buf_puts(&text, w->name);
		buf_puts(&text, ": ");
		if (terminal)
			text.len += visible_text(p, (size_t)(stop - p), "\n\t", buf_room(&text, 6 * (size_t)(stop - p) + 1));
		else
			buf_add(&text, p, (size_t)(stop - p));
		if (!newline)
			buf_putc(&text, '\n');
		p = stop;
	}
	/* Other errors have nowhere to be reported. */
	while (!write_buf(into, &text) && errno == EAGAIN)
		poll(&(struct pollfd){ .fd = into, .events = POLLOUT }, 1, -1);
	buf_release(&text);
}

static void remember(struct words *w, const char *p, size_t len)
{
	size_t kept;

	if (into == STDERR_FILENO)
		return;
	if (len > sizeof(w->last)) {
		p += len - sizeof(w->last);
		len = sizeof(w->last);
	}
	kept = w->last_len < sizeof(w->last) - len ? w->last_len : sizeof(w->last) - len;
	memmove(w->last, w->last + w->last_len - kept, kept);
	memcpy(w->last + kept, p, len);
	w->last_len = kept + len;
}

void words_last(struct words *w)
{
	static bool told;
	const char *p = w->last, *end = p + w->last_len;
	int file = into;

	if (told || !w->last_len)
		return;
	/* The first line may have lost its beginning. */
	if (w->last_len == sizeof(w->last) && memchr(p, '\n', w->last_len))
		p = (const char *)memchr(p, '\n', w->last_len) + 1;
	into = STDERR_FILENO;
	tell(w, p, end);
	into = file;
	told = true;
}

ssize_t words_read(struct words *w, int fd)
{
	char bytes[READ_BYTES], *newline;
	ssize_t got = read(fd, bytes, sizeof(bytes));
	size_t whole;

	if (got <= 0)
		return got < 0 && (errno == EINTR || errno == EAGAIN) ? -1 : 0;
	newline = memrchr(bytes, '\n', (size_t)got);
	whole = newline ? (size_t)(newline + 1 - bytes) : 0;
	buf_add(&w->partial, bytes, whole ? whole : (size_t)got);
	if (!whole && w->partial.len < LINE_BYTES_MAX)
		return got;
	tell(w, w->partial.at, w->partial.at + w->partial.len);
	remember(w, w->partial.at, w->partial.len);
	buf_clear(&w->partial, READ_BYTES);
	if (whole)
		buf_add(&w->partial, bytes + whole, (size_t)got - whole);
	return got;
}

void words_drain(struct words *w, int fd, size_t most)
{
	ssize_t got;

	for (size_t bytes = 0; bytes <= most && (got = words_read(w, fd)) > 0;)
		bytes += (size_t)got;
}

void words_end(struct words *w)
{
	if (w->partial.len) {
		tell(w, w->partial.at, w->partial.at + w->partial.len);
		remember(w, w->partial.at, w->partial.len);
	}
	buf_release(&w->partial);
}
