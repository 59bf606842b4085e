/*
 * scan: one pass over a JSON line, to find the value at a path without
 * building a tree, and to write one back without printing the rest anew.
 *
 * The pass checks the whole line as strictly as jansson does (RFC 8259, UTF-8,
 * no duplicate member in any object, no NUL in a member's name): a line is taken
 * by both or by neither, which a differential fuzz target holds, but for these:
 * numbers of any size are taken (jansson wants 64 bits and finite doubles), more
 * than JSON_DEPTH_MAX containers in each other are not (jansson: 2048 values),
 * nor is a raw NUL (jansson 2.14 skips one after a number or a literal), nor an
 * array on the top, unless a path begins with a place in one.  Bytes outside the value that is set stay as they came:
 * numbers beyond 2^53 too.
 */
#ifndef JSON_SCAN_H
#define JSON_SCAN_H

#include "lib/base/json/path.h"
#include "lib/base/json/text.h"
#include "lib/base/json/value.h"

enum { JSON_DEPTH_MAX = 1024, JSON_PATHS_MAX = 8, JSON_MEMBERS_MAX = 24 };

/* Pointers lead into the scanned line. */
struct json_found {
	struct wire_value value;        /* absent: the path leads nowhere */
	size_t depth;                   /* how many parts, the last not counted, led to objects or arrays: 0 .. parts - 1 */
	const char *object_end;         /* '}' of the deepest of them (of the line's object where depth is 0):
	                                   where the member name[depth] could be added */
	bool object_empty;              /* that object has no member yet */
	bool blocked;                   /* absent, and name[depth] is a member of it that is no object, or it is an array: */
	                                /* nothing can be added */
};

struct json_scan {
	const char *error;              /* one clause, after a return of -1 or -2; a constant */
	size_t at;                      /* the byte, from 0 */
};

/*
 * Scans the line for `paths` (at most JSON_PATHS_MAX) paths at once.  0, or -1 where the line is
 * not one JSON object (or array, see above) with white space around it at the most, or -2 where memory ran out (only
 * a line with more than 128 members, counting one object and those around it, asks for any);
 * then `scan` says what and where and `found` says nothing.  Neither reads nor needs a
 * byte after the line.
 */
__attribute__((warn_unused_result))
int json_scan(struct json_scan *scan, const char *line, size_t len,
	      const struct json_path *const *path, size_t paths, struct json_found *found);

/*
 * The members of the line's object and, each behind its own, those of the objects that are their values.  So a message with a
 * body is known when its line has been scanned, and nothing of it is looked at again.
 */
struct json_member {
	struct wire_text name;          /* as it stands, without quotes */
	bool escaped;                   /* the name has a backslash */
	bool inner;                     /* of the object that is the value of the last one that is not */
	struct wire_value value;
};

struct json_members {
	size_t count;                   /* beyond JSON_MEMBERS_MAX: there were more than are told */
	size_t depth;                   /* how many containers were in each other, the line's object counted */
	struct json_member at[JSON_MEMBERS_MAX];
};

/* As json_scan. */
__attribute__((warn_unused_result))
int json_scan_members(struct json_scan *scan, const char *line, size_t len, struct json_members *);

#endif
