/*
 * intake: while memory is short, clients send their long lines in turns.
 *
 * Many healthy clients would otherwise each complete a part of a line, or overrun a node that reads, and the budget would
 * close connections or drop lines.  A waiting line stays in its socket.
 *
 * Invariant: short lines never wait, and a long one waits for a bounded time, so a slow sender cannot stop the others.
 */
#ifndef NETFAULT_REALTIME_INTAKE_H
#define NETFAULT_REALTIME_INTAKE_H

#include "lib/core/kit/linked.h"

#include <stddef.h>
#include <stdint.h>

struct port;
struct ports;

/* The part of a port that belongs to this module. */
struct intake_ticket {
	bool is_waiting;
	uint64_t deadline_ms;           /* when its current line stops waiting; 0: that line has not waited */
	struct linked_node link;
};

struct intake {
	const struct port *sender;      /* has the turn; or nullptr */
	uint64_t turn_ends_ms;
	struct linked_queue waiting;
	struct timer *timer;
};

/* Returns how many bytes to read from this readable port.  After 0, the port is not watched until its turn. */
size_t intake_read_bytes(struct port *);
/* The port's incomplete line has ended, or is dropped. */
void intake_end_line(struct port *);
/* Call this at the end of each turn of the loop. */
void intake_resume(struct ports *);

#endif
