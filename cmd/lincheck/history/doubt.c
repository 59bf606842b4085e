/*
 * doubt: evidence that the verdict is about another history than the one that the user recorded.
 *
 * The checkers use only the order of the lines.  The times contradict that order if they place an invocation and a
 * completion the other way round.  Swapping two invocations or two completions changes no verdict, and is not counted.
 */
#include "lib/base/cli/date.h"
#include "cmd/lincheck/history/inside.h"

#include <stdlib.h>
#include <string.h>

enum { DATE_BYTES_MAX = 63 };

static void count(struct history_doubt *doubt, uint32_t line)
{
	if (!doubt->lines++)
		doubt->first = line;
}

/* A nemesis writes only lines of type info. */
void doubt_skipped(struct history *h, const struct wire_value *member)
{
	if (!wire_is(&member[M_PROCESS], "nemesis") && member[M_TYPE].kind && !wire_is(&member[M_TYPE], "info"))
		count(&h->doubts.skipped, h->line);
}

/* Accepts a number in any unit, or an ISO 8601 date.  Rounding to a double keeps the order. */
static bool parse_time(const struct wire_value *value, double *time)
{
	char text[DATE_BYTES_MAX + 1];
	struct date date;
	uint64_t integer;

	if (wire_u64(value, &integer)) {
		*time = (double)integer;
		return true;
	}
	if (value->kind == WIRE_NUMBER) {
		*time = strtod(value->json.p, nullptr); /* a comma or a brace follows the number */
		return true;
	}
	if (!wire_string(value, text, DATE_BYTES_MAX) || !date_parse(text, &date))
		return false;
	*time = (double)date.seconds + (date.digits ? strtod(date.fraction - 1, nullptr) : 0);
	return true;
}

/* The search spares most lines a second pass over their fields. */
bool doubt_has_own_clock(struct wire_text line)
{
	struct wire_value clock;

	if (!memmem(line.p, line.len, "\"clock\"", strlen("\"clock\"")))
		return false;
	wire_body(WIRE_NAMES("clock"), line, &clock);
	return clock.kind != WIRE_ABSENT;
}

void doubt_time(struct history *h, const struct wire_value *value, bool invocation)
{
	struct latest *own = &h->latest[invocation];
	const struct latest *other = &h->latest[!invocation];
	double time;

	if (!value->kind || !parse_time(value, &time))
		return;
	if (other->line && time < other->time) {
		if (!h->doubts.misplaced.lines)
			h->doubts.contradicted = other->line;
		count(&h->doubts.misplaced, h->line);
	}
	if (!own->line || time > own->time)
		*own = (struct latest){ time, h->line };
}

struct history_doubts history_doubts(const struct history *h)
{
	return h->doubts;
}
