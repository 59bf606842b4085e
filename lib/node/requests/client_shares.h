/* client_shares: raises the store to the version that gives each client a share, and reports a shortage of leases. */
#ifndef NODE_REQUESTS_CLIENT_SHARES_H
#define NODE_REQUESTS_CLIENT_SHARES_H

#include "lib/node/requests/wait_class.h"

/* True if clients use the store under rights, and it is still below KV_SHARES_VERSION. */
bool client_shares_need_version(const struct requests *);
/* Adds the fields `lease_limited_clients` and `leases_exhausted`. */
void client_shares_put_status(const struct requests *, json_t *status);

#endif
