/* foreign: see foreign.h */
#include "cmd/lincheck/history/foreign.h"
#include "lib/base/json/cursor.h"

#include <string.h>

enum { LOOK_BYTES = 1 << 14 };          /* a line that is longer is one of ours, or of a log that has none of them */

void foreign_release(struct foreign *f)
{
	edn_release(&f->edn);
	buf_release(&f->log);
}

/* --- What it is --- */

static const char *skip_blank(const char *p, const char *end)
{
	while (p != end && (unsigned char)*p <= ' ')
		p++;
	return p;
}

/* An object that begins with a name: is it a line, or does it go on in the next? */
static enum foreign_format format_of_object(const char *p, const char *end, bool whole)
{
	const char *newline = memchr(p, '\n', (size_t)(end - p));
	struct wire_walk walk = { .p = p, .end = newline };
	struct wire_value object;

	if (!newline)
		return whole || end - p > LOOK_BYTES ? FOREIGN_OURS : FOREIGN_UNKNOWN;
	if (wire_walk_next(&walk, &object))
		return FOREIGN_OURS;
	while ((unsigned char)newline[-1] <= ' ')
		newline--;
	return strchr(",{[:", newline[-1]) ? FOREIGN_JSON : FOREIGN_OURS;
}

/* The word that says how it stands with an operation of a log's line: after a blank, and before one. */
static const char *find_type(const char *p, const char *end)
{
	static const char *const types[] = { ":invoke", ":ok", ":fail", ":info" };

	while ((p = memchr(p, ':', (size_t)(end - p)))) {
		for (size_t i = 0; i < sizeof(types) / sizeof(*types); i++) {
			size_t len = strlen(types[i]);

			if ((size_t)(end - p) > len && !memcmp(p, types[i], len) && (unsigned char)p[len] <= ' ' &&
			    (p[-1] == ' ' || p[-1] == '\t'))
				return p;
		}
		p++;
	}
	return nullptr;
}

static bool is_process(const char *p, const char *end)
{
	static const char nemesis[] = ":nemesis";

	return (*p >= '0' && *p <= '9') || ((size_t)(end - p) >= strlen(nemesis) && !memcmp(p, nemesis, strlen(nemesis)));
}

/* Where the process stands in a line of a log; nullptr: it has no operation. */
static const char *find_operation(const char *line, const char *end)
{
	const char *type = line == end ? nullptr : find_type(line + 1, end), *p = type;

	while (p && p != line && (unsigned char)p[-1] <= ' ')
		p--;
	if (!p || p == line)
		return nullptr;
	while (p != line && (unsigned char)p[-1] > ' ')
		p--;
	return is_process(p, end) ? p : nullptr;
}

static enum foreign_format format_of_lines(const char *p, const char *end, bool whole)
{
	for (const char *line = p; line != end;) {
		const char *newline = memchr(line, '\n', (size_t)(end - line));

		if (!newline && !whole)
			break;
		if (find_operation(line, newline ? newline : end))
			return FOREIGN_LOG;
		line = newline ? newline + 1 : end;
	}
	return whole || end - p > LOOK_BYTES ? FOREIGN_OURS : FOREIGN_UNKNOWN;
}

enum foreign_format foreign_format(const char *text, size_t len, bool whole)
{
	const char *end = text + len, *p = skip_blank(text, end), *next = p == end ? p : skip_blank(p + 1, end);
	enum foreign_format none = whole ? FOREIGN_OURS : FOREIGN_UNKNOWN;

	if (p == end)
		return none;
	if (*p == ';' || *p == '(' || *p == '^' || (*p == '#' && next == p + 1))
		return FOREIGN_EDN;
	if (*p != '[' && *p != '{')
		return format_of_lines(p, end, whole);
	if (next == end)
		return none;
	if (*p == '{')
		return *next == '"' ? format_of_object(p, end, whole) : strchr(":;#", *next) ? FOREIGN_EDN : FOREIGN_OURS;
	if (*next == ']')
		return FOREIGN_JSON;
	if (*next == ';' || *next == '#' || *next == '^')
		return FOREIGN_EDN;
	if (*next != '{')
		return *next >= '0' && *next <= '9' ? format_of_lines(p, end, whole) : FOREIGN_OURS;
	next = skip_blank(next + 1, end);
	return next == end ? none : strchr(":;#", *next) ? FOREIGN_EDN : FOREIGN_JSON;
}

/* --- Its operations --- */

static uint64_t newlines(const char *p, size_t len)
{
	const char *end = p + len;
	uint64_t n = 0;

	for (; (p = memchr(p, '\n', (size_t)(end - p))); p++)
		n++;
	return n;
}

static enum foreign_found wrong(struct foreign *f, const char *error)
{
	f->error = error;
	return FOREIGN_WRONG;
}

