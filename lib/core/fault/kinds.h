/* kinds: the classes of enum fault_kind.  This header is not installed. */
#ifndef FAULT_KINDS_H
#define FAULT_KINDS_H

#include "lib/core/fault/fault.h"

/* True for the faults that FAULT_ORDER_HEAL ends. */
static inline bool fault_is_of_network(enum fault_kind kind)
{
	return kind == FAULT_ORDER_LINK || kind == FAULT_ORDER_PARTITION || kind == FAULT_ORDER_ISOLATE;
}

/* True for the orders that act on the process, the clock or the disk of a node. */
static inline bool fault_is_of_node(enum fault_kind kind)
{
	return !fault_is_of_network(kind) && kind != FAULT_ORDER_HEAL && kind != FAULT_ORDER_CALM;
}

#endif
