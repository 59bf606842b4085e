/*
 * inside: the interface between a workload and the clients that run it.
 *
 * A workload generates operations, writes requests, reads replies and checks the result. clients.c handles the rate,
 * timeouts, errors and the history.
 */
#ifndef MAELSTROM_INSIDE_H
#define MAELSTROM_INSIDE_H

#include "lib/core/fault/fault.h"
#include "lib/base/json/text.h"
#include "lib/base/json/wire.h"
#include "lib/base/histogram.h"
#include "lib/base/utf8.h"
#include "cmd/netfault/maelstrom/arrivals.h"
#include "cmd/netfault/maelstrom/maelstrom.h"

#define NEVER UINT64_MAX

enum {
	ERROR_BYTES = 256, KINDS_MAX = 8,
	PROBE_REPEATS_MAX = 3,          /* at the end of the probes */
	PROBES_MIN = 20,                /* per node, so that they have each kind of operation */
	CHANCES_MIN = 20,               /* reads that must all have missed a write before a pass counts as vacuous */
};

/* In the order of a run. */
enum phase { PHASE_SETUP, PHASE_LOAD, PHASE_RETRY, PHASE_PROBE, PHASE_REST, PHASE_LAST, PHASE_STORE_PROBE, PHASE_OVER };

/* A client and its current operation. A client has one request in flight at most. */
struct op {
	bool in_flight, in_setup;       /* a request is in flight; it is the setup message */
	bool last, is_probe;            /* the operation is a final read; a probe */
	bool is_measured;               /* it has started before the final reads */
	uint32_t node;                  /* the only node that this client uses */
	uint64_t process, line;         /* in the history; line: the number of the invoke line */
	uint64_t msg_id, sent_ns;       /* of the last request */
	struct kind *kind;              /* of the last request */
	const char *field;              /* the field that the reply may have beside its type and ids; or nullptr */
	uint64_t free_ns;               /* the earliest retry of a setup message or a final read */
	uint64_t start_ns;              /* the scheduled start, from which latency is measured */
	const char *f;                  /* in the history; a constant, set by `generate` */
	/* Only in a node's first client: the node accepted the setup; a final read succeeded; no other is needed. */
	bool set_up, has_read, done;
	bool has_served;                /* an operation of the load succeeded at the node */
	unsigned probed;                /* the EFFECT_ bits of the probes that have succeeded at the node */
	uint64_t probes;                /* that the node has served */
	uint64_t repeats, first_draw;   /* once `probed` is complete, a failed probe is repeated with the same random choices */
	size_t keys_read, refusals;     /* the final reads of a store that had a result, and those that had an error */
	/* For the workload's use: */
	int64_t value, key, from;
	int step;                       /* the index of the request within the operation */
	const char *next;               /* the type of the request to send, a constant; nullptr while it is in flight */
	bool again;                     /* the final reads or the probes continue after a pause */
	bool new_key;                   /* the key may not exist, so error 22 does not show that it has a value */
	struct buf invoke;              /* the fields of its history line, such as `"value":3` */
};

/* Why a request did not succeed. A later constant explains more. */
enum trouble { TROUBLE_NONE, TROUBLE_TIMEOUT, TROUBLE_ERROR, TROUBLE_INVALID };

/* Statistics for the requests of one type. */
struct kind {
	const char *f;                  /* the type; a constant */
	uint64_t sent, served;          /* served: succeeded, or failed on the data, like a cas mismatch */
	enum trouble trouble;           /* of the request that best explains a failure */
	uint64_t line;                  /* its invoke line */
	char error[ERROR_BYTES];        /* its node and reply */
};

struct maelstrom {
	struct maelstrom_options options;
	const struct maelstrom_workload *workload;
	void *self;                     /* the workload's state */
	struct op *client;              /* client i is c(i+1), of node i % nodes */
	uint32_t clients;
	uint32_t in_flight;             /* clients with a request in flight */
	uint64_t late_ns;               /* no request times out before this */
	struct kind kind[KINDS_MAX];
	struct kind final_kind;         /* a store's final reads, which neither pass nor fail a type of request */
	struct kind probe_kind[KINDS_MAX];      /* nor do the probes */
	enum phase phase;
	uint64_t now_ns, since_ns;      /* since: the start of the phase, or NEVER */
	struct arrivals arrivals;
	bool recovered;                 /* see maelstrom_recovered */
	struct fault_stream random;
	uint64_t random_index;
	uint64_t processes, lines;      /* in the history */
	uint64_t *ended_ns;             /* by invoke line: when the operation ended, or NEVER */
	size_t ended_room;
	struct buf request;             /* the next request's fields beside type and msg_id, each after a comma */
	struct buf out, history, warnings, gaps;
	struct maelstrom_count count;
	struct histogram latency, delay;
	char violation[MAELSTROM_WHY_BYTES];    /* the first violation, which ends the run; or empty */
	struct maelstrom_finding finding;
};

