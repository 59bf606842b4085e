/*
 * Events of a trace, line by line.
 *
 * A line is checked whole by lib/base/json's scan; then its members are picked out of it by wire_body: those of
 * messages and connections, and, for an event about a node, those of a second set.  No tree is built, and memory is
 * that of one line.
 *
 * Invariant: an event that is given has all that its kind needs: nobody has to look again.
 */
#include "lib/base/err.h"
#include "lib/base/line.h"
#include "lib/base/json/scan.h"
#include "lib/base/cli/value.h"
#include "lib/core/kit/digits.h"
#include "lib/format/trace/trace.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
	ERROR_BYTES = 256,
	KEEP_BYTES = 1 << 20,           /* of memory for decoded texts, after a long one */
};

/* In the order in which they are written, which is found fastest. */
enum { AT, EVENT, SRC, DEST, SEQ, MESSAGE, COPY, WHY, TEXT, TEXT_BASE64, SRC_BASE64, DEST_BASE64 };
enum { NODE, SIGNAL, STATUS, ASKED, FAULT, ENDS, TRIGGERED, POINT, POINT_BASE64 };
enum { TRACE, VERSION, SEED, LOCKSTEP, COMMAND, NODES, OPTIONS };

struct trace_reader {
	int fd;
	struct line_reader lines;
	uint64_t line;                  /* after an error: the wrong line, or 0 if the system failed */
	size_t line_len;
	bool has_header;
	struct buf decoded;             /* texts of this line that were escaped or in base64 */
	char error[ERROR_BYTES];        /* empty: none */
};

/* --- What is wrong --- */

int trace_refuse(struct trace_reader *r, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(r->error, sizeof(r->error), fmt, ap);
	va_end(ap);
	return -1;
}

__attribute__((cold))
static int system_failed(struct trace_reader *r, int error)
{
	r->line = 0;
	trace_refuse(r, "%s", strerror(error));
	errno = error;
	return -1;
}

/* --- Values: each returns 0, or -1 where it is wrong --- */

static bool whole_number(const struct wire_value *value, uint64_t *x)
{
	struct wire_text t = value->json;

	return value->kind == WIRE_NUMBER && digits_read(t.p, t.p + t.len, x) == t.p + t.len;
}

static int read_number(struct trace_reader *r, const char *name, const struct wire_value *value,
		       uint64_t min, uint64_t max, uint64_t *x)
{
	if (value->kind == WIRE_ABSENT)
		return trace_refuse(r, "no %s", name);
	if (!whole_number(value, x) || *x < min || *x > max)
		return trace_refuse(r, "%s is no whole number from %ju to %ju", name, (uintmax_t)min, (uintmax_t)max);
	return 0;
}

/* false where it is absent. */
static int read_bool(struct trace_reader *r, const char *name, const struct wire_value *value, bool *is)
{
	*is = wire_true(value);
	if (value->kind != WIRE_ABSENT && !*is && (value->kind != WIRE_OTHER || *value->json.p != 'f'))
		return trace_refuse(r, "%s is neither true nor false", name);
	return 0;
}

/* Memory for all that this line's texts are when they are decoded: so none of them moves another. */
static char *decode_room(struct trace_reader *r)
{
	return r->decoded.len ? r->decoded.at + r->decoded.len : buf_room(&r->decoded, 2 * r->line_len);
}

/* The characters of a string. */
static struct wire_text decode(struct trace_reader *r, const struct wire_value *value)
{
	struct wire_text text = { .p = value->json.p + 1, .len = value->json.len - 2 };
	char *out;

	if (!value->escaped)
		return text;
	text.p = out = decode_room(r);
	text.len = wire_decode(value, out);
	r->decoded.len += text.len;
	return text;
}

/* A string of at most so many bytes. */
static int read_string(struct trace_reader *r, const char *name, const struct wire_value *value, size_t most,
		       struct wire_text *text)
{
	if (value->kind == WIRE_ABSENT)
		return trace_refuse(r, "no %s", name);
	if (value->kind != WIRE_STRING)
		return trace_refuse(r, "%s is no string", name);
	*text = decode(r, value);
	if (text->len > most)
		return trace_refuse(r, "%s is longer than %zu bytes", name, most);
	return 0;
}

