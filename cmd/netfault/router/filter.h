/* filter: routing in a run without nodes.  Every line is a message, from "in" to "out" unless it has src and dest. */
#ifndef NETFAULT_ROUTER_FILTER_H
#define NETFAULT_ROUTER_FILTER_H

#include "cmd/netfault/router/deliver.h"

struct filter {
	struct router_end *end;         /* sends and receives every line; nullptr if the run has nodes */
	struct traffic_link *unnamed;   /* the link from "in" to "out", once it is used */
};

void filter_lines(struct filter *, struct delivery *, const char *lines, const char *end);

#endif
