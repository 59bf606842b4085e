/* reply_drop: frees a full cluster by dropping stored replies.  reply_drop.c has the rules. */
#ifndef NODE_REQUESTS_REPLY_DROP_H
#define NODE_REQUESTS_REPLY_DROP_H

#include "lib/node/requests/wait_class.h"

/* The disks have no room for this write.  Returns true if a drop may make room, so that the write should wait. */
bool reply_drop_start(struct requests *, struct space_write);
/* True from then until it is worth admitting writes again. */
bool reply_drop_is_running(const struct requests *);

#endif
