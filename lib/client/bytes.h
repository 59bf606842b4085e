/* bytes: binary data as a JSON value, `{"base64":"AAH/"}`, with the alphabet and padding of RFC 4648, section 4. */
#ifndef KV_BYTES_H
#define KV_BYTES_H

#include "lib/base/buf.h"
#include "lib/base/json/wire.h"

void bytes_put(struct buf *, const char *bytes, size_t len);

/* Appends the decoded bytes.  Returns false and appends nothing unless the value has the form that bytes_put writes. */
bool bytes_take(struct buf *, const struct wire_value *);

#endif
