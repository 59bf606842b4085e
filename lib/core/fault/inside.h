/* inside: what the parts of the fault module share. */
#ifndef FAULT_INSIDE_H
#define FAULT_INSIDE_H

#include "lib/core/fault/aimed.h"
#include "lib/core/fault/lookup.h"
#include "lib/core/kit/index.h"

/* --- draw.c --- */

uint64_t fault_absorb(uint64_t hash, const char *text, size_t len);
double fault_unit_of(uint64_t bits);
uint64_t fault_below_of(uint64_t bits, uint64_t bound);

/* --- number.c: right to some 1e-15 of their value --- */

double fault_log(double x);             /* x > 0 */
double fault_exp(double x);
double fault_sqrt(double x);            /* x >= 0 */
double fault_normal(double p);          /* what the standard normal distribution is below with probability p; 0 < p < 1 */

/* --- text.c --- */

/* A text that grows.  If memory runs out, it stays `failed` and `at` is NULL. */
struct fault_text {
	char *at;                       /* NUL-terminated, NULL while nothing was added; the holder's to free */
	size_t len, room;
	bool failed;
};
void fault_text_add(struct fault_text *, const char *, size_t len);
char *fault_text_copy(const char *);    /* as strdup */

/* A clause of at most FAULT_WHY_BYTES: what is before, the name, what is after. */
const char *fault_clause(char *why, const char *before, const char *name, size_t len, const char *after);

/* --- pattern.c: "A>B" and "A<>B" --- */

struct fault_side {
	const char *at;                 /* in the order's text */
	size_t len;
	enum { FAULT_SIDE_NAME, FAULT_SIDE_GLOB, FAULT_SIDE_CLIENT } kind;
};
struct fault_pattern { struct fault_side from, to; bool both, open; };

/* False: it is no pattern.  Which of its names are right is the net's to say. */
bool fault_pattern_read(struct fault_pattern *, const char *text);
/* Does the star stand for any bytes? */
bool fault_glob(const char *glob, size_t glob_len, const char *name, size_t len);
bool fault_pattern_matches(const struct fault_pattern *, const char *from, size_t from_len, bool from_node,
			   const char *to, size_t to_len, bool to_node);

/* --- due.c: what is due, the earliest first --- */

/*
 * Embedded in what is due.  At one time ends come before what is planned, and else the lower number first.
 */
struct fault_due {
	uint64_t at_ns, number;
	bool planned;
	size_t place;                   /* in the heap */
};
struct fault_heap { struct fault_due **due; size_t count, room; };

void fault_heap_add(struct fault_heap *, struct fault_due *);   /* reserved before */
void fault_heap_remove(struct fault_heap *, struct fault_due *);

/* --- The net --- */

#define FAULT_IDS (UINT64_C(1) << 53)            /* an order's own id is kept below that, as JSON holds it */

/* A fault that goes on. */
struct fault_force {
	struct fault_due due;           /* its end; FAULT_NEVER: in no heap */
	struct fault_order order;       /* nodes: of crash, pause and skew those that no newer one took over */
	struct fault_pattern pattern;   /* LINK */
	struct fault_force *before, *after;
	struct fault_lookup_entry lookup;
};

/* In the order they began. */
struct fault_forces { struct fault_force *first, *last; size_t count; };

struct fault_planned { struct fault_due due; struct fault_order order; };

/* Faults of processes: which of them a node has. */
enum fault_hold { FAULT_HOLD_CRASH, FAULT_HOLD_PAUSE, FAULT_HOLD_SKEW, FAULT_HOLD_DISK, FAULT_HOLDS };

/* Orders told of, which stay until the next call. */
struct fault_told { struct fault_order *order; size_t count, room; };

struct fault_nemesis_state {
	struct fault_stream stream;
	unsigned kinds;                 /* bits of those that can be done here; 0: none */
	uint64_t count;                 /* so far */
	uint64_t next_ns;               /* FAULT_NEVER: none */
	bool follows;                   /* the next strike is a crash after failed flushes */
	bool interrupts;                /* the next strike falls into the recovery from a crash of all nodes */
	struct fault_stream sides;      /* chose the minority of that crash */
	bool has_aimed;                 /* a fault has started at a call */
	uint64_t stalls, stall_end_ns;  /* the long stalls of disks so far, and the end of the last */
};

enum { FAULT_CUT_DIGITS = 18 };  /* an isolation counts twice between two of its nodes */

struct fault_net {
	struct memory memory;           /* owns all arrays below */
	struct fault_options options;   /* `orders` says nothing any more; `nodes` is name */
	const char **name;              /* of the nodes, and from first_client on of clients_known */
	size_t first_client, ends;      /* `ends`: the length of each array by node */
	size_t *name_len;
	struct index names;             /* of `name`; it has room for all nodes that there may be */

