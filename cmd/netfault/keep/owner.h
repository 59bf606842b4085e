/*
 * owner: decides what may happen to each file in the directory of --keep.
 *
 * The evidence is the ledger (ledger.h), the contents of the files that it does not list (unmarked.h), and the files that
 * this run's command uses (inputs.h).
 */
#ifndef KEEP_OWNER_H
#define KEEP_OWNER_H

#include "cmd/netfault/keep/inputs.h"
#include "cmd/netfault/keep/listing.h"

enum owner_right {
	OWNER_LEAVE,                    /* the user's file */
	OWNER_RENAME,                   /* an earlier result whose contents the user may still need */
	OWNER_REPLACE,                  /* an unchanged result */
};

struct owner {
	const char *directory;          /* the caller's */
	int64_t unmarked_ns;            /* the time of an earlier run that has left no ledger, or 0 */
	struct inputs inputs;
	struct listing processes;       /* the names of this run's nodes and clients */
	struct listing owned;           /* the unchanged files of earlier runs, sorted */
	struct listing edited;          /* the other paths that earlier runs have written, sorted */
};

void owner_init(struct owner *, const char *directory, const struct net_options *);
void owner_release(struct owner *);
/* Finds the results of earlier runs.  Returns false if the ledger lacks some, or has never been written. */
bool owner_read(struct owner *, int ledger);
/* Replaces the ledger's lines with those of the results that still exist.  Returns false with errno set. */
bool owner_write(const struct owner *, int ledger);

enum owner_right owner_right(const struct owner *, const char *path);
/*
 * True if a path of `owned` would be mistaken for a result of this run, and so must go even if nothing replaces it.
 * Other results stay, because a script may collect the files of several runs in one directory.
 */
bool owner_is_stale(const struct owner *, const char *path);

#endif
