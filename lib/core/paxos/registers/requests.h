/*
 * requests: the clients' requests for which this server is the proposer.
 *
 * Invariants: the array is ordered by the requests' numbers.  Each register runs one request at a time, so that a server does not
 * outbid itself.  A finished request stays in the array until its place is needed, so pointers are valid until one is added.
 */
#ifndef PAXOS_REGISTERS_REQUESTS_H
#define PAXOS_REGISTERS_REQUESTS_H

#include "lib/core/paxos/registers/registers.h"

enum paxos_request_state {
	PAXOS_QUEUED,                   /* behind another request for the same register */
	PAXOS_BACKING_OFF,
	PAXOS_PREPARING,                /* phase 1 */
	PAXOS_AWAITING_VALUE,           /* the shell applies the client's change */
	PAXOS_ACCEPTING,                /* phase 2 */
	PAXOS_FINISHED,
};

/* The votes of the running phase. */
struct paxos_tally {
	paxos_member_set replied;
	uint64_t own_record;            /* has this server's vote; 0: it does not vote */
	uint32_t doublings;             /* of the timeout for the replies */
	uint64_t started_ns;
};

struct paxos_request {
	uint64_t number;                /* chosen by the shell */
	size_t position;                /* of its register in the table */
	bool wants_mutable;
	enum paxos_request_state state;
	uint64_t deadline_ns;

	/* The present ballot */
	struct paxos_ballot ballot;
	paxos_slot config_slot;         /* of the configuration whose voters it uses */
	struct paxos_tally tally;
	struct paxos_ballot adopted;    /* the highest in the promises; round 0: they had no value */
	bool adopted_mutable, proposes_mutable;

	/* The earlier ballots */
	uint64_t first_proposed_round;  /* in which it proposed a new value; 0: it has not */
	struct paxos_ballot first_adopted;      /* from which that value was derived */
	uint64_t rival_round;           /* the highest in any nack */
	bool skipped_pause;             /* after the last nack */
	uint64_t pause_ns, pause_limit_ns;      /* the length of the pause, and its latest end */
};

static inline struct paxos_register_state *paxos_request_register(const struct paxos_registers *r, const struct paxos_request *request)
{
	return &r->table.item[request->position];
}

static inline bool paxos_request_awaits_quorum(const struct paxos_request *request)
{
	return request->state == PAXOS_PREPARING || request->state == PAXOS_ACCEPTING;
}

static inline uint64_t paxos_requests_deadline(const struct paxos_registers *r)
{
	return r->requests.open > 0 ? r->requests.deadline_ns : UINT64_MAX;
}

struct paxos_request *paxos_request_add(struct paxos_registers *, struct paxos_register_state *, uint64_t number);
/* Both return nullptr if there is no such open request. */
struct paxos_request *paxos_request_find(struct paxos_registers *, uint64_t number);
struct paxos_request *paxos_request_oldest(struct paxos_registers *, const struct paxos_register_state *);
void paxos_request_set_deadline(struct paxos_registers *, struct paxos_request *, uint64_t deadline_ns);
void paxos_request_finish(struct paxos_registers *, struct paxos_request *);

/* The write-once register is chosen, so its value is the result of all its requests. */
void paxos_requests_finish_chosen(struct paxos_registers *, const struct paxos_register_state *);
/* The voters have changed, or this server has become one.  The running requests start a new ballot in the next tick. */
void paxos_requests_restart(struct paxos_registers *);

#endif
