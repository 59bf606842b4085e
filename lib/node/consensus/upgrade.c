/*
 * upgrade: keeps a node from applying commands that its release does not understand, which would make it diverge unnoticed.
 *
 * Each set of commands has a version of the store.  The version's mark (keys/mark.h) precedes its first command in the log.  A
 * release without that version cannot apply the mark or any later entry, and refuses a snapshot of that version.  A record in
 * every segment, such as {"version":6}, stops such a release when it is started on the directory.
 *
 * A new cluster starts at NODE_VERSION.  The leader of an older one raises it to NODE_BASE_VERSION, which the previous release
 * understands too, as soon as a quorum has stated that version (versions.h).  A cluster without an id gets its id and its
 * version from one mark (identity.c).  For any other, requests/upgrade_wait.c proposes the mark.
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
	versions_note_mark(c, &mark);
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
