/* number: parses numeric option arguments: see opt.h */
#include "lib/base/cli/opt.h"

#include <ctype.h>
#include <stdckdint.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/err.h"
#include "lib/base/buf.h"
#include "lib/core/kit/digits.h"

uint64_t opt_number(const struct opt_state *s, uint64_t min, uint64_t max)
{
	uint64_t value;
	const char *end = digits_read(s->argument, nullptr, &value);

	if (!end || *end || value < min || value > max)
		die_usage("%s '%s': must be a whole number from %ju to %ju", s->given, s->argument,
		          (uintmax_t)min, (uintmax_t)max);
	return value;
}

static const char size_units[] = "KMGT";

static bool read_size(const char *text, uint64_t *value)
{
	const char *end = digits_read(text, nullptr, value);

	if (!end || !*end)
		return end;
	const char *unit = strchr(size_units, toupper((unsigned char)*end));
	return unit && !end[1] && !ckd_mul(value, *value, 1ULL << (10 * (unit - size_units + 1)));
}

uint64_t opt_size(const struct opt_state *s, uint64_t min, uint64_t max)
{
	uint64_t value;
	struct buf range = {};

	if (read_size(s->argument, &value) && value >= min && value <= max)
		return value;
	buf_size(&range, min);
	buf_puts(&range, " to ");
	buf_size(&range, max);
	die_usage("%s '%s': must be a size from %.*s", s->given, s->argument, (int)range.len, range.at);
}

/* Parses a decimal number. Only zeros may follow the sixth decimal place. */
static bool read_millionths(const char *text, uint64_t *value)
{
	const char *c = digits_read(text, nullptr, value);

	if ((!c && (*text != '.' || !text[1])) || ckd_mul(value, *value, 1000000))
		return false;
	c = c ? c : text;
	if (*c != '.')
		return !*c;
	for (uint64_t place = 100000; isdigit((unsigned char)*++c) && (place || *c == '0'); place /= 10)
		if (ckd_add(value, *value, (uint64_t)(*c - '0') * place))
			return false;
	return !*c;
}

static void write_millionths(char text[static 24], uint64_t value)
{
	int length = snprintf(text, 24, "%ju.%06ju", (uintmax_t)(value / 1000000), (uintmax_t)(value % 1000000));

	while (text[length - 1] == '0')
		text[--length] = '\0';
	if (text[length - 1] == '.')
		text[--length] = '\0';
}

uint64_t opt_millionths(const struct opt_state *s, uint64_t min, uint64_t max)
{
	uint64_t value;
	char from[24], to[24];

	if (read_millionths(s->argument, &value) && value >= min && value <= max)
		return value;
	write_millionths(from, min);
	write_millionths(to, max);
	die_usage("%s '%s': must be a number from %s to %s with at most 6 decimals",
	          s->given, s->argument, from, to);
}
