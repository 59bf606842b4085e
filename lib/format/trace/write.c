/*
 * Lines of a trace, made in a buffer without a print function and written in large pieces.
 *
 * Invariant: the buffer holds whole lines, and a write begins and ends at a line's end; so a process that dies leaves
 * a file of whole lines.  What a full disk took half of a line of is cut off again where the file allows it.
 */
#include "lib/base/err.h"
#include "lib/base/json/block.h"
#include "lib/base/json/scan.h"
#include "lib/base/visible.h"
#include "lib/base/write.h"
#include "lib/format/plan/plan.h"
#include "lib/format/trace/trace.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
	WRITE_BYTES = 1 << 18,          /* written at once, or more by a line */
	KEEP_BYTES = 1 << 20,           /* of memory, after a long line */
	LINE_BYTES = 256,               /* of a line, at most, without its texts */
	TEXT_BYTES_MAX = 4 << 20,       /* longer is told in base64: escapes could make it six times as long */
	NUMBER_BYTES_MAX = 20,
	STAMP_BYTES_MAX = sizeof("{\"at\":,\"event\":\"") - 1 + NUMBER_BYTES_MAX,
};

struct trace {
	int fd;
	int error;                      /* errno of the first write that failed; nothing is written after it */
	struct buf lines;
	uint64_t at;
	size_t stamp_len;               /* how lines at that time begin */
	char stamp[STAMP_BYTES_MAX];
};

/* --- Pieces of a line: each returns what follows it --- */

/* The copy of a constant, of a length known when this is compiled. */
#define PUT(p, constant) put_bytes(p, constant, sizeof(constant) - 1)

static inline char *put_bytes(char *p, const char *bytes, size_t len)
{
	memcpy(p, bytes, len);
	return p + len;
}

/* Copies more bytes than the number has, into room that is there: a copy of a known length is no call. */
static inline char *put_u64(char *p, uint64_t x)
{
	char digits[2 * NUMBER_BYTES_MAX], *digit = digits + NUMBER_BYTES_MAX;

	memset(digit, 0, NUMBER_BYTES_MAX);
	do {
		*--digit = (char)('0' + x % 10);
		x /= 10;
	} while (x);
	memcpy(p, digit, NUMBER_BYTES_MAX);
	return p + (digits + NUMBER_BYTES_MAX - digit);
}

/* Room for `,"NAME_base64":""` and the text, however it is told. */
static inline size_t text_room(size_t len)
{
	return LINE_BYTES / 4 + (len > TEXT_BYTES_MAX ? sodium_base64_ENCODED_LEN(len, sodium_base64_VARIANT_ORIGINAL) : 6 * len);
}

/* `,"NAME":"TEXT"`, or `,"NAME_base64":"..."` where JSON has no way to tell the bytes. */
__attribute__((noinline))
static char *put_other_text(char *p, const char *name, struct wire_text text)
{
	bool base64 = text.len > TEXT_BYTES_MAX ||
		      (text.len && (memchr(text.p, 0, text.len) || !json_utf8(text.p, text.len)));

	p = PUT(p, ",\"");
	p = put_bytes(p, name, strlen(name));
	if (!base64) {
		p = PUT(p, "\":");
		return p + json_escape(text.len ? text.p : "", text.len, p);
	}
	p = PUT(p, "_base64\":\"");
	sodium_bin2base64(p, sodium_base64_ENCODED_LEN(text.len, sodium_base64_VARIANT_ORIGINAL),
			  (const unsigned char *)text.p, text.len, sodium_base64_VARIANT_ORIGINAL);
	p += strlen(p);
	*p++ = '"';
	return p;
}

/* The usual text is short and plain. */
#define PUT_TEXT(p, name, text) put_text(p, name, sizeof(name) - 1, text)

static inline __attribute__((always_inline))
char *put_text(char *start, const char *name, size_t name_len, struct wire_text text)
{
	char *p = PUT(start, ",\"");

	p = put_bytes(p, name, name_len);
	p = PUT(p, "\":\"");
	if (UNLIKELY(text.len > WIRE_NAME_BYTES_MAX))
		return put_other_text(start, name, text);
	for (size_t i = 0; i < text.len; i++) {
		if (UNLIKELY(!is_plain(text.p[i])))
			return put_other_text(start, name, text);
		p[i] = text.p[i];
	}
	p[text.len] = '"';
	return p + text.len + 1;
}

