/* key_filter: decides which messages spacetime --key shows. */
#ifndef SPACETIME_KEY_FILTER_H
#define SPACETIME_KEY_FILTER_H

#include "lib/core/kit/index.h"
#include "lib/format/trace/trace.h"

/* With all other fields zero, set `key` and `keys`.  The keys belong to the caller. */
struct key_filter {
	const char *const *key;
	size_t keys;                    /* 0: every message passes */
	bool has_matched;
	struct memory memory;
	struct numbering requests;      /* hashes of the sender, the receiver and the id */
	bool *is_about_key;             /* by the request's number */
	uint32_t room;
};

/* Call it for each sent message in order, because a reply passes if its request did. */
bool key_filter_passes(struct key_filter *, const struct trace_event *);

#endif
