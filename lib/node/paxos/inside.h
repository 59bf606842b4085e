/*
 * paxos_inside: declarations shared by the files of the Paxos driver.
 *
 * driver.c steps the core, send.c sends messages, accept.c stores accepted values, and record.c formats log records.
 * gap.c holds slots that follow a missing slot, register.c the values of registers, and propose.c the requests on them.
 * load.c loads the directory, force_new_cluster.c makes it a single-node cluster, and gather.c collects registers for a
 * backup.  diverge.c compares messages with the chosen values, room.c checks the disk space, and status.c reports the state.
 */
#ifndef NODE_PAXOS_INSIDE_H
#define NODE_PAXOS_INSIDE_H

#include "lib/node/keys/table.h"
#include "lib/node/node.h"
#include "lib/node/paxos/codec/codec.h"
#include "lib/core/paxos/registers/pages.h"

/* --- Slots accepted after a missing slot, in slot order --- */

struct gap {
	paxos_slot slot;
	char *text;
	size_t len;
	struct store_pos pos;           /* of its record */
};
struct gaps { struct gap *gap; size_t first, count, room; };    /* items before `first` were popped */

void gaps_release(struct gaps *);
/* Replaces any value that the slot has, and sets *was to the position of the replaced record. */
void gaps_put(struct gaps *, paxos_slot, struct wire_text, struct store_pos, struct store_pos *was);
struct gap *gaps_find(struct gaps *, paxos_slot);
/* gaps_front returns the lowest slot, or NULL. gaps_pop removes it. */
struct gap *gaps_front(struct gaps *);
void gaps_pop(struct gaps *);
struct store_pos gaps_oldest(const struct gaps *);

/* --- Registers, as stored in the log --- */

struct stored_register {
	struct stored_register *older, *newer;      /* ordered by the position of their records */
	struct store_pos pos;
	struct paxos_ballot promised, accepted;
	bool change, chosen;
	char *text;                     /* NULL: nothing is accepted */
	size_t len;
	size_t record_bytes;
	char instance[];
};
struct register_table {
	struct table table;
	struct stored_register *oldest, *newest;
	size_t count;
	uint64_t record_bytes, largest_bytes;   /* the sum of the current records, and the largest one that there ever was */
	uint8_t seed[16];
};

void register_table_init(struct register_table *, uint64_t seed);
void register_table_release(struct register_table *);
struct stored_register *register_table_find(const struct register_table *, const char *instance);
/* Finds or creates the register, and makes it the newest, with its record at the given position. */
struct stored_register *register_table_put(struct register_table *, const char *instance, struct store_pos);
void stored_register_set_value(struct stored_register *, struct wire_text);
void register_table_set_record_bytes(struct register_table *, struct stored_register *, size_t json_len);

/* --- Proposals on registers, by number --- */

struct proposal {
	uint64_t number, deadline_ns;
	size_t bytes;                   /* of the request */
	bool change;
	bool read;                      /* a change without from and to */
	enum { WILL_BE_CHOSEN, WILL_BE_REFUSED } outcome;       /* once the current value is chosen */
	bool ours;                      /* the value being proposed is `value` */
	bool has_proposed;              /* it has been `value` in some ballot */
	enum wire_code code;            /* REFUSED: why */
	const char *why;
	char *instance, *from, *value, *found;  /* JSON, except `instance`; from: or NULL; found: the adopted value */
};
struct proposals { struct proposal *at; size_t count, room, bytes; };

/* --- Registers gathered for a backup --- */

struct gather {
	bool running;
	uint64_t began;                 /* start time in ns, plus 1; 0: never */
	uint64_t retry_ns, epoch, version;      /* version: of the configuration whose members are asked */
	uint64_t complete;              /* a bit for each member that has sent all its registers */
	uint64_t nonce;                 /* replies repeat it: a reply to an earlier backup is stale */
	struct paxos_pages from[PAXOS_MEMBERS_MAX];
	struct register_table found;
};

