/*
 * registers: derives the roles, and what each acceptor has promised and accepted, from the messages about Paxos registers.
 *
 * A proposer sends no message to its own acceptor.  It votes for its ballot when it sends the request to the others, so that
 * request proves the vote until a crash.
 */
#ifndef SPACETIME_PLAYER_REGISTERS_H
#define SPACETIME_PLAYER_REGISTERS_H

#include "cmd/spacetime/player/derive/replica.h"

/* All zero is an empty table.  Its memory belongs to the scene. */
struct registers {
	struct numbering names;
	struct instance *instance;      /* by the number of its name */
	uint32_t room;
};

bool registers_recognize(const struct fieldset *);
void registers_sent(struct registers *, struct replica *src, const struct fieldset *);
void registers_delivered(struct registers *, struct replica *dest, const struct fieldset *);
void registers_crash(struct registers *, const struct replica *);
/* The node has another data directory, or copies the registers of its peers. */
void registers_forget(struct registers *, const struct replica *);

#endif
