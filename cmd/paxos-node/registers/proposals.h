/*
 * proposals: the pending requests on registers.  The core identifies each by its number, and their values are here.
 *
 * Invariant: the proposals are in the order of their arrival, so their numbers increase and their deadlines never decrease.
 */
#ifndef NODE_PAXOS_REGISTERS_PROPOSALS_H
#define NODE_PAXOS_REGISTERS_PROPOSALS_H

#include "lib/base/json/wire.h"

enum proposal_kind {
	PROPOSAL_SYNOD,                 /* propose {instance, value} */
	PROPOSAL_CHANGE,                /* change {instance, from, to} */
	PROPOSAL_READ,                  /* change {instance} */
};

/* A proposal owns `instance` and its three values, each of which is JSON or nullptr. */
struct proposal {
	enum proposal_kind kind;
	uint64_t number;
	uint64_t deadline_ns;
	size_t request_bytes;
	char *instance;
	char *expected;                 /* the request's `from` */
	char *requested;                /* the request's `value` or `to` */
	char *adopted;                  /* the value with the highest ballot among the promises */
	bool proposes_requested;        /* the current ballot proposes `requested`, and not `adopted` */
	bool may_have_effect;           /* some ballot has proposed `requested` */
	const char *error;              /* if set, the request fails with this text once the proposed value is chosen */
	enum wire_code error_code;
};

/* A zeroed list is empty.  Adding or removing a proposal invalidates the pointers to the others. */
struct proposals {
	struct proposal *at;
	size_t count, room;
	size_t request_bytes;           /* the sum over the proposals */
};

/* Sets the fields that come from the request.  Returns nullptr, or why the request is malformed; nothing is allocated then. */
const char *proposal_parse(struct proposal *, struct wire_text type, struct wire_text body);
void proposal_adopt(struct proposal *, struct wire_text value);
/* Returns the value that the current ballot proposes. */
struct wire_text proposal_value(const struct proposal *);

void proposals_release(struct proposals *);
/* The list becomes the owner of the proposal's strings. */
void proposals_add(struct proposals *, const struct proposal *);
/* Returns nullptr if the proposal has finished. */
struct proposal *proposals_find(const struct proposals *, uint64_t number);
/* Returns a proposal that must be pending. */
struct proposal *proposals_get(const struct proposals *, uint64_t number);
void proposals_remove(struct proposals *, struct proposal *);

#endif
