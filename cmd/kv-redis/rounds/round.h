/*
 * round: executes the waiting commands of many connections as one optimistic transaction.
 *
 *     run the commands against the view --+-- misses: fetch the keys, and run again
 *                                         +-- a script exceeds a limit: run again, with an error for its reply
 *                                         +-- commit --+-- a conflict: fetch and run again
 *                                                      +-- rejected: run the first half again
 *                                                      +-- a failure: run again, with errors for replies
 *                                                      +-- done: accept the replies
 *
 * A round takes effect at one instant, and the next starts after it.  So commands are linearizable, and those of one
 * connection keep their order.  Commands that do not fit stay in their sessions.  direct.h has the fast path.
 */
#ifndef KV_REDIS_ROUND_H
#define KV_REDIS_ROUND_H

#include "cmd/kv-redis/cluster/backend.h"
#include "cmd/kv-redis/commands/session.h"
#include "cmd/kv-redis/cluster/turn.h"

enum {
	ROUND_COMMANDS_MAX = 1000,
	/* Of a round of several commands, apart from timers.  Each command can read and write a key, and one operation checks the turn. */
	ROUND_OPERATIONS_MAX = 2 * ROUND_COMMANDS_MAX + 1,
	ROUND_INPUT_BYTES = 512 << 10, ROUND_REPLY_BYTES = 8 << 20,     /* a round ends with the command that reaches either */
};

struct round_member {
	struct redis_session *session;
	size_t commands;                /* the number in the round; it can only shrink from run to run */
	bool uses_store, may_have_changed;
};

struct round {
	struct backend *backend;
	struct linked_list *watch_sets;
	struct scripts *scripts;
	size_t commands_max;            /* halved when the store rejects a round, and doubled after each round */
	uint64_t changed_ns;            /* when a round last committed a change */
	struct turn turn;
	struct view view;

	struct round_member members[ROUND_COMMANDS_MAX];        /* the caller sets their sessions, and their number */
	size_t count;
};

/* The round must be zeroed. */
void round_init(struct round *, struct backend *, struct linked_list *, struct scripts *);

/* Executes at least one command.  The next command of each member must not be CALL_STEPPED. */
void round_execute(struct round *);

#endif