/* --- Lines --- */

/* Cuts off the part of a line that a failed write left, the last of the `written` bytes; a pipe or a device keeps it. */
static void cut_torn_line(int fd, const char *p, size_t written)
{
	const char *newline = memrchr(p, '\n', written);
	size_t torn = newline ? (size_t)(p + written - newline) - 1 : written;
	off_t at = lseek(fd, 0, SEEK_CUR);

	if (torn && at >= (off_t)torn && ftruncate(fd, at - (off_t)torn))
		return;
}

static void write_out(struct trace *t)
{
	size_t written = t->error ? 0 : write_some(t->fd, t->lines.at, t->lines.len);

	if (!t->error && written < t->lines.len) {
		t->error = errno;
		cut_torn_line(t->fd, t->lines.at, written);
	}
	buf_clear(&t->lines, KEEP_BYTES);
}

static void set_stamp(struct trace *t, uint64_t at)
{
	char *p = PUT(t->stamp, "{\"at\":");

	assert(at >= t->at);
	t->at = at;
	p = put_u64(p, at);
	p = PUT(p, ",\"event\":\"");
	t->stamp_len = (size_t)(p - t->stamp);
}

/* A line with room for texts that need `room` bytes; to be followed by the event's name and a quote. */
static inline char *begin(struct trace *t, uint64_t at, size_t room)
{
	char *p;

	if (at != t->at)
		set_stamp(t, at);
	p = buf_room(&t->lines, LINE_BYTES + room);
	memcpy(p, t->stamp, sizeof(t->stamp));
	return p + t->stamp_len;
}

static inline void end(struct trace *t, char *p)
{
	p = PUT(p, "}\n");
	t->lines.len = (size_t)(p - t->lines.at);
	if (UNLIKELY(t->lines.len >= WRITE_BYTES))
		write_out(t);
}

static inline size_t link_room(struct trace_link link)
{
	return text_room(link.src.len) + text_room(link.dest.len);
}

static inline char *put_message(char *p, struct trace_link link, uint64_t seq, unsigned copy)
{
	assert(seq && copy && copy <= FAULT_COPIES_MAX);
	p = PUT_TEXT(p, "src", link.src);
	p = PUT_TEXT(p, "dest", link.dest);
	p = PUT(p, ",\"seq\":");
	p = put_u64(p, seq);
	if (UNLIKELY(copy > 1))
		p = put_u64(PUT(p, ",\"copy\":"), copy);
	return p;
}

/* --- Events --- */

/* May it stand in the line as it is?  Not where it is nested so deep that readers of JSON (jq 1.6: 256) might refuse it. */
static bool is_object(const char *line, size_t len)
{
	struct json_scan scan;

	return !json_scan(&scan, line, len, NULL, 0, NULL) && !memchr(line, '\n', len) &&
	       (len <= 2 * WIRE_DEPTH_MAX || wire_depth((struct wire_text){ line, len }) <= WIRE_DEPTH_MAX);
}

void trace_send(struct trace *t, uint64_t at, struct trace_link link, uint64_t seq, const char *line, size_t len)
{
	bool object = is_object(line, len);
	char *p = begin(t, at, link_room(link) + (object ? len : text_room(len)));

	p = put_message(PUT(p, "send\""), link, seq, 1);
	if (LIKELY(object))
		p = put_bytes(PUT(p, ",\"message\":"), line, len);
	else
		p = put_other_text(p, "text", (struct wire_text){ .p = line, .len = len });
	end(t, p);
}

void trace_duplicate(struct trace *t, uint64_t at, struct trace_link link, uint64_t seq)
{
	char *p = begin(t, at, link_room(link));

	end(t, put_message(PUT(p, "duplicate\""), link, seq, 1));
}

void trace_corrupt(struct trace *t, uint64_t at, struct trace_link link, uint64_t seq, unsigned copy, const char *text,
		   size_t len)
{
	char *p = begin(t, at, link_room(link) + text_room(len));

	p = put_message(PUT(p, "corrupt\""), link, seq, copy);
	end(t, put_other_text(p, "text", (struct wire_text){ .p = text, .len = len }));
}