/* Bytes: as a string, or as another one in base64. */
static int read_bytes(struct trace_reader *r, const char *name, const struct wire_value *value,
		      const struct wire_value *base64, size_t most, struct wire_text *bytes)
{
	struct wire_text text;
	char *out;

	if (value->kind != WIRE_ABSENT || base64->kind == WIRE_ABSENT)
		return read_string(r, name, value, most, bytes);
	if (base64->kind != WIRE_STRING)
		return trace_refuse(r, "%s_base64 is no string", name);
	text = decode(r, base64);
	out = decode_room(r);
	*bytes = (struct wire_text){ .p = out };
	if (sodium_base642bin((unsigned char *)out, text.len, text.p, text.len, NULL, &bytes->len, NULL,
			      sodium_base64_VARIANT_ORIGINAL))
		return trace_refuse(r, "%s_base64 is no base64", name);
	r->decoded.len += bytes->len;
	if (bytes->len > most)
		return trace_refuse(r, "%s is longer than %zu bytes", name, most);
	return 0;
}

static int read_object(struct trace_reader *r, const char *name, const struct wire_value *value, struct wire_text *json)
{
	if (value->kind == WIRE_ABSENT)
		return trace_refuse(r, "no %s", name);
	if (*value->json.p != '{')
		return trace_refuse(r, "%s is no object", name);
	*json = value->json;
	return 0;
}

/* --- Events --- */

static int read_ends(struct trace_reader *r, const struct wire_value *member, struct trace_event *ev)
{
	return read_bytes(r, "src", &member[SRC], &member[SRC_BASE64], WIRE_NAME_BYTES_MAX, &ev->src) ||
	       read_bytes(r, "dest", &member[DEST], &member[DEST_BASE64], WIRE_NAME_BYTES_MAX, &ev->dest) ? -1 : 0;
}

static int read_why(struct trace_reader *r, const struct wire_value *value, struct trace_event *ev)
{
	if (read_string(r, "why", value, TRACE_WHY_BYTES_MAX, &ev->why))
		return -1;
	if (!ev->why.len || memchr(ev->why.p, 0, ev->why.len))
		return trace_refuse(r, "why is empty, or has a NUL in it");
	return 0;
}

static int read_about_message(struct trace_reader *r, const struct wire_value *member, struct trace_event *ev)
{
	uint64_t copy = 1;

	if (read_ends(r, member, ev) || read_number(r, "seq", &member[SEQ], 1, UINT64_MAX, &ev->seq))
		return -1;
	if (member[COPY].kind != WIRE_ABSENT &&
	    (!whole_number(&member[COPY], &copy) || !copy || copy > FAULT_COPIES_MAX))
		return trace_refuse(r, "copy is neither 1 nor 2");
	ev->copy = (unsigned)copy;
	if (ev->kind == TRACE_DROP)
		return read_why(r, &member[WHY], ev);
	if (ev->kind == TRACE_SEND && member[MESSAGE].kind != WIRE_ABSENT)
		return read_object(r, "message", &member[MESSAGE], &ev->message);
	if (ev->kind == TRACE_SEND && member[TEXT].kind == WIRE_ABSENT && member[TEXT_BASE64].kind == WIRE_ABSENT)
		return trace_refuse(r, "neither message nor text");
	if (ev->kind == TRACE_SEND || ev->kind == TRACE_CORRUPT)
		return read_bytes(r, "text", &member[TEXT], &member[TEXT_BASE64], SIZE_MAX, &ev->text);
	return 0;
}

static int read_death(struct trace_reader *r, const struct wire_value *member, struct trace_event *ev)
{
	bool killed = member[SIGNAL].kind != WIRE_ABSENT;
	uint64_t x;

	if (!killed && member[STATUS].kind == WIRE_ABSENT)
		return trace_refuse(r, "neither status nor signal");
	if (killed ? read_number(r, "signal", &member[SIGNAL], 1, 127, &x)
		   : read_number(r, "status", &member[STATUS], 0, 255, &x))
		return -1;
	*(killed ? &ev->signal : &ev->status) = (int)x;
	return read_bool(r, "asked", &member[ASKED], &ev->asked);
}

static int read_about_node(struct trace_reader *r, struct trace_event *ev)
{
	struct wire_value member[WIRE_FIELDS_MAX];

	wire_body(WIRE_NAMES("node", "signal", "status", "asked", "fault", "ends", "triggered", "point", "point_base64"), ev->json, member);
	if (ev->kind == TRACE_FAULT)
		return read_object(r, "fault", &member[FAULT], &ev->fault) ||
		       read_bool(r, "triggered", &member[TRIGGERED], &ev->triggered) ||
		       read_bool(r, "ends", &member[ENDS], &ev->ends) ? -1 : 0;
	if (read_string(r, "node", &member[NODE], WIRE_NAME_BYTES_MAX, &ev->node))
		return -1;
	if (ev->kind == TRACE_DAMAGE)
		return read_object(r, "fault", &member[FAULT], &ev->fault);
	if (ev->kind == TRACE_TRIGGER)
		return read_object(r, "fault", &member[FAULT], &ev->fault) ||
		       read_bytes(r, "point", &member[POINT], &member[POINT_BASE64], SIZE_MAX, &ev->text) ? -1 : 0;
	return ev->kind == TRACE_DEATH ? read_death(r, member, ev) : 0;
}

