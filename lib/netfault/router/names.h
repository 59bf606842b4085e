/*
 * names: whose a name is: a table of names and what each leads to.
 *
 * Names are bytes, at most WIRE_NAME_BYTES_MAX.  An owner is forgotten with all its names at once; that they were
 * somebody's is known of the last NAMES_LEFT_MAX.
 */
#ifndef ROUTER_NAMES_H
#define ROUTER_NAMES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { NAMES_MAX = 350000, NAMES_LEFT_MAX = 1 << 8 };

struct names {
	uint32_t *hash;                 /* open addressing: from hash on, to the first 0, an entry that was never used */
	void **owner;                   /* of each entry; NULL: it has none */
	struct names_entry *entry;      /* the rest, apart from what is looked through */
	size_t mask;
	size_t used, owned;             /* entries with a name; those whose name has an owner */
	uint64_t left;                  /* names that have lost theirs, ever */
	uint64_t given;                 /* names that have got one, ever */
	size_t hand;                    /* of names_drop_idle: where it looks next */
	uint64_t seed;                  /* so that nobody can choose names that fall on each other */
	uint64_t *owed;                 /* by a name's hash: see names_owed */
};

/* Of a name, and of what was hashed before it. */
uint64_t names_hash(uint64_t seed, const char *name, size_t len);

void names_init(struct names *, uint64_t seed);
void names_release(struct names *);

/* The owner, or NULL. */
void *names_find(const struct names *, const char *name, size_t len);

/* Has the name no owner any more? */
bool names_has_left(const struct names *, const char *name, size_t len);

/* The name is the owner's from now on; false where there are too many. */
__attribute__((warn_unused_result))
bool names_put(struct names *, const char *name, size_t len, void *owner);

/* Replies to msg_ids below `reach` can still come for each of the names. */
void names_forget(struct names *, const void *owner, uint64_t reach);
/* At least the greatest `reach` with which the name was left.  Memory is bounded: names with equal hashes share it. */
uint64_t names_owed(const struct names *, const char *name, size_t len);
/* Is it a random name, as of kv, of kvload or of an alias?  Two connections with such a name are the same client. */
bool names_is_unique(const char *name, size_t len);

/*
 * An owner who has used up his share loses one name that nobody has asked for in the time of the last 65536 new ones.  False:
 * none was found.
 */
__attribute__((warn_unused_result))
bool names_drop_idle(struct names *, const void *owner);

/* The name is as if it had never been anybody's. */
void names_drop(struct names *, const char *name, size_t len);

#endif
