/* origin: the reply address and the deadline of a request. */
#ifndef NODE_KIT_ORIGIN_H
#define NODE_KIT_ORIGIN_H

#include "lib/base/json/wire.h"

#include <stdint.h>

/* The recipient of a reply: a client, or the node that forwarded the client's request. */
struct origin {
	struct wire_text src;
	struct wire_text msg_id;        /* the client's, verbatim; empty: the client wants no reply */
	uint64_t forward;               /* the forwarding node's number for the request; 0: it came from the client */
	uint64_t process;               /* identifies the forwarding node's process; 0: not stated */
	uint64_t deadline_ns;           /* when the request times out, unless it is postponed */
	uint64_t postponed_ns;          /* it made progress, and so times out at this later time instead; or 0 */
	uint64_t arrival;               /* the number of the input line that it came in */
	bool sent;                      /* already sent to an earlier leader, which may have proposed it */
	bool admin;                     /* not a read or write of data: left out of the latency histogram */
	bool keep;                      /* it renews a lease, and so may overtake other forwarded requests */
	bool is_for_any_node;           /* the client has not chosen this node */
	uint8_t version;                /* it needs this version, whose mark this node had not applied at dispatch; or 0 */
	uint16_t account;               /* of its client in the ledger of the queues; 0: `src` determines that */
};

/* The text of an indefinite error, for a request that a former leader may have proposed. */
#define ERROR_LEADER_CHANGED "the leader changed: the request may have taken effect or may do so later"

#endif
