/*
 * A virtual host for a node. These files replace libuv, the clocks, the random source, standard input and output and
 * the --machine program, and they watch the disk calls. The node itself is the product's code and does not use
 * --lockstep, so it takes the same paths as in real time.
 */
#ifndef SEARCH_VIRTUAL_H
#define SEARCH_VIRTUAL_H

#include "lib/base/buf.h"
#include "tests/node/search/frame.h"

#include <sys/types.h>

/* Declares wrap_NAME, which the linker calls in place of NAME, and real_NAME. The Makefile looks for this macro. */
#define WRAP(name) \
	extern __typeof__(name) wrap_##name __asm__("__wrap_" #name); \
	extern __typeof__(name) real_##name __asm__("__real_" #name)

/* --- link.c --- */
extern struct order order;              /* the latest one */
extern struct report report;            /* the next one */
extern struct buf output;               /* follows the next report */

/* Sends the report and waits for the next order. */
void link_wait(uint64_t wake_ns);
void link_last_report(void);
bool link_is_ready(int fd);
/* Copies to `output` the part of the node's unwritten bytes that is not there yet. */
void link_peek(const char *unwritten, size_t len);
/* A time from half of `most_ns` to all of it. */
uint64_t link_draw_ns(uint64_t most_ns);

/* --- disk.c --- */
void disk_take_order(void);

/* --- volume.c --- */
void volume_set_directory(int fd);
/* How many bytes of this write the volume has room for. */
size_t volume_fit(int fd, size_t len, off_t offset);

/* --- program.c --- */
enum { PROGRAM_TO = 1000, PROGRAM_TO_FAR, PROGRAM_FROM, PROGRAM_ENDED };        /* its descriptors */

/* Lets the program answer what is due. Returns the time of its next answer. */
uint64_t program_run(void);
bool program_is_ready(int fd);
ssize_t program_read(void *to, size_t room);
ssize_t program_write(const void *from, size_t len);

/* --- witness.c --- */
void witness_report(void);

/* --- expired.c --- */
extern struct buf expired_keys;         /* separated by commas; the witness clears it after each entry */

#endif
