/*
 * readiness: a follower measures whether it would be a good leader, while its leader asks for that.  See preference.h.
 *
 *     {"uptime_ms":8200,"flush_us":950,"unreachable":["n2"],"distant":[]}
 *
 * Followers exchange no messages, and an idle node does not use its disk.  So the follower polls the other voters, and causes
 * flushes.  A voter is unreachable if it misses more than about one poll in six, and distant if its last reply has taken the
 * shortest election timeout.  The follower reports nothing while it lacks space, needs a repair, applies entries too slowly, or
 * has proved too slow for the load (follower_links.h).
 * It also lacks space while it has no room for a recent write, for which it has given up the leadership.
 */
#ifndef NODE_REQUESTS_READINESS_H
#define NODE_REQUESTS_READINESS_H

#include "lib/node/requests/wait_class.h"

/* A voter that has returned counts as reachable after at most this many polls, of which there is one per shortest timeout. */
enum { READINESS_RECOVERY_POLLS = 14 };

/* The shortest backoff, and the unit of all longer times in preference.c. */
uint64_t readiness_probation_ns(const struct requests *);
/* False if this node lacks space, or needs a repair. */
bool readiness_is_fit(struct requests *);
/* Notes whether the leader's latest message has requested the readiness. */
void readiness_set_requested(struct requests *, bool is_requested);
/* Call for each reply of a peer. */
void readiness_note_reply(struct requests *, const struct wire_line *);
/* Adds the field `readiness` to a message for the leader, if it is requested and this node is ready. */
void readiness_put(const struct requests *, struct buf *message);

struct readiness_report {
	uint64_t uptime_ns;
	uint64_t flush_ns;              /* the last flush, or the running one if that has taken longer */
	uint64_t unreachable, distant;  /* one bit per position in the given members */
};

/* Returns false if the text is empty or invalid. */
bool readiness_parse(struct wire_text, const struct members *, struct readiness_report *);

#endif
