/*
 * upgrade: keeps a node from applying commands that its release does not understand, which would make it diverge unnoticed.
 *
 * Each set of commands has a version.  Two conditions precede the first command of a version:
 * - The leader knows that every member understands it (versions.c).  Commands wait meanwhile (requests/upgrade_wait.c).
 * - The log has the version's mark (keys/mark.h).  An older node rejects any message with the mark, and cannot apply later
 *   entries without it.  It also refuses a snapshot of that version.  A record in every segment, such as {"version":5}, stops
 *   an older node that is started on such a directory.
 *
 * The second condition alone keeps the replicas equal.  The first keeps the mark from locking a member out.  A member that
 * is locked out nevertheless is reported and stopped (requests/outdated.c).
 *
 * Versions 2, 4 and 5 wait for a command that needs them, so that a cluster can be downgraded until then.  For version 5,
 * that can be a batch.  Version 3 does not wait: the leader of an older cluster proposes it once all members understand it.
 * Its mark carries the cluster id, and precedes the marks of later versions.  A new cluster gets its id and its version
 * from one mark (identity.c).
 *
 * Version 6 changes only how clients under rights share the limits, so it waits for their first session or lease, also in a new
 * cluster (requests/client_shares.c).
 */
#include "lib/base/err.h"
#include "lib/node/consensus/state.h"
#include "lib/node/keys/mark.h"

#include <inttypes.h>

#define RECORD_BEGIN "{\"version\":"

static void require_version(const struct consensus *c, uint64_t version)
{
	if (version > NODE_VERSION)
		die(EXIT_DATA, "node '%s' supports versions of the store up to %d, but its cluster has version %" PRIu64
		    ": upgrade this node, and keep its directory", c->env->id, NODE_VERSION, version);
}

void upgrade_record(struct consensus *c)
{
	if (c->upgrade.recorded)
		storage_append_number(c->storage, RECORD_BEGIN, c->upgrade.recorded, "}");
}

void consensus_record_mark(struct consensus *c, struct wire_text entry)
{
	struct mark mark;

	if (!mark_parse(entry, &mark))
		return;
	require_version(c, mark.version);
	/* Release 0.3.0 knows no record of its own version.  The record of the cluster id has that effect. */
	if (mark.version == 3)
		mark.version = 2;
	if (c->upgrade.recorded >= mark.version)
		return;
	c->upgrade.recorded = mark.version;
	upgrade_record(c);
}

bool upgrade_load(struct consensus *c, struct wire_text json)
{
	struct wire_walk w = { json.p, json.p + json.len };
	uint64_t version;

	if (!WIRE_TAKE(&w, RECORD_BEGIN) || !wire_take_u64(&w, &version) || !WIRE_TAKE(&w, "}"))
		return false;
	require_version(c, version);
	c->upgrade.recorded = version;
	return true;
}
