/*
 * compact: see compact.h.
 *
 * A recursive descent, which keeps its state in registers.  Each function returns the position after its value, or nullptr.
 * The line ends in '}', so only a string or a container can reach the end.
 */
#include "lib/base/json/compact.h"
#include "lib/base/json/block.h"
#include "lib/base/json/token.h"

enum { DEPTH_MAX = 32, NAMES_MAX = 64, REPORTED_DEPTH = 2 };

struct line {
	const char *start, *end;
	struct json_members *members;
};

static const char *scan_container(const struct line *, const char *p, size_t depth);

static const char *scan_special_string(const struct line *line, const char *p, bool *escaped)
{
	struct json_wrong wrong;

	while (p != line->end && *p != '"') {
		p = json_special_end(p, line->end, escaped, &wrong);
		if (!p)
			return nullptr;
		p = plain_end(p, line->start, line->end);
	}
	return p == line->end ? nullptr : p + 1;
}

[[gnu::always_inline]]
static inline const char *scan_value(const struct line *line, const char *p, size_t depth, struct wire_value *value)
{
	const char *wrong;

	if (*p == '"') {
		value->kind = WIRE_STRING;
		p = plain_end(p + 1, line->start, line->end);
		return LIKELY(p != line->end && *p == '"') ? p + 1 : scan_special_string(line, p, &value->escaped);
	}
	if (token_is_digit(*p) || *p == '-') {
		value->kind = WIRE_NUMBER;
		return token_number_end(p, &wrong);
	}
	value->kind = WIRE_OTHER;
	if (*p != '{' && *p != '[')
		return token_literal_end(p, line->end);
	p = scan_container(line, p, depth + 1);
	return p == line->end ? nullptr : p;
}

/* One of 64 bits, which differs for most names of an object.  An empty name lies between its quotes. */
static inline uint64_t name_bit(struct wire_text name)
{
	size_t first = (unsigned char)name.p[0], last = (unsigned char)(name.p + name.len)[-1];

	return UINT64_C(1) << (first + 3 * last + 9 * name.len) % 64;
}

[[gnu::noinline]]
static bool is_duplicate(const struct wire_text *names, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (wire_text_equal(names[i], names[count]))
			return true;
	return false;
}

/* Returns where to store the next member, or `unused` if the list is full. */
static inline struct json_member *add_member(struct json_members *members, struct json_member *unused)
{
	return members->count++ < JSON_MEMBERS_MAX ? &members->at[members->count - 1] : unused;
}

[[gnu::always_inline]]
static inline const char *scan_object(const struct line *line, const char *p, size_t depth, bool is_reported)
{
	struct wire_text names[NAMES_MAX];
	uint64_t seen = 0;

	for (size_t count = 0; count < NAMES_MAX && *p == '"'; count++) {
		const char *quote = plain_end(p + 1, line->start, line->end);
		struct wire_text name = { p + 1, (size_t)(quote - p - 1) };
		struct json_member unused, *member;

		if (UNLIKELY(quote == line->end || quote[0] != '"' || quote[1] != ':'))
			return nullptr;
		names[count] = name;
		if (UNLIKELY(seen & name_bit(name)) && is_duplicate(names, count))
			return nullptr;
		seen |= name_bit(name);
		member = is_reported ? add_member(line->members, &unused) : &unused;
		member->name = name;
		member->inner = depth > 1;
		member->escaped = member->value.escaped = false;
		p = scan_value(line, quote + 2, depth, &member->value);
		if (UNLIKELY(!p))
			return nullptr;
		member->value.json = (struct wire_text){ quote + 2, (size_t)(p - quote - 2) };
		if (*p != ',')
			return *p == '}' ? p + 1 : nullptr;
		p++;
	}
	return nullptr;
}

static inline const char *scan_array(const struct line *line, const char *p, size_t depth)
{
	struct wire_value unused;

	while ((p = scan_value(line, p, depth, &unused))) {
		if (*p != ',')
			return *p == ']' ? p + 1 : nullptr;
		p++;
	}
	return nullptr;
}

static const char *scan_container(const struct line *line, const char *p, size_t depth)
{
	if (UNLIKELY(depth > DEPTH_MAX))
		return nullptr;
	if (depth > line->members->depth)
		line->members->depth = depth;
	if (*p == '[')
		return p[1] == ']' ? p + 2 : scan_array(line, p + 1, depth);
	if (p[1] == '}')
		return p + 2;
	/* The constant gives each call its own code. */
	return depth <= REPORTED_DEPTH ? scan_object(line, p + 1, depth, true) : scan_object(line, p + 1, depth, false);
}

bool json_scan_compact(const char *text, size_t len, struct json_members *members)
{
	const struct line line = { text, text + len, members };

	if (!len || text[0] != '{' || text[len - 1] != '}')
		return false;
	members->count = members->depth = 0;
	return scan_container(&line, text, 1) == line.end;
}
