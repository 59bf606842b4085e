/*
 * inside: what the files of the picture of a trace share: what it shows, before it is drawn, and where
 * things stand when it is.
 *
 * Places have two coordinates: `u` across the lines of the processes, `v` along time.  Down: x is u, y is v;
 * across: the other way round.
 */
#ifndef SPACETIME_INSIDE_H
#define SPACETIME_INSIDE_H

#include "lib/base/buf.h"
#include "lib/core/kit/index.h"
#include "cmd/spacetime/fault_spans.h"
#include "cmd/spacetime/flushes.h"
#include "cmd/spacetime/key_filter.h"
#include "cmd/spacetime/key_labels.h"
#include "cmd/spacetime/spacetime.h"
#include "cmd/spacetime/time.h"

enum {
	TYPE_BYTES = 48, BRIEF_BYTES = 160, WHY_BYTES = 16, OPERATION_BYTES = 48, HOVER_BYTES = 1500,
	FAMILIES = 8,                   /* colours of types */
	SPAN_LABEL_BYTES = 160, REQUEST_BYTES = 112,
};

/* --- A message's body (body.c) --- */

/* What the picture wants to know of a message, whatever its protocol; of none of them more than this is known. */
struct body {
	char type[TYPE_BYTES];
	char brief[BRIEF_BYTES];        /* what it says, as "term=2 prev=4/2 entries=1" */
	char operation[REQUEST_BYTES];  /* of a client's request: "write x 1" */
	struct key_place key;           /* in `operation` */
	char result[OPERATION_BYTES];   /* of an answer: "ok", "7", "error 20" */
	char reign[OPERATION_BYTES];    /* "term 2" or "ballot 2.n1"; empty: none */
	uint64_t term;                  /* or the ballot's round */
	char holder[WIRE_NAME_BYTES_MAX + 1];   /* leader_id, candidate_id or the ballot's node */
	uint64_t entries, msg_id, in_reply_to;
	bool has_msg_id, is_reply, pre_vote, refused;
	uint64_t upto;                  /* of a "chosen" */
	bool has_upto;
	uint64_t prev_log_index, match_index;   /* Raft */
	bool has_prev_log_index, has_match_index;
	bool is_register;               /* its ballot belongs to a Paxos register, which has no leader */
	bool has_slot, has_values, repeats_values;      /* Paxos: it has the field "slot", "values" or "in" */
	char port[8];                   /* of a packet: the server's, as ":2379"; `operation` is then its label */
	bool is_bare;                   /* a packet that only acknowledges or probes */
};
/* Bytes may be anything; what is no message has the type "?". */
void body_read(struct body *, struct key_labels *, struct wire_text message);
/* Copies a text that starts with an operation, and labels its key among all keys so far.  Returns the end of the key. */
size_t body_relabel(char *out, size_t room, const char *text, const struct key_place *, const struct key_labels *);
/* Also true for the replies between nodes, which have no in_reply_to. */
bool body_is_reply(const struct body *);
/* Adds what a packet of --hosts says to the body that body_read has filled in. */
void packet_read(struct body *, struct wire_text message);
/* The JSON as a person reads it, members of the first two levels on lines of their own; cut at HOVER_BYTES. */
void body_pretty(struct buf *, struct wire_text json);

/* --- What is chosen (choose.c) --- */

/* The list's first item that fits, from 0, or -1. */
int list_find(const char *list, const char *s, size_t len);
/* The i-th item of a list; false: there is none, or the list is NULL. */
bool list_item(const char *list, size_t i, struct wire_text *item);
/* A bare packet is shown only if an item selects it. */
bool types_show(const char *types, const struct body *, bool heartbeat);
/* Are heartbeats asked for by name? */
bool types_want_heartbeats(const char *types);

/* --- Messages on their way (flight.c) --- */

enum fate { UNDER_WAY, DELIVERED, LOST };

struct copy {
	uint64_t at;
	enum fate fate;
	bool corrupt;
	bool is_shown;                  /* by the player, as its transit with this number */
	uint32_t transit;
	char why[WHY_BYTES];
};

struct message {
	struct body body;
	struct wire_text src, dest;     /* in `names`, each with a NUL after it */
	uint64_t seq, sent;
	const struct lane *from, *to;   /* NULL until it is shown */
	struct copy copy[2];
	unsigned copies;
	bool heartbeat;                 /* leads on and says nothing else, or answers that */
	bool is_off_key;                /* --key hides it */
	bool plain;                     /* a heartbeat that may be folded away */
	bool kept;                      /* by the picture, which frees it */
	bool lit;                       /* a spotlighted request or reply */
	uint8_t family;
	char *hover;                    /* what the pointer reads; NULL for text; the whole line for the player */
	bool is_json;                   /* that whole line is an object */
	char *damage;                   /* what arrived in its place */
	char names[];
};

