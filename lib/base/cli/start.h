/* start: the commands that start a first cluster.  All help and advice uses the same ones, so that they can be combined. */
#ifndef BASE_START_H
#define BASE_START_H

#define START_SERVER "unix:net"
#define START_ARGUMENTS(node) "--listen " START_SERVER " -- " node " --data {id} 2>>net.log &"
#define START_NODES(count, node) "netfault -n " count " " START_ARGUMENTS(node)
#define START_CLUSTER START_NODES("3", "raft-node")
#define START_EXPORT "export FAULTLINE_SERVER=" START_SERVER

/* Returns if a server is given by an option or by FAULTLINE_SERVER.  Otherwise prints how to start one, and exits with status 2. */
void start_require_server(bool has_option);

#endif
