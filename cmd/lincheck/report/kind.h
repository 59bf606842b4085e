/*
 * kind: the functions that report on each kind of history: registers, transactions, or other objects.
 *
 * A member of a contradiction is an index into the key's operations, or into the transactions.
 */
#ifndef LINCHECK_KIND_H
#define LINCHECK_KIND_H

#include "cmd/lincheck/report/report.h"
#include "cmd/lincheck/report/scene.h"

struct kind {
	const char *noun;               /* "operation" */
	const char *property[JUDGE_LEVELS];     /* the name of each level */
	bool by_key;                    /* each key is judged by itself */
	void (*operation)(struct operation *, const struct history *, uint32_t key, uint32_t member);
	void (*put_json)(FILE *, const struct history *, uint32_t key, uint32_t member);
	/* Adds what the diagram shows besides the members. */
	void (*draw)(struct scene *);
};

const struct kind *kind_of(const struct history *);

/* Sets the anomaly, the lines and the explanation of the contradiction.  judge_release frees the explanation. */
void kind_explain(const struct history *, struct judge_contradiction *, const struct lost_writes *);
/* Extends the lines of the contradiction to an operation that its explanation cites. */
void kind_cite(struct judge_contradiction *, uint64_t called, uint64_t returned);
/* Appends the name of the anomaly, or else "no valid order exists for these 3 operations". */
void kind_put_name(struct buf *, const struct history *, const struct judge_contradiction *);
/* Appends "client 1 wrote 1". */
void kind_put_operation(struct buf *, const struct history *, uint32_t key, uint32_t member);
/* Appends the members other than the culprit: ", which contradicts line 4 (client 1 wrote 1) and line 6 (...)". */
void kind_put_others(struct buf *, const struct history *, const struct judge_contradiction *, uint32_t culprit);

/* order.c: the first fields of an operation's JSON object; and whole objects. */
void judge_put_begin(FILE *, uint64_t called, uint64_t returned, const char *process);
void judge_put_operation(FILE *, const struct history *, uint32_t key, uint32_t i);
void judge_put_transaction(FILE *, const struct history *, uint32_t key, uint32_t i);

#endif
