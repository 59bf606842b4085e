/*
 * bytes: any bytes as a value of JSON: `{"base64":"AAH/"}`, with the alphabet of RFC 4648, section 4, padding included.
 */
#ifndef KV_BYTES_H
#define KV_BYTES_H

#include "lib/base/buf.h"
#include "lib/base/json/wire.h"

#include <stdbool.h>

void bytes_put(struct buf *, const char *bytes, size_t len);

/* Appends the bytes that the value stands for; false, and nothing is appended, if it is another value than bytes_put writes. */
bool bytes_take(struct buf *, const struct wire_value *);

#endif
