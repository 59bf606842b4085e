/*
 * kind: the functions that report on each kind of history: registers, transactions, or other objects.
 *
 * A member of a contradiction is an index into the key's operations, or into the transactions.
 */
#ifndef LINCHECK_KIND_H
#define LINCHECK_KIND_H

#include "lib/lincheck/operation.h"
#include "lib/lincheck/scene.h"

struct kind {
	const char *noun;               /* "operation" */
	const char *property[JUDGE_LEVELS];     /* the name of each level */
	bool by_key;                    /* each key is judged by itself */
	void (*operation)(struct operation *, const struct history *, uint32_t key, uint32_t member);
	void (*put_json)(FILE *, const struct history *, uint32_t key, uint32_t member);
	/* Appends the explanation: one sentence, with a newline between its parts. */
	void (*why)(struct buf *, const struct history *, const struct judge_contradiction *);
	/* Adds what the diagram shows besides the members. */
	void (*draw)(struct scene *);
};

const struct kind *kind_of(const struct history *);

/* Appends the explanation, or a note that time or memory ran out before one was found. */
void kind_put_why(struct buf *, const struct history *, const struct judge_contradiction *);
/* Appends the members other than the culprit: "line 4 (process 1 wrote 1) and line 6 (...)". */
void kind_put_others(struct buf *, const struct history *, const struct judge_contradiction *, uint32_t culprit);

#endif
