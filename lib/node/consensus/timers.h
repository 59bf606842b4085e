/* timers: postpones elections while a flush delays messages.  timers.c has the rules. */
#ifndef NODE_CONSENSUS_TIMERS_H
#define NODE_CONSENSUS_TIMERS_H

#include "lib/node/consensus/consensus.h"

/* The `flushing` notices that have arrived without a long pause. */
struct notice_series {
	uint64_t first_ns, last_ns;
	uint64_t senders;               /* one bit per position in the configuration */
};

struct timers {
	struct notice_series received;
	uint64_t postponed_until_ns;    /* a node that does not lead has no tick before this time */
	uint64_t vote_records;          /* the last vote is durable once this many records are */
	char candidate[WIRE_NAME_BYTES_MAX + 1];        /* the sender that caused the vote; may be a non-member */
	uint64_t notice_ns;             /* when the next `flushing` is due */
	uint64_t quorum_idle_ns;        /* since when only this leader's disk has held the writes back; 0: it does not */
	uint64_t transfer_ns;           /* the earliest time for the next transfer because of a hung disk */
	uint64_t logged_flush_ns;       /* the start of the hung flush that was last logged */
};

/* This peer's message has made the node vote. */
void timers_note_candidate(struct consensus *, struct wire_text name);
void timers_receive_flushing(struct consensus *, const struct wire_line *);

#endif