/* --- The driver --- */

struct pending_step { uint64_t record, count; };        /* out.record is durable once `count` records are */

struct paxos_driver {
	struct node *node;
	struct paxos *core;
	struct paxos_parser *names;
	struct paxos_payload in, own;     /* values of a message; values proposed or loaded here */
	struct gaps gaps;
	struct register_table regs;
	size_t move_bytes;              /* the budget for rewriting register records only because they are old */
	struct proposals proposals;
	struct gather gather;
	uint64_t request_timeout_ns;
	uint64_t incarnation;
	uint64_t incarnation_records;         /* the incarnation is durable once so many records are */
	uint64_t synced_records;        /* the synced epoch is durable once so many records are */
	paxos_slot last;                /* the last entry the runtime has */
	paxos_slot loaded_config, loaded_chosen; /* from the log: the last configuration's slot; the chosen prefix */
	/* The range of slots accepted again whose record is not written yet. from == 0: none. */
	struct { paxos_slot from, upto; struct paxos_ballot ballot; } again;
	paxos_slot chosen_recorded;
	uint64_t accepted_bytes;        /* since that record */
	size_t segment_bytes;
	uint32_t segment;               /* the newest one, as of the last paxos_record_state */
	bool may_vote, needs_readmission, founding, joins;
	bool acceptor;                  /* it has the acceptor role */
	bool named, begun;              /* the directory has an incarnation; the core has made a step */
	uint64_t begun_ns, hello_ns;    /* hello_ns: when same_cluster may ask again */
	const struct paxos_message *message;    /* while node_knows examines it */
	bool logged_waiting, logged_conflict;
	bool has_quorums;                  /* the directory has recorded its quorums */
	bool installing;                /* the last chunk of a snapshot has arrived */
	/* The steps that are not durable yet (struct pending_step), oldest first. */
	struct buf pending;
	/* The oldest record replaced since the last flush ended, and in the interval before: both are still needed. */
	struct store_pos held, held_before;
	struct paxos_register_out *decide;      /* handled after the step; their instance names are not used */
	size_t decide_count, decide_room;
	bool decides;
	struct buf text, answer;
	/* The list of the last message that had one, cached because the next acceptor usually gets the same values. */
	struct buf values;
	paxos_slot values_slot;
	uint32_t values_count;
};

/* --- paxos/driver.c --- */
void paxos_driver_step(struct paxos_driver *, struct paxos_in *, struct paxos_out *);
/* Returns the value of an accepted slot, even one that follows a gap. */
struct wire_text paxos_driver_text(struct paxos_driver *, paxos_slot);
/* Appends a record made of `begin`, the text and a closing brace. */
struct store_pos paxos_driver_record(struct paxos_driver *, struct buf *begin, struct wire_text text);
/* Keeps the record at `pos` until everything appended so far is durable. */
void paxos_driver_hold(struct paxos_driver *, struct store_pos pos);

/* --- paxos/accept.c --- */
/* Moves slots that no longer follow a gap into the runtime's log. */
void paxos_driver_fill(struct paxos_driver *);
void paxos_driver_accept(struct paxos_driver *, const struct paxos_in *, const struct paxos_out *);

/* --- paxos/room.c --- */
/* False if the disk has no room for what this message would make the node log, apart from the new slots that it carries. */
bool paxos_driver_has_room(struct paxos_driver *, const struct paxos_message *);
/* The size of a register's record with a value of this length. */
size_t paxos_register_bytes(const char *instance, size_t value_len);
/* How many of the proposals, oldest first, have room for their next record. */
size_t paxos_driver_proposals_that_fit(struct paxos_driver *);
struct request_cost paxos_driver_request_cost(void *, struct wire_text type, struct wire_text body);
struct registers_extent paxos_driver_registers(void *);

/* --- paxos/send.c --- */
void paxos_driver_send(struct paxos_driver *, const struct paxos_message *);