struct maelstrom_workload {
	const char *name;
	size_t self_bytes;                      /* the size of its state, which starts as zeros */
	void (*open)(struct maelstrom *), (*close)(struct maelstrom *);         /* each may be nullptr */
	/* Writes m->request for a node's setup message, and returns its type. May be nullptr. */
	const char *(*write_setup)(struct maelstrom *);
	/*
	 * Generates the next operation, or a final read: sets f, its own fields and, unless the value is null,
	 * `invoke`. Writes m->request for its first request, whose type is f unless it sets op->next.
	 */
	void (*generate)(struct maelstrom *, struct op *);
	/*
	 * Handles a reply of the expected type, such as `read_ok`. Writes the fields of the history's completion line to
	 * `completion`, unless they are those of `invoke`. Returns nullptr, or the rule that an invalid reply breaks,
	 * which leaves the outcome unknown. Setting op->next and m->request continues with the next step.
	 */
	const char *(*handle_reply)(struct maelstrom *, struct op *, const struct wire_line *, struct buf *completion);
	/* Called when an operation fails or its outcome is unknown. May be nullptr. */
	void (*handle_failure)(struct maelstrom *, const struct op *, bool unknown);
	/* Reports a violation with maelstrom_violation, which overrides `why`. */
	void (*check)(struct maelstrom *, struct buf *why);
	const struct histogram *(*measure_delay)(struct maelstrom *);   /* fills and returns `delay`; or nullptr */
	/*
	 * For a store, which needs no rest: returns whether the client has a key left for its final reads. A node that
	 * ignores them causes only a warning. May be nullptr.
	 */
	bool (*has_unread)(const struct maelstrom *, const struct op *);
	bool last;                      /* each node gets a final read after the rest phase */
	bool lincheck;                  /* without a violation, the verdict is MAELSTROM_BY_HISTORY */
};

/* Returns a uniform random number below `bound`. */
static inline uint64_t maelstrom_random(struct maelstrom *m, uint64_t bound)
{
	return fault_below(m->random, m->random_index++, bound);
}

static inline bool is_probing(const struct maelstrom *m)
{
	return m->options.strict && m->phase == (m->workload->has_unread ? PHASE_STORE_PROBE : PHASE_PROBE);
}

static inline bool is_read(const struct op *op)
{
	return !strcmp(op->f, "read");
}

/* Returns the value in `invoke`, which must have no other field. */
static inline struct wire_text invoke_value(const struct op *op)
{
	return (struct wire_text){ op->invoke.at + strlen("\"value\":"), op->invoke.len - strlen("\"value\":") };
}

/* Generates the client's next operation, or with `last` its final read, and sends the first request. */
void maelstrom_start_op(struct maelstrom *, struct op *, uint64_t start_ns, bool last);
/* Sends the operation's next request or, with `setup`, the setup message. */
void maelstrom_send(struct maelstrom *, struct op *, bool setup);
/* Stops waiting for a reply. A setup message is sent again later. */
void maelstrom_abandon(struct maelstrom *, struct op *);

/* The invoke lines of contradicting operations. The last one shows the anomaly. Zeros and repeats are ignored. */
#define LINES(...) ((const uint64_t[MAELSTROM_LINES_MAX]){ __VA_ARGS__ })

/* Records a violation, which ends the run. The first violation is the reason in the verdict. */
[[gnu::format(printf, 4, 5)]]
void maelstrom_violation(struct maelstrom *, const char *anomaly, const uint64_t *lines, const char *fmt, ...);
/* Records a warning, unless one of this name exists.  --strict fails a run with a gap. */
enum warning { WARN_ODDITY, WARN_GAP };
[[gnu::format(printf, 4, 5)]]
void maelstrom_warn(struct maelstrom *, enum warning, const char *name, const char *fmt, ...);

/* Remembers why a request did not succeed. `reply` is nullptr after a timeout, and `rule` unless the reply is invalid. */
void maelstrom_trouble(struct maelstrom *, const struct op *, const struct wire_line *reply, const char *rule);
/* Records a violation whose sentence ends with the remembered trouble of this kind of request. */
[[gnu::format(printf, 3, 4)]]
void maelstrom_unserved(struct maelstrom *, const struct kind *, const char *fmt, ...);

/* Returns a field of the body, of kind WIRE_ABSENT if it is missing. */
struct wire_value maelstrom_field(const struct wire_line *, const char *name);
/* The same for the one field that the schema of a reply has. */
struct wire_value maelstrom_result(struct op *, const struct wire_line *, const char *name);

static inline const char *node_of(const struct maelstrom *m, const struct op *op)
{
	return m->options.node[op->node];
}

/* For %.*s: all of a text. */
#define WHOLE(text) (int)(text).len, (text).p
/* For %s: the start of a value from a node. */
#define SHOWN(text) json_excerpt((text).p, (text).len, 60).s

extern const struct maelstrom_workload maelstrom_echo, maelstrom_unique_ids, maelstrom_broadcast, maelstrom_g_set, maelstrom_g_counter,
	maelstrom_pn_counter, maelstrom_kafka, maelstrom_lin_kv, maelstrom_txn_list_append, maelstrom_txn_rw_register;

extern const char *const maelstrom_mix_name[MIX_KINDS];

#endif
