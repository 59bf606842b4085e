/* cause: finds the error in the last output of a dead process. */
#ifndef NETFAULT_EVIDENCE_CAUSE_H
#define NETFAULT_EVIDENCE_CAUSE_H

#include "lib/base/buf.h"
#include "cmd/netfault/kit/failure.h"

/* The error is the last line, unless a stack trace or routine log lines follow it.  Consumes `printed`. */
void cause_find(struct buf *printed, struct quote *);

#endif
