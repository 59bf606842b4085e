/*
 * inside: declarations shared by the built-in models.  Each model turns the calls on its object into actions.  Equal
 * actions share one number, by which cmd/lincheck/core/object refers to them.
 */
#ifndef MODEL_INSIDE_H
#define MODEL_INSIDE_H

#include "cmd/lincheck/history/texts.h"
#include "cmd/lincheck/model/model.h"
#include "cmd/lincheck/model/pairs.h"
#include "cmd/lincheck/core/object/repeated.h"

/* An operation by its name. */
struct named_word { const char *f; int kind; };

struct action {
	int32_t kind;                   /* the model's; not 0 */
	uint32_t value, other;          /* numbers of elements, of a process, of a text */
	int64_t amount;
	/* The fields above identify the action; the fields below do not. */
	uint32_t from, to;              /* in named.list: what was read */
	uint32_t state;                 /* the state that a read saw */
	bool phantom;                   /* a read of an element that was never put, or of a duplicate */
};

struct named;
struct named_model {
	struct model model;
	const struct named_word *words; /* up to one without f */
	/* Notes what --initial says; 0, -1, -2.  nullptr: `contents` parses it. */
	int (*begin)(struct named *, struct wire_text initial);
	/* Appends to named.list the contents that --initial or a read gives; 0, -1, -2.  The errors are for -1. */
	int (*contents)(struct named *, struct wire_text json, uint32_t *from, uint32_t *to);
	const char *bad_initial, *bad_read;
	int observes;                   /* the kind that found nothing if it fails with code 20; 0: none */
	/* Adds the operations of a call; 0, -1, -2.  Of the calls that failed, it gets only those observations. */
	int (*read)(struct named *, const struct history_call *, int kind);
	/* Optional: runs after all calls were read; 0 or -2. */
	int (*end)(struct named *);
	/* Makes the initial state of the initial contents.  nullptr: that state is named.amount. */
	uint64_t (*initial)(struct named *, uint32_t from, uint32_t to);
	uint32_t (*step)(void *self, uint64_t state, uint32_t what, uint64_t next[OBJECT_NEXT_MAX]);
	/* nullptr, or as cmd/lincheck/core/object wants them. */
	bool (*commute)(const void *self, uint32_t what, uint32_t other);
	uint32_t (*missing)(const void *self, uint64_t state, uint32_t seen);
	uint32_t width;
	/* Optional: the kind in cmd/lincheck/core/object/distinct.h of each kind of action, and the function that decides. */
	const enum distinct_kind *distinct;
	int not_distinct;               /* a kind that `decide` cannot handle; 0: none */
	enum distinct_verdict (*decide)(const struct distinct_op *, uint32_t count, const struct distinct_options *,
					struct distinct_result *);
	/* Optional: the function of cmd/lincheck/core/object/repeated.h that is tried where `decide` cannot decide. */
	enum distinct_verdict (*decide_repeated)(const struct distinct_op *, uint32_t count, const struct distinct_options *,
						 struct distinct_result *);
	bool of_pairs;                  /* the lower half of a state is a pair */
	bool of_elements;               /* the elements are the object's parts: see object_model.focus */
};

struct named {
	struct model_case *c;
	const struct named_model *model;
	struct texts elements;          /* numbers from 1 */
	struct action *action;
	uint32_t actions, action_room;
	struct index action_index;
	uint32_t *list, listed;         /* elements that were read, one list after the other */
	size_t list_room;
	uint32_t initial_from, initial_to;      /* in list */
	int64_t amount;                 /* a counter's initial sum; a log's lowest position */
	struct pairs pairs;
	unsigned height;                /* of the persistent arrays */
	uint32_t *leaf;                 /* scratch: the elements of one persistent array */
	uint32_t *focus, focused;       /* the only elements that are looked at; nullptr: all */
	bool *in_focus;                 /* by element */
	uint32_t *roots;                /* scratch of keep */
	size_t roots_room;
};

int named_take(struct model_case *);
#define NAMED(n) { .name = (n), .take = named_take }

/* Records an error in the call's line, or in --initial if the call is nullptr.  Returns -1. */
[[gnu::format(printf, 3, 4)]]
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
#define READ_NOT_A_LIST "the result of the read is not a list"

/* Returns the number of an action, which is added if it is new; OBJECT_IDLE if memory runs out. */
uint32_t named_action(struct named *, const struct action *);
/* Returns the number of an existing action, or OBJECT_IDLE. */
uint32_t named_find_action(const struct named *, const struct action *);
/* Adds a read of the contents, if it succeeded, as an action of that kind; 0, -1, -2. */
int named_read(struct named *, const struct history_call *, int kind);
/* Gives each action of that kind the state that `state_of` makes of its part of n->list; 0 or -2. */
int named_read_states(struct named *, int kind, uint64_t (*state_of)(struct named *, uint32_t from, uint32_t to));
/* Returns the elements in focus of a part of n->list as a linked list of pairs, the last element first. */
uint64_t named_chain(struct named *, uint32_t from, uint32_t to);

/* Room for so many operations more than calls; 0 or -2. */
int named_reserve(struct named *, uint32_t more);
/* Adds an operation on an element, which is its part; 0 or -2. */
int named_add_element(struct named *, const struct history_call *, int kind, uint32_t element, int lost_kind);
/* Adds an operation that concerns no element; 0 or -2. */
int named_add_plain(struct named *, const struct history_call *, int kind, int lost_kind, bool sees);

/* Sets the height of the persistent arrays so that they hold that many elements; 0 or -2. */
int named_size_arrays(struct named *, uint64_t elements);
/* Returns the persistent array with the elements of n->leaf, which is overwritten. */
uint32_t named_array(struct named *);

/* True if the element is in focus. */
static inline bool named_sees(const struct named *n, uint32_t element)
{
	return !n->focus || n->in_focus[element];
}

/* Marks the reads that contain an element that no `put` added, or, with `once`, an element twice; 0 or -2. */
int named_find_phantoms(struct named *, int put, int read, bool once);

/* Returns the single next state, or OBJECT_STUCK if memory ran out for its pair. */
static inline uint32_t named_next(uint64_t state, uint64_t next[OBJECT_NEXT_MAX])
{
	next[0] = state;
	return (uint32_t)state == PAIRS_FULL ? OBJECT_STUCK : 1;
}

/* sequence.c: the kinds of actions of a queue and a stack.  ANY is a take whose result is unknown. */
enum { SEQUENCE_PUT = 1, SEQUENCE_TAKE, SEQUENCE_EMPTY, SEQUENCE_ANY, SEQUENCE_KINDS };
extern const enum distinct_kind sequence_distinct[SEQUENCE_KINDS];
int sequence_read(struct named *, const struct history_call *, int kind);
/* Guesses from the takes in which order elements were put, and which puts of unknown outcome happened; 0 or -2. */
int sequence_end(struct named *, bool last_first);

extern const struct named_model model_set, model_counter, model_queue, model_stack, model_lock, model_bank, model_log,
	model_string;

#endif
