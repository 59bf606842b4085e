/*
 * inside: what a workload is, and what the clients do for all of them.
 *
 * A workload draws operations, says them as requests, takes the answers, and judges.  Clients (clients.c) do the rest: the rate,
 * time limits, errors, the history.
 */
#ifndef MAELSTROM_INSIDE_H
#define MAELSTROM_INSIDE_H

#include "lib/core/fault/fault.h"
#include "lib/base/json/wire.h"
#include "lib/base/arrival.h"
#include "lib/base/histogram.h"
#include "lib/netfault/maelstrom/maelstrom.h"

#define NEVER UINT64_MAX

enum { TYPE_BYTES = 48, ERROR_BYTES = 128, KINDS_MAX = 8 };

enum phase { PHASE_TELL, PHASE_LOAD, PHASE_REST, PHASE_LAST, PHASE_OVER };

/* What a client does: one thing at a time. */
struct op {
	bool asking, telling;           /* telling: what the node has to know first */
	bool last;                      /* after the rest */
	uint32_t node;                  /* its own: it asks no other one */
	uint64_t process;               /* in the history */
	uint64_t msg_id, asked_ns;      /* of the last request */
	char expects[TYPE_BYTES];       /* its answer's type: the request's, and _ok */
	uint64_t free_ns;               /* what a node does not answer, or not now, is asked again then */
	uint64_t began_ns;              /* when it should have */
	const char *f;                  /* in the history; a constant, set by `draw` */
	/* The workload's own: */
	int64_t value, key, from;
	int step;                       /* of several requests, from 0 */
	bool more;                      /* another request follows the answer just taken */
	struct buf asked;               /* members of its line in the history: `"value":3` */
};

/* What became of the operations of one f. */
struct kind {
	const char *f;
	uint64_t begun, served;         /* served: succeeded, or refused for what is stored, as a cas that finds another value */
	char error[ERROR_BYTES];        /* the last one: who said what */
};

struct maelstrom {
	struct maelstrom_options options;
	const struct maelstrom_workload *workload;
	void *self;                     /* the workload's */
	struct op *client;              /* client i is c(i+1), of node i % nodes */
	uint32_t clients, next;         /* next: who is asked first whether he is free */
	uint32_t asking;                /* so many clients are */
	uint64_t late_ns;               /* no request is too old before then */
	bool *told, *read;              /* by node: it knows what it has to know first; it was read for the last time */
	struct kind kind[KINDS_MAX];
	enum phase phase;
	uint64_t now_ns, since_ns;      /* since: the phase began; NEVER: not yet */
	struct arrival arrival;
	struct fault_stream draws;
	uint64_t drawn;
	uint64_t processes;
	struct buf out, history;
	struct maelstrom_count count;
	struct histogram latency;
	char wrong[MAELSTROM_WHY_BYTES];        /* the first thing that cannot be, whatever follows: it ends the run; empty: none */
	uint64_t wrong_ns;              /* when */
	char check[ERROR_BYTES];        /* see maelstrom_check */
};

struct maelstrom_workload {
	const char *name;
	void *(*open)(struct maelstrom *);      /* or NULL */
	void (*close)(void *self);
	/* What a node is told before all, as members of a body: `"type":"topology",...`; or NULL. */
	void (*tell)(struct maelstrom *, struct buf *body);
	/* The next operation of a client: f, what is the workload's own, and `asked`.  With `last` set: that of a node after the rest. */
	void (*draw)(struct maelstrom *, struct op *);
	/* Its request, as members of a body, type first, without msg_id. */
	void (*ask)(struct maelstrom *, const struct op *, struct buf *body);
	/*
	 * An answer of the type that the request's has to have: `read_ok` for `read`.  Adds the members of the line that ends it in the
	 * history; NULL, or what is wrong with it.  With op->more it goes on with the next step, and nothing ends.
	 */
	const char *(*take)(struct maelstrom *, struct op *, const struct wire_line *, struct buf *answered);
	/* It ended without: it failed, or nobody knows.  Or NULL. */
	void (*lose)(struct maelstrom *, const struct op *, bool unknown);
	enum maelstrom_verdict (*judge)(struct maelstrom *, struct buf *why);
	bool (*delay)(const struct maelstrom *, uint32_t millionths, uint64_t *ns);     /* or NULL */
	bool last;                      /* each node is read once more, after the rest */
};

/* Evenly in 0 .. bound - 1. */
static inline uint64_t maelstrom_draw(struct maelstrom *m, uint64_t bound)
{
	return fault_below(m->draws, m->drawn++, bound);
}

static inline bool is_read(const struct op *op)
{
	return !strcmp(op->f, "read");
}

/* Notes what cannot be: the run ends, and the first of these is the verdict's reason. */
__attribute__((format(printf, 2, 3)))
void maelstrom_wrong(struct maelstrom *, const char *fmt, ...);

/* The answer is not what the protocol wants: `why` says what is; NULL: its type. */
void maelstrom_complain(struct maelstrom *, const struct op *, const struct wire_line *, const char *why);
/* A node has not heard what it has to know first. */
void maelstrom_untold(struct maelstrom *);
/* What becomes of operations of that f. */
struct kind *maelstrom_kind(struct maelstrom *, const char *f);
/* An operation ends without: with an error, or with no line at all (NULL). */
void maelstrom_no_answer(struct maelstrom *, const struct op *, const struct wire_line *);

/* A member of a body by its name; absent where there is none. */
struct wire_value maelstrom_member(const struct wire_line *, const char *name);

extern const struct maelstrom_workload maelstrom_echo, maelstrom_unique_ids, maelstrom_broadcast, maelstrom_g_set, maelstrom_g_counter,
	maelstrom_pn_counter, maelstrom_kafka, maelstrom_lin_kv, maelstrom_txn_list_append, maelstrom_txn_rw_register;

#endif
