/* damage: see damage.h */
#include "lib/format/log/damage.h"
#include "lib/format/log/inside.h"

#include <string.h>
#include <unistd.h>

enum { STRAY_BYTES_MAX = RECORD_EXTRA_BYTES };  /* fewer bytes in the padding are not the remains of a record */

int64_t damage_find(int fd, uint64_t from, uint64_t to, bool zeros_too)
{
	char block[16 << 10];

	while (from < to) {
		size_t left = (size_t)(to - from);
		ssize_t n = pread(fd, block, left < sizeof(block) ? left : sizeof(block), (off_t)from);

		if (n < 0)
			return -1;
		if (n == 0)
			break;
		if (block[0] == '\n' && !memcmp(block, block + 1, (size_t)n - 1)) {
			from += (uint64_t)n;
			continue;
		}
		for (ssize_t i = 0; i < n; i++, from++)
			if (block[i] != '\n' && !(zeros_too && !block[i]))
				return (int64_t)from;
	}
	return (int64_t)to;
}

/* The text from a place to the first newline, zero or end of the file. */
struct fragment {
	uint64_t len, depth;
	bool in_string, escaped;
	bool wrong;                     /* no record begins like this, or it is as long as a whole one */
	int end;                        /* the byte that ends it; -1: the end of the file */
};

static void fragment_add(struct fragment *f, char c)
{
	uint64_t at = f->len++;

	if (at <= RECORD_HEAD_BYTES) {
		f->wrong |= !strchr(at < RECORD_CRC_BYTES ? "0123456789abcdef" : at == RECORD_CRC_BYTES ? " " : "{", c);
		f->depth = 1;
	} else if (f->in_string) {
		f->wrong |= (unsigned char)c < ' ' || (unsigned char)c > 0xf4;
		f->in_string = f->escaped || c != '"';
		f->escaped = !f->escaped && c == '\\';
	} else {
		f->in_string = c == '"';
		f->depth += c == '{' || c == '[';
		f->depth -= c == '}' || c == ']';
		f->wrong |= !f->depth || !strchr("{}[]:,\" \t\r0123456789+-.eEtrufalsn", c);
	}
}

bool damage_starts_record(const char *text, size_t len)
{
	struct fragment f = { 0 };

	for (size_t i = 0; i < len; i++)
		fragment_add(&f, text[i]);
	return !f.wrong;
}

static int fragment_read(int fd, uint64_t at, struct fragment *f)
{
	char block[4 << 10];
	ssize_t n;

	*f = (struct fragment){ .end = -1 };
	while ((n = pread(fd, block, sizeof(block), (off_t)(at + f->len))) > 0)
		for (ssize_t i = 0; i < n; i++) {
			if (block[i] == '\n' || !block[i]) {
				f->end = (unsigned char)block[i];
				return 0;
			}
			fragment_add(f, block[i]);
		}
	return n < 0 ? -1 : 0;
}

/* Is there a whole record from the place on, is there one that begins a flush? */
static int look_beyond(int fd, uint64_t at, struct line_reader *lines, bool *good, bool *flush)
{
	int status = LINE_WHOLE;
	char *line;
	size_t len;

	*good = *flush = false;
	line_release(lines);
	if (lseek(fd, (off_t)at, SEEK_SET) < 0)
		return -1;
	while (!*flush && (status = file_next_line(lines, fd, &line, &len)) > LINE_NONE) {
		if (status != LINE_WHOLE || !record_whole(line, len))
			continue;
		*good = true;
		line += RECORD_HEAD_BYTES;
		len -= RECORD_HEAD_BYTES;
		*flush |= own_is_flush(line, len) || own_is_header(line, len);
	}
	return status < 0 ? -1 : 0;
}

/* Counts the bytes from a place on that are neither newlines nor zeros, but only up to STRAY_BYTES_MAX. */
static int64_t count_text(int fd, uint64_t from, uint64_t size)
{
	int64_t count = 0;

	for (; count < STRAY_BYTES_MAX; count++) {
		int64_t found = damage_find(fd, from, size, true);

		if (found < 0)
			return -1;
		if (found == (int64_t)size)
			break;
		from = (uint64_t)found + 1;
	}
	return count;
}

int damage_judge(int fd, uint64_t at, uint64_t size, bool may_end_bare, struct line_reader *lines)
{
	int64_t written = damage_find(fd, at, size, true), sector_end, blank_end, strays;
	struct fragment f;
	bool good, flush, blank;

	if (written < 0 || fragment_read(fd, at, &f))
		return -1;
	if (written == (int64_t)size && (f.end == '\n' || may_end_bare))
		return DAMAGE_NONE;
	if (f.end != '\n')
		return f.end ? DAMAGE_TRUNCATED : DAMAGE_ZEROED;
	strays = count_text(fd, at, size);
	if (strays < 0)
		return -1;
	if (strays < STRAY_BYTES_MAX && (!f.len || f.wrong))
		return DAMAGE_NONE;
	/* Not the newlines between: there may be megabytes of them. */
	if (look_beyond(fd, (uint64_t)written, lines, &good, &flush))
		return -1;
	sector_end = (int64_t)((at + f.len) / STORE_SECTOR_BYTES + 1) * STORE_SECTOR_BYTES;
	blank_end = damage_find(fd, at + f.len, (uint64_t)sector_end, true);
	if (blank_end < 0)
		return -1;
	blank = blank_end == sector_end;
	if (f.wrong || (f.len && (at + f.len) % STORE_SECTOR_BYTES != 0) || (!blank && (f.len || !good)))
		return DAMAGE_WRONG;
	if (!good)
		return DAMAGE_TORN_RECORD;
	if (blank && !flush)
		return DAMAGE_TORN_FLUSH;
	return f.len ? DAMAGE_WRONG : DAMAGE_MISSING;
}
