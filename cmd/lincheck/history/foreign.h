/*
 * foreign: converts another program's history, one operation at a time, into the JSON objects of faultline-history(5).
 *
 *     [{"process":0,"type":"invoke",...},         JSON: one array or several objects, on any lines
 *     {:process 0, :type :invoke, ...}            EDN: one vector or list, or several maps (Jepsen's history.edn)
 *     INFO  jepsen.util - 0   :invoke :read nil   log lines with this ending (Jepsen's history.txt and jepsen.log)
 *
 * The converter keeps no text: the caller passes the unused bytes again, followed by more.
 */
#ifndef HISTORY_FOREIGN_H
#define HISTORY_FOREIGN_H

#include "cmd/lincheck/history/edn.h"
#include "lib/base/json/value.h"

#include <stdint.h>

enum foreign_format {
	FOREIGN_UNKNOWN,                /* more has to be seen */
	FOREIGN_OURS,                   /* a JSON object a line; or nothing that is known here */
	FOREIGN_JSON, FOREIGN_EDN, FOREIGN_LOG,
};

/* Detects the format from the start of the text.  `whole` is true if no more text follows. */
enum foreign_format foreign_format(const char *text, size_t len, bool whole);

struct foreign {
	enum foreign_format format;
	uint64_t line;                  /* of the text that comes next, from 0 */
	uint64_t place;                 /* of the operation: its line; where several begin in a line, one more than the last */
	bool crowded;                   /* several operations started on one line */
	char bracket;                   /* that closes what all operations are in; 0: none is open */
	struct wire_text json;          /* the operation, until the next call */
	const char *error;              /* as edn.error; its line is `line` + 1 */
	struct edn edn;
	struct buf log;
};

enum foreign_found { FOREIGN_MORE, FOREIGN_OPERATION, FOREIGN_WRONG };

/*
 * Gets the next operation.  MORE means that more text is needed, or that the text has ended.  The first `used` bytes
 * are consumed.
 */
enum foreign_found foreign_next(struct foreign *, const char *text, size_t len, bool whole, size_t *used);
void foreign_release(struct foreign *);

#endif
