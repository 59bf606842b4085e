/* mapped: see mapped.h. */
#include "lib/node/keys/mapped.h"
#include "lib/base/err.h"
#include "lib/node/keys/pool_sanitizer.h"

#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

/* AddressSanitizer checks only the objects from malloc. */
#ifdef HAS_ADDRESS_SANITIZER
enum { MAPPINGS_MAX = 0 };
#else
enum { MAPPINGS_MAX = 1 << 15 };
#endif

struct header {
	alignas(16) size_t mapped_bytes;       /* 0: the object is from malloc */
};

static int mappings;

void *mapped_alloc(size_t bytes)
{
	size_t total = sizeof(struct header) + bytes;
	struct header *header = MAP_FAILED;

	if (mappings < MAPPINGS_MAX)
		header = mmap(nullptr, total, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (header == MAP_FAILED) {
		header = must_malloc(total);
		header->mapped_bytes = 0;
	} else {
		header->mapped_bytes = total;
		mappings++;
	}
	return header + 1;
}

void mapped_free(void *object)
{
	struct header *header = (struct header *)object - 1;

	if (!header->mapped_bytes) {
		free(header);
		return;
	}
	mappings--;
	(void)munmap(header, header->mapped_bytes);
}

void mapped_prefault(char *at, size_t bytes)
{
#ifdef MADV_POPULATE_WRITE
	size_t before = (uintptr_t)at % (size_t)getpagesize();

	madvise(at - before, before + bytes, MADV_POPULATE_WRITE);
#else
	(void)at, (void)bytes;
#endif
}
