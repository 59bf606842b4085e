/*
 * poison_old: the extra evidence that skipping needs for an old command of a --machine program.  See poison_command.c.
 *
 * A command is *old* if neither a decision nor a version mark precedes it in the log, and no client waits for it at this node.
 * A client may have its reply, although the log has no `answered` for it.  So an old command gets several timeouts, or a
 * second try after a crash.  Then the leader logs
 *
 *     {"type":"stuck","index":8,"node":"n1"}
 *
 * and transfers its leadership.  The next leader has an answer, or skips the command because it has failed on two nodes.
 */
#ifndef NODE_APPLY_POISON_OLD_H
#define NODE_APPLY_POISON_OLD_H

#include "lib/node/apply/apply.h"

struct poison_old {
	uint64_t last;                  /* the last command before the first decision or mark */
	uint64_t timeouts;              /* how often the program has timed out on an old command */
	uint64_t retried;               /* the last command that was given a second try */
	uint64_t stuck_here, stuck_elsewhere;   /* the commands in the last `stuck` entries of this node and of another */
	uint64_t transfers, transfer_ns;        /* attempts to transfer the leadership, and when the next is due */
};

enum poison_verdict : uint8_t { POISON_SKIP, POISON_LOG_STUCK, POISON_WAIT };

/* The program has timed out on this command.  Returns true if it gets another timeout. */
bool poison_old_extends_timeout(struct apply *, uint64_t index);
/* The program has crashed on this command.  Returns true if it gets a second try. */
bool poison_old_retries(struct apply *, uint64_t index);
/* At a leader whose program is stuck on this command.  For POISON_WAIT, it transfers the leadership from time to time. */
enum poison_verdict poison_old_decide(struct apply *, uint64_t index);

#endif
