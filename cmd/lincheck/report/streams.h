/* streams: describes the operations and anomalies of an ordered stream. */
#ifndef LINCHECK_REPORT_STREAMS_H
#define LINCHECK_REPORT_STREAMS_H

#include "lib/core/stream/stream.h"
#include "cmd/lincheck/report/scene.h"

enum { STREAMS_MEMBERS_MAX = 5 };

/* An anomaly.  An operation is an index into history_calls, plus 1.  A message's value is a number for history_value. */
struct streams_finding {
	enum { STREAMS_RULE, STREAMS_GARBAGE, STREAMS_STALLED } kind;
	enum stream_result rule;        /* of STREAMS_RULE */
	const struct stream_message *message, *earlier;         /* each may be nullptr */
	struct stream_move move;        /* of the operation that shows the anomaly */
	struct wire_text value;         /* of STREAMS_GARBAGE */
};

/* Appends the explanation, and fills the contradiction, which has its key and room for STREAMS_MEMBERS_MAX members. */
void streams_explain(struct buf *, const struct history *, const struct streams_finding *, struct judge_contradiction *);

/* See struct kind. */
void streams_operation(struct operation *, const struct history *, uint32_t key, uint32_t call);
void streams_draw(struct scene *);

#endif
