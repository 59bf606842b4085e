/* request_txn: the part of request.c that parses a transaction, and finds the version of the store that it needs. */
#ifndef KEYS_REQUEST_TXN_H
#define KEYS_REQUEST_TXN_H

#include "lib/node/keys/request.h"

/* Parses the fields `txn` and `brief` of a request whose session is known.  Returns NULL, or the text for error 12. */
const char *request_txn_take(struct request *, const struct wire_value *txn, const struct wire_value *brief);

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
