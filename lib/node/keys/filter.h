/* filter: selects the changes for a watch. A change must match each of prefix, key and value that the request gives. */
#ifndef KEYS_FILTER_H
#define KEYS_FILTER_H

#include "lib/base/buf.h"
#include "lib/node/keys/changes.h"

struct kv_filter {
	struct buf prefix, key, value;  /* a stem and two canonical forms; an empty one matches anything */
	struct buf holder;              /* a second value that matches: the private name of a client's lease */
};

/* Parses a watch request.  Returns NULL, or the text for error 12.  Release the filter in either case. */
__attribute__((warn_unused_result))
const char *kv_filter_read(struct kv_filter *, struct wire_text body);
void kv_filter_release(struct kv_filter *);

bool kv_filter_fits(const struct kv_filter *, const struct kv_change *);
bool kv_filter_same(const struct kv_filter *, const struct kv_filter *);

#endif
