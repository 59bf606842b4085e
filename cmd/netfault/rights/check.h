/* check: decides whether a client may send a request, and writes the request that the node receives.  See README.md. */
#ifndef NETFAULT_RIGHTS_CHECK_H
#define NETFAULT_RIGHTS_CHECK_H

#include "cmd/netfault/rights/rules.h"
#include "cmd/netfault/rights/scope.h"

struct rights_holder {
	char name[WIRE_NAME_BYTES_MAX + 1];
	struct grants grants;
	struct scope scope;
	uint64_t stamps_ahead_us;       /* how far the cluster's stamps were ahead of this clock, by a status */
};

enum check_verdict {
	CHECK_ALLOWED,
	CHECK_FORBIDDEN,
	CHECK_MALFORMED,
	CHECK_EMPTY_LIST,               /* a forbidden listing with `if_allowed` */
};

/* Appends the new body to `out`, which is usable only after CHECK_ALLOWED.  Otherwise appends the reason to `why`. */
enum check_verdict check_request(struct rights_holder *, const struct wire_line *, struct buf *out, struct buf *why);

/* The fast path, with the nodes' own fast parser.  Appends the whole line if it is an allowed write.  False decides nothing. */
bool check_plain_write(struct rights_holder *, struct wire_text line, struct buf *out);

/* The key is any valid JSON. */
bool check_key(const struct rights_holder *, enum right, struct wire_text key);

/* True if a kv-redis uses the key through which it publishes. */
bool check_is_messages(struct wire_text sender, struct wire_text key);
/* True if the client has the right to the channel of this element of that key's value. */
bool check_message(const struct rights_holder *, enum right, struct wire_text message, struct wire_text *channel);

#endif
