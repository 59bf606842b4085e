/*
 * forward_item: parses one element of the list in a `forward` or `forward_ok`, which forward.c describes.
 *
 * A template matches the usual elements in one pass.  Invariant: if it matches, the general parser gives the same fields and
 * ends at the same place.  The text must be valid JSON.
 */
#ifndef REQUESTS_FORWARD_ITEM_H
#define REQUESTS_FORWARD_ITEM_H

#include "lib/base/json/plain_write.h"

struct forward_item {
	uint64_t number;                /* 0: the element is invalid */
	struct wire_text body;          /* an object, or empty */
	uint64_t client_id;
	bool has_client, was_sent;
	bool is_plain_write;            /* only the template sets it, and `write` */
	struct plain_write write;
};

/* The template.  On a mismatch it returns false, and does not move. */
bool forward_item_match(struct wire_walk *, struct forward_item *);
/* The general parser.  Returns false at the end of the list. */
bool forward_item_parse(struct wire_walk *, struct forward_item *);

static inline bool forward_item_next(struct wire_walk *items, struct forward_item *item)
{
	return forward_item_match(items, item) || forward_item_parse(items, item);
}

#endif
