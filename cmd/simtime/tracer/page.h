/* page: the memory that each process shares with the tracer, at the same address in all processes. */
#ifndef SIMTIME_PAGE_H
#define SIMTIME_PAGE_H

#include "cmd/simtime/tracer/tracer.h"

enum {
	PAGE_AT = 0x10000,              /* the lowest mappable address, even with 64 KiB pages */
	PAGE_BYTES = 1 << 16,
	/* Offsets in the page, which starts with a struct page. */
	CLOCK_CODE_AT = 1 << 12,
	FAST_PATH_CODE_AT = CLOCK_CODE_AT + 256,
	MUTEX_CODE_AT = CLOCK_CODE_AT + 2048,
	QUEUE_AT = 2 << 12,             /* writes to sockets: each is a struct queued_write and its data */
};

/* The functions of the C library that have a fast path. */
enum { FAST_READ, FAST_WRITE, FAST_CLOSE, FAST_RECV, FAST_SEND, FAST_FUNCTIONS };

struct queued_write {
	int fd;
	uint32_t len;
};

struct patched_function {
	uint64_t flag_at;               /* the flag that its prologue tests; 0: it has none */
	uint64_t resume_at;             /* the code after the patch; 0: not patched */
};

struct page {
	uint64_t now_ns, read_ns, limit_ns;
	uint64_t base_ns[CLOCKS];
	uint64_t stdin_bytes;
	uint32_t calls_left;            /* before a stop */
	uint32_t wrote_stdout;
	uint32_t queued_bytes;          /* at QUEUE_AT */
	uint32_t stops;                 /* follows queued_bytes, so that one cmpxchg compares both */
	uint64_t go_call, go_result;    /* Go's call instruction, and the next one */
	uint8_t fd_kind[CACHED_FDS_MAX];
	struct patched_function function[FAST_FUNCTIONS];
	uint64_t mutex_lock;            /* the C library's pthread_mutex_lock; 0: not redirected */
	int32_t locks_left;             /* its calls before a yield */

	/* Only the tracer uses these. */
	unsigned sharers;               /* processes that share the page */
	unsigned searches[FAST_FUNCTIONS];      /* attempts to find each function */
	bool mapped;                    /* in the program too */
};
static_assert(sizeof(struct page) <= CLOCK_CODE_AT, "the code starts after it");
static_assert(offsetof(struct page, stops) == offsetof(struct page, queued_bytes) + sizeof(uint32_t), "see `stops`");

/*
 * These pass the compiler's constants to the assembler.  They work only inside a function, so each piece of assembly
 * stands in a function that is never called, and switches to a section of its own.
 */
#define ASM_DEFINE(name, value) __asm__ volatile(".set " #name ", %c0" : : "i"(value))
#define ASM_CONSTANT(name) __asm__ volatile(".set " #name ", %c0" : : "i"(name))
#define ASM_OFFSET(name, field) ASM_DEFINE(name, offsetof(struct page, field))
#define ASM_ADDRESS(name, field) ASM_DEFINE(name, PAGE_AT + offsetof(struct page, field))

/* The nop receives the pending line number of the debug information.  Without it, `gcc -g1` warns about the data section. */
#define ASM_DATA_SECTION "	nop\n	.pushsection .rodata\n"

/* --- vdso.c --- */

extern const char vdso_code[], vdso_code_end[];
/* Makes the vDSO's clock functions jump to that code in the page. */
void vdso_redirect(const struct thread *);

/* --- fast_path.c --- */

extern const char fast_path_code[], fast_path_code_end[];
/* Returns the address from which the filter lets this call pass, or 0 if there is none. */
uint32_t fast_path_call_site(uint32_t nr);

/* --- mutex.c --- */

extern const char mutex_code[], mutex_code_end[];

#endif