enum { LINKS = 1 << 13 };

/* Where two links fall on one place the later one counts: a heartbeat may then be drawn as any message. */
struct link_memory {
	uint64_t key, upto;
	uint64_t acknowledged;          /* Raft: the entries after this index await a reply */
	uint64_t heartbeat_index;       /* Raft: the prev_log_index of the latest heartbeat */
	bool has_indexes, idle, lost;
};

/* All zero is an empty one. */
struct flights {
	void *tree;
	size_t n;
	bool packets;                   /* the trace is of --hosts */
	struct key_filter filter;
	struct key_labels labels;
	struct link_memory link[LINKS];
};

void flights_release(struct flights *);
/* A new one, in the table; NULL where it is full or it is there already. */
struct message *flights_add(struct flights *, const struct trace_event *);
struct message *flights_find(const struct flights *, const struct trace_event *);
void flights_each(const struct flights *, void (*visit)(struct message *, void *), void *context);
/* Takes it out when no copy is under way any more, and frees it unless it is kept. */
void flights_settle(struct flights *, struct message *);
void message_free(struct message *);
/* What was delivered or dropped, duplicated, corrupted; the copy, or NULL. */
struct copy *message_fate(struct message *, const struct trace_event *);
/* Was it lost, and the one before it on its link was not? */
bool flights_first_loss(struct flights *, const struct message *, bool lost);

/* --- The model (spacetime.c, lives.c) --- */

enum lane_kind { LANE_NODE, LANE_CLIENT, LANE_OTHERS };

struct lane {
	char *name;
	size_t name_len;
	enum lane_kind kind;
	int order;                      /* of options.nodes */
	int rank;                       /* from the left, or the top */
	double u, width;
	/* as the trace goes on */
	int life, lead;                 /* open spans, or -1 */
	uint64_t lead_term;
	bool ended;                     /* has died and not started again */
	unsigned closed;                /* of a connection: by whom so far */
};

enum span_kind {
	SPAN_LIFE, SPAN_LEAD, SPAN_PAUSE, SPAN_SKEW, SPAN_DISK,
	SPAN_CUT,                       /* a node of a partition; group */
	SPAN_LINK, SPAN_ALONE,          /* isolated */
	SPAN_FAULT,                     /* without a lane: a fault's label, from its first lane to its last */
	SPAN_OPERATION, SPAN_UNSTACKED, /* the second: an operation for whose bracket there is no room */
	SPAN_START, SPAN_DEATH,         /* marks, which take no time */
	SPAN_TRIGGER,                   /* a crash point, which takes no time either */
	SPAN_KINDS,
};

/* Sets of kinds. */
enum {
	SPANS_OF_NODE = 1 << SPAN_PAUSE | 1 << SPAN_SKEW | 1 << SPAN_DISK,
	SPANS_OF_MARK = 1 << SPAN_START | 1 << SPAN_DEATH,
	SPANS_OF_BAND = 1 << SPAN_CUT | 1 << SPAN_LINK | 1 << SPAN_ALONE,
};

static inline bool span_kind_in(enum span_kind kind, unsigned kinds)
{
	return kinds & 1U << kind;
}

struct span {
	enum span_kind kind;
	const struct lane *lane;
	uint64_t from, to;              /* to UINT64_MAX: open */
	uint64_t id;                    /* of the fault; of an operation its msg_id */
	unsigned group;                 /* of a partition; of operations at once, which, when they are drawn */
	char label[SPAN_LABEL_BYTES];
	struct key_place key;           /* in the label of an operation */
	const char *sentence;           /* of a trigger, whose paths may not fit into a label */
};

struct counts { uint64_t sent, delivered, lost, duplicated, corrupted; };

/* The names that are remembered, with their lanes. */
struct known_names {
	struct known_name { struct wire_text text; struct lane *lane; } *at;
	uint32_t room;
	struct index index;
	struct lane *others;            /* the lane that further clients share, or NULL */
};

struct spot {
	const struct spacetime_spot *given;
	enum { SPOT_NO_LANE, SPOT_NODE, SPOT_CLIENT, SPOT_WAITING, SPOT_DONE } state;   /* the last two: matched */
	const struct lane *lane;
	uint64_t from, to;
	struct body request;
	char result[OPERATION_BYTES];   /* empty: no reply arrived */
};

