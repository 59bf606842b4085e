/* date: a time in the ISO 8601 form 2026-01-31T12:00:00.250+01:00.  A space may replace the T. */
#ifndef BASE_DATE_H
#define BASE_DATE_H

#include "lib/base/cli/opt.h"

#include <time.h>

enum { DATE_TEXT_BYTES = sizeof("2026-01-31T12:00:00Z") };

struct date {
	time_t seconds;                 /* since 1970; a date without a zone counts as UTC */
	const char *fraction;           /* the digits after the point, in the parsed text */
	int digits;
	bool zoned;
};

/* Parses the start of the text.  Returns the first byte after the date, or nullptr. */
const char *date_parse(const char *text, struct date *);

/* Writes a Unix time of at most 32 bits as 2026-01-31T12:00:00Z. */
void date_write(char text[static DATE_TEXT_BYTES], uint64_t seconds);

/* Returns the present as such a text.  Every call of a process returns the same text. */
const char *date_now(void);

/*
 * Returns the Unix time of the current option's argument: a number of seconds, a day, a date with a time, or "now".
 * Anything else, or a time outside 1 to UINT32_MAX, is a usage error.
 */
uint64_t date_option(const struct opt_state *);

#endif
