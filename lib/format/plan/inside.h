/*
 * inside: what the files of lib/format/plan offer each other.
 *
 * A fault is text in four ways (plan.h); each is taken apart by a file of its own, and what they have in common
 * is here: names of types and shapes, the rules of names, numbers, and errors.
 */
#ifndef PLAN_INSIDE_H
#define PLAN_INSIDE_H

#include "lib/format/plan/plan.h"
#include "lib/base/cli/duration.h"
#include "lib/base/utf8.h"

/* Sums of times no longer than a year are far from the end of 64 bits. */
#define PLAN_NS_MAX (UINT64_C(8760) * 3600 * 1000000000)
#define PLAN_DRIFT_MAX 1000.0

/* Up to the first c, which goes, or all; `rest` is moved on, and its p is NULL where no c was left. */
struct wire_text piece_cut(struct wire_text *rest, char c);

/* --- Errors --- */

/* Always -1.  A text that is too long for `why` is cut between characters. */
__attribute__((format(printf, 2, 3)))
int plan_wrong(struct plan_error *, const char *fmt, ...);

/* For %.*s: no more of the text than a message has room for. */
enum { SHOWN_BYTES_MAX = 40 };
#define SHOWN(piece) (int)utf8_prefix((piece).p, (piece).len, SHOWN_BYTES_MAX), (piece).p

/* After plan_wrong: suggests the closest of `words` (NULL at the end).  Returns false if none is close. */
bool plan_suggest(struct plan_error *, struct wire_text typed, const char *const *words);
/* parse.c searches its errors for this text, so that a misspelt field is not also reported as missing. */
#define PLAN_SUGGESTION "did you mean '%s'?"

/* --- Limits: what a refusal states about a value that has the right form --- */

#define LIMIT_TIME "a time must be at most 8760h"

/* True if the text has the form of a duration, however large. */
bool plan_is_duration(struct wire_text);
/* Returns the rule that a text breaks if plan_duration refuses it. */
const char *plan_duration_rule(struct wire_text);
/* Returns the limit that a word for nodes exceeds, or NULL. */
const char *plan_node_limit(struct wire_text);

/* --- parse.c --- */

/* Like plan_parse for a line of a plan, but appends every error to `errors`, each followed by a NUL. */
int plan_parse_line(struct fault_order *, struct wire_text, struct plan_warning *, struct buf *errors);

/* --- Numbers --- */

/* Decimal, with an exponent perhaps, and not negative.  A number that is too large is infinite. */
bool plan_number(struct wire_text, double *);

/* Text for one %s: `plan_time_text(ns).s` lives as long as the expression. */
struct plan_text { char s[DURATION_BYTES]; };
struct plan_text plan_time_text(uint64_t ns);
/* The shortest text that reads back the same. */
struct plan_text plan_number_text(double);

/* --- Types, shapes, names --- */

/* "kill" is a type of its own in text, and a crash with `kills` in an order. */
enum { PLAN_KILL = FAULT_ORDERS, PLAN_TYPES };

/* Indexed by kind and shape; NULL ends them. */
extern const char *const plan_kind_name[PLAN_TYPES + 1];
extern const char *const plan_shape_name[FAULT_SHAPES + 1];

/* 0, or -1 and error. */
__attribute__((warn_unused_result))
int plan_kind(struct wire_text, struct fault_order *, struct plan_error *);
__attribute__((warn_unused_result))
int plan_shape(struct wire_text, enum fault_shape *, struct plan_error *);

/* Is it a name that a node may have, or "*", "?" or "?2"? */
bool plan_node_right(struct wire_text);
__attribute__((warn_unused_result))
int plan_pattern(struct wire_text, struct plan_error *);

/* Sets of kinds.  OF_NODES name nodes, as crash n1 does.  OF_LASTING go on, so that `for` can end them. */
enum {
	OF_LINK = 1 << FAULT_ORDER_LINK, OF_PARTITION = 1 << FAULT_ORDER_PARTITION,
	OF_ISOLATE = 1 << FAULT_ORDER_ISOLATE, OF_CRASH = 1 << FAULT_ORDER_CRASH, OF_RESTART = 1 << FAULT_ORDER_RESTART,
	OF_PAUSE = 1 << FAULT_ORDER_PAUSE, OF_RESUME = 1 << FAULT_ORDER_RESUME, OF_SKEW = 1 << FAULT_ORDER_SKEW,
	OF_DISK = 1 << FAULT_ORDER_DISK, OF_DAMAGE = 1 << FAULT_ORDER_DAMAGE, OF_STALL = 1 << FAULT_ORDER_STALL,
	OF_NODES = OF_ISOLATE | OF_CRASH | OF_RESTART | OF_PAUSE | OF_RESUME | OF_SKEW | OF_DISK | OF_DAMAGE | OF_STALL,
	OF_LASTING = OF_LINK | OF_PARTITION | OF_ISOLATE | OF_CRASH | OF_PAUSE | OF_SKEW | OF_DISK | OF_STALL,
	OF_TRIGGERED = OF_CRASH | OF_PAUSE | OF_DISK | OF_STALL,
	OF_ANY = (1 << FAULT_ORDERS) - 1,
};

/* A time with a sign perhaps; false if it is none. */
bool plan_offset(struct wire_text, int64_t *ns);

/* Releases the buffer and returns `rc`.  If `rc` is 0, the order gets the text as its nodes. */
int plan_keep_nodes(struct fault_order *, struct buf *, int rc);

/* --- disk.c --- */

/* Sets the field `error`, `only` or `delay`.  0, or -1 and error. */
int plan_disk_field(struct fault_disk *, struct wire_text name, struct wire_text value, struct plan_error *);
/* After the last field.  0, or -1 and error. */
int plan_disk_check(const struct fault_disk *, struct plan_error *);
/* Appends each field with a comma before it. */
void plan_disk_print(struct buf *, const struct fault_disk *);

/* --- damage.c --- */

/* Sets the field `file` or `how`.  0, or -1 and error. */
int plan_damage_field(struct fault_file_damage *, const char *name, struct wire_text value, struct plan_error *);
/* After the last field.  0, or -1 and error. */
int plan_damage_check(const struct fault_file_damage *, struct plan_error *);
/* Appends each field with a comma before it. */
void plan_damage_print(struct buf *, const struct fault_file_damage *);

/* --- trigger.c --- */

/* Copies the value of a field, which must have 1 to bytes_max bytes.  0, or -1 and error. */
int plan_copy_text(char *to, size_t bytes_max, const char *name, struct wire_text value, struct plan_error *);
/* Appends a field with a comma before it, unless its text is empty. */
void plan_print_text(struct buf *, const char *name, const char *text);
/* Sets the field `before`, `during`, `after`, `file` or `host`.  0, or -1 and error. */
int plan_trigger_field(struct fault_order *, const char *name, struct wire_text value, struct plan_error *);
/* After the last field.  0, or -1 and error. */
int plan_trigger_check(const struct fault_order *, struct plan_error *);
/* Appends each field with a comma before it. */
void plan_trigger_print(struct buf *, const struct fault_trigger *);

/* --- setting.c --- */

/* Each setting as a member: a comma, its name, its value. */
void plan_settings_print(struct buf *, const struct fault_settings *);

#endif