/* --- paxos/diverge.c --- */
/* Appends the lineage to a message whose receiver may not have checked it. */
void paxos_driver_put_lineage(const struct paxos_driver *, struct buf *, const struct paxos_message *);
/* False if the sender's log contradicts the chosen values.  The message must then be dropped. */
bool paxos_driver_agrees(struct paxos_driver *, const struct wire_line *, const struct paxos_message *);

/* --- paxos/status.c --- */
void paxos_driver_members(void *, struct members *);
void paxos_driver_standing(void *, struct standing *);

/* --- paxos/record.c --- */
void paxos_entry_write_prefix(struct buf *begin, paxos_slot, const struct paxos_ballot *);
bool paxos_entry_parse(struct wire_text json, paxos_slot *, struct paxos_ballot *, struct wire_text *value);
void paxos_record_again(struct paxos_driver *, paxos_slot from, paxos_slot upto, const struct paxos_ballot *);
void paxos_record_chosen(struct paxos_driver *, paxos_slot upto);
void paxos_record_register(struct buf *begin, const struct stored_register *);
/* Repeats in a new segment all state other than slots and registers. */
void paxos_record_state(struct paxos_driver *);
void paxos_record_incarnation(struct paxos_driver *);
void paxos_record_promised(struct paxos_driver *);
void paxos_record_reserved(struct paxos_driver *, uint64_t round);      /* 0: no record */
void paxos_record_counted(struct paxos_driver *, const struct paxos_member *);
void paxos_record_votes(struct paxos_driver *);
void paxos_record_synced(struct paxos_driver *);

/* --- paxos/register.c --- */
void paxos_driver_register_persist(struct paxos_driver *, const struct paxos_in *, const struct paxos_register_out *);
/* Called on rotation: rewrites the oldest register records, so that old segments can be deleted. */
void paxos_driver_register_move(struct paxos_driver *);
/* Writes a register's accepted value in the form used by promises and sync_ok. */
void paxos_driver_register_write(struct paxos_driver *, struct buf *, const char *instance, const struct paxos_register *);

/* --- paxos/propose.c --- */
void paxos_driver_request(struct paxos_driver *, const struct event *);
void paxos_driver_propose_told(struct paxos_driver *, const struct paxos_in *, const struct paxos_register_out *);
void paxos_driver_propose_decide(struct paxos_driver *);
void paxos_driver_propose_expire(struct paxos_driver *);
/* Call before each event.  Fails the proposals that the disk has no room to continue. */
void paxos_driver_propose_shed(struct paxos_driver *);
struct proposal *paxos_driver_proposal(struct paxos_driver *, uint64_t number);
/* Returns the value that is currently proposed. */
struct wire_text paxos_driver_proposal_text(const struct proposal *);
void paxos_driver_proposals_release(struct paxos_driver *);

/* --- paxos/gather.c --- */
void paxos_driver_gathered(struct paxos_driver *, const struct paxos_message *sync_ok);

/* --- paxos/load.c --- */
/* Parses the first record of a snapshot.  Returns false if it is not a Paxos header. */
bool paxos_header_parse(struct wire_text header, struct paxos_snapshot *, struct paxos_config *);
/* Chooses the incarnation of a new directory. */
uint64_t paxos_new_incarnation(const struct node *);

/* --- For struct protocol --- */

void *paxos_driver_open(struct node *, const struct node_options *, const struct members *, const char **why);
void paxos_driver_close(void *);
const char *paxos_driver_load_snapshot(void *, struct wire_text header, uint64_t bytes);
const char *paxos_driver_load_record(void *, struct wire_text json, struct store_pos);
void paxos_driver_load_commit(void *, uint64_t index);
uint64_t paxos_driver_alone(void *);
bool paxos_driver_may_retire(void *, const char *name);
bool paxos_driver_beside(void *, uint64_t since, struct buf *records);
bool paxos_driver_entry_of(struct wire_text json, uint64_t *index, struct wire_text *command);

#endif