struct spotlight {
	struct spot spot[SPACETIME_SPOTS_MAX];
	struct gap gap[2 * SPACETIME_SPOTS_MAX];
	struct message **ring;
	size_t gaps, room, next, to_follow;
	uint64_t skipped;               /* messages since the last one that is shown */
	uint64_t from, shown_to, arrived;
};

struct spacetime {
	struct memory memory;           /* owns the names, the command, item_found, the ring and fault_spans */
	struct spacetime_options o;
	uint64_t seed;
	bool lockstep, has_end;
	bool kills;                     /* the last fault was a kill */
	uint64_t torn_line;
	char *command;
	struct lane lane[SPACETIME_LANES_MAX];
	int lanes;
	struct known_names names;
	uint64_t lanes_left_out, clients;
	bool *item_found;               /* of options.nodes */
	size_t items;
	struct flights flights;
	struct flushes flushes;
	struct spotlight light;
	struct message **message;
	size_t messages, message_room;
	struct span *span;
	size_t spans, span_room;
	struct fault_spans fault_spans;
	uint64_t last_at;               /* of the trace so far */
	uint64_t drawn, excess;         /* events */
	bool full;
	uint64_t full_at;
	struct counts all;
	uint64_t hidden;                /* messages left out by the options */
	uint64_t of_net, bare;
	char family[FAMILIES][TYPE_BYTES];
	unsigned families;
};

/* Returns a copy with a NUL after it, which lives as long as the picture. */
char *spacetime_copy(struct spacetime *, struct wire_text);
/* A new one, valid until the next is made. */
struct span *spacetime_span(struct spacetime *, enum span_kind, const struct lane *, uint64_t from);
__attribute__((format(printf, 5, 6)))
void spacetime_mark(struct spacetime *, enum span_kind, const struct lane *, uint64_t at, const char *label, ...);
/* Where the picture's time ends, as far as is known. */
uint64_t spacetime_end(const struct spacetime *);
/* Is there room for one more event in the picture?  Counts it, as drawn or as left out. */
bool spacetime_takes(struct spacetime *, uint64_t at);

/* Do --types, --key, --nodes and --no-clients show the message?  Counts it if they do not. */
bool spacetime_selects(struct spacetime *, const struct message *);
/* Gives the message to the diagram, and creates the lanes of its two ends. */
void spacetime_keep(struct spacetime *, struct message *, uint64_t at);

/* spotlight.c: called before each event, for each message, for each fate of a lit message, and after the last event */
void spotlight_time(struct spacetime *, uint64_t at);
void spotlight_sent(struct spacetime *, struct message *);
void spotlight_arrived(struct spacetime *, const struct message *, const struct copy *);
void spotlight_close(struct spacetime *);

/* names.c */
void names_node(struct spacetime *, struct wire_text);
/* Gives the spots their lanes, after the nodes and before any other client. */
void names_spots(struct spacetime *);
/* The lane of a process, or NULL; and the same, made where there is none yet and one is to be seen. */
struct lane *names_lane(struct spacetime *, struct wire_text);
struct lane *names_lane_made(struct spacetime *, struct wire_text);
/* The same for a connection, which may get the line of one that has ended. */
struct lane *names_lane_connected(struct spacetime *, struct wire_text);
bool names_shown(struct spacetime *, struct wire_text);
/* Records for spacetime_nobody that this process exists, even if it gets no line. */
void names_note(struct spacetime *, struct wire_text);
/* Has it a place of its own: a node, the network, a client with a line? */
bool names_known(const struct spacetime *, struct wire_text);

/* lives.c: what an event says of the processes, of faults and of who leads */
void lives_event(struct spacetime *, const struct trace_event *);
/* Ends the span whose index is *open, if there is one. */
void lives_close_span(struct spacetime *, int *open, uint64_t at);
void lives_sent(struct spacetime *, const struct message *);
void lives_delivered(struct spacetime *, const struct message *, uint64_t at);
/* At the end: the lives that no event told of. */
void lives_close(struct spacetime *);

/* connection.c: one begins or ends; and what its bytes are called, as any text that is no message, in TYPE_BYTES */
void connection_event(struct spacetime *, const struct trace_event *);
bool text_type(char *type, struct wire_text);  /* returns true if it has cut the text */

/* fault.c: a fault in a few words, at its band; and as an order, "crash n1" */
void fault_label(char *out, size_t room, const struct fault_order *);
void fault_words(char *out, size_t room, const struct fault_order *);

#endif
