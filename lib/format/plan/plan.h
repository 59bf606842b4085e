/*
 * plan: faults as text: options, lines of a plan, bodies of messages to `net`, words of a command line.
 *
 *     {"at":"2s","type":"partition","groups":[["n1","n2"],["n3"]],"for":"1.5s"}        a plan's line
 *     {"type":"partition","groups":[["n1","n2"],["n3"]],"for":"1.5s"}                  a body: the same without at
 *     partition n1,n2 | n3 for 1.5s                                                    words
 *     n1>n2:loss=0.3,delay=normal:50ms,10ms                                            an option --link
 *
 * faultline-plan(5) is the format's page.
 */
#ifndef PLAN_PLAN_H
#define PLAN_PLAN_H

#include "lib/base/buf.h"
#include "lib/core/fault/fault.h"
#include "lib/base/json/wire.h"

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

enum { PLAN_WHY_BYTES = 160 };

/* What is wrong, one clause with the offending text in quotes. */
struct plan_error {
	char why[PLAN_WHY_BYTES];
	/* After a success of plan_parse: the first time that probably lacks its unit, and the number of them. */
	struct plan_warning { char text[PLAN_WHY_BYTES]; size_t line, count; } warning;
};

/*
 * One setting and its value as text.  0, or -1 and error.
 *
 *     loss        P[~C] | gilbert:P,R[,BAD[,GOOD]]       P, C: 0.05 or 5%; both at once with '+' between them
 *     delay       T | uniform:T,T | normal:T,T | exponential:T | pareto:T[,SHAPE], each with [~C]
 *     duplicate   P[~C]
 *     reorder     P[~C][,T]                              T: how much later at most (10ms)
 *     corrupt     P[~C]
 *     truncate    P[~C]
 *     rate        N(bit|kbit|mbit|gbit|bps|kbps|mbps)[,SIZE]     bps: bytes a second; SIZE: of the queue (256K)
 *
 * Of connections (--tcp) alone:
 *
 *     chunk       SIZE[,T]                               T: from one to the next
 *     close       T
 *     reset       [+]T                                   +: counted from the start of the fault
 *     limit       [+]SIZE
 *     share       [only:]P                               of the connections; only: for this fault, not the link
 *
 * `0` (and for loss and burst alike) sets it to nothing, which differs from leaving it.
 */
__attribute__((warn_unused_result))
int plan_setting(struct fault_settings *, const char *name, size_t name_len, const char *value, size_t value_len,
		 struct plan_error *);

/* LINK:SETTING=VALUE,..., permanent.  A piece between commas without '=' belongs to the value before it. */
__attribute__((warn_unused_result))
int plan_link(struct fault_order *, const char *text, struct plan_error *);

/* A duration with its unit, as 50ms, up to a year of 8760h. */
__attribute__((warn_unused_result))
int plan_duration(const char *text, size_t len, uint64_t *ns);

/*
 * A line of a plan, which has `at`, or with `body` a body, which has none and may have further members (msg_id).  0, or -1
 * and the order is empty.
 */
__attribute__((warn_unused_result))
int plan_parse(struct fault_order *, const char *json, size_t len, bool body, struct plan_error *);

/* Returns why the order cannot affect a network of these nodes, or NULL. */
const char *plan_without_effect(const struct fault_order *, const char *const *nodes, size_t count);
/* True if the order has exactly this name among its nodes, or at an end of its link. */
bool plan_mentions(const struct fault_order *, const char *name);

/* True if the glob of a `file` field matches the whole path, or its part after any slash. */
bool plan_file_matches(const char *pattern, const char *path);

/* Is it a type that plan_parse knows? */
bool plan_type(const char *type, size_t len);
/* Returns the order's type, such as "crash" or "kill". */
const char *plan_type_of(const struct fault_order *);

extern const char *const plan_moment_name[FAULT_MOMENTS], *const plan_call_name[FAULT_CALLS];

/* The order as an object, members in the page's order; `at` and the trigger where with_at.  plan_parse reads it back. */
void plan_print(struct buf *, const struct fault_order *, bool with_at);

/* Receives one error of a plan's file. */
typedef void plan_on_error(void *context, size_t line, const char *why);

/*
 * Reads a whole file, or stdin for "-".  The caller releases the orders and frees their array.  Returns the number of
 * errors, each of which was passed to on_error, or -1 with errno.  There are orders only if it returns 0.
 */
__attribute__((warn_unused_result))
ssize_t plan_read(const char *path, struct fault_order **, size_t *count, struct plan_warning *, plan_on_error *,
		  void *context);

/* Words of a command line, as `partition n1,n2 '|' n3`, `partition n1,n2 n3`, `heal`, `crash n1 for 2s`, as an order. */
__attribute__((warn_unused_result))
int plan_words(struct fault_order *, int argc, char **argv, struct plan_error *);

/* Returns the i-th first word that plan_words accepts, with its help, or NULL after the last. */
struct opt_command;
const struct opt_command *plan_command(size_t i);

/* --nemesis: words parted by commas; bits of enum fault_nemesis.  -1: error names the wrong one, and the near miss. */
__attribute__((warn_unused_result))
int plan_nemesis(const char *text, unsigned *bits, struct plan_error *);
/* The words of these kinds. */
void plan_nemesis_print(struct buf *, unsigned bits);

#endif
