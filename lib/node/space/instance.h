/*
 * instance: the modules of one node's space, from the lowest up.  The files that see this struct have no state of their own.
 * Later modules read the fields of the first five.  After space_new has connected them, only a module's own file writes its struct.
 */
#ifndef NODE_SPACE_INSTANCE_H
#define NODE_SPACE_INSTANCE_H

#include "lib/node/space/compaction.h"
#include "lib/node/space/replies.h"
#include "lib/node/space/space.h"

struct space {
	struct space_context ctx;
	struct memory_account memory;
	struct disk disk;
	struct stall stall;
	struct capacity capacity;
	struct reports reports;
	struct quorum *quorum;
	struct clients *clients;
	struct demand *demand;
	struct replies *replies;
	struct admit *admit;
	struct snapshot_gate *gate;
	struct followers *followers;
	struct register_pass *register_pass;
	struct compaction *compaction;
};

#endif
