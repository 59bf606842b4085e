/*
 * A line is read from left to right once, with a stack of open containers in
 * place of recursion; its strings are skipped in blocks (block.h), its members'
 * names kept while their object is open (names.h).  What makes it fast besides:
 *
 * - The line has to end in '}' (or ']'), which ends every number, word and stretch of
 *   white space: so only a string, and what follows a '}', is tested for the end.
 * - The hash that tells names apart finds the parts of a path too, so a name is
 *   compared with a part only where it almost surely is that part.
 *
 * Invariant: `hit` is 0 but between a name that a path waits for, or the comma before such an element, and its value.
 */
#include "lib/base/json/scan.h"
#include "lib/base/json/block.h"
#include "lib/base/json/compact.h"
#include "lib/base/json/names.h"
#include "lib/base/json/token.h"

#include <assert.h>
#include <string.h>

/* An open container. */
struct level {
	struct names_object names;
	struct json_member *member;     /* that it is the value of; or NULL */
	const char *start;      /* its bracket */
	char close;             /* '}' or ']' */
};

/* How far a path has come. */
struct track {
	const struct level *watch;      /* the container in which the next part is waited for; NULL once it is closed */
	const struct level *value;      /* the container that is the path's value, while open */
	uint32_t hash;                  /* of the part waited for */
	uint32_t before;                /* elements of an array that come before the one waited for */
};

struct walk {
	const char *line, *end;
	struct level *top, *deepest;
	struct json_members *members;   /* or NULL */
	const struct level *told;       /* names from this level on are none of them */
	struct json_member *member;     /* whose value comes next; or NULL */
	const struct json_path *const *path;
	struct json_found *found;
	size_t paths;
	uint32_t hit;                   /* a bit a path: the name just read is the part it waits for */
	uint32_t counting;              /* a bit a path: it waits for an element of an array */
	struct json_wrong wrong;        /* of a line that is refused */
	struct track track[JSON_PATHS_MAX];
	struct names names;             /* of all open objects */
	struct level level[JSON_DEPTH_MAX + 1]; /* level[0] is the line */
};

__attribute__((noinline, cold))
static const char *fail(struct walk *w, const char *p, const char *error)
{
	w->wrong = (struct json_wrong){ .what = error, .at = p };
	return NULL;
}

