/*
 * inside: what the files of the history module share.
 *
 * While lines come, an operation is a record, 28 bytes, in the order of calls.  At the end the records that a checker wants are
 * sorted by key, into what it wants, and go.
 */
#ifndef HISTORY_INSIDE_H
#define HISTORY_INSIDE_H

#include "cmd/lincheck/history/history.h"
#include "cmd/lincheck/history/texts.h"

enum function { F_NONE, F_READ, F_WRITE, F_CAS, F_DELETE, F_TXN, F_CALL };

enum fate {
	FATE_OPEN,                      /* as yet, or for good: an info, or no second line */
	FATE_OK, FATE_NO_KEY, FATE_OTHER_VALUE,
	FATE_NOT_FROM,                  /* one of these two */
	FATE_GONE,                      /* did not happen, or is of no use */
};

struct record {
	uint32_t key;                   /* from 0 */
	uint32_t value, from;           /* as lin_op has them; of a txn, `value` is its place among them */
	uint32_t called, returned;      /* 0: never */
	uint32_t process;
	uint8_t f, fate;
	bool create : 1, missing_ok : 1;
	uint8_t call_f;                 /* of a call: calls.c */
};

/* True if the operation changes its key without observing it.  Such a delete is a write of LIN_MISSING. */
static inline bool record_is_blind(const struct record *r)
{
	return r->f == F_WRITE || (r->missing_ok && r->fate != FATE_NO_KEY);
}

enum { RECORDS_A_PIECE = 4096, CALL_FUNCTIONS_MAX = 255 };

struct key_state {
	uint32_t kept;
	uint32_t no_list_line;          /* the first that read something else of it, 0: none */
	uint32_t blind_since;           /* the line from which on nobody knows what it holds, 0: none */
	bool written, appended;
	struct key_list *list;          /* NULL: none was read */
};

/* The longest list read of a key.  Those that are its beginning share its memory. */
struct key_list {
	uint32_t *value;
	uint32_t count, room;
};

/* A process's operation under way is its record's number from 1 on. */
enum { PROCESS_FREE = 0 };
#define PROCESS_ENDED UINT32_MAX

/* A line's members, as they stand. */
enum member { M_PROCESS, M_TYPE, M_F, M_KEY, M_VALUE, M_CODE, M_ERROR, M_CREATE, M_INDEX, M_OPERATION, M_FOUND, M_TIME, MEMBERS };

struct history {
	struct history_options options;
	struct memory memory;           /* owns this struct and all that it keeps */
	struct wire_names *names;
	struct buf scratch;             /* of a canonical form */
	char *problem;                  /* of the line that is fed */
	uint32_t line;
	uint32_t untimed;               /* see history_untimed */
	bool ended;
	size_t appends;                 /* invoked so far */
	bool has_conditions;            /* or something is added */
	bool foreign;                   /* of another program */
	bool placed;                    /* a line's bytes are not those that the user has */
	struct history_counts counts;

	/* What every key has in the beginning is LIN_MISSING as a value: null, or this one. */
	uint32_t initial;               /* 0: null */
	bool null_is_value;             /* and can be written */

	/* doubt.c */
	struct history_doubts doubts;
	struct latest { double time; uint32_t line; } latest[2];        /* of the completions, and of the invocations */

	/* pairs.c */
	enum history_pairs pairs;
	bool pairs_matter;
	char *wait;                     /* lines from before it was known */
	size_t wait_len, wait_room;

	uint64_t failed_cas;            /* for no reason that is told, where no option says what that means */
	uint64_t nil_reads;             /* of another program, where no key can be missing: what was read is not known */
	struct serial_failure *failed;  /* in the order of returns */
	size_t failed_room, failed_count;

	struct texts keys, values, processes;
	uint32_t call_f[CALL_FUNCTIONS_MAX], call_fs;   /* each f that calls have, as the number of a value */
	struct key_state *key;
	size_t key_room;
	uint32_t *process;
	size_t process_room;
	struct record **piece;          /* NULL once it has gone */
	size_t piece_room, pieces;
	uint32_t records;

	/* txn.c */
	struct arena arena;             /* micro-operations and lists */
	uint32_t *list;                 /* the one being read */
	size_t list_room;
	struct serial_micro *micro;     /* of the transaction being read */
	size_t micro_room;
	struct serial_txn *txn;         /* in the order of calls */
	size_t txn_room;
	uint32_t txns;

	/* sort.c: the end; arrays of counts.kept elements */
	struct lin_op *op;
	struct history_call *call;      /* with options.objects, in place of op */
	uint32_t *op_process;           /* of operations or transactions */
	uint32_t *first;                /* a key's operations are first[key] .. first[key + 1] */
	struct serial_txn *all;
};

/* Says what is wrong; returns -1. */
__attribute__((format(printf, 2, 3)))
int history_refuse(struct history *, const char *fmt, ...);

#define NULL_WRITTEN "null cannot be written or compared: it stands for a missing key"
#define DELETE_WITH_INITIAL "a delete is not allowed with --initial, except with --initial null"
#define READ_WITHOUT_VALUE "a successful read has no value: write null for a missing key"

