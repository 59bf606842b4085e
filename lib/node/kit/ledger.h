/*
 * ledger: how many waiting requests each client has, and whether it may add one when their limit is reached.
 *
 * Only the clients under rights have accounts (keys/shares.h).  The others together hold the rest of the total, so their requests
 * cost nothing here.  If the table has no place for a client, it counts as one of those.
 *
 * Below the limit every request is admitted.  Above it there is a reserve of a quarter, of which a client may hold as much as
 * it leaves free.  So the client that has filled the queue gets nothing more, and each further one leaves half of the rest.
 */
#ifndef NODE_KIT_LEDGER_H
#define NODE_KIT_LEDGER_H

#include "lib/node/keys/shares.h"

enum { LEDGER_UNNAMED = 0 };            /* in place of an account's number */

struct load { size_t count, bytes; };

/* All zeros is an empty ledger. */
struct ledger {
	struct account { uint64_t client; struct load load; } *account;
	struct load named;              /* the sum of all accounts */
};

struct load_limit {
	struct load load;
	size_t request_bytes;           /* of the largest request: the last one below the limit may exceed it by so much */
};

void ledger_release(struct ledger *);

/* Returns the number of the account for a result of client_id_of.  An account without requests may be reused by the next call. */
uint16_t ledger_account(struct ledger *, uint64_t client_id);

/* The account is not LEDGER_UNNAMED. */
void ledger_charge(struct ledger *, uint16_t account, size_t bytes);
void ledger_refund(struct ledger *, uint16_t account, size_t bytes);

static inline bool load_is_within(struct load total, const struct load_limit *limit)
{
	return total.count < limit->load.count && total.bytes <= limit->load.bytes;
}

/* True if the account may add a request of this size to the total of all clients. */
bool ledger_admits(const struct ledger *, uint16_t account, size_t bytes, struct load total, const struct load_limit *);

#endif
