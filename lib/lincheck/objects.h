/*
 * objects: inside the judge module, keys that are no registers but sets, queues, locks and so on (lib/lincheck/model): how they are judged
 * and told.
 *
 * A contradiction's members are places in history_calls(history, key), and so are those of an order.
 */
#ifndef LINCHECK_OBJECTS_H
#define LINCHECK_OBJECTS_H

#include "lib/lincheck/deed.h"
#include "lib/lincheck/inside.h"
#include "lib/lincheck/model/model.h"

/* What there was not enough of to decide the key; `wrong` is filled where the answer is no. */
enum judge_lack objects_try(struct court *, uint32_t turn, struct judge_contradiction *wrong);

/* In words, as deed_of_op: "enqueued 3", "dequeued 3", "perhaps added 4", "found it empty". */
void objects_deed(struct deed *, const struct history *, uint32_t key, uint32_t call);
/* As judge_put_operation: {"lines":[1,2],"process":1,"f":"enqueue","key":"x","value":3,"answer":null,"outcome":"ok"}. */
void objects_put_json(FILE *, const struct history *, uint32_t key, uint32_t call);
/* Appends the sentence that explains a contradiction, and a NUL.  but: what the sentence ends with, where that is known, or NULL. */
void objects_reason(struct buf *, const struct model_case *, const struct judge_contradiction *, const char *but);

/* objects_plain.c: one operation, or two, that plainly cannot be.  False: there are none. */
struct plain_wrong {
	uint32_t member[2], members;    /* calls */
	char but[120];                  /* for objects_reason; may be empty */
};
bool objects_plain(const struct model_case *, struct plain_wrong *);

/* The whole sentence, from "line 8: process 2 dequeued 3" on. */
void objects_why(struct buf *, const struct history *, const struct judge_contradiction *);

/*
 * For the picture: the member that the sentence is about; and by which number two members have the same colour: that of the
 * value that they put in, took out or hold; 0: none.
 */
uint32_t objects_worst(const struct history *, const struct judge_contradiction *);
uint32_t objects_colour(const struct history *, uint32_t key, uint32_t call);

#endif
