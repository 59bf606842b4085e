/* date: a time in the ISO 8601 form 2026-01-31T12:00:00.250+01:00.  A space may replace the T. */
#ifndef HISTORY_DATE_H
#define HISTORY_DATE_H

#include <stdbool.h>
#include <time.h>

struct date {
	time_t seconds;                 /* since 1970; a date without a zone counts as UTC */
	const char *fraction;           /* the digits after the point, in the parsed text */
	int digits;
	bool zoned;
};

/* Parses the start of the text.  Returns the first byte after the date, or NULL. */
const char *date_parse(const char *text, struct date *);

#endif
