/*
 * history: what clients did, read from JSON lines (faultline-history(5)) and taken apart by key for the checkers.
 *
 *     {"process":3,"type":"invoke","f":"cas","key":"x","value":[1,2],"time":NANOSECONDS}
 *     {"process":3,"type":"ok",...}           or fail, or info; or none: as info
 *
 * A process has one operation under way; after an info it never begins another.  An error's `code` 20 or 22 on a fail is an
 * observation.  Other members are kept out of it.  Keys and values are any JSON, equal if they mean the same.
 *
 * Lines are fed one by one, so that a history of any length is read in one pass; what is kept of an operation
 * is some tens of bytes.  Errors are for people: what is wrong with the line, without its number.
 *
 * Ownership: lines are the caller's and not kept; all that is given is the history's, until history_free.  Once it has ended,
 * threads may read it at the same time.
 */
#ifndef HISTORY_HISTORY_H
#define HISTORY_HISTORY_H

#include "lib/base/json/text.h"
#include "lib/base/json/value.h"
#include "lib/core/lin/lin.h"
#include "cmd/lincheck/core/serial/serial.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
	HISTORY_LINE_BYTES_MAX = 16 << 20,
	HISTORY_PROBLEM_BYTES = 200,
	HISTORY_EXCERPT_BYTES = 40,
};
#define HISTORY_LINES_MAX (UINT32_MAX - 1)

struct history;

/* What [a,b] is in a history of Jepsen that has no keys: a key and its value, as jepsen.independent writes them, or a value. */
enum history_pairs { HISTORY_PAIRS_UNSAID, HISTORY_PAIRS_KEY, HISTORY_PAIRS_VALUE };

/* What a cas saw that failed for a reason that nobody knows: that the value was another, or nothing. */
enum history_failed_cas { HISTORY_CAS_UNSAID, HISTORY_CAS_OTHER, HISTORY_CAS_NOTHING };

/* Its texts are the caller's and are needed until history_free. */
struct history_options {
	size_t memory_max;              /* bytes of all that is kept, 0 for no limit */
	const char *initial;            /* what each key has at the beginning, as JSON; NULL: no key exists */
	enum history_pairs pairs;
	enum history_failed_cas failed_cas;
	bool objects;                   /* operations of any kind, for history_calls */
	bool streams;                   /* the objects are streams, whose failed publishes are kept too */
	bool nameless;                  /* what they are called has no meaning but to the program that is the model */
	const char *(*object_of)(const char *f);        /* the object that has an operation unknown here, for a message; or NULL */
};

/*
 * The lines were made of another program's history (foreign.h), which has null as a value like any other, and as the one of each key in
 * the beginning.  Before the first line.
 */
void history_is_foreign(struct history *);
/* The number of the next line, greater than that of the last. */
void history_place(struct history *, uint64_t line);

struct history *history_new(const struct history_options *);
void history_free(struct history *);

/* 0; or -1, and `problem` says what is wrong with the line; or -2: memory. */
__attribute__((warn_unused_result))
int history_feed(struct history *, const char *line, size_t len, char problem[HISTORY_PROBLEM_BYTES]);
/* No line follows: what is open is unknown. */
__attribute__((warn_unused_result))
int history_end(struct history *, char problem[HISTORY_PROBLEM_BYTES]);

/* What was assumed of a history of another program, as no line and no option said it; after the end. */
struct history_assumed {
	bool foreign;                   /* it is one: its lines say so, too */
	bool keys;                      /* [a,b] is a key and its value */
	uint64_t failed_cas;            /* that failed for no reason that is told, and say nothing of the value */
	uint64_t nil_reads;             /* that say nothing, as with `initial` no key is missing */
};
struct history_assumed history_assumed(const struct history *);

/* Lines that make the verdict doubtful. */
struct history_doubt { uint64_t lines, first; };
struct history_doubts {
	struct history_doubt skipped;   /* of a named client, with an unknown f */
	struct history_doubt misplaced; /* with a time before that of an earlier line */
	uint64_t contradicted;          /* that earlier line, for the first misplaced one */
};
struct history_doubts history_doubts(const struct history *);

