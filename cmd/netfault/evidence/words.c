/* words: see words.h */
#include "cmd/netfault/evidence/words.h"
#include "cmd/netfault/evidence/blame.h"
#include "cmd/netfault/evidence/cause.h"
#include "lib/base/err.h"
#include "lib/base/visible.h"
#include "lib/base/write.h"
#include "cmd/netfault/kit/failure.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
	READ_BYTES = 4096,
	LINE_BYTES_MAX = 1 << 16,       /* a longer one is passed on in pieces */
	TAIL_BYTES = 1 << 20,           /* Go prints all goroutines after the error */
};

static int into = STDERR_FILENO;
static char *logs;                      /* the directory of words_keep */

void words_into(int fd)
{
	into = fd;
}

/* Writes whole lines at once. Control characters are escaped for a terminal. */
static void tell(const struct words *w, int fd, const char *p, const char *end)
{
	bool terminal = w->name && isatty(fd);
	struct buf text = { 0 };

	while (w->name && p < end) {
		const char *newline = memchr(p, '\n', (size_t)(end - p));
		const char *stop = newline ? newline + 1 : end;

		buf_puts(&text, w->name);
		buf_puts(&text, ": ");
		if (terminal)
			text.len += visible_text(p, (size_t)(stop - p), "\n\t",
						 buf_room(&text, 6 * (size_t)(stop - p) + 1));
		else
			buf_add(&text, p, (size_t)(stop - p));
		p = stop;
	}
	/* Other errors have nowhere to be reported. */
	if (fd == STDERR_FILENO)
		err_write(text.at, text.len);
	else
		(void)!write_all(fd, text.at, text.len);
	buf_release(&text);
}

/* Appends whole lines to the log of a process. An error loses only this copy of them. */
static void write_log(const char *name, int flags, const char *p, const char *end)
{
	struct buf text = { 0 };
	int fd;

	buf_printf(&text, "%s/%s.log%c", logs, name, '\0');
	fd = open(text.at, O_WRONLY | O_CREAT | O_CLOEXEC | flags, 0666);
	text.len = 0;
	for (size_t len; p != end; p += len) {
		len = (size_t)((const char *)memchr(p, '\n', (size_t)(end - p)) + 1 - p);
		buf_printf(&text, "%11.6f ", (double)failure_now() / 1e9);
		buf_add(&text, p, len);
	}
	(void)write_buf(fd, &text);
	if (fd >= 0)
		close(fd);
	buf_release(&text);
}

void words_keep(const char *directory, const struct net_options *o)
{
	logs = must_strdup(directory);
	(void)mkdir(logs, 0777);
	for (size_t i = 0; i < o->topology.nodes; i++)
		write_log(o->topology.node[i].name, O_TRUNC, NULL, NULL);
}

/* Passes `partial` on, as whole lines. */
static void pass_on(struct words *w)
{
	struct buf *b = &w->partial;

	if (b->at[b->len - 1] != '\n')
		buf_putc(b, '\n');
	tell(w, into, b->at, b->at + b->len);
	blame_output(b->at, b->len);
	if (logs && w->name)
		write_log(w->name, O_APPEND, b->at, b->at + b->len);
	buf_add(&w->tail, b->at, b->len);
	buf_drop(&w->tail, w->tail.len - least(w->tail.len, TAIL_BYTES));
	buf_clear(b, READ_BYTES);
}

void words_last(struct words *w)
{
	static bool told;
	const char *p = w->last, *end = p + strlen(p);

	if (told || p == end || into == STDERR_FILENO)
		return;
	/* The first line may have lost its beginning. */
	if (end == p + sizeof(w->last) - 1 && strchr(p, '\n'))
		p = strchr(p, '\n') + 1;
	tell(w, STDERR_FILENO, p, end);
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
	pass_on(w);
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
	int len;

	if (w->partial.len)
		pass_on(w);
	len = (int)least(w->tail.len, sizeof(w->last) - 1);
	snprintf(w->last, sizeof(w->last), "%.*s", len, len ? w->tail.at + w->tail.len - len : "");
	cause_find(&w->tail, failure_quote(w->name ? w->name : ""));
	buf_release(&w->tail);
	buf_release(&w->partial);
}
