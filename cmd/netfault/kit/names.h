/*
 * names: a hash table from names to their owners.
 *
 * A name has at most WIRE_NAME_BYTES_MAX bytes. names_forget removes all names of an owner together. The table
 * remembers at least the last NAMES_LEFT_MAX names that lost their owner.
 */
#ifndef KIT_NAMES_H
#define KIT_NAMES_H

#include <stddef.h>
#include <stdint.h>

enum { NAMES_MAX = 350000, NAMES_LEFT_MAX = 1 << 8 };

struct names {
	uint32_t *hash;                 /* linear probing; 0 marks an entry that was never used */
	void **owner;                   /* per entry; nullptr: no owner */
	struct names_entry *entry;      /* the other fields, kept apart so that scans stay compact */
	uint32_t *chain;                /* by the hash of an owner: the first of the entries with such owners */
	struct names_stem *stem;        /* a cache of lookups */
	size_t mask;
	size_t used, owned;             /* entries with a name; entries with an owner */
	uint64_t left;                  /* how often a name has lost its owner */
	uint64_t assigned;              /* how often a name has gained an owner */
	size_t hand;                    /* the next entry that names_drop_idle examines */
	uint64_t seed;                  /* random, so that clients cannot choose colliding names */
	uint64_t *owed;                 /* by a name's hash: see names_owed */
};

/* Hashes a name. To chain hashes, pass the previous one as `seed`. */
uint64_t names_hash(uint64_t seed, const char *name, size_t len);

void names_init(struct names *, uint64_t seed);
void names_release(struct names *);

/* The owner, or nullptr. */
void *names_find(const struct names *, const char *name, size_t len);

/* True if the name recently lost its owner. */
bool names_has_left(const struct names *, const char *name, size_t len);

/* Gives the name to the owner. Returns false if the name is empty or too long, or the table is full. */
[[nodiscard]]
bool names_put(struct names *, const char *name, size_t len, void *owner);

/* Removes all names of the owner. Replies to msg_ids below `reach` can still arrive for each of them. */
void names_forget(struct names *, const void *owner, uint64_t reach);
/* Returns at least the greatest `reach` that names_forget recorded for the name. Colliding names share a slot. */
uint64_t names_owed(const struct names *, const char *name, size_t len);
/* True for a random name, as kv, kvload and aliases use. Two connections with such a name are the same client. */
bool names_is_unique(const char *name, size_t len);

/*
 * Makes room for an owner that has used up its quota: removes one of its names that was not looked up while the last
 * 65536 names were added. Returns false if it finds none.
 */
[[nodiscard]]
bool names_drop_idle(struct names *, const void *owner);

/* Removes the name, and does not remember that it had an owner. */
void names_drop(struct names *, const char *name, size_t len);

#endif
