/*
 * encoding: maps the byte strings of Redis to the JSON of the store.
 *
 *     bytes             key in database 0     key in database 3              value
 *     abc               "abc"                 ["db",3,"abc"]                 "abc"
 *     12                "12"                  ["db",3,"12"]                  12
 *     \xff              {"base64":"/w=="}     ["db",3,{"base64":"/w=="}]     {"base64":"/w=="}
 *
 * A hash is the value {"hash":[[NAME,VALUE],...]}.  Its names are encoded as keys of database 0.
 *
 * Each key has exactly one encoding, which is in the store's canonical form.  Any JSON value can be decoded.
 */
#ifndef KV_REDIS_ENCODING_H
#define KV_REDIS_ENCODING_H

#include "lib/base/buf.h"
#include "lib/base/json/value.h"
#include "lib/kv/redis/fields.h"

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

void encoding_put_hash(struct buf *, const struct fields *);
/* True if the value has the form of a hash with at least one field.  Any other value is a string to Redis clients. */
bool encoding_is_hash(const struct wire_value *);
/* Adds the fields of such a value. */
void encoding_decode_hash(const struct wire_value *, struct fields *);

#endif
