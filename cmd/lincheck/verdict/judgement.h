/* judgement: the result of checking a history.  cmd/lincheck/check fills it in, and cmd/lincheck/report prints it. */
#ifndef LINCHECK_VERDICT_JUDGEMENT_H
#define LINCHECK_VERDICT_JUDGEMENT_H

#include "lib/core/kit/memory.h"
#include "lib/format/names.h"
#include "cmd/lincheck/history/history.h"
#include "cmd/lincheck/verdict/lost_writes.h"

enum judge_verdict { JUDGE_YES, JUDGE_NO, JUDGE_UNKNOWN };

/* The resource that ran out. */
enum judge_lack { JUDGE_NOTHING, JUDGE_TIME, JUDGE_MEMORY, JUDGE_ORDERS };

/* The parts of the read results that an object's explanation refers to.  The texts point into the history. */
struct judge_focus {
	struct wire_text element[2];    /* empty: unused */
	uint64_t position;              /* from 1; 0: none */
};

/* Of a key, or (steps != 0) of the transactions. */
struct judge_contradiction {
	enum judge_level level;         /* that it contradicts */
	uint32_t key;
	uint32_t *member;               /* indexes into the key's operations, or the transactions; in the order of calls */
	uint32_t members;
	struct lin_count count;         /* of a key: why, if counting told it; else it has no values */
	struct serial_step *step;
	uint32_t steps;
	bool least;                     /* none of the members can be left out; else there was not enough time or memory */
	const char *anomaly;            /* its name; NULL if the history proves none */
	char *why;                      /* the explanation; a newline separates its parts */
	struct judge_focus focus;
	uint32_t culprit, context;      /* the member that `why` is about; of a key, a cited operation or UINT32_MAX */
	uint64_t culprit_line;          /* the culprit's invocation */
	uint64_t first_line, last_line; /* the part of the history that proves the contradiction */
	bool any_time;                  /* others may happen at any time; else from their call to their return (lib/core/lin/lin.h) */
};

struct judge_order {
	uint32_t key;
	uint32_t *at;                   /* indexes as above, in the order in which they took effect */
	uint32_t count;
};

struct judge_figures {
	uint64_t steps;
	uint64_t configurations_max;    /* of a key, kept at once */
	uint32_t unique, searched;      /* keys, by the way they were decided */
	size_t bytes_max;               /* of history and checkers at once */
};

struct judgement {
	struct memory memory;           /* owns all that the judgement points to */
	enum judge_verdict verdict;
	enum judge_level level;         /* what was asked of transactions */
	enum judge_lack lack;           /* of JUDGE_UNKNOWN */
	char problem[HISTORY_PROBLEM_BYTES]; /* if not empty: why the model refuses the history; nothing else is set */
	uint64_t problem_line;          /* 0: `initial` is not what the model wants */
	enum judge_verdict weaker;      /* after a no to JUDGE_STRICT: are the transactions serializable? */
	uint32_t keys, keys_unknown;    /* that were to be judged; of them, those that were not decided */
	uint64_t operations;            /* of these keys; or transactions */
	struct judge_contradiction *contradiction;
	uint32_t contradictions, contradiction_room;
	struct judge_order *order;      /* of each key, or one of the transactions; after JUDGE_YES, with want_order */
	uint32_t orders;
	struct lost_writes lost;        /* counted only after JUDGE_NO, for sets, logs and strictly serializable lists */
	struct judge_figures figures;
};

#endif
