/*
 * edn: a form of Clojure's EDN (github.com/edn-format/edn) as JSON, for histories of Jepsen.
 *
 * nil is null; keywords, symbols and characters are strings, as are ratios; 3N and 3M are 3.  Vectors, lists and sets are arrays, a
 * set's in the order of its elements' texts, so that equal sets are equal.  A map's key that is no string is its text.  Tags
 * go, and what they tag stays; comments and #_ forms go.
 */
#ifndef HISTORY_EDN_H
#define HISTORY_EDN_H

#include "lib/base/buf.h"

#include <stdbool.h>
#include <stddef.h>

struct edn {
	struct buf json;                /* the last form */
	const char *error;              /* after -1: one clause, a constant */
	size_t error_at;                /* the byte, from 0 */
};

/* Zeroed before the first use. */
void edn_release(struct edn *);

/* How many bytes are blank: white space, commas, comments and, as `whole` says that no more comes, all to the end. */
size_t edn_blank(const char *text, size_t len, bool whole);

/*
 * The first form of the text.  Returns how many bytes it takes; 0: it ends beyond the text, or may; -1: it is wrong.  JSON that comes
 * of it may be wrong in its characters, or have a member twice: who reads it checks that.
 */
long edn_read(struct edn *, const char *text, size_t len, bool whole);

#endif
