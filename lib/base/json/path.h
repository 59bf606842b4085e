/*
 * path: where a value stands in a line, as "user.id".
 *
 * Member names parted by dots; "\." is a dot in a name, "\\" a backslash.  Where the value is an array, a number is a
 * place in it, from 0.
 */
#ifndef JSON_PATH_H
#define JSON_PATH_H

#include <stddef.h>
#include <stdint.h>

enum { JSON_PATH_PARTS_MAX = 16 };

#define JSON_PATH_NO_PLACE UINT32_MAX

struct json_path {
	size_t parts;
	const char *name[JSON_PATH_PARTS_MAX];  /* decoded; not NUL-terminated */
	size_t name_len[JSON_PATH_PARTS_MAX];
	uint32_t name_hash[JSON_PATH_PARTS_MAX];
	uint32_t place[JSON_PATH_PARTS_MAX];    /* the name as a place in an array, or JSON_PATH_NO_PLACE */
	char *text;                             /* owns the names */
};

/*
 * 0, or -1 and errno: EINVAL where a part is empty, is no UTF-8, has a backslash before
 * anything else, or where there are too many; ENOMEM.  After -1 there is nothing to release.
 */
__attribute__((warn_unused_result))
int json_path_init(struct json_path *, const char *text);
void json_path_release(struct json_path *);

#endif
