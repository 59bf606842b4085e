/*
 * notice: what simtime reports to netfault about itself.
 *
 * simtime shares its stderr and its exit status with the program, so these cannot tell who has failed.  Notices use a
 * pipe that the program does not inherit.  All simtimes of a run share it.  A notice is a line, written at once:
 *
 *     PARTY KIND[TEXT]        as in "2 fcannot allocate 64 bytes"
 */
#ifndef FORMAT_NOTICE_H
#define FORMAT_NOTICE_H

/* "FD:PARTY": the pipe, and the number that starts each notice. */
#define NOTICE_ENV "FAULTLINE_NOTICE"

enum notice_kind {
	NOTICE_STARTED = 's',           /* simtime has reached main */
	NOTICE_UNREPEATABLE = 'u',      /* the real machine has affected the run; the text is the first reason */
	NOTICE_REFUSED = 'r',           /* it has refused a call, which the text names with its program and error */
	NOTICE_DISK_ERROR = 'd',        /* the program has got an error from a disk fault; the text is the time in ns */
	NOTICE_FAILED = 'f',            /* simtime ends for a reason of its own, which is the text */
};

enum { NOTICE_BYTES_MAX = 400 };
enum { NOTICE_DISK_ERROR_NS = 1000000000 };     /* errors within this time after a notice get none */

#endif
