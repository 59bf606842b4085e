/*
 * paxos_inside: what the files of Paxos's driver share.
 *
 * paxos/driver.c makes the steps, paxos/send.c sends, paxos/accept.c keeps what slots accept, paxos/record.c writes and reads
 * records, paxos/gap.c has the slots that came before one that is missing, paxos/register.c the texts of registers and
 * paxos/propose.c who asked for one, paxos/load.c what the disk held, paxos/alone.c what becomes of it without the others, paxos/gather.c
 * the registers of all for a backup.
 */
#ifndef NODE_PAXOS_INSIDE_H
#define NODE_PAXOS_INSIDE_H

#include "lib/node/keys/table.h"
#include "lib/node/node.h"
#include "lib/node/paxos/codec.h"
#include "lib/core/paxos/pages.h"

/* --- Slots beyond one that is missing, by slot --- */

struct gap {
	paxos_slot slot;
	char *text;
	size_t len;
	struct store_pos pos;           /* of its record */
};
struct gaps { struct gap *gap; size_t first, count, room; };    /* those before `first` are gone */

void gaps_release(struct gaps *);
/* One that was there is replaced; what it was is in *was. */
void gaps_put(struct gaps *, paxos_slot, struct wire_text, struct store_pos, struct store_pos *was);
struct gap *gaps_find(struct gaps *, paxos_slot);
/* That of the least slot, or NULL; and it goes. */
struct gap *gaps_front(struct gaps *);
void gaps_pop(struct gaps *);
struct store_pos gaps_oldest(const struct gaps *);

/* --- Registers, as their records have them --- */

struct reg {
	struct reg *older, *newer;      /* by where its record is */
	struct store_pos pos;
	struct paxos_ballot promised, accepted;
	bool change, chosen;
	char *text;                     /* NULL: nothing is accepted */
	size_t len;
	char instance[];
};
struct regs { struct table table; struct reg *oldest, *newest; size_t count; uint8_t seed[16]; };

void regs_init(struct regs *, uint64_t seed);
void regs_release(struct regs *);
struct reg *regs_find(const struct regs *, const char *instance);
/* Makes it where it is new.  Its record is at pos: the newest. */
struct reg *regs_put(struct regs *, const char *instance, struct store_pos);
void reg_text(struct reg *, struct wire_text);

/* --- Proposals on registers, by number --- */

struct proposal {
	uint64_t number, deadline_ns;
	size_t bytes;                   /* of the request */
	bool change;
	bool read;                      /* a change without from and to */
	enum { WILL_BE_CHOSEN, WILL_BE_REFUSED } outcome;       /* once what is proposed now is chosen */
	bool ours;                      /* now `value` is what is proposed */
	enum wire_code code;            /* REFUSED: why */
	const char *why;
	char *instance, *from, *value, *found;  /* JSON texts but the first; from NULL: none; found: adopted */
};
struct proposals { struct proposal *at; size_t count, room, bytes; };

/* --- Registers gathered for a backup --- */

struct gather {
	bool running;
	uint64_t began;                 /* ns + 1; 0: never */
	uint64_t again_ns, epoch, version;      /* version: of the configuration whose members are asked */
	uint64_t told;                  /* a bit each that has told all */
	uint64_t nonce;                 /* replies repeat it: a reply to an earlier backup is stale */
	struct paxos_pages from[PAXOS_MEMBERS_MAX];
	struct regs found;
};

/* --- The driver --- */

struct pending_step { uint64_t record, count; };        /* out.record is durable once so many records are */

struct paxos_driver {
	struct node *node;
	struct paxos *core;
	struct paxos_names *names;
	struct paxos_texts in, own;     /* of a message; of proposals and what is loaded */
	struct gaps gaps;
	struct regs regs;
	size_t move_bytes;              /* so much of them may be written anew, for their age alone */
	struct proposals proposals;
	struct gather gather;
	uint64_t request_timeout_ns;
	uint64_t incarnation;
	uint64_t named_records;         /* the incarnation is durable once so many records are */
	uint64_t synced_records;        /* the synced epoch is durable once so many records are */
	paxos_slot last;                /* the last entry the runtime has */
	paxos_slot loaded_config, loaded_chosen;        /* of the log: the last configuration, and up to where all is chosen */
	/* Slots accepted again, whose record is not written yet; from 0: none. */
	struct { paxos_slot from, upto; struct paxos_ballot ballot; } again;
	paxos_slot chosen_recorded;
	uint64_t accepted_bytes;        /* since that record */
	size_t segment_bytes;
	uint32_t segment;               /* the newest one, as of the last paxos_record_state */
	bool votes, forgot, founding, joins;
	bool named, begun;              /* the directory has an incarnation; the core has made a step */
	uint64_t begun_ns, hello_ns;    /* hello_ns: same_cluster may ask again */
	const struct paxos_message *message;    /* while node_knows examines it */
	bool told_waiting, told_conflict;
	bool has_base;                  /* the directory has recorded its quorums */
	bool installing;                /* the last chunk of a snapshot has arrived */
	/* Steps not durable yet, the oldest first. */
	struct buf pending;
	/* The oldest record replaced since the last flush ended, and in the interval before: both are still needed. */
	struct store_pos held, held_before;
	struct paxos_register_out *decide;      /* when the step is over; their names are not looked at */
	size_t decide_count, decide_room;
	bool decides;
	struct buf text, answer;
	/* The list of the last message that had one: the next acceptor mostly gets the same values. */
	struct buf values;
	paxos_slot values_slot;
	uint32_t values_count;
};

