/* huge_pages: makes the heap and the store's slabs grow in huge pages while a large state is loaded. */
#ifndef NODE_STARTUP_HUGE_PAGES_H
#define NODE_STARTUP_HUGE_PAGES_H

#include <stdint.h>

struct node_options;

struct huge_pages {
	unsigned turns, steps;          /* calls of huge_pages_grow, and how often the heap has grown */
	char *start;                    /* the end of the heap before huge pages were requested */
	char *end;                      /* of the heap, at the last call; nullptr: huge pages are not in use */
	uint64_t until_index;           /* the last entry that was loaded at the start, until it is applied; else 0 */
};

/* Call before each turn that loads or applies much. */
void huge_pages_grow(struct huge_pages *, const struct node_options *);
/* Returns to small pages, and clears until_index. */
void huge_pages_stop(struct huge_pages *);

#endif
