/*
 * encoding: maps the byte strings of Redis to the JSON of the store.
 *
 *     bytes             key in database 0     key in database 3              value
 *     abc               "abc"                 ["db",3,"abc"]                 "abc"
 *     12                "12"                  ["db",3,"12"]                  12
 *     \xff              {"base64":"/w=="}     ["db",3,{"base64":"/w=="}]     {"base64":"/w=="}
 *
 * lib/format/redis_value.h has the forms of hashes and sets.  The names of a hash are encoded as keys of database 0.
 *
 * Each key has exactly one encoding, which is in the store's canonical form.  Any JSON value can be decoded.
 */
#ifndef KV_REDIS_ENCODING_H
#define KV_REDIS_ENCODING_H

#include "lib/base/buf.h"
#include "lib/base/json/value.h"
#include "lib/format/redis_value.h"
#include "cmd/kv-redis/data/fields.h"

void encoding_put_key(struct buf *, unsigned database, struct wire_text key);
/* Appends the text before the key's own encoding: `["db",3,`, or nothing for database 0. */
void encoding_put_database(struct buf *, unsigned database);
/* True if the store accepts the encoded key. */
bool encoding_key_fits(unsigned database, struct wire_text key);
/* Appends the decoded key.  Returns false, and appends nothing, unless the JSON encodes a key of this database. */
bool encoding_decode_key(struct buf *, unsigned database, struct wire_value key);

/* The JSON has at most twice the length, plus a few bytes. */
void encoding_put_value(struct buf *, struct wire_text value);
/* Returns the bytes of a value, which point into the JSON or into `scratch`.  Foreign JSON is returned as its text. */
struct wire_text encoding_decode_value(const struct wire_value *, struct buf *scratch);

/* Appends [NAME,VALUE]: a field of a hash, or a message. */
void encoding_put_pair(struct buf *, struct wire_text name, struct wire_text value);
/* These two are for hashes and sets.  The second adds the fields of such a value, and returns the type of any value. */
void encoding_put_fields(struct buf *, enum redis_type, const struct fields *);
enum redis_type encoding_decode_fields(struct wire_text json, struct fields *);

/* As TYPE prints it. */
const char *encoding_type_name(enum redis_type);

#endif
