/*
 * restore_id: the number that identifies a cluster created from existing data.
 *
 * A cluster created from a backup or from a single node may meet nodes of the former cluster.  Those have the same
 * names, an old majority and perhaps a higher term, so they would overwrite it.  The new cluster therefore has a
 * restore id, the backup's number or a random one, which its nodes put into every message between them:
 *
 *     {"src":"n1","dest":"n2","body":{"type":"append_entries",...,"cluster":72}}
 *
 * Invariants: a node accepts no message with another restore id (admit.c).  A cluster that started empty has none, nor
 * do its messages.  The id is in each segment, and is logged before anything that is acknowledged under it.
 *
 * A blank node has neither an entry nor a vote: it is a joiner, or it lost its directory.  It adopts the restore id of
 * whichever leader sends it the log, and drops it for a new, empty cluster.  So a late message from a former cluster does no harm.
 *
 * Two restores of one backup have the same restore id.  The cluster id (identity.c) tells those apart.
 */
#include "lib/node/consensus/restore_id.h"
#include "lib/node/consensus/state.h"

#define RECORD_BEGIN "{\"cluster\":"

void restore_id_set(struct consensus *c, uint64_t id)
{
	c->view.restore_id = id;
	store_adopt_label(storage_store(c->storage), id);
	storage_append_number(c->storage, RECORD_BEGIN, id, "}");
}

void restore_id_record(struct consensus *c)
{
	if (c->view.restore_id)
		storage_append_number(c->storage, RECORD_BEGIN, c->view.restore_id, "}");
}

bool restore_id_parse(struct wire_text json, uint64_t *id)
{
	struct wire_walk w = { json.p, json.p + json.len };

	return WIRE_TAKE(&w, RECORD_BEGIN) && wire_take_u64(&w, id) && WIRE_TAKE(&w, "}") && wire_walk_ended(&w);
}
