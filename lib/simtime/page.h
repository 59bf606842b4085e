/* page: the memory that each process shares with the tracer, at the same address in all processes. */
#ifndef SIMTIME_PAGE_H
#define SIMTIME_PAGE_H

#include "lib/simtime/inside.h"

#define PAGE_AT 0x10000                 /* the lowest mappable address, even with 64 KiB pages */

enum {
	PAGE_BYTES = 1 << 16,
	CLOCK_CODE_AT = 1 << 12,
	SPARED_CODE_AT = CLOCK_CODE_AT + 256,
	QUEUE_AT = 2 << 12,             /* writes to sockets: a 32-bit descriptor and length, then the data */
	SPARED_MAX = 256,               /* calls in a row without a stop; then other threads get a turn */
	SPARED = 5,                     /* functions of the C library: read, write, close, recv, send */
};

/* The assembly code in page.c and spared.c depends on the offsets of these fields. */
struct page {
	uint64_t now_ns, look_ns, limit_ns;
	uint64_t base_ns[CLOCKS];       /* each clock's reading at time 0; NEVER: make the call */
	uint64_t told;                  /* bytes of netfault's input that are ready to read */
	uint32_t spared, spoke;         /* calls left before a stop; whether stdout was written to */
	uint32_t queued, turn;          /* bytes at QUEUE_AT; counts the stops */
	uint64_t go_call, go_result;    /* Go's call instruction, and the next one */
	uint8_t kind[KINDS_MAX];
	struct { uint64_t flag, rest; } function[SPARED];       /* the prologue's flag or 0, and the code after the patch */
	unsigned sharers;               /* processes that share the page */
	unsigned sought[SPARED];        /* attempts to find each function */
	bool there;                     /* the page is mapped in the program too */
};
_Static_assert(offsetof(struct page, base_ns) == 24 && offsetof(struct page, told) == 0x78 &&
	       offsetof(struct page, kind) == 0xa0 && offsetof(struct page, function) == 0x4a0 &&
	       QUEUED_BYTES_MAX == 0x8000, "the code finds them there");
_Static_assert(sizeof(struct page) <= CLOCK_CODE_AT, "the code begins behind it");

/* --- spared.c --- */

extern const char spared_code[], spared_code_end[];
void spared_flush(struct thread *);     /* sends the queued writes */

#endif