/* Counts white space and commas, and EDN's comments.  A comment whose end has not arrived is not counted. */
static size_t blank(const struct foreign *f, const char *text, size_t len, bool whole)
{
	const char *p = text, *end = text + len;

	while (p != end && ((unsigned char)*p <= ' ' || *p == ',' || (*p == ';' && f->format != FOREIGN_JSON))) {
		const char *last = *p == ';' ? memchr(p, '\n', (size_t)(end - p)) : p;

		if (!last)
			return whole ? len : (size_t)(p - text);
		p = last + 1;
	}
	return (size_t)(p - text);
}

/* Consumes the bracket that opens or closes a list of operations.  Another list may follow. */
static bool take_bracket(struct foreign *f, char c)
{
	char closing = '\0';

	if (c == '[')
		closing = ']';
	else if (c == '(' && f->format == FOREIGN_EDN)
		closing = ')';
	if (f->bracket ? c != f->bracket : !closing)
		return false;
	f->bracket = closing;
	return true;
}

/* The bytes of the operation that the text begins with; 0: it goes on. */
static long read_operation(struct foreign *f, const char *text, size_t len, bool whole)
{
	struct wire_walk walk = { .p = text, .end = text + len };
	struct wire_value value;
	long n;

	if (f->format == FOREIGN_EDN) {
		n = edn_read(&f->edn, text, len, whole);
		f->json = (struct wire_text){ .p = f->edn.json.at, .len = f->edn.json.len };
		f->error = f->edn.error;
		if (n < 0)
			f->line += newlines(text, f->edn.error_at);
		return n;
	}
	if (*text != '{') {
		f->error = "an operation is not a JSON object";
		return -1;
	}
	if (!wire_walk_next(&walk, &value)) {
		f->error = "the input ends inside an object";
		return whole ? -1 : 0;
	}
	f->json = value.json;
	return (long)value.json.len;
}

static enum foreign_found found_at(struct foreign *f, uint64_t line)
{
	f->crowded |= line <= f->place;
	f->place = line > f->place ? line : f->place + 1;
	return FOREIGN_OPERATION;
}

static enum foreign_found next_form(struct foreign *f, const char *text, size_t len, bool whole, size_t *used)
{
	for (;;) {
		size_t skipped = blank(f, text + *used, len - *used, whole);
		uint64_t line;
		long n;

		line = f->line += newlines(text + *used, skipped);
		*used += skipped;
		if (*used == len || (text[*used] == ';' && f->format == FOREIGN_EDN))
			return whole && f->bracket ? wrong(f, "the list of operations is not closed") : FOREIGN_MORE;
		if (take_bracket(f, text[*used])) {
			++*used;
			continue;
		}
		n = read_operation(f, text + *used, len - *used, whole);
		if (n <= 0)
			return n ? FOREIGN_WRONG : FOREIGN_MORE;
		f->line += newlines(text + *used, (size_t)n);
		*used += (size_t)n;
		if (f->json.len)
			return found_at(f, line + 1);
	}
}

/* --- Lines of a log --- */

/* Process, type, f, value, and what an error says, which may be anything. */
static bool read_log_line(struct foreign *f, const char *p, const char *end)
{
	static const char *const name[] = { "{\"process\":", ",\"type\":", ",\"f\":", ",\"value\":", ",\"error\":" };
	struct buf *json = &f->log;

	buf_clear(json, LOOK_BYTES);
	for (int i = 0; i < 5;) {
		long n;

		p += blank(f, p, (size_t)(end - p), true);
		if (p == end && i > 2)
			break;
		f->edn.compared = i == 3;
		n = edn_read(&f->edn, p, (size_t)(end - p), true);
		f->error = f->edn.error;
		if (n < 0 && i < 4)
			return false;
		if (n < 0)
			break;
		buf_puts(json, f->edn.json.len ? name[i++] : "");
		buf_add(json, f->edn.json.at, f->edn.json.len);
		p += n;
	}
	buf_putc(json, '}');
	f->json = (struct wire_text){ .p = json->at, .len = json->len };
	return true;
}

static enum foreign_found next_line(struct foreign *f, const char *text, size_t len, bool whole, size_t *used)
{
	while (*used < len) {
		const char *line = text + *used, *newline = memchr(line, '\n', len - *used);
		const char *end = newline ? newline : text + len, *p;

		if (!newline && !whole)
			return FOREIGN_MORE;
		p = find_operation(line, end);
		if (p && !read_log_line(f, p, end))
			return FOREIGN_WRONG;
		f->line++;
		*used += (size_t)(end - line) + (newline != nullptr);
		if (p)
			return found_at(f, f->line);
	}
	return FOREIGN_MORE;
}

enum foreign_found foreign_next(struct foreign *f, const char *text, size_t len, bool whole, size_t *used)
{
	*used = 0;
	return f->format == FOREIGN_LOG ? next_line(f, text, len, whole, used) : next_form(f, text, len, whole, used);
}