static inline bool is_space(char c)
{
	return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

/* Beyond white space; there is something else before the end. */
static inline const char *space(const char *p)
{
	while (UNLIKELY((unsigned char)*p <= ' ') && is_space(*p))
		p++;
	return p;
}

/* --- Paths --- */

/* Marks the path, which waits for a name of this hash, if it is this name. */
__attribute__((noinline))
static void path_meet_name(struct walk *w, size_t i, const struct name *name)
{
	const struct json_path *path = w->path[i];
	size_t depth = w->found[i].depth;
	struct name part = { .p = path->name[depth], .len = path->name_len[depth] };

	if (!name_compare(&part, name))
		w->hit |= 1u << i;
}

static inline void paths_meet_name(struct walk *w, const struct name *name)
{
	for (size_t i = 0; i < w->paths; i++)
		if (w->track[i].hash == name->hash && w->track[i].watch == w->top)
			path_meet_name(w, i, name);
}

/* An element begins in the array on top. */
__attribute__((noinline))
static void paths_meet_element(struct walk *w)
{
	for (size_t i = 0; i < w->paths; i++) {
		uint32_t bit = 1u << i;

		if (!(w->counting & bit) || w->track[i].watch != w->top || w->track[i].before--)
			continue;
		w->hit |= bit;
		w->counting &= ~bit;
	}
}

static inline struct wire_value scalar_value(const char *p, size_t len, bool escaped)
{
	return (struct wire_value){
		.kind = *p == '"' ? WIRE_STRING : *p == '-' || token_is_digit(*p) ? WIRE_NUMBER : WIRE_OTHER,
		.json = { .p = p, .len = len }, .escaped = escaped,
	};
}

/* A scalar is the value of the name that was hit. */
__attribute__((noinline))
static void paths_meet_scalar(struct walk *w, const char *p, size_t len, bool escaped)
{
	for (size_t i = 0; i < w->paths; i++) {
		struct json_found *found = &w->found[i];

		if (!(w->hit >> i & 1))
			continue;
		if (found->depth + 1 < w->path[i]->parts) {
			found->blocked = true;
			continue;
		}
		found->value = scalar_value(p, len, escaped);
	}
	w->hit = 0;
}

/* The container on top, opened at p, is the value of the name that was hit. */
__attribute__((noinline))
static void paths_meet_container(struct walk *w, const char *p)
{
	for (size_t i = 0; i < w->paths; i++) {
		struct json_found *found = &w->found[i];

		if (!(w->hit >> i & 1))
			continue;
		if (found->depth + 1 == w->path[i]->parts) {
			found->value = (struct wire_value){ .kind = WIRE_OTHER, .json.p = p };
			w->track[i].value = w->top;
		} else if (*p == '{' || w->path[i]->place[found->depth + 1] != JSON_PATH_NO_PLACE) {
			found->depth++;
			w->track[i].watch = w->top;
			w->track[i].hash = w->path[i]->name_hash[found->depth];
			w->track[i].before = w->path[i]->place[found->depth];
			w->counting |= *p == '[' ? 1u << i : 0;
		} else {
			found->blocked = true;
		}
	}
	w->hit = 0;
}

/* --- Members --- */

static void tell_name(struct walk *w, const struct name *name)
{
	struct json_members *members = w->members;

	if (members->count++ >= JSON_MEMBERS_MAX)
		return;
	w->member = &members->at[members->count - 1];
	w->member->name = (struct wire_text){ .p = name->p, .len = name->len };
	w->member->escaped = name->escaped;
	w->member->inner = w->top != &w->level[1];
}

/* --- The walk --- */

/* The closing quote of the string whose text starts at p, or NULL. */
static inline const char *string_end(struct walk *w, const char *p, bool *escaped)
{
	for (;;) {
		p = plain_end(p, w->line, w->end);
		if (UNLIKELY(p == w->end))
			return fail(w, p, "the line ends in a string");
		if (LIKELY(*p == '"'))
			return p;
		p = json_special_end(p, w->end, escaped, &w->wrong);
		if (!p)
			return NULL;
	}
}

static inline const char *number_end(struct walk *w, const char *p)
{
	const char *wrong = p, *end = token_number_end(p, &wrong);

	return LIKELY(end) ? end : fail(w, wrong, "a digit expected");
}

static inline const char *literal_end(struct walk *w, const char *p)
{
	const char *end = token_literal_end(p, w->end);

	return LIKELY(end) ? end : fail(w, p, "a value expected");
}

/* Beyond the value at p, which is no container, or NULL. */
static inline const char *scalar(struct walk *w, const char *p)
{
	const char *start = p;
	bool escaped = false;

	if (*p == '"') {
		p = string_end(w, p + 1, &escaped);
		if (LIKELY(p))
			p++;
	} else if (token_is_digit(*p) || *p == '-') {
		p = number_end(w, p);
	} else {
		p = literal_end(w, p);
	}
	if (UNLIKELY(w->hit) && p)
		paths_meet_scalar(w, start, (size_t)(p - start), escaped);
	if (w->member) {
		w->member->value = scalar_value(start, (size_t)(p - start), escaped);
		w->member = NULL;
	}
	return p;
}

/* Reads the name at p and its colon; returns where the value should be, or NULL. */
static inline const char *member(struct walk *w, const char *p)
{
	const struct name *name;
	const char *text;
	bool escaped = false;

	if (UNLIKELY(*p != '"'))
		return fail(w, p, "a member's name expected");
	text = p + 1;
	p = string_end(w, text, &escaped);
	if (UNLIKELY(!p))
		return NULL;
	name = names_add(&w->names, &w->top->names, text, (size_t)(p - text), escaped, w->end);
	if (UNLIKELY(!name))
		return fail(w, text - 1, w->names.error);
	paths_meet_name(w, name);
	if (w->top < w->told)
		tell_name(w, name);
	if (UNLIKELY(*++p != ':'))
		p = space(p);
	if (UNLIKELY(*p != ':'))
		return fail(w, p, "':' expected");
	return space(p + 1);
}

/* Opens the container at p; returns what follows the bracket, or NULL. */
static inline const char *open_container(struct walk *w, const char *p)
{
	if (UNLIKELY(w->top == &w->level[JSON_DEPTH_MAX]))
		return fail(w, p, "nested too deep: the limit is 1024 levels");
	w->top++;
	names_open(&w->top->names);
	w->top->close = *p == '{' ? '}' : ']';
	w->top->start = p;
	w->top->member = w->member;
	w->member = NULL;
	if (w->top > w->deepest)
		w->deepest = w->top;
	if (UNLIKELY(w->hit))
		paths_meet_container(w, p);
	return space(p + 1);
}

/* Closes the container on top, whose bracket is at p; returns what follows it, or NULL. */
static inline const char *close_container(struct walk *w, const char *p, bool empty)
{
	const struct name *twice = names_close(&w->names, &w->top->names);

	if (UNLIKELY(twice))
		return fail(w, twice->p - 1, w->names.error);
	for (size_t i = 0; i < w->paths; i++) {
		if (w->track[i].watch == w->top) {
			w->found[i].object_end = p;
			w->found[i].object_empty = empty;
			w->found[i].blocked |= *p == ']' && w->found[i].value.kind == WIRE_ABSENT;
			w->track[i].watch = NULL;
		}
		if (w->track[i].value == w->top) {
			w->found[i].value.json.len = (size_t)(p + 1 - w->found[i].value.json.p);
			w->track[i].value = NULL;
		}
	}
	if (w->top->member)
		w->top->member->value = (struct wire_value){
			.kind = WIRE_OTHER, .json = { .p = w->top->start, .len = (size_t)(p + 1 - w->top->start) },
		};
	w->top--;
	return p + 1;
}

/* Beyond the brackets and the comma after a value, or beyond the line's object, or NULL. */
static inline const char *after_value(struct walk *w, const char *p)
{
	while (LIKELY(w->top != w->level)) {
		if (UNLIKELY(p == w->end))
			return fail(w, p, "the line ends in the object");
		if (UNLIKELY(*p != ','))
			p = space(p);
		if (*p == ',')
			return space(p + 1);
		if (UNLIKELY(*p != w->top->close))
			return fail(w, p, w->top->close == '}' ? "',' or '}' expected" : "',' or ']' expected");
		p = close_container(w, p, false);
		if (UNLIKELY(!p))
			return NULL;
	}
	return p;
}

/* Beyond the object at p, or NULL.  Each turn reads a value, with its name where it has one. */
static const char *walk_object(struct walk *w, const char *p)
{
	do {
		if (w->top->close == '}' && !(p = member(w, p)))
			return NULL;
		if (UNLIKELY(w->counting) && w->top->close == ']')
			paths_meet_element(w);
		if (*p == '{' || *p == '[') {
			p = open_container(w, p);
			if (!p || *p != w->top->close)
				continue;
			p = close_container(w, p, true);
		} else {
			p = scalar(w, p);
		}
		if (LIKELY(p))
			p = after_value(w, p);
	} while (LIKELY(p) && w->top != w->level);
	return p;
}

/* Beyond the object that is the whole line, or NULL. */
static const char *walk_line(struct walk *w)
{
	const char *p = w->line;

	while (w->end != p && is_space(w->end[-1]))
		w->end--;
	if (UNLIKELY(p == w->end))
		return fail(w, p, "an object expected");
	while (is_space(*p))
		p++;
	if (LIKELY(*p == '{'))
		w->counting = 0;
	else if (*p != '[' || !w->counting)
		return fail(w, p, "an object expected");
	if (UNLIKELY(w->end[-1] != *p + 2))
		return fail(w, w->end, *p == '{' ? "the line does not end in '}'" : "the line does not end in ']'");
	p = walk_object(w, p);
	if (UNLIKELY(p && p != w->end))
		return fail(w, space(p), "something after the object");
	return p;
}

static int scan(struct walk *w, struct json_scan *scan, const char *line, size_t len)
{
	const char *p;

	w->line = line;
	w->end = line + len;
	w->top = w->deepest = w->level;
	w->level[0].close = 0;
	w->member = NULL;
	w->hit = 0;
	names_init(&w->names);
	p = walk_line(w);
	names_release(&w->names);
	if (LIKELY(p))
		return 0;
	scan->error = w->wrong.what;
	scan->at = (size_t)(w->wrong.at - line);
	return w->names.no_memory ? -2 : -1;
}

int json_scan(struct json_scan *result, const char *line, size_t len,
	      const struct json_path *const *path, size_t paths, struct json_found *found)
{
	struct walk w;

	assert(paths <= JSON_PATHS_MAX);
	w.told = w.level;
	w.path = path;
	w.found = found;
	w.paths = paths;
	w.counting = 0;
	for (size_t i = 0; i < paths; i++) {
		found[i] = (struct json_found){ .value.kind = WIRE_ABSENT };
		w.track[i] = (struct track){ .watch = &w.level[1], .hash = path[i]->name_hash[0], .before = path[i]->place[0] };
		w.counting |= path[i]->place[0] != JSON_PATH_NO_PLACE ? 1u << i : 0;
	}
	return scan(&w, result, line, len);
}

int json_scan_members(struct json_scan *result, const char *line, size_t len, struct json_members *members)
{
	struct walk w;
	int rc;

	if (LIKELY(json_scan_compact(line, len, members)))
		return 0;
	w.members = members;
	w.told = &w.level[3];
	w.paths = 0;
	w.counting = 0;
	members->count = 0;
	rc = scan(&w, result, line, len);
	members->depth = (size_t)(w.deepest - w.level);
	return rc;
}
