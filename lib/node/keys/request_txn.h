/* request_txn: parses a transaction, finds the version of the store that it needs, and defines its handler. */
#ifndef KEYS_REQUEST_TXN_H
#define KEYS_REQUEST_TXN_H

#include "lib/node/keys/request.h"

/*
 * The fast path of request_read, which scans the operations only once.  It takes a valid body of this form, in which
 * only `type` and `txn` are required:
 *
 *     {"type":"txn","msg_id":1,"session":"s","seq":1,"stamp":1,"txn":[...],"brief":true,"stale":true}
 *
 * For any other body it returns false, and leaves nothing to release.
 */
bool request_txn_read(struct request *, struct wire_text body);

#endif
