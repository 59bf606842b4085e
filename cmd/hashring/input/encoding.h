/* encoding: decodes binary keys that are written as hex, as base64 (RFC 4648) or as a UUID (RFC 9562). */
#ifndef HASHRING_ENCODING_H
#define HASHRING_ENCODING_H

#include "lib/base/buf.h"
#include "lib/core/ring/ring.h"

enum encoding { ENCODING_NONE, ENCODING_HEX, ENCODING_BASE64, ENCODING_UUID };

/* True for hex digits in groups of 8, 4, 4, 4 and 12, separated by hyphens, with any spaces around them. */
bool encoding_is_uuid(struct ring_key);

/* Empties `room`, and makes it large enough to decode one key from each of the n texts.  Does nothing with ENCODING_NONE. */
void encoding_reserve(enum encoding, struct buf *room, const struct ring_key *text, size_t n);

/*
 * Replaces *key by its bytes, which are appended to `room` and stay valid until the next encoding_reserve.  An empty key stays
 * as it is.  Returns nullptr, or the message for a malformed key.
 */
const char *encoding_decode(enum encoding, struct buf *room, struct ring_key *key);

#endif
