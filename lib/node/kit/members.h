/*
 * members: a cluster's membership, in a form common to both protocols.
 *
 * struct members has the layout of struct raft_config and of the start of struct paxos_config, for use with memcpy.
 */
#ifndef NODE_MEMBERS_H
#define NODE_MEMBERS_H

#include "lib/base/json/wire.h"

#include <jansson.h>

enum { MEMBERS_MAX = 64 };

struct member {
	char name[WIRE_NAME_BYTES_MAX + 1];
	bool voter;                     /* else a learner */
	uint64_t incarnation;           /* identifies its directory; 0: not recorded */
};

struct members {
	uint32_t count;
	struct member member[MEMBERS_MAX];
};

/* Returns nullptr if no member has this name. */
const struct member *members_find(const struct members *, const char *name);

/* Adds a voter, unless a member has this name.  Returns its position, or MEMBERS_MAX if it does not fit. */
uint32_t members_add(struct members *, struct wire_text name);
/* May change the order of the others. */
void members_remove(struct members *, struct wire_text name);

/* Reads a JSON array of names.  Any other value gives no members. */
void members_parse_names(struct members *, const struct wire_value *array);
/* Convert between a JSON array of names and a set with one bit per position.  Other names are ignored. */
uint64_t members_parse_set(const struct members *, const struct wire_value *array);
void members_put_set(struct buf *, const struct members *, uint64_t set);
/* Appends a space and the names as one shell word. */
void members_put_list(struct buf *text, const struct members *);

/* The first appends `"voters":[...],"learners":[...]`; the second `,"incarnations":{...}` if any member has one. */
void members_write(struct buf *, const struct members *);
void members_write_incarnations(struct buf *, const struct members *);
/* Reads a configuration's voters, learners and incarnations.  Returns false if they are invalid. */
bool members_read(const json_t *config, struct members *);
json_t *members_names(const struct members *, bool voters);

/* True if the entry is a configuration, `{"type":"config",...}`. */
bool members_are_in(struct wire_text);

#endif