void trace_deliver(struct trace *t, uint64_t at, struct trace_link link, uint64_t seq, unsigned copy)
{
	char *p = begin(t, at, link_room(link));

	end(t, put_message(PUT(p, "deliver\""), link, seq, copy));
}

void trace_drop(struct trace *t, uint64_t at, struct trace_link link, uint64_t seq, unsigned copy, const char *why)
{
	struct wire_text text = wire_text_of(why);
	char *p = begin(t, at, link_room(link) + text_room(text.len));

	end(t, PUT_TEXT(put_message(PUT(p, "drop\""), link, seq, copy), "why", text));
}

void trace_fault(struct trace *t, uint64_t at, const struct fault_order *order)
{
	char *p = PUT(begin(t, at, 0), "fault\",\"fault\":");

	t->lines.len = (size_t)(p - t->lines.at);
	plan_print(&t->lines, order, false);
	p = buf_room(&t->lines, LINE_BYTES);
	if (order->trigger.call)
		p = PUT(p, ",\"triggered\":true");
	end(t, order->ends ? PUT(p, ",\"ends\":true") : p);
}

void trace_damage(struct trace *t, uint64_t at, const struct fault_order *order)
{
	char *p = begin(t, at, text_room(strlen(order->nodes)));

	p = PUT(PUT_TEXT(PUT(p, "damage\""), "node", wire_text_of(order->nodes)), ",\"fault\":");
	t->lines.len = (size_t)(p - t->lines.at);
	plan_print(&t->lines, order, false);
	end(t, buf_room(&t->lines, LINE_BYTES));
}

void trace_trigger(struct trace *t, uint64_t at, const char *node, const char *point, const struct fault_order *order)
{
	char *p = begin(t, at, text_room(strlen(node)) + text_room(strlen(point)));

	p = PUT_TEXT(PUT(p, "trigger\""), "node", wire_text_of(node));
	p = PUT(PUT_TEXT(p, "point", wire_text_of(point)), ",\"fault\":");
	t->lines.len = (size_t)(p - t->lines.at);
	plan_print(&t->lines, order, true);
	end(t, buf_room(&t->lines, LINE_BYTES));
}

void trace_flushed(struct trace *t, uint64_t at, const struct trace_disk_flush *flush)
{
	const struct wire_text node = wire_text_of(flush->node), file = wire_text_of(flush->file), result = wire_text_of(flush->result);
	char *p = begin(t, at, text_room(node.len) + text_room(file.len) + text_room(result.len));

	p = PUT_TEXT(PUT(p, "flush\""), "node", node);
	p = PUT_TEXT(p, "file", file);
	p = put_u64(PUT(p, ",\"start\":"), flush->start);
	p = put_u64(PUT(p, ",\"end\":"), flush->end);
	end(t, PUT_TEXT(p, "result", result));
}

void trace_start(struct trace *t, uint64_t at, const char *node)
{
	struct wire_text text = wire_text_of(node);
	char *p = begin(t, at, text_room(text.len));

	end(t, PUT_TEXT(PUT(p, "start\""), "node", text));
}

void trace_death(struct trace *t, uint64_t at, const char *node, int status, bool asked)
{
	struct wire_text text = wire_text_of(node);
	char *p = begin(t, at, text_room(text.len));

	p = PUT_TEXT(PUT(p, "death\""), "node", text);
	if (WIFSIGNALED(status))
		p = put_u64(PUT(p, ",\"signal\":"), (uint64_t)WTERMSIG(status));
	else
		p = put_u64(PUT(p, ",\"status\":"), (uint64_t)WEXITSTATUS(status));
	if (asked)
		p = PUT(p, ",\"asked\":true");
	end(t, p);
}