/* --- paxos/driver.c --- */
void paxos_driver_step(struct paxos_driver *, struct paxos_in *, struct paxos_out *);
/* The text of a slot that was accepted, in order or not. */
struct wire_text paxos_driver_text(struct paxos_driver *, paxos_slot);
/* A record, in pieces of which the last two are a text and what closes it. */
struct store_pos paxos_driver_record(struct paxos_driver *, struct buf *begin, struct wire_text text);
/* The record at pos is needed until all appended so far is durable. */
void paxos_driver_hold(struct paxos_driver *, struct store_pos pos);

/* --- paxos/accept.c --- */
/* Slots whose gap was filled are entries. */
void paxos_driver_fill(struct paxos_driver *);
void paxos_driver_accept(struct paxos_driver *, const struct paxos_in *, const struct paxos_out *);

/* --- paxos/send.c --- */
void paxos_driver_send(struct paxos_driver *, const struct paxos_message *);

/* --- paxos/record.c --- */
void paxos_record_entry(struct buf *begin, paxos_slot, const struct paxos_ballot *);
bool paxos_record_is_entry(struct wire_text json, paxos_slot *, struct paxos_ballot *, struct wire_text *value);
void paxos_record_again(struct paxos_driver *, paxos_slot from, paxos_slot upto, const struct paxos_ballot *);
void paxos_record_chosen(struct paxos_driver *, paxos_slot upto);
void paxos_record_register(struct buf *begin, const struct reg *);
/* All else that a segment has to say. */
void paxos_record_state(struct paxos_driver *);
void paxos_record_incarnation(struct paxos_driver *);
void paxos_record_promised(struct paxos_driver *);
void paxos_record_reserved(struct paxos_driver *, uint64_t round);      /* 0: no record */
void paxos_record_counted(struct paxos_driver *, const struct paxos_member *);
void paxos_record_votes(struct paxos_driver *);
void paxos_record_synced(struct paxos_driver *);

/* --- paxos/register.c --- */
void paxos_driver_register_persist(struct paxos_driver *, const struct paxos_in *, const struct paxos_register_out *);
/* Rotation: the oldest are written anew, so that old segments can go. */
void paxos_driver_register_move(struct paxos_driver *);
/* What an acceptor has accepted, as promises and sync_ok tell of it. */
void paxos_driver_register_write(struct paxos_driver *, struct buf *, const char *instance, const struct paxos_register *);

/* --- paxos/propose.c --- */
void paxos_driver_request(struct paxos_driver *, const struct event *);
void paxos_driver_propose_told(struct paxos_driver *, const struct paxos_in *, const struct paxos_register_out *);
void paxos_driver_propose_decide(struct paxos_driver *);
void paxos_driver_propose_expire(struct paxos_driver *);
struct proposal *paxos_driver_proposal(struct paxos_driver *, uint64_t number);
/* What it proposes now. */
struct wire_text paxos_driver_proposal_text(const struct proposal *);
void paxos_driver_proposals_release(struct paxos_driver *);

/* --- paxos/gather.c --- */
void paxos_driver_gathered(struct paxos_driver *, const struct paxos_message *sync_ok);

/* --- paxos/load.c --- */
/* The first record of a snapshot; false: it is none of Paxos's. */
bool paxos_header_read(struct wire_text header, struct paxos_snapshot *, struct paxos_config *);
/* For a new directory. */
uint64_t paxos_new_incarnation(const struct node *);

/* --- For struct protocol --- */

void *paxos_driver_open(struct node *, const struct node_options *, const struct members *, const char **why);
void paxos_driver_close(void *);
const char *paxos_driver_load_snapshot(void *, struct wire_text header, uint64_t bytes);
const char *paxos_driver_load_record(void *, struct wire_text json, struct store_pos);
uint64_t paxos_driver_alone(void *);
bool paxos_driver_may_retire(void *, const char *name);
bool paxos_driver_beside(void *, uint64_t since, struct buf *records);
bool paxos_driver_entry_of(struct wire_text json, uint64_t *index, struct wire_text *command);

#endif