	uint64_t now_ns;
	uint64_t last_id, options_id, numbers;  /* options_id: of the last permanent order */
	struct fault_planned *planned;
	size_t skipped;                 /* see fault_net_skipped */
	struct fault_heap heap;
	struct fault_forces forces;     /* the permanent ones come first */
	struct fault_lookup lookup;
	size_t in_force[FAULT_ORDERS];  /* by kind, without the permanent ones */
	struct fault_force **hold[FAULT_HOLDS];         /* by node */
	struct fault_nemesis_state nemesis;
	bool calm, calm_done;           /* the options' settings have ended; calm_ns is past */

	struct fault_told told;
	bool handed;                    /* what is told of was seen by the caller */
	struct fault_order *listed;     /* the result of fault_net_list, with room for every fault; borrows the texts */
	size_t listed_room;

	/* cut.c: bit TO of row FROM */
	uint64_t *cut;
	size_t words;                   /* of a row */
	size_t cut_words;               /* that are not 0 */
	uint64_t *cut_count[FAULT_CUT_DIGITS];  /* how many faults cut each link: one such matrix per binary digit */
	size_t cut_digits;              /* that are allocated */
	bool stale_cut;                 /* the faults' nodes are changing: fault_cut_rebuild follows */
	size_t biting;                  /* link orders in force, the permanent ones too, that do something */
	uint64_t version;

	/* names.c, shapes.c, cut.c: room to work in, of a value a node */
	uint16_t *member, *pool;
	uint16_t *group;
	uint64_t *named, *among;        /* rows */

	struct { struct fault_stream order, plan; uint64_t orders, plans; } draws;      /* of shapes and "?" */
	char why[FAULT_WHY_BYTES];
};

static inline bool fault_bit(const uint64_t *row, size_t i)
{
	return row[i / 64] >> i % 64 & 1;
}

static inline void fault_set_bit(uint64_t *row, size_t i)
{
	row[i / 64] |= UINT64_C(1) << i % 64;
}

/* --- names.c: the nodes that a text names --- */

/* Returns NULL, or why no fate can be drawn from the settings. */
const char *fault_settings_wrong(const struct fault_settings *);
/* NULL, or what is wrong with the order, one clause. */
const char *fault_check(struct fault_net *, const struct fault_order *);
/*
 * Fills net->member with a drawn text's nodes and net->group with their groups, 0, 1, ...; their number.  Names of nodes that have
 * gone are passed over.
 */
size_t fault_names_read(struct fault_net *, const char *nodes);
/* The names of `count` of net->pool, parted by commas; NULL: no memory. */
char *fault_names_of_pool(struct fault_net *, size_t count);
/* Removes a name from the text, if it is there.  Returns false if it is the last name of its group. */
bool fault_names_remove(char *nodes, const char *name, size_t len);
/* Some of `of` (first so many nodes) drawn into the first `count` of net->pool. */
void fault_names_pick(struct fault_net *, size_t of, size_t count, struct fault_stream, uint64_t n);

/* --- shapes.c --- */

/* The groups of a partition's shape, drawn over all nodes; NULL: no memory. */
char *fault_shape_drawn(struct fault_net *, const struct fault_order *, struct fault_stream);

/* --- cut.c --- */

/* Makes room for one more partition or isolation.  Returns false if memory runs out. */
__attribute__((warn_unused_result))
bool fault_cut_reserve(struct fault_net *);
/* Adds the order's cuts if `starts`, and otherwise takes them back. */
void fault_cut_count(struct fault_net *, const struct fault_order *, bool starts);
/* All anew, of what is in force. */
void fault_cut_rebuild(struct fault_net *);

/* --- force.c: faults begin and end --- */

/* The order as it is drawn (checked); true, or false where there is no memory: nothing is changed then. */
__attribute__((warn_unused_result))
bool fault_carry_out(struct fault_net *, uint64_t at_ns, const struct fault_order *, struct fault_stream);
/* By its time.  False: no memory. */
__attribute__((warn_unused_result))
bool fault_force_ends(struct fault_net *, uint64_t at_ns, struct fault_force *);
void fault_forces_release(struct fault_net *);
/* Appends a force that has a copy of the order, and no end.  Returns NULL if memory runs out. */
__attribute__((warn_unused_result))
struct fault_force *fault_force_new(struct fault_net *, const struct fault_order *, uint64_t id);
/* Removes a node from the faults that name it. */
void fault_force_forget(struct fault_net *, const char *name);
/* May no more begin? */
bool fault_full(const struct fault_net *);

/* --- nemesis.c --- */

void fault_nemesis_init(struct fault_net *);
/* Carries its fault out that is due, and draws when the next one is. */
void fault_nemesis_strike(struct fault_net *);

#endif
