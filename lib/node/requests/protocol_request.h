/* protocol_request: the requests that the protocol answers itself. */
#ifndef NODE_REQUESTS_PROTOCOL_REQUEST_H
#define NODE_REQUESTS_PROTOCOL_REQUEST_H

#include "lib/node/requests/wait_class.h"

/* The bytes of the bodies that the protocol holds. */
size_t protocol_request_bytes(const struct requests *);

#endif
