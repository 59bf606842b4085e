/*
 * virtual: how netfault --virtual and simtime speak, which runs a node or client, over one Unix stream socket pair (the
 * descriptor's number stands in FAULTLINE_VIRTUAL): records of fixed size, host byte order.
 *
 *   netfault -> simtime   struct virtual_go       time is at_ns; bytes of input are there to read, or none (a wake-up).
 *                                                 Nothing else will happen before until_ns: run on until then.
 *   simtime -> netfault   struct virtual_idle     all that follows was done and what it wrote is in its pipe; its time is
 *                                                 now_ns; it waits for input, or for wake_ns (UINT64_MAX: input alone).
 *
 * The program starts with the first `go`.  Its time stands still while it computes; each look at a clock, and each poll
 * that finds nothing, costs `look_ns`.  A program whose time has passed until_ns, or that looks at a clock after it has
 * written to stdout, is idle with wake_ns = now_ns.  One that sleeps no longer than until_ns, and has written nothing,
 * goes on without asking.  Input is line by line: stdin is never read beyond what a `go` told of.
 */
#ifndef FORMAT_VIRTUAL_H
#define FORMAT_VIRTUAL_H

#include <stdint.h>

/* As `bytes` of a `go`: the program is left standing, for debuggers, and the run is over. */
#define VIRTUAL_STAND UINT64_MAX

/* "FD:SEED:LOOK_NS:START_UNIX_NS"; FD -1: the program has real time, and its files alone are looked at (lib/format/unsynced). */
#define VIRTUAL_ENV "FAULTLINE_VIRTUAL"

/* Nanoseconds of real time: files that are later belong to the run, though another life of the node may have made them. */
#define VIRTUAL_BEGAN_ENV "FAULTLINE_BEGAN"

struct virtual_go {
	uint64_t at_ns, until_ns;
	uint64_t bytes;                 /* newly in the pipe to stdin, beyond those told of before */
	uint64_t closed;                /* stdin has ended */
};

struct virtual_idle {
	uint64_t now_ns, wake_ns;
	uint64_t refuse;                /* not 0: it ends, for what it does not support */
};

#endif
