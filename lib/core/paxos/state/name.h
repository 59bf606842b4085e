/* name: the name of a server, and the equality of ballots, which contain a name.  The empty name stands for none. */
#ifndef PAXOS_STATE_NAME_H
#define PAXOS_STATE_NAME_H

#include "lib/core/paxos/paxos.h"

#include <string.h>

typedef char paxos_name[PAXOS_NAME_BYTES_MAX + 1];

static inline void paxos_name_set(paxos_name to, const char *from)
{
	size_t length = strnlen(from, PAXOS_NAME_BYTES_MAX);

	memmove(to, from, length);
	to[length] = '\0';
}

static inline void paxos_name_clear(paxos_name name)
{
	name[0] = '\0';
}

static inline bool paxos_name_is_null(const char *name)
{
	return name[0] == '\0';
}

static inline bool paxos_name_is(const char *name, const char *other)
{
	return strcmp(name, other) == 0;
}

static inline bool paxos_ballot_is(const struct paxos_ballot *a, const struct paxos_ballot *b)
{
	return a->round == b->round && paxos_name_is(a->node, b->node);
}

#endif