static inline struct record *history_record(const struct history *h, uint32_t i)
{
	return &h->piece[i / RECORDS_A_PIECE][i % RECORDS_A_PIECE];
}

/* The code of a fail that tells what was seen: 20, 22, or 0. */
uint64_t history_seen(const struct wire_value *member);

/* The canonical form of a JSON text, until the next. */
struct wire_text history_canonical(struct history *, struct wire_text json);
/* The number of a value; that of null is LIN_MISSING.  0, or -2. */
__attribute__((warn_unused_result))
int history_value_number(struct history *, struct wire_text json, uint32_t *number);
/* The same, but null is a value like any other: what is in a list. */
__attribute__((warn_unused_result))
int history_any_number(struct history *, struct wire_text json, uint32_t *number);
/* A key, from 0 on; a missing one is that of null.  0, or -2. */
__attribute__((warn_unused_result))
int history_key_number(struct history *, const struct wire_value *, uint32_t *key);

/* It would have written: for history_find_failure; 0 or -2. */
__attribute__((warn_unused_result))
int history_note_failed(struct history *, const struct record *);

/* What the line says of a key: that it holds a register, or a list; 0 or -1. */
__attribute__((warn_unused_result))
int history_note_written(struct history *, uint32_t key);
__attribute__((warn_unused_result))
int history_note_appended(struct history *, uint32_t key);
__attribute__((warn_unused_result))
int history_note_read(struct history *, uint32_t key, struct wire_text value);

/* calls.c: a call of an object begins, or ends with ok or fail; 0, -1 or -2.  `member` is indexed by enum member. */
__attribute__((warn_unused_result))
int call_begin(struct history *, struct record *, const struct wire_value *member);
__attribute__((warn_unused_result))
int call_end(struct history *, struct record *, bool ok, const struct wire_value *member);
struct history_call call_of_record(const struct history *, const struct record *);

/* micro.c: an operation of a transaction. */
enum micro_f {
	MICRO_READ, MICRO_WRITE, MICRO_APPEND, MICRO_IS, MICRO_MISSING, MICRO_UNCHANGED, MICRO_DELETE, MICRO_ADD, MICRO_BIND,
};
struct micro {
	enum micro_f f;
	struct wire_value key, value, sum;
};

/* And what the checker is told of it before it is answered: up to two of its own; 0, -1 or -2. */
__attribute__((warn_unused_result))
int micro_read(struct history *, const struct wire_value *element, struct micro *, struct serial_micro to[2], uint32_t *count);
/* What it says of its key: history_note_written, history_note_appended. */
__attribute__((warn_unused_result))
int micro_note(struct history *, const struct micro *, uint32_t key);
/* And what the answer adds to these. */
__attribute__((warn_unused_result))
int micro_answered(struct history *, const struct micro *, struct serial_micro to[2]);

/* txn.c: a transaction begins, and is done; 0, -1 or -2. */
__attribute__((warn_unused_result))
int txn_begin(struct history *, struct record *, const struct wire_value *value);
__attribute__((warn_unused_result))
int txn_done(struct history *, const struct record *, const struct wire_value *value);
/* What was read of a key that is known to hold a list; 0 or -2. */
__attribute__((warn_unused_result))
int history_read_list(struct history *, struct wire_text json, struct serial_micro *to);
/* Or a condition refused it, which is the one of that number; the outcome tells whether that says anything. */
__attribute__((warn_unused_result))
int txn_refused(struct history *, struct record *, const struct wire_value *value, uint64_t failed, const struct wire_value *found);
/* At the end, before anything else: settles transactions of unknown outcome; 0 or -2. */
int txn_settle_open(struct history *);
/* At the end: reads that came before it was known that their key holds a list. */
__attribute__((warn_unused_result))
int txn_settle(struct history *, struct serial_txn *);
/* A record that is no txn as a transaction. */
__attribute__((warn_unused_result))
int txn_of_record(struct history *, const struct record *, struct serial_txn *);

/* line.c: a line that the scan has taken; 0, -1 or -2. */
__attribute__((warn_unused_result))
int history_take(struct history *, struct wire_text line);

/* doubt.c: records a skipped line, and the time of an invocation or of a completion with ok or fail. */
void doubt_skipped(struct history *, const struct wire_value *member);
void doubt_time(struct history *, const struct wire_value *time, bool invocation);
/* True if the line has the field `clock`. */
bool doubt_has_own_clock(struct wire_text line);

/* Is it a list of operations of a transaction? */
bool history_has_micros(const struct wire_value *);

/* pairs.c: before it is known what [a,b] is, a line without a key.  It `waits`, or it is known now. */
__attribute__((warn_unused_result))
int pairs_wait(struct history *, struct wire_text line, const struct wire_value *member, bool *waits);
__attribute__((warn_unused_result))
int pairs_end(struct history *);
/* [a,b] is a key and its value: makes them members. */
__attribute__((warn_unused_result))
int pairs_split(struct history *, struct wire_value *member);

/* sort.c */
__attribute__((warn_unused_result))
int history_sort(struct history *);

#endif
