/*
 * rules: what a protocol decides in a salvage (salvage.h).
 *
 * The calls come in this order:
 * 1. open.
 * 2. record and hole, for one directory after the other, in the order of its log.
 * 3. begin.
 * 4. choose, for the index after the last chosen entry, until it fails.  Between these calls, `entry` gets each chosen entry.
 * 5. conclude, put_registers and close.
 */
#ifndef NODE_SALVAGE_RULES_H
#define NODE_SALVAGE_RULES_H

#include "lib/node/salvage/sources.h"

/* The snapshot that the entries follow.  Without one, the index is 0 and the header is empty. */
struct salvage_base {
	uint64_t index;
	struct wire_text header;
};

/* The entries up to `last`.  Each copy has them in consecutive entry records, at or after its position. */
struct salvage_choice {
	uint64_t last;
	size_t copies;
	struct salvage_copy {
		struct source *source;
		struct store_pos pos;
	} copy[SOURCES_MAX];
};

struct salvage_verdict {
	struct members members;         /* after the last entry */
	uint64_t highest;               /* the highest index of any entry */
	uint64_t unproven;              /* the first index with too few witnesses, or 0 */
	struct members voters;          /* the configuration at that index */
	uint64_t witnesses;             /* its witnesses, one bit per position */
	bool has_old_copy;              /* the witnesses that lack a committed entry intersect every quorum, so one has lost it */
	bool has_registers;
	bool may_lack_registers;
	struct buf lost_register;       /* the name of a register whose newest record is damaged in a quorum, or empty */
};

struct salvage_rules {
	void *(*open)(struct sources *, const struct node_options *);
	/* Returns false if the record belongs to another protocol. */
	bool (*record)(void *, struct source *, struct wire_text json, struct store_pos);
	void (*hole)(void *, struct source *, const struct remains_hole *);
	void (*begin)(void *, const struct salvage_base *);
	/* Returns false if the entry at this index is missing or ambiguous. */
	bool (*choose)(void *, uint64_t index, struct salvage_choice *);
	void (*entry)(void *, uint64_t index, struct wire_text command);
	void (*conclude)(void *, uint64_t last, struct salvage_verdict *);
	/* nullptr, or appends some more of a backup's records of registers, each with a newline.  Returns false after the last. */
	bool (*put_registers)(void *, struct buf *records);
	void (*close)(void *);
};

#endif
