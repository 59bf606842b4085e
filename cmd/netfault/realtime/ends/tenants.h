/*
 * tenants: the totals of each client name, over all its connections.  Connections without a name share the empty name.
 *
 * Invariant: a tenant exists from the first use of its name until the end of the run.
 */
#ifndef NETFAULT_REALTIME_ENDS_TENANTS_H
#define NETFAULT_REALTIME_ENDS_TENANTS_H

#include "lib/base/json/wire.h"
#include "lib/core/kit/linked.h"
#include "cmd/netfault/realtime/port/budget.h"
#include "cmd/netfault/realtime/port/watch.h"

enum tenant_event { TENANT_CONNECTION, TENANT_REFUSAL, TENANT_EVENTS };

struct tenant {
	struct linked_node link;
	char name[WIRE_NAME_BYTES_MAX + 1];
	size_t connections;
	uint64_t refused_connections;   /* including those that were displaced or revoked */
	uint64_t refused_requests;
	struct linked_list shares;      /* belongs to slots.c */
	struct budget_holder holder;
	size_t relayed_bytes;           /* that wait in its relays */
	uint64_t events[TENANT_EVENTS]; /* in this period of the log */
};

struct tenants {
	uv_loop_t *loop;
	struct linked_queue list;       /* the oldest first */
	struct timer *log_period;
};

/* Finds or creates a tenant. */
struct tenant *tenants_get(struct tenants *, const char *name);
/* Returns true if the event is to be logged.  Each tenant has its own limits, so it cannot hide the lines about another. */
bool tenants_count_event(struct tenants *, struct tenant *, enum tenant_event);
void tenants_close(struct tenants *);

#endif
