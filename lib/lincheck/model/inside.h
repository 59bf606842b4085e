/*
 * inside: what the models by name share.  Each reads the calls of its object, one by one, into things that happened: these are what
 * lib/core/object knows by their numbers.
 */
#ifndef MODEL_INSIDE_H
#define MODEL_INSIDE_H

#include "lib/lincheck/history/texts.h"
#include "lib/lincheck/model/model.h"
#include "lib/lincheck/model/pairs.h"
#include "lib/core/object/repeated.h"

/* An operation by its name. */
struct named_word { const char *f; int kind; };

struct thing {
	int32_t kind;                   /* the model's; not 0 */
	uint32_t value, other;          /* numbers of elements, of a process, of a text */
	int64_t amount;
	/* Not compared: things that are alike in the above are one. */
	uint32_t from, to;              /* in named.list: what was read */
	uint32_t state;                 /* the pair that this makes */
	bool phantom;                   /* it has what nobody put in, or something twice that is there but once */
};

struct named;
struct named_model {
	struct model model;
	const struct named_word *words; /* up to one without f */
	/* Notes what --initial says; 0, -1, -2.  NULL: it is a list of elements, and `not_a_list` is the error message. */
	int (*begin)(struct named *, struct wire_text initial);
	const char *not_a_list;
	/* Adds the operations of a call; 0, -1, -2. */
	int (*read)(struct named *, const struct history_call *, int kind);
	/* NULL, or what is seen only once all are there; 0 or -2. */
	int (*end)(struct named *);
	/* The state at the beginning. */
	uint64_t (*initial)(struct named *);
	uint32_t (*step)(void *self, uint64_t state, uint32_t what, uint64_t next[OBJECT_NEXT_MAX]);
	/* NULL, or as lib/core/object wants them. */
	bool (*commute)(const void *self, uint32_t what, uint32_t other);
	uint32_t (*missing)(const void *self, uint64_t state, uint32_t seen);
	uint32_t width;
	/* NULL, or: what the kinds of things are to lib/core/object/distinct.h, and which of its functions decides. */
	const enum distinct_kind *distinct;
	int not_distinct;               /* a kind that these do not know; 0: none */
	enum distinct_verdict (*decide)(const struct distinct_op *, uint32_t count, const struct distinct_options *,
					struct distinct_result *);
	/* NULL, or which of lib/core/object/repeated.h does where that one cannot. */
	enum distinct_verdict (*decide_repeated)(const struct distinct_op *, uint32_t count, const struct distinct_options *,
						 struct distinct_result *);
	bool of_pairs;                  /* the lower half of a state is a pair */
	bool of_elements;               /* which are its parts: see object_model.focus */
};

struct named {
	struct model_case *c;
	const struct named_model *model;
	struct texts elements;          /* numbers from 1 */
	struct thing *thing;
	uint32_t things, thing_room;
	struct index thing_index;
	uint32_t *list, listed;         /* elements that were read, one list after the other */
	size_t list_room;
	uint32_t initial_from, initial_to;      /* in list */
	int64_t amount;                 /* what a counter begins with */
	bool known;                     /* what a bank begins with is */
	struct pairs pairs;
	unsigned height;                /* of shelves */
	uint32_t *leaf;                 /* scratch of one shelf */
	uint32_t *focus, focused;       /* the only elements that are looked at; NULL: all */
	bool *in_focus;                 /* by element */
	uint32_t *roots;                /* scratch of keep */
	size_t roots_room;
};

int named_take(struct model_case *);
#define NAMED(n) { .name = (n), .take = named_take }

/* Says what is wrong with the line, or (call NULL) with --initial; returns -1. */
__attribute__((format(printf, 3, 4)))
int named_refuse(struct named *, const struct history_call *, const char *fmt, ...);

/* The number of an element from 1; 0: memory. */
uint32_t named_element(struct named *, struct wire_text json);
/* The same for a value of the history. */
static inline uint32_t named_value(struct named *n, uint32_t value)
{
	return named_element(n, history_text(n->c->history, value));
}

/* A whole number of at most 2^53 either way. */
bool named_amount(struct wire_text json, int64_t *amount);
/* One more number in n->list; false: memory. */
bool named_note(struct named *, uint64_t number);
/* The elements of a list into n->list; 0, -1: it is none, -2. */
int named_list(struct named *, struct wire_text json, uint32_t *from, uint32_t *to);

/* The number of a thing; OBJECT_IDLE: memory. */
uint32_t named_thing(struct named *, const struct thing *);
/* The same of one that there is already; OBJECT_IDLE: there is none. */
uint32_t named_find_thing(const struct named *, const struct thing *);
/* Adds a read that returned a list, as a thing of that kind; 0, -1, -2. */
int named_read(struct named *, const struct history_call *, int kind);
/* Gives each thing of that kind the state that `state_of` makes of its part of n->list; 0 or -2. */
int named_read_states(struct named *, int kind, uint32_t (*state_of)(struct named *, uint32_t from, uint32_t to));
/* Returns the elements in focus of a part of n->list as a linked list of pairs, the last element first. */
uint32_t named_chain(struct named *, uint32_t from, uint32_t to);

/* Room for so many operations more than calls; 0 or -2. */
int named_reserve(struct named *, uint32_t more);
/* Adds an operation on an element, which is its part; 0 or -2. */
int named_add_element(struct named *, const struct history_call *, int kind, uint32_t element, int lost_kind);
/* One that is about no element. */
int named_add_plain(struct named *, const struct history_call *, int kind, int lost_kind, bool sees);

/* Shelves have room for so many elements; 0 or -2. */
int named_shelve(struct named *, uint64_t elements);
/* That of n->leaf, which is lost. */
uint32_t named_shelf(struct named *);

/* Is it looked at? */
static inline bool named_sees(const struct named *n, uint32_t element)
{
	return !n->focus || n->in_focus[element];
}

/* Finds the phantoms among what was read of elements that are put in so; 0 or -2. */
int named_find_phantoms(struct named *, int put, int read, bool once);

/* One state follows; or memory did not do for its pair. */
static inline uint32_t named_next(uint64_t state, uint64_t next[OBJECT_NEXT_MAX])
{
	next[0] = state;
	return (uint32_t)state == PAIRS_FULL ? OBJECT_STUCK : 1;
}

/* sequence.c: the kinds of things of a queue and a stack.  ANY is a take whose result is unknown. */
enum { SEQUENCE_PUT = 1, SEQUENCE_TAKE, SEQUENCE_EMPTY, SEQUENCE_ANY, SEQUENCE_KINDS };
extern const enum distinct_kind sequence_distinct[SEQUENCE_KINDS];
int sequence_read(struct named *, const struct history_call *, int kind);
/* Guesses from the takes in which order elements were put, and which puts of unknown outcome happened; 0 or -2. */
int sequence_end(struct named *, bool last_first);

extern const struct named_model model_set, model_counter, model_queue, model_stack, model_lock, model_bank, model_log;

#endif
