/*
 * requests: forwards each client request (faultline-protocol(7)) of a stream to the node or group that owns its keys.
 * A request that cannot be forwarded is answered here, and no client input ends the stream.  The router runs as a node
 * of netfault(1), which carries the requests and the replies.
 */
#ifndef HASHRING_REQUESTS_H
#define HASHRING_REQUESTS_H

#include "cmd/hashring/job.h"

enum exit_status requests_run(const struct job *);

#endif
