/*
 * texts: for cmd/lincheck/history and cmd/lincheck/model, a number for each text, from 1 on in the order in which they come.
 *
 * Texts have no NUL.  They are JSON in canonical form, so that equal texts are all that mean the same.
 */
#ifndef HISTORY_TEXTS_H
#define HISTORY_TEXTS_H

#include "lib/base/json/wire.h"
#include "lib/core/kit/index.h"
#include "cmd/lincheck/history/arena.h"

enum { TEXTS_MAX = INT32_MAX };

struct texts {
	struct memory *memory;          /* owns all of it */
	struct arena arena;
	const char **text;              /* of number i + 1 */
	uint32_t count, room;
	struct index index;             /* of the numbers */
	unsigned char key[16];          /* of the hash: no history can be made that has them all in one place */
};

void texts_init(struct texts *, struct memory *);
/* No text is numbered or looked for any more: what only that needs goes. */
void texts_close(struct texts *);

/* The text's number, a new one where it is new; 0 where memory does not do. */
__attribute__((warn_unused_result))
uint32_t texts_number(struct texts *, struct wire_text);
/* The same, but 0 where it is new. */
uint32_t texts_find(const struct texts *, struct wire_text);

/* Compares two struct wire_text byte by byte, for qsort and bsearch. */
int texts_compare(const void *, const void *);

static inline const char *texts_text(const struct texts *t, uint32_t number)
{
	return t->text[number - 1];
}

#endif
