/* events: parses the positions and the poll results in the history of a stream.  faultline-models(7) has the format. */
#ifndef LINCHECK_HISTORY_EVENTS_H
#define LINCHECK_HISTORY_EVENTS_H

#include "lib/base/json/cursor.h"
#include "cmd/lincheck/history/history.h"

struct event {
	uint64_t position;
	struct wire_text value;         /* points into the history */
};

/* Returns false if the JSON has another form. */
bool events_parse_position(struct wire_text json, uint64_t *position);

/* Starts a walk over the pairs of a poll.  Returns false if it has no result, or was compacted. */
bool events_walk(struct wire_walk *, const struct history *, const struct history_call *poll);
bool events_next(struct wire_walk *, struct event *);

/* Returns nullptr if the call is a well-formed operation of a stream.  Otherwise returns the error, and sets its line. */
const char *events_problem(const struct history *, const struct history_call *, uint64_t *line);

#endif
