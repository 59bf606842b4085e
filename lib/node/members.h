/*
 * members: who takes part in a cluster, as both protocols have it.
 *
 * struct members is laid out as struct raft_config, and as what struct paxos_config begins with, and is copied from and to them.
 */
#ifndef NODE_MEMBERS_H
#define NODE_MEMBERS_H

#include "lib/base/json/wire.h"

#include <jansson.h>

enum { MEMBERS_MAX = 64 };

struct member {
	char name[WIRE_NAME_BYTES_MAX + 1];
	bool voter;                     /* else a learner */
	uint64_t incarnation;           /* of its directory; 0: it names none */
};

struct members {
	uint32_t count;
	struct member member[MEMBERS_MAX];
};

/* NULL: it is none. */
const struct member *members_find(const struct members *, const char *name);

/* `"voters":[...],"learners":[...]`, and `,"incarnations":{...}` of those that have one. */
void members_write(struct buf *, const struct members *);
void members_write_incarnations(struct buf *, const struct members *);
/* All three of a configuration; false: it is none. */
bool members_read(const json_t *config, struct members *);
json_t *members_names(const struct members *, bool voters);

/* Is the text of an entry a configuration, `{"type":"config",...}`? */
bool members_are_in(struct wire_text);

#endif