static int read_flush(struct trace_reader *r, struct trace_event *ev)
{
	enum { HOST, PATH, START, END, RESULT, PATH_BASE64, FIELDS };
	struct wire_value field[FIELDS];

	wire_body(WIRE_NAMES("node", "file", "start", "end", "result", "file_base64"), ev->json, field);
	if (read_string(r, "node", &field[HOST], WIRE_NAME_BYTES_MAX, &ev->node) ||
	    read_bytes(r, "file", &field[PATH], &field[PATH_BASE64], SIZE_MAX, &ev->text) ||
	    read_number(r, "start", &field[START], 0, TRACE_AT_MAX, &ev->start) ||
	    read_number(r, "end", &field[END], ev->start, TRACE_AT_MAX, &ev->end))
		return -1;
	if (wire_is(&field[RESULT], "failed"))
		ev->result = TRACE_FLUSH_FAILED;
	else if (wire_is(&field[RESULT], "interrupted"))
		ev->result = TRACE_FLUSH_INTERRUPTED;
	else if (!wire_is(&field[RESULT], "ok"))
		return trace_refuse(r, "result must be ok, failed or interrupted");
	return 0;
}

static enum trace_event_kind kind_of(const struct wire_value *event)
{
	static const struct { const char *name; enum trace_event_kind kind; } known[] = {
		{ "send", TRACE_SEND }, { "deliver", TRACE_DELIVER }, { "drop", TRACE_DROP }, { "duplicate", TRACE_DUPLICATE },
		{ "corrupt", TRACE_CORRUPT }, { "fault", TRACE_FAULT }, { "start", TRACE_START }, { "death", TRACE_DEATH },
		{ "peer", TRACE_PEER }, { "connect", TRACE_CONNECT }, { "close", TRACE_CLOSE }, { "reset", TRACE_RESET },
		{ "ready", TRACE_READY }, { "trigger", TRACE_TRIGGER }, { "flush", TRACE_FLUSH }, { "damage", TRACE_DAMAGE },
		{ "end", TRACE_END },
	};

	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++)
		if (wire_is(event, known[i].name))
			return known[i].kind;
	return TRACE_OTHER;
}

static int read_event(struct trace_reader *r, struct trace_event *ev)
{
	struct wire_value member[WIRE_FIELDS_MAX];

	wire_body(WIRE_NAMES("at", "event", "src", "dest", "seq", "message", "copy", "why", "text", "text_base64",
			     "src_base64", "dest_base64"), ev->json, member);
	if (member[EVENT].kind != WIRE_STRING)
		return trace_refuse(r, member[EVENT].kind == WIRE_ABSENT ? "no event" : "event is no string");
	if (read_number(r, "at", &member[AT], 0, TRACE_AT_MAX, &ev->at))
		return -1;
	ev->kind = kind_of(&member[EVENT]);
	switch (ev->kind) {
	case TRACE_SEND: case TRACE_DUPLICATE: case TRACE_CORRUPT: case TRACE_DELIVER: case TRACE_DROP:
		return read_about_message(r, member, ev);
	case TRACE_FAULT: case TRACE_START: case TRACE_DEATH: case TRACE_PEER: case TRACE_TRIGGER: case TRACE_DAMAGE:
		return read_about_node(r, ev);
	case TRACE_FLUSH:
		return read_flush(r, ev);
	case TRACE_CONNECT: case TRACE_CLOSE: case TRACE_RESET:
		if (read_ends(r, member, ev))
			return -1;
		return member[WHY].kind == WIRE_ABSENT ? 0 : read_why(r, &member[WHY], ev);
	case TRACE_HEADER: case TRACE_READY: case TRACE_END: case TRACE_OTHER:
		break;
	}
	return 0;
}

/* --- The header --- */

static int check_strings(struct trace_reader *r, const char *name, const struct wire_value *array)
{
	struct wire_walk walk;
	struct wire_value element;

	if (array->kind == WIRE_ABSENT)
		return 0;
	if (!wire_walk_init(&walk, array->json))
		return trace_refuse(r, "%s is no array", name);
	while (wire_walk_next(&walk, &element))
		if (element.kind != WIRE_STRING)
			return trace_refuse(r, "%s has something that is no string", name);
	return 0;
}

