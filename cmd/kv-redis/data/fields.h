/*
 * fields: the contents of a Redis hash in memory, in the order of their insertion.
 *
 * Each operation takes constant time.  The texts that these functions return are valid until the next change.
 */
#ifndef KV_REDIS_FIELDS_H
#define KV_REDIS_FIELDS_H

#include "lib/base/buf.h"
#include "lib/base/json/value.h"
#include "lib/core/kit/index.h"

/* Each field adds this to the size of a hash, for its punctuation as JSON. */
enum { FIELDS_OVERHEAD_BYTES = 8 };

/* All zero is empty. */
struct fields {
	size_t count;
	size_t size;                    /* names, values and overhead */

	struct field *known;            /* also the deleted ones, because the index cannot forget */
	size_t known_count, known_room;
	uint32_t *insertions;           /* positions in `known` */
	size_t insertion_count, insertion_room;
	struct index by_name;
	struct memory memory;           /* of that index */
	struct buf text;
	size_t replaced_bytes;          /* of the values in `text` that no field has any more */
};

/* Leaves the fields empty. */
void fields_release(struct fields *);
size_t fields_memory_bytes(const struct fields *);

/* Returns the value, or p nullptr. */
struct wire_text fields_get(const struct fields *, struct wire_text name);
/* Copies the name and the value.  Returns true if the field is new.  Does nothing beyond the allowance. */
bool fields_set(struct fields *, struct wire_text name, struct wire_text value);
/* Returns true if the field existed. */
bool fields_delete(struct fields *, struct wire_text name);

/* Iterates from *cursor 0 on.  Returns false at the end. */
bool fields_next(const struct fields *, size_t *cursor, struct wire_text *name, struct wire_text *value);

#endif
