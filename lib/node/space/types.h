/* types: the values that the functions of space.h take and return. */
#ifndef NODE_SPACE_TYPES_H
#define NODE_SPACE_TYPES_H

#include <stddef.h>
#include <stdint.h>

/* The writes that the leader has accepted in this turn, and has not appended to the log yet. */
struct space_batch { size_t count, bytes; };

struct space_write {
	size_t len;
	bool grows;                     /* it can make the state larger */
	uint64_t client;
	int64_t leaves;                 /* the room that must remain for other clients; it then cannot use the margin either */
	int64_t peak;                   /* of a long request, if that is being judged; else 0 */
};

/* Of two verdicts, the larger one holds. */
enum space_verdict { SPACE_ACCEPT, SPACE_WAIT, SPACE_REFUSE };

/* The fields that a peer adds to its messages: see reports.h. */
#define SPACE_FIELD_NAMES "state_room", "log_room", "memory_budget", "snapshot_room", "limits", "backlog", "dispensable"
enum { SPACE_FIELDS = 7 };

#endif
