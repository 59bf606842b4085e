/*
 * census: passes the faults and the packets of a run in virtual time to its account (cmd/netfault/account/account.h).
 *
 * Invariant: measuring does not affect the run.
 */
#ifndef LOCKSTEP_CENSUS_H
#define LOCKSTEP_CENSUS_H

#include "cmd/netfault/lockstep/process/disk.h"
#include "cmd/netfault/points/kinds.h"

struct census {
	const struct processes *all;
	struct account *account;        /* nullptr: this run is not measured */
	const char *history;            /* the path */
	bool *exchanged_data;           /* by node: with another node */
	uint64_t restarts;              /* the orders of census_restart that the account lacks */
	const struct fault_order *last_restart;
	struct memory memory;
	struct numbering ports;         /* of client hosts */
	uint64_t *owner;                /* by port: its adapter, as in account_add_contact */
	size_t room;
};

void census_open(struct census *, const struct processes *);
/* Call for each running node that an order restarts.  Such an order is one fault, a power failure. */
void census_restart(struct census *, const struct fault_order *);
/* Call after these orders were applied. */
void census_faults(struct census *, const struct fault_out *);
/* Call for each packet that reaches a host. */
void census_packet(struct census *, const struct router_end *from, const struct router_end *to, const char *line, size_t len);
/* Call after all hosts have ended.  If the run has passed, adds to the coverage in the failure record. */
void census_close(struct census *, const struct disks *, const struct point_kinds *, uint64_t stalls);
/* Call after the history was closed, and before a judge can change it. */
void census_read_history(const struct run *);

#endif
