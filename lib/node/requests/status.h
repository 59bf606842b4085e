/* status: the reply to `status`. */
#ifndef NODE_REQUESTS_STATUS_H
#define NODE_REQUESTS_STATUS_H

#include "lib/node/requests/wait_class.h"

void status_reply(struct requests *, const struct origin *, struct wire_text body);

#endif
