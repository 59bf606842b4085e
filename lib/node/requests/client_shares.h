/* client_shares: reports the clients that have used up their share of the leases. */
#ifndef NODE_REQUESTS_CLIENT_SHARES_H
#define NODE_REQUESTS_CLIENT_SHARES_H

#include "lib/node/requests/wait_class.h"

/* Adds the fields `lease_limited_clients` and `leases_exhausted`. */
void client_shares_put_status(const struct requests *, json_t *status);

#endif
