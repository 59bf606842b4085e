/* unrepeatable: see unrepeatable.h. */
#include "cmd/simtime/kit/unrepeatable.h"
#include "lib/base/err.h"
#include "lib/format/phrases.h"

#include <stdarg.h>
#include <stdio.h>

enum { REASONS_MAX = 64 };              /* above the number of calls of mark_unrepeatable in the source */

struct unrepeatable unrepeatable;

void mark_unrepeatable(const char *fmt, ...)
{
	static const char *reported[REASONS_MAX];
	char text[256];
	va_list args;
	size_t i = 0;

	unrepeatable.marked = true;
	while (i < REASONS_MAX && reported[i] && reported[i] != fmt)
		i++;
	if (i == REASONS_MAX || reported[i])
		return;
	reported[i] = fmt;
	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	warn(PHRASE_UNREPEATABLE ": %s", text);
}
