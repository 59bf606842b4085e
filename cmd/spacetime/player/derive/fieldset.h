/* fieldset: a JSON object that is split once, so that its fields can be looked up by name.  A trace may hold any value in any field. */
#ifndef SPACETIME_PLAYER_FIELDSET_H
#define SPACETIME_PLAYER_FIELDSET_H

#include "lib/base/json/wire.h"

enum { FIELDS_MAX = 24 };               /* further fields count as absent */

/* The texts are borrowed. */
struct fieldset {
	struct wire_text name[FIELDS_MAX];
	struct wire_value value[FIELDS_MAX];
	size_t count;
};

/* The JSON must be valid or empty.  Anything but an object has no fields. */
void fieldset_parse(struct fieldset *, struct wire_text json);

struct wire_value fieldset_get(const struct fieldset *, const char *name);
bool fieldset_has(const struct fieldset *, const char *name);
bool fieldset_is_true(const struct fieldset *, const char *name);
bool fieldset_has_type(const struct fieldset *, const char *type);
/* Returns 0 unless the field is an integer from 0 to 2^53. */
uint64_t fieldset_number(const struct fieldset *, const char *name);
/* Returns false unless the field is an array. */
bool fieldset_walk(const struct fieldset *, const char *name, struct wire_walk *);
/* Returns 0 unless the field is an array. */
uint64_t fieldset_length(const struct fieldset *, const char *name);

/* Returns a string without its quotes, and any other value unchanged. */
struct wire_text fieldset_unquote(struct wire_value);

#endif
