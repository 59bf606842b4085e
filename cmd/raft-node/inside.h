/*
 * raft_inside: declarations shared by the files of the Raft driver. driver.c steps the core, load.c loads the
 * directory, identity.c screens the messages, and diverge.c compares them with the committed entries.
 */
#ifndef NODE_RAFT_INSIDE_H
#define NODE_RAFT_INSIDE_H

#include "lib/node/node.h"
#include "cmd/raft-node/codec.h"
#include "lib/core/raft/raft.h"

#define RAFT_FOUNDING_WAIT_NS UINT64_C(2000000000)
#define RAFT_FOUNDING_ADVICE "if this cluster has never run, --start-with-majority creates it without the absent members"

struct raft_driver {
	struct node *node;
	struct raft *core;
	struct raft_names *names;
	struct raft_texts in, own;      /* entries of a message; entries proposed or loaded here */
	bool stored;                    /* the log had Raft records; a newly restored one has none */
	bool named;                     /* the log had an incarnation record */
	bool begun;                     /* the first step was made */
	bool forgot;                    /* as last logged */
	bool is_volatile;               /* it has no directory, and no incarnation */
	bool starts_with_majority;
	bool joins;                     /* it was started with --join */
	bool voted, told_waiting;       /* as of the last step; the wait for initial members was reported */
	bool started_without;           /* it began to vote without a reply from some initial member */
	bool has_met_leader;            /* of a cluster whose id this voter could not adopt */
	uint64_t begun_ns;
	const struct raft_message *message;     /* being handled, or nullptr */
	uint64_t ask_again_ns;          /* see raft_driver_same_cluster */
	uint64_t incarnation;
	raft_index loaded_last;         /* while the log is loaded */
	bool gap;                       /* entries are missing, unless a later record replaces those after them */
	struct buf text;                /* scratch for a record, or for an entry that the core creates */
	/* The entries of the last append_entries, cached because the next follower usually gets the same ones. */
	struct buf entries;
	raft_index entries_prev;
	uint32_t entries_count;
};

/* Parses the first record of a snapshot.  Returns false if it is not a Raft header. */
bool raft_header_read(struct wire_text header, struct raft_snapshot *, struct raft_config *);

/* Chooses the incarnation of a new directory. */
uint64_t raft_new_incarnation(const struct node *);

void raft_driver_send(struct raft_driver *, const struct raft_message *);
/* Call after the core has handled a follower's refusal of entries. */
void raft_driver_note_refusal(struct raft_driver *, const char *peer);
void raft_driver_put_echo(const struct raft_driver *, struct buf *, const char *peer);
bool raft_driver_admits(struct raft_driver *, const struct wire_line *, struct raft_message *);
/* Logs why the node does not vote, once for each reason. */
void raft_driver_report(struct raft_driver *);

/* Appends the lineage to a message whose receiver may not have checked it. */
void raft_driver_put_lineage(const struct raft_driver *, struct buf *, const struct raft_message *);
/* False if the sender's log contradicts the committed entries.  The message must then be dropped. */
bool raft_driver_agrees(struct raft_driver *, const struct wire_line *, const struct raft_message *);

/* --- For struct protocol --- */

bool raft_driver_same_cluster(void *, bool from_member, bool from_leader);
void *raft_driver_open(struct node *, const struct node_options *, const struct members *, const char **why);
void raft_driver_close(void *);
const char *raft_driver_load_snapshot(void *, struct wire_text header, uint64_t bytes);
const char *raft_driver_load_record(void *, struct wire_text json, struct store_pos);
void raft_driver_load_commit(void *, uint64_t index);
bool raft_driver_entry_of(struct wire_text json, uint64_t *index, struct wire_text *command);

extern const struct salvage_rules raft_salvage_rules;

#endif
