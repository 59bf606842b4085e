/* duration: see duration.h */
#include "lib/base/cli/duration.h"
#include "lib/base/err.h"
#include "lib/base/json/value.h"
#include "lib/core/kit/digits.h"

#include <stdio.h>
#include <string.h>

static const struct unit { const char *name; uint64_t ns; } units[] = {
	{ "h", UINT64_C(3600000000000) }, { "m", UINT64_C(60000000000) }, { "s", UINT64_C(1000000000) },
	{ "ms", UINT64_C(1000000) }, { "us", UINT64_C(1000) }, { "ns", 1 },
};
enum { UNITS = sizeof(units) / sizeof(*units) };

bool duration_read(const char *text, size_t len, uint64_t *ns)
{
	const char *end = text + len, *point = digits_read(text, end, ns), *name = point;
	const struct unit *unit = units;
	uint64_t place;

	if (!point)
		return false;
	if (point < end && *point == '.')
		for (name++; name < end && *name >= '0' && *name <= '9'; name++)
			;
	while (unit < units + UNITS && !wire_text_is((struct wire_text){ name, (size_t)(end - name) }, unit->name))
		unit++;
	if (unit == units + UNITS || name == point + 1 || __builtin_mul_overflow(*ns, unit->ns, ns))
		return false;
	for (place = unit->ns / 10; ++point < name; place /= 10)
		if (__builtin_add_overflow(*ns, (uint64_t)(*point - '0') * place, ns))
			return false;
	return true;
}

void duration_write(char text[static DURATION_BYTES], uint64_t ns)
{
	size_t i = ns ? 0 : 2;

	while (ns % units[i].ns)
		i++;
	snprintf(text, DURATION_BYTES, "%ju%s", (uintmax_t)(ns / units[i].ns), units[i].name);
}

uint64_t duration_option(const struct opt_state *o, uint64_t min_ns, uint64_t max_ns)
{
	uint64_t ns;
	char from[DURATION_BYTES], to[DURATION_BYTES];

	if (duration_read(o->argument, strlen(o->argument), &ns) && ns >= min_ns && ns <= max_ns)
		return ns;
	duration_write(from, min_ns);
	duration_write(to, max_ns);
	die_usage("%s '%s': must be a time from %s to %s, as 50ms or 1.5s", o->given, o->argument, from, to);
}
