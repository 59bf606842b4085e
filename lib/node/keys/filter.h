/*
 * filter: selects the changes for a watch.  A change must match each of prefix, key and value that the request gives.
 *
 * The network adds two fields under rights.  `holder` is a second value that matches.  `channels` applies to a watch of
 * WIRE_MESSAGES_KEY without a value: the new value must have a message whose channel starts with one of these prefixes.
 */
#ifndef KEYS_FILTER_H
#define KEYS_FILTER_H

#include "lib/base/buf.h"
#include "lib/base/json/wire.h"

struct kv_filter {
	struct buf prefix, key, value;  /* a stem and two canonical forms; an empty one matches anything */
	struct buf holder;              /* the private name of a client's lease, or empty */
	struct buf *channel;            /* stems; with none, every change matches */
	size_t channels;
};

/* Parses a watch request.  Returns nullptr, or the text for error 12.  Release the filter in either case. */
[[nodiscard]]
const char *kv_filter_read(struct kv_filter *, struct wire_text body);
void kv_filter_release(struct kv_filter *);

#endif
