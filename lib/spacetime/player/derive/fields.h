/* fields: a JSON object that is split once, so that its fields can be looked up by name.  A trace may hold any value in any field. */
#ifndef SPACETIME_PLAYER_FIELDS_H
#define SPACETIME_PLAYER_FIELDS_H

#include "lib/base/json/wire.h"

enum { FIELDS_MAX = 24 };               /* further fields count as absent */

/* The texts are borrowed. */
struct fields {
	struct wire_text name[FIELDS_MAX];
	struct wire_value value[FIELDS_MAX];
	size_t count;
};

/* The JSON must be valid or empty.  Anything but an object has no fields. */
void fields_parse(struct fields *, struct wire_text json);

struct wire_value fields_get(const struct fields *, const char *name);
bool fields_has(const struct fields *, const char *name);
bool fields_is_true(const struct fields *, const char *name);
bool fields_has_type(const struct fields *, const char *type);
/* Returns 0 unless the field is an integer from 0 to 2^53. */
uint64_t fields_number(const struct fields *, const char *name);
/* Returns false unless the field is an array. */
bool fields_walk(const struct fields *, const char *name, struct wire_walk *);
/* Returns 0 unless the field is an array. */
uint64_t fields_length(const struct fields *, const char *name);

/* Returns a string without its quotes, and any other value unchanged. */
struct wire_text fields_unquote(struct wire_value);

#endif
