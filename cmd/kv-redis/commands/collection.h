/* collection: what the commands on hashes and on sets share.  A set is a hash whose values are empty. */
#ifndef KV_REDIS_COLLECTION_H
#define KV_REDIS_COLLECTION_H

#include "cmd/kv-redis/commands/call.h"

enum collection_parts { COLLECTION_NAMES = 1, COLLECTION_VALUES = 2 };

/* Reads the command's key.  Returns nullptr, and replies with an error, if it has another type.  A missing key is empty. */
struct view_entry *collection_read(struct call *, enum redis_type);
/* Appends these parts of all fields, without a header. */
void collection_put(struct call *, const struct fields *, unsigned parts);

/* Sets one field of a hash.  Returns false after an error reply. */
bool collection_set(struct call *, struct view_entry *, struct wire_text name, struct wire_text value);
/* Stores the pairs or members that follow the key.  Returns how many are new, or -1 after an error reply. */
int64_t collection_add(struct call *, enum redis_type);

/* These are whole commands. */
void collection_contains(struct call *, enum redis_type);
void collection_count(struct call *, enum redis_type);
void collection_remove(struct call *, enum redis_type);
void collection_scan(struct call *, enum redis_type);

#endif
