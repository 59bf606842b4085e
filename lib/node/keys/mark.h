/*
 * mark: the entries that raise the version of the store.  They are arrays, and a release rejects those it does not know.
 *
 *     ["version",N]                    raises an existing cluster to version N
 *     ["version",N,ID,JUMP]            also gives the cluster its id (consensus/identity.c); N is 3 or more
 *
 * A version includes all lower ones.  consensus/upgrade.c has the rules for proposing a mark.
 */
#ifndef KEYS_MARK_H
#define KEYS_MARK_H

#include "lib/base/json/wire.h"

#define MARK_BEGIN "[\"version\","

constexpr unsigned MARK_ID_VERSION = 3;         /* the first version with a cluster id */

struct mark {
	uint64_t version;
	bool has_id;
	uint64_t id, jump;              /* 0 without has_id */
};

/* Returns false for any other entry.  The version may be greater than this release's. */
static inline bool mark_parse(struct wire_text entry, struct mark *mark)
{
	struct wire_walk w = { entry.p, entry.p + entry.len };

	*mark = (struct mark){};
	if (!WIRE_TAKE(&w, MARK_BEGIN) || !wire_take_u64(&w, &mark->version))
		return false;
	if (WIRE_TAKE(&w, "]"))
		return mark->version >= 2 && mark->version != MARK_ID_VERSION;
	mark->has_id = true;
	return mark->version >= MARK_ID_VERSION && WIRE_TAKE(&w, ",") && wire_take_u64(&w, &mark->id) && WIRE_TAKE(&w, ",") &&
	       wire_take_u64(&w, &mark->jump);
}

#endif
