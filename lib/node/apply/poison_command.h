/*
 * poison_command: skips a command on which the --machine program hangs or crashes.  poison_command.c has the rules.
 *
 * The key-value store always replies.  For it, every reply is final at once and nothing is ever skipped.
 */
#ifndef NODE_APPLY_POISON_COMMAND_H
#define NODE_APPLY_POISON_COMMAND_H

#include "lib/node/apply/poison_old.h"
#include "lib/node/kit/queue.h"

/* The attempts to get past the command that the program is stuck on. */
struct poison_failure {
	bool crashed;                   /* the program has crashed or printed garbage; otherwise it may still reply */
	bool restart;                   /* the next turn restarts the program for a second try */
};

struct poison {
	/* The decisions in the committed log. */
	uint64_t scanned;               /* the entries up to here were searched for decisions */
	uint64_t last_command;          /* the last of those entries that is a client's command */
	uint64_t last_decision;         /* the last of those entries that is a decision or a version mark, or 0 */
	uint64_t final;                 /* the commands up to here are `answered`, and can no longer be skipped */
	uint64_t *skipped;              /* the commands after the newest snapshot that are skipped */
	size_t skipped_count, skipped_room;

	/* This node's program. */
	struct queue held_replies;      /* the results of commands after `final`; key: the index */
	uint64_t stuck;                 /* the command that it does not answer, or 0 */
	struct poison_failure failure;
	struct poison_old old;

	/* This node's decisions as a leader. */
	uint64_t deciding_epoch;        /* the epoch in which it has proposed its first `answered` */
	uint64_t barrier;               /* it decides nothing more until it has scanned this entry */
	uint64_t proposed_final;        /* the highest index that it has proposed as `answered` in that epoch */
};

/* Reads the decisions in newly committed entries, rolls the program back if needed, and reports final replies. */
void poison_scan(struct apply *);
bool poison_is_skipped(const struct apply *, uint64_t index);
/* The last entry that may be submitted. */
uint64_t poison_submit_limit(const struct apply *);
/* Reports the machine's reply now, or holds it until the command is final. */
void poison_report_reply(struct apply *, uint64_t index, struct wire_text fields);
/* At a leader: proposes the decisions that are due. */
void poison_decide(struct apply *);
/* True if no submitted command can still be skipped, so that the state may be saved. */
bool poison_state_is_final(const struct apply *);
/* True if the state is not final, and the log has recent decisions. */
bool poison_expects_decision(const struct apply *);
/* The state is now that of a snapshot from an earlier process or from another node. */
void poison_reset(struct apply *, uint64_t index);
void poison_release(struct apply *);

#endif