void trace_lost(struct trace *t, uint64_t at, const struct trace_loss *loss)
{
	const struct wire_text node = wire_text_of(loss->node), file = wire_text_of(loss->file);
	const struct wire_text change = wire_text_of(loss->change), why = wire_text_of(loss->why);
	char *p = begin(t, at, text_room(node.len) + text_room(file.len) + text_room(change.len) + text_room(why.len));

	p = PUT_TEXT(PUT(p, "lost\""), "node", node);
	p = PUT_TEXT(p, "file", file);
	p = PUT_TEXT(p, "change", change);
	p = put_u64(PUT(p, ",\"from\":"), loss->from);
	p = put_u64(PUT(p, ",\"to\":"), loss->to);
	p = put_u64(PUT(p, ",\"written\":"), loss->written);
	end(t, PUT_TEXT(p, "why", why));
}

void trace_peer(struct trace *t, uint64_t at, const char *node, bool gone)
{
	struct wire_text text = wire_text_of(node);
	char *p = begin(t, at, text_room(text.len));

	p = gone ? PUT(p, "forget\"") : PUT(p, "peer\"");
	end(t, PUT_TEXT(p, "node", text));
}

void trace_connection(struct trace *t, uint64_t at, enum trace_event_kind kind, struct trace_link link, const char *why)
{
	struct wire_text text = wire_text_of(why ? why : "");
	char *p = begin(t, at, link_room(link) + text_room(text.len));

	p = kind == TRACE_CONNECT ? PUT(p, "connect\"") : kind == TRACE_CLOSE ? PUT(p, "close\"") : PUT(p, "reset\"");
	p = PUT_TEXT(PUT_TEXT(p, "src", link.src), "dest", link.dest);
	end(t, why ? PUT_TEXT(p, "why", text) : p);
}

void trace_ready(struct trace *t, uint64_t at)
{
	end(t, PUT(begin(t, at, 0), "ready\""));
}

void trace_end(struct trace *t, uint64_t at)
{
	end(t, PUT(begin(t, at, 0), "end\""));
}

/* --- The file --- */

/* A word of a command may hold any bytes: each that is not of UTF-8 is told as U+FFFD. */
static void put_word(struct buf *b, const char *word)
{
	struct buf clean = { 0 };

	for (const char *next = word, *stop = word + strlen(word); word != stop; word = next) {
		if (visible_next(&next, stop) == VISIBLE_NONE)
			buf_puts(&clean, "\xef\xbf\xbd");
		else
			buf_add(&clean, word, (size_t)(next - word));
	}
	wire_put_string(b, clean.at, clean.len);
	buf_release(&clean);
}

/* Up to a NULL, and no more than `most`. */
static void put_words(struct buf *b, const char *name, const char *const *words, size_t most)
{
	buf_printf(b, ",\"%s\":[", name);
	for (size_t i = 0; i < most && words && words[i]; i++) {
		if (i)
			buf_putc(b, ',');
		put_word(b, words[i]);
	}
	buf_putc(b, ']');
}

static void put_header(struct buf *b, const struct trace_header *h)
{
	buf_printf(b, "{\"trace\":%d,\"version\":\"%s\",", TRACE_VERSION, FAULTLINE_VERSION);
	buf_printf(b, "\"seed\":%ju,\"lockstep\":%s", (uintmax_t)h->seed, h->lockstep ? "true" : "false");
	if (h->stalls)
		buf_puts(b, ",\"stalls\":true");
	if (h->short_delay)
		buf_puts(b, ",\"short_delay\":true");
	put_words(b, "command", (const char *const *)h->command, SIZE_MAX);
	put_words(b, "nodes", h->nodes, h->node_count);
	put_words(b, "options", h->options, SIZE_MAX);
	buf_puts(b, "}\n");
}

struct trace *trace_open(const char *path, const struct trace_header *header)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
	struct trace *t;

	if (fd < 0)
		return NULL;
	t = must_calloc(1, sizeof(*t));
	t->fd = fd;
	set_stamp(t, 0);
	put_header(&t->lines, header);
	return t;
}

int trace_flush(struct trace *t)
{
	if (t->lines.len)
		write_out(t);
	if (!t->error)
		return 0;
	errno = t->error;
	return -1;
}

int trace_close(struct trace *t)
{
	int error = trace_flush(t) ? errno : 0;

	if (close(t->fd) && !error)
		error = errno;
	buf_release(&t->lines);
	free(t);
	errno = error;
	return error ? -1 : 0;
}