/* Returns the line of the first completion if the history has no invocations, else 0.  Lines are then not times. */
uint64_t history_untimed(const struct history *);

/* Are there transactions?  Then the whole is one history for cmd/lincheck/core/serial; else each key is one for lib/core/lin. */
bool history_has_transactions(const struct history *);

size_t history_keys(const struct history *);
/* JSON text of a key and of a value; of LIN_MISSING "null", or what each key has at the beginning. */
const char *history_key(const struct history *, uint32_t key);
const char *history_value(const struct history *, uint32_t value);
struct wire_text history_text(const struct history *, uint32_t value);

/*
 * Does each key have a value in the beginning (--initial, or null in a history of another program)?  Then LIN_MISSING is that value, as
 * history_value says, and is written and read like any other; no key is ever missing.
 */
bool history_keys_begin(const struct history *);

/* The key that means the same as the JSON text; false if no line has it. */
bool history_find_key(const struct history *, const char *json, size_t len, uint32_t *key);

/*
 * The operations of a key, in the order of calls, reads of unknown outcome and what surely did not happen left out; called and
 * returned are line numbers from 1.  None of a history that has transactions: there they are transactions, too.
 */
const struct lin_op *history_ops(const struct history *, uint32_t key, uint32_t *count);
const struct serial_txn *history_transactions(const struct history *, uint32_t *count);
const struct serial_txn *history_transaction(const struct history *, uint32_t i);

/*
 * With history_options.objects: the operations of a key, of any kind, in the order of calls; those left out that surely did not
 * happen and saw nothing.  f, argument and answer are numbers for history_value.
 */
enum history_outcome { HISTORY_OK, HISTORY_FAIL, HISTORY_UNKNOWN };

struct history_call {
	uint32_t f, argument, answer;
	enum history_outcome outcome;
	uint32_t code;                  /* of HISTORY_FAIL: 20 or 22; 0 in a stream */
	uint32_t process;               /* for history_call_process */
	uint64_t called, returned;      /* as lin_op has them */
};
const struct history_call *history_calls(const struct history *, uint32_t key, uint32_t *count);
/* True if the call's f is the string `name`. */
bool history_call_is(const struct history *, const struct history_call *, const char *name);
/* Was it read so?  And with `nameless`? */
bool history_has_calls(const struct history *);
bool history_is_nameless(const struct history *);
bool history_has_streams(const struct history *);
/* True if a model program or --initial may describe an EDN set as an array. */
bool history_needs_arrays(const struct history *);
const char *history_call_process(const struct history *, const struct history_call *);

/* The process as JSON text: of an operation that history_ops gave, and of a transaction. */
const char *history_process(const struct history *, const struct lin_op *);
const char *history_transaction_process(const struct history *, uint32_t transaction);

/*
 * The first operation, or transaction, that would have left this value with the key, or appended it, but surely failed; false: there
 * is none.  For the sentence of a contradiction: it may look at all that failed.
 */
struct history_failure {
	const char *process;            /* JSON */
	uint64_t called, returned;
};
bool history_find_failure(const struct history *, uint32_t key, uint32_t value, struct history_failure *);

/* All writes and appends that failed. */
const struct serial_failure *history_failures(const struct history *, uint32_t *count);

struct history_counts {
	uint64_t lines;                 /* the number of the last */
	uint64_t begun;                 /* operations */
	uint64_t kept;                  /* of them: those that a checker is given */
	uint64_t unknown;               /* of them: it is not known whether they happened */
	uint64_t ignored;               /* lines of others than clients */
	uint64_t succeeded;             /* operations that ended with ok */
};
struct history_counts history_counts(const struct history *);
/* The memory that holds the history, and the number of its bytes. */
struct memory *history_memory(struct history *);
size_t history_bytes(const struct history *);

/* Returns the start of a key, value or name for a message. */
struct json_excerpt history_excerpt(const char *json);

#endif
