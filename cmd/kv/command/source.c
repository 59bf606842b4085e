/* source: see source.h */
#include "cmd/kv/command/source.h"
#include "lib/base/json/text.h"
#include "lib/base/sharing.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

const char *source_name(const char *path)
{
	return strcmp(path, "-") != 0 ? path : "<stdin>";
}

int source_open(const struct command *c, const char *path, const char *what)
{
	int fd = STDIN_FILENO;

	if (strcmp(path, "-") != 0) {
		fd = open(path, O_RDONLY | O_CLOEXEC);
		if (fd < 0)
			die(EXIT_SYSTEM, "cannot open '%s': %s", path, strerror(errno));
	} else if (c->servers && !c->addresses) {
		die_usage("%s: cannot read standard input: '--server -' uses it", c->name);
	}
	if (isatty(fd))
		warn("reading %s from the terminal; ^D ends", what);
	return fd;
}

void source_read(struct buf *b, int fd, const char *path)
{
	enum { PIECE = 1 << 16 };
	ssize_t n;

	do {
		n = read_blocking(fd, buf_room(b, PIECE), PIECE);
		if (n < 0 && errno != EINTR)
			die(EXIT_SYSTEM, "cannot read '%s': %s", source_name(path), strerror(errno));
		b->len += n > 0 ? (size_t)n : 0;
		if (b->len > WIRE_LINE_BYTES_MAX)
			die(EXIT_DATA, "%s: the input is longer than %d bytes", source_name(path), WIRE_LINE_BYTES_MAX);
	} while (n);
	if (fd != STDIN_FILENO)
		close(fd);
}

void source_read_text(struct buf *b, int fd, const char *path, struct text_decoder *decoder)
{
	struct buf raw = {};

	source_read(&raw, fd, path);
	if (raw.len)    /* an empty piece would mean the end */
		b->len += text_decode(decoder, buf_room(b, text_room(raw.len)), raw.at, raw.len);
	b->len += text_decode(decoder, buf_room(b, text_room(0)), nullptr, 0);
	buf_release(&raw);
}

/* Binary data mistaken for UTF-16 decodes to control characters and unpaired surrogates. */
static bool is_guessed_wrong(const char *text, size_t len)
{
	for (size_t i = 0; i < len; i++)
		if ((unsigned char)text[i] < ' ' && (text[i] < '\t' || text[i] > '\r'))
			return true;
	return memmem(text, len, "\xef\xbf\xbd", 3);
}

bool source_was_text(const struct text_decoder *decoder, const char *text, size_t len)
{
	if (!len)
		return true;
	return json_utf8(text, len) && !memchr(text, '\0', len) &&
	       (!text_is_utf16(decoder) || !is_guessed_wrong(text, len));
}
