/*
 * edn: converts a form of EDN (github.com/edn-format/edn), or of Clojure's printer, to JSON.
 *
 * Invariant: two compared values have the same canonical JSON exactly if they are equal in Clojure.  The compared
 * values are the :value, :key and :found of the outermost map.  faultline-history(5) has the table of conversions.
 */
#ifndef HISTORY_EDN_H
#define HISTORY_EDN_H

#include "lib/base/buf.h"
#include "cmd/lincheck/history/texts.h"

struct edn {
	bool compared;                  /* set by the caller: the whole form is a compared value */
	bool plain, arrays;             /* set by the caller: tagged values and decimals lose their type; sets do */
	struct memory memory;           /* of `names`; the caller may give it a parent */
	struct texts names;             /* the JSON strings in compared values so far */
	struct buf types;               /* one byte per name: the type that uses the name */
	struct buf scratch;
	struct buf json;                /* the last form; empty if it was discarded */
	const char *error;              /* after -1: one clause, a constant; nullptr if memory ran out */
	size_t error_at;                /* the byte, from 0 */
};

/* Zeroed before the first use. */
void edn_release(struct edn *);

/*
 * Converts the first form and returns its length in the text.  Returns 0 if more text is needed, and -1 on an error.
 * `whole` is true if no more text follows.  The caller must check the JSON for bad characters and duplicate keys.
 */
long edn_read(struct edn *, const char *text, size_t len, bool whole);

#endif
