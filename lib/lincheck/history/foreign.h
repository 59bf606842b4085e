/*
 * foreign: a history that another program wrote, operation by operation, each as the JSON object that a line of ours would be.
 *
 *     [{"process":0,"type":"invoke",...},         JSON, one array or objects, over any lines
 *     {:process 0, :type :invoke, ...}            EDN, one vector or list or maps (Jepsen's history.edn)
 *     INFO  jepsen.util - 0   :invoke :read nil   lines of a log that end so (Jepsen's history.txt and jepsen.log)
 *
 * It has no memory of the text: the caller gives what was not used again, with more behind it.
 */
#ifndef HISTORY_FOREIGN_H
#define HISTORY_FOREIGN_H

#include "lib/lincheck/history/edn.h"
#include "lib/base/json/value.h"

#include <stdint.h>

enum foreign_format {
	FOREIGN_UNKNOWN,                /* more has to be seen */
	FOREIGN_OURS,                   /* a JSON object a line; or nothing that is known here */
	FOREIGN_JSON, FOREIGN_EDN, FOREIGN_LOG,
};

/* How the text begins; whole: no more comes. */
enum foreign_format foreign_format(const char *text, size_t len, bool whole);

struct foreign {
	enum foreign_format format;
	uint64_t line;                  /* of the text that comes next, from 0 */
	uint64_t place;                 /* of the operation: its line; where several begin in a line, one more than the last */
	bool crowded;                   /* that was so */
	char bracket;                   /* that closes what all operations are in; 0: none is open */
	struct wire_text json;          /* the operation, until the next call */
	const char *error;              /* one clause, a constant; its line is `line` + 1 */
	struct edn edn;
	struct buf log;
};

enum foreign_found { FOREIGN_MORE, FOREIGN_OPERATION, FOREIGN_WRONG };

/* The next operation; or none before there is more text, and at its end.  `used` bytes are not wanted again. */
enum foreign_found foreign_next(struct foreign *, const char *text, size_t len, bool whole, size_t *used);
void foreign_release(struct foreign *);

#endif
