/* fatal: exits with the status that belongs to an error of the store. */
#ifndef NODE_KIT_FATAL_H
#define NODE_KIT_FATAL_H

#include "lib/format/log/store.h"

/* Prints the message and exits.  For damaged data, it also prints how to repair the node. */
[[gnu::format(printf, 2, 3), noreturn]]
void node_die(enum store_error, const char *fmt, ...);

/* Exits if a call to the store has failed. */
static inline void node_check(int rc, const struct store_report *report)
{
	if (rc)
		node_die(rc, "%s", report->text);
}

#endif
