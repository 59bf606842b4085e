/* host: the local netfault's last report on rights, certificates and connections, for the node's status and metrics. */
#ifndef NODE_KIT_HOST_H
#define NODE_KIT_HOST_H

#include "lib/node/kit/env.h"

/* Returns false if the line is not such a report. */
bool host_receive_report(struct counters *, const struct wire_line *);
void host_put_status(const struct counters *, json_t *status);
/* Adds the numbers per client.  The status omits them, because every client can read it. */
void host_put_metrics(const struct counters *, json_t *status);

#endif
