/*
 * machine: the replicated state machine as the runtime drives it: lib/node/keys, or any program (--machine).
 *
 * Commands are applied in the order of the log.  A machine answers at once or later, always in order.
 */
#ifndef NODE_MACHINE_H
#define NODE_MACHINE_H

#include "lib/base/json/wire.h"
#include "lib/node/keys/kv.h"

#include <jansson.h>

struct node;

enum machine_more {
	MACHINE_MORE,           /* there is more of the snapshot: call again */
	MACHINE_WAIT,           /* there will be: node_machine_ready says when */
	MACHINE_END,
	MACHINE_NONE,           /* this machine gives no snapshots */
};

#define MACHINE_PASSED_OVER "the machine does not answer it: it was passed over, and did not happen"

struct machine {
	/* *error: NULL, or why the request is malformed. */
	struct kv_class (*classify)(void *, struct wire_text type, struct wire_text body, const char **error);
	/* NULL, or the same of a line, and what need not be looked for again when it is applied. */
	struct kv_class (*classify_line)(void *, const struct wire_line *, struct kv_places *, const char **error);
	/* True: answered.  False: node_applied comes later. */
	bool (*apply)(void *, uint64_t index, struct wire_text command, struct buf *answer);
	/* NULL, or: this command comes soon, in a long row of them. */
	void (*expect)(void *, uint64_t index, struct wire_text command, const struct kv_places *);
	/* In place of apply: the command did not happen.  Only of one that was said to hang. */
	bool (*pass_over)(void *, uint64_t index, struct wire_text command, struct buf *answer);
	/* Where pass_over is: appends members to the entry that says that answers stay, for other nodes to compare theirs with. */
	void (*put_checks)(const void *, uint64_t after, uint64_t upto, struct buf *entry);
	/* Where put_checks is: true once a reply has differed from the one in such an entry. */
	bool (*answers_differ)(const void *);
	void (*read)(void *, struct wire_text body, struct buf *answer);
	/* May another command be given now? */
	bool (*ready)(void *);

	/* The state as it is after the last applied command, in JSON texts each followed by a newline. */
	void (*snapshot_begin)(void *);
	enum machine_more (*snapshot_next)(void *, size_t bytes, struct buf *lines);
	void (*snapshot_abandon)(void *);
	/* Forgets everything; then load each line; then loaded. */
	void (*reset)(void *);
	bool (*load)(void *, const char *line, size_t len);
	void (*loaded)(void *, uint64_t index);

	/* NULL, or the store whose changes can be watched. */
	struct kv *(*store)(void *);
	/* NULL, or which commands the state has seen. */
	uint32_t (*version)(void *);
	/* NULL, or: has the state seen the entry of version 3? */
	bool (*has_version_3)(const void *);
	void (*status)(void *, json_t *);
	void (*close)(void *);
};

/* False for the runtime's own entries, such as ["version",3,ID,JUMP]: a --machine program treats them as no-ops. */
static inline bool machine_entry_is_object(struct wire_text entry)
{
	return entry.len && entry.p[0] == '{';
}

/* For a machine. */
void node_applied(struct node *, uint64_t index, struct wire_text answer);
/* After answers came from outside of a turn, or a snapshot, or room for more commands: a turn is due now. */
void node_machine_ready(struct node *);
/* The program has not answered the command in time.  True: the node sees to it; false: others have its answer. */
bool node_hangs(struct node *, uint64_t index);

enum machine_verdict {
	MACHINE_FATAL,          /* the command has a reply elsewhere, so the fault is this node's */
	MACHINE_WAITS,          /* the node resets the machine when the log has decided on the command */
	MACHINE_RETRIES,        /* the node resets the machine and tries the command again */
};
/* The program has crashed or printed garbage at this command. */
enum machine_verdict node_failed(struct node *, uint64_t index);

/* The two there are. */
extern const struct machine kv_machine, external_machine;
void *kv_machine_open(uint64_t seed);
/*
 * The program is started by sh -c; deadline_ns: without an answer for so long it hangs (0: never).  In lockstep every call
 * waits for the program's answer, so that apply returns true unless it hangs; else the loop has to run.
 * A salvage has no node: it passes NULL, uses lockstep, and handles each command that fails.
 */
void *external_machine_open(struct node *, const char *command, uint64_t deadline_ns, bool lockstep);

#endif
