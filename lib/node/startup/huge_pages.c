/*
 * huge_pages: see huge_pages.h.
 *
 * Millions of keys are scattered over memory, and huge pages cut the time to load them by a third.  Huge pages must be
 * requested before the memory is used, so the heap grows in large steps during a long load.  A small node keeps small
 * pages.  The kernel clears a page on first use, so another thread touches the heap's pages in advance.
 */
#include "lib/node/startup/huge_pages.h"
#include "lib/base/err.h"
#include "lib/base/os/allocator.h"
#include "lib/node/keys/pool.h"
#include "lib/node/kit/budget.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#ifndef MADV_POPULATE_WRITE
#define MADV_POPULATE_WRITE 23          /* of Linux 5.14 */
#endif

enum { SMALL_TURNS = 16, STEP_BYTES = 64 << 20 };

struct step { char *at; size_t len; };

static void *touch(void *arg)
{
	struct step *step = arg;

	(void)madvise(step->at, step->len, MADV_POPULATE_WRITE);
	free(step);
	return nullptr;
}

/* Requests huge pages for the range.  `large`: the whole range will be used, so it is populated in advance. */
static void grown(char *at, size_t len, bool large)
{
	struct step *step;
	pthread_t thread;

	(void)madvise(at, len, MADV_HUGEPAGE);
	if (!large)
		return;
	step = must_malloc(sizeof(*step));
	*step = (struct step){ at, len };
	if (pthread_create(&thread, nullptr, touch, step))
		free(step);
	else
		pthread_detach(thread);
}

void huge_pages_grow(struct huge_pages *h, const struct node_options *options)
{
	char *end = sbrk(0);

	/* The budget's reserve has to hold a step. */
	if (h->turns++ < SMALL_TURNS || (options->memory.bytes && budget_reserve(options) < 4 * (uint64_t)STEP_BYTES))
		return;
	if (!h->end) {
		allocator_start_large_steps(STEP_BYTES);
		pool_use_huge_pages(true);
		h->start = end;
	} else if (end > h->end) {
		grown(h->end, (size_t)(end - h->end), h->steps++ > 0);
	}
	h->end = end;
}

void huge_pages_stop(struct huge_pages *h)
{
	if (h->end)
		allocator_stop_large_steps();
	/* The huge pages stay, but khugepaged must not fill the gaps that malloc_trim leaves later. */
	if (h->end && h->end > h->start)
		(void)madvise(h->start, (size_t)(h->end - h->start), MADV_NOHUGEPAGE);
	pool_use_huge_pages(false);
	h->end = nullptr;
	h->until_index = 0;
}
