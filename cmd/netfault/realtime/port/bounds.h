/* bounds: closes the connections that exceed a limit or speak another protocol, and counts them. */
#ifndef NETFAULT_REALTIME_PORT_BOUNDS_H
#define NETFAULT_REALTIME_PORT_BOUNDS_H

#include "cmd/netfault/realtime/port/ports.h"

/* Closes a connection at the end of the turn.  The first `why` of each kind is logged, unless it is nullptr. */
void bounds_dismiss(struct port *, enum closing, const char *why);
/* Examines the first bytes of a connection.  If they belong to another protocol, dismisses it and returns true. */
bool bounds_foreign(struct port *, const char *bytes, size_t len);
/* Empties `partial`, which keeps its memory up to `keep` bytes. */
void bounds_drop_partial(struct port *, size_t keep);
/* Call after freeing a buffer of this size.  The system gets a large one back, wherever it lies in the heap. */
void bounds_trim_heap(size_t bytes);
/* Logs the totals at the end of the run. */
void bounds_log_closed(const struct ports *);

#endif