static int read_header(struct trace_reader *r, struct trace_event *ev)
{
	struct wire_value member[WIRE_FIELDS_MAX];
	uint64_t version;

	wire_body(WIRE_NAMES("trace", "version", "seed", "lockstep", "command", "nodes", "options"), ev->json, member);
	if (!whole_number(&member[TRACE], &version))
		return trace_refuse(r, "not the first line of a trace, which has a member trace");
	if (version != TRACE_VERSION)
		return trace_refuse(r, "a trace of version %ju; known is %d", (uintmax_t)version, TRACE_VERSION);
	ev->kind = TRACE_HEADER;
	ev->version = member[VERSION];
	if (read_number(r, "seed", &member[SEED], 0, UINT64_MAX, &ev->seed) ||
	    read_bool(r, "lockstep", &member[LOCKSTEP], &ev->lockstep) ||
	    check_strings(r, "command", &member[COMMAND]) || check_strings(r, "nodes", &member[NODES]) ||
	    check_strings(r, "options", &member[OPTIONS]))
		return -1;
	r->has_header = true;
	return 0;
}

bool trace_header_string(const struct trace_event *ev, const char *name, size_t i, char *out, size_t room)
{
	struct wire_value array, element;
	struct json_text text;
	struct wire_walk walk;
	size_t len = 0;
	int c;

	assert(room);
	wire_fields((const char *const[]){ name, NULL }, ev->json, &array);
	if (!wire_walk_init(&walk, array.json))
		return false;
	for (size_t at = 0; at <= i; at++)
		if (!wire_walk_next(&walk, &element) || element.kind != WIRE_STRING)
			return false;
	text = (struct json_text){ .p = element.json.p + 1, .end = element.json.p + element.json.len - 1, .escaped = true };
	while ((c = json_text_next(&text)) >= 0 && len + 1 < room)
		out[len++] = c ? (char)c : '?';
	out[len] = '\0';
	return true;
}

/* --- Lines --- */

/* The next line that is not blank: 1, 0 at the end, or -1. */
static int next_line(struct trace_reader *r, struct wire_text *line)
{
	for (;;) {
		char *p;
		enum line_status status = line_next(&r->lines, &p, &line->len);

		line->p = p;
		if (status != LINE_NONE) {
			r->line++;
			if (status == LINE_TOO_LONG)
				return trace_refuse(r, "longer than %d MiB", TRACE_LINE_BYTES_MAX >> 20);
			if (!value_is_blank(p, line->len))
				return 1;
			continue;
		}
		if (r->lines.ended) {
			r->line++;
			return r->has_header ? 0 : trace_refuse(r, "no line: a trace has at least its first");
		}
		if (line_read(&r->lines, r->fd) < 0 && errno != EINTR)
			return system_failed(r, errno);
	}
}

int trace_next(struct trace_reader *r, struct trace_event *ev)
{
	struct json_scan scan;
	struct wire_text line;
	int rc;

	*ev = (struct trace_event){ .kind = TRACE_OTHER };
	if (*r->error)
		return -1;
	rc = next_line(r, &line);
	if (rc <= 0)
		return rc;
	rc = json_scan(&scan, line.p, line.len, NULL, 0, NULL);
	if (rc == -2)
		return system_failed(r, ENOMEM);
	if (rc)
		return trace_refuse(r, "%s, at byte %zu", scan.error, scan.at);
	while (*line.p != '{') {
		line.p++;
		line.len--;
	}
	ev->line = r->line;
	ev->json = line;
	r->line_len = line.len;
	buf_clear(&r->decoded, KEEP_BYTES);
	return (r->has_header ? read_event(r, ev) : read_header(r, ev)) ? -1 : 1;
}

/* --- The file --- */

struct trace_reader *trace_reader_open(const char *path)
{
	int fd = strcmp(path, "-") ? open(path, O_RDONLY | O_CLOEXEC) : STDIN_FILENO;
	struct trace_reader *r;

	if (fd < 0)
		return NULL;
	r = must_calloc(1, sizeof(*r));
	r->fd = fd;
	line_init(&r->lines, TRACE_LINE_BYTES_MAX);
	r->lines.edited = true;
	return r;
}

void trace_reader_free(struct trace_reader *r)
{
	if (!r)
		return;
	if (r->fd != STDIN_FILENO)
		close(r->fd);
	line_release(&r->lines);
	buf_release(&r->decoded);
	free(r);
}

const char *trace_reader_error(const struct trace_reader *r, uint64_t *line)
{
	*line = r->line;
	return r->error;
}

int trace_reader_why(const struct trace_reader *r, char *why, size_t why_bytes)
{
	int error = errno;

	if (r && r->line) {
		snprintf(why, why_bytes, "line %ju: %s", (uintmax_t)r->line, r->error);
		return 0;
	}
	snprintf(why, why_bytes, "%s", strerror(error));
	return error;
}

bool trace_reader_torn(const struct trace_reader *r)
{
	const struct line_reader *l = &r->lines;

	return *r->error && r->has_header && r->line && l->ended && l->start == l->end && l->end &&
	       l->memory[l->end - 1] != '\n';
}
