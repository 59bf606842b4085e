/* exact: copies a text to memory that ends where the text does, so that a sanitizer sees a byte read too far. */
#ifndef TESTS_UNIT_EXACT_H
#define TESTS_UNIT_EXACT_H

#include <assert.h>
#include <stdlib.h>
#include <string.h>

static inline char *exact(const void *text, size_t len)
{
	char *copy = malloc(len ? len : 1);

	assert(copy);
	return memcpy(copy, text, len);
}

#endif
