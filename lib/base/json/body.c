/*
 * body: finds the fields of a message body by name, in text that wire_parse has validated.
 *
 * The fields of a message nearly always come in the order in which the caller lists them. The search for a name
 * therefore starts after the previous match.
 */
#include "lib/base/err.h"
#include "lib/base/json/skip.h"

#include <assert.h>
#include <stdlib.h>

enum { QUOTED_BYTES = 3, ENDS_BYTES = 16 };

/* The first and last bytes of a text. With the length, they identify a text of up to ENDS_BYTES. */
struct ends { uint64_t first, last; };

struct wire_names {
	size_t count;
	uint64_t filter;                /* the filter_bit of each name */
	struct {
		char *p;
		size_t len;
		struct ends ends;
		struct ends quoted;     /* of the name with its quotes and the colon */
	} name[WIRE_FIELDS_MAX];
};

static inline uint32_t load32(const char *p)
{
	uint32_t x;

	memcpy(&x, p, sizeof(x));
	return x;
}

static inline struct ends ends_of(const char *p, size_t len)
{
	if (len >= 8)
		return (struct ends){ load64(p), load64(p + len - 8) };
	if (len >= 4)
		return (struct ends){ load32(p), load32(p + len - 4) };
	return (struct ends){ len ? (uint64_t)(unsigned char)p[0] << 8 | (unsigned char)p[len - 1] : 0,
			      len ? (unsigned char)p[len / 2] : 0 };
}

/* A quote follows the name of a field, so the first byte exists even for an empty one. */
static inline uint64_t filter_bit(struct wire_text name)
{
	return UINT64_C(1) << (4 * name.len + (unsigned char)*name.p) % 64;
}

static struct ends quoted_ends(const char *name, size_t len)
{
	char *quoted = must_malloc(len + QUOTED_BYTES);
	struct ends ends;

	quoted[0] = '"';
	memcpy(quoted + 1, name, len);
	memcpy(quoted + 1 + len, "\":", 2);
	ends = ends_of(quoted, len + QUOTED_BYTES);
	free(quoted);
	return ends;
}

struct wire_names *wire_names_new(const char *const *names)
{
	struct wire_names *n = must_calloc(1, sizeof(*n));

	for (; *names; names++) {
		size_t len = strlen(*names);

		assert(n->count < WIRE_FIELDS_MAX);
		n->name[n->count].p = must_strdup(*names);
		n->name[n->count].ends = ends_of(*names, len);
		n->name[n->count].quoted = quoted_ends(*names, len);
		n->name[n->count++].len = len;
		n->filter |= filter_bit((struct wire_text){ len ? *names : "\"", len });
	}
	return n;
}

void wire_names_free(struct wire_names *names)
{
	if (!names)
		return;
	for (size_t i = 0; i < names->count; i++)
		free(names->name[i].p);
	free(names);
}

__attribute__((noinline, cold))
static size_t place_decoded(const struct wire_names *names, const struct skip_name *name)
{
	size_t i = 0;

	while (i < names->count && !skip_is_decoded(name, names->name[i].p, names->name[i].len))
		i++;
	return i;
}

/* Returns the index of the name, or names->count. The search starts at *next. */
static inline size_t place(const struct wire_names *names, const struct skip_name *name, size_t *next)
{
	struct ends ends;

	if (UNLIKELY(name->escaped))
		return place_decoded(names, name);
	if (!(names->filter & filter_bit(name->text)))
		return names->count;
	ends = ends_of(name->text.p, name->text.len);
	for (size_t tried = 0; tried < names->count; tried++) {
		size_t i = *next;

		*next = i + 1 == names->count ? 0 : i + 1;
		if (names->name[i].len == name->text.len && names->name[i].ends.first == ends.first &&
		    names->name[i].ends.last == ends.last &&
		    (name->text.len <= ENDS_BYTES || !memcmp(names->name[i].p, name->text.p, name->text.len)))
			return i;
	}
	return names->count;
}

/* The fast path: if name i and its colon are at s->p, advances to the value and returns true. */
static inline bool meet(const struct wire_names *names, struct skip *s, size_t i)
{
	size_t len = names->name[i].len + QUOTED_BYTES;
	struct ends ends;

	if (len > ENDS_BYTES || (size_t)(s->end - s->p) < len)
		return false;
	ends = ends_of(s->p, len);
	if (ends.first != names->name[i].quoted.first || ends.last != names->name[i].quoted.last)
		return false;
	s->p = skip_space(s->p + len, s->end);
	return true;
}

/* Reads the fields of the object at s->p, and stops at its closing brace. */
static inline void read_members(const struct wire_names *names, struct skip *s, struct wire_value *out)
{
	struct wire_value other;
	struct skip_name name;
	size_t next = 0;
	bool more;

	for (size_t i = 0; i < names->count; i++)
		out[i] = (struct wire_value){ .kind = WIRE_ABSENT };
	for (more = skip_open(s, '{'); more; more = skip_comma(s)) {
		bool named, valued;
		size_t i = next;

		if (meet(names, s, i)) {
			next = i + 1 == names->count ? 0 : i + 1;
		} else {
			named = skip_name(s, &name);
			assert(named);
			i = place(names, &name, &next);
		}
		valued = skip_value(s, i < names->count ? &out[i] : &other);
		assert(valued);
	}
}

void wire_body(const struct wire_names *names, struct wire_text body, struct wire_value *out)
{
	struct skip s = { .start = body.p, .end = body.p + body.len, .p = body.p, .checked = true };

	read_members(names, &s, out);
}

void wire_fields(const char *const *names, struct wire_text body, struct wire_value *out)
{
	struct wire_names *prepared = wire_names_new(names);

	wire_body(prepared, body, out);
	wire_names_free(prepared);
}

/* `count` equals names->count.  Each message is searched for several single fields, which a constant makes cheaper. */
__attribute__((always_inline))
static inline void read_scanned(const struct wire_names *names, size_t count, const struct wire_line *line, struct wire_value *out)
{
	const struct json_member *m = line->members.at, *end = m + line->members.count;
	const uint64_t filter = names->filter;
	size_t next = 0, i;

	if (UNLIKELY(!line->members.count || line->members.count > JSON_MEMBERS_MAX)) {
		wire_body(names, line->body, out);
		return;
	}
	for (i = 0; i < count; i++)
		out[i] = (struct wire_value){ .kind = WIRE_ABSENT };
	while (m->value.json.p != line->body.p)
		m++;
	for (m++; m != end && m->inner; m++) {
		/* Most calls want only a few of the fields. */
		if (!(filter & filter_bit(m->name)) && LIKELY(!m->escaped))
			continue;
		i = place(names, &(struct skip_name){ .text = m->name, .escaped = m->escaped }, &next);
		if (i < count)
			out[i] = m->value;
	}
}

void wire_line_body(const struct wire_names *names, const struct wire_line *line, struct wire_value *out)
{
	read_scanned(names, names->count, line, out);
}

uint64_t wire_line_number(const struct wire_names *name, const struct wire_line *line)
{
	struct wire_value field;
	uint64_t number;

	assert(name->count == 1);
	read_scanned(name, 1, line, &field);
	return field.kind && wire_u64(&field, &number) ? number : 0;
}

bool wire_walk_body(struct wire_walk *walk, const struct wire_names *names, struct wire_value *out)
{
	struct skip s = { .start = walk->p, .end = walk->end, .p = walk->p, .checked = true };

	if (s.p == s.end || *s.p != '{')
		return false;
	read_members(names, &s, out);
	s.p++;
	if (!skip_comma(&s))
		s.p = s.end;
	walk->p = s.p;
	return true;
}
