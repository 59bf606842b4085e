/*
 * filter: which changes a watch is about: those that fit all that its request names, a prefix, a key, a value.
 */
#ifndef KEYS_FILTER_H
#define KEYS_FILTER_H

#include "lib/base/buf.h"
#include "lib/node/keys/changes.h"

/* In canonical form; empty: any. */
struct kv_filter { struct buf prefix, key, value; };

/* Of the body of a watch.  NULL, or a clause for error 12.  To be released in any case. */
__attribute__((warn_unused_result))
const char *kv_filter_read(struct kv_filter *, struct wire_text body);
void kv_filter_release(struct kv_filter *);

bool kv_filter_fits(const struct kv_filter *, const struct kv_change *);
bool kv_filter_same(const struct kv_filter *, const struct kv_filter *);

#endif
