/*
 * mapped: gives each large record pages of its own, which return to the kernel when it is freed.
 *
 * A busy node lets malloc keep large buffers (lib/node/reclaim.h).  Records between those buffers would leave gaps that the memory
 * budget does not count.  The kernel limits the mappings of a process, so the objects beyond half of its default come from malloc.
 */
#ifndef KEYS_MAPPED_H
#define KEYS_MAPPED_H

#include <stddef.h>

/* The object is aligned to 16 bytes.  The process exits if memory runs out.  Only one thread may call these functions. */
[[nodiscard]]
void *mapped_alloc(size_t bytes);
void mapped_free(void *object);

/* Call before filling new memory: one system call is cheaper than a fault per page.  Linux before 5.14 refuses it. */
void mapped_prefault(char *at, size_t bytes);

#endif
