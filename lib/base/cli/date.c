/* date: see date.h */
#include "lib/base/cli/date.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/base/pattern.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS "0123456789"
#define DAY "[0-9]{4}-[0-9]{2}-[0-9]{2}"
#define TIME "[T ][0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]+)?"
#define ZONE "(Z|[-+]([01][0-9]|2[0-3])(:?[0-5][0-9])?)?"

static int parse_two_digits(const char *text)
{
	return 10 * (text[0] - '0') + text[1] - '0';
}

/* Parses Z, +HH, +HHMM or +HH:MM after optional white space. Returns the rest of the text, or nullptr. */
static const char *parse_zone(const char *text, int *east_seconds)
{
	int sign, hours, minutes = 0;

	text += strspn(text, " \t\n\v\f\r");
	if (*text == 'Z')
		return text + 1;
	if ((*text != '+' && *text != '-') || strspn(text + 1, DIGITS) < 2)
		return nullptr;
	sign = *text == '-' ? -1 : 1;
	hours = parse_two_digits(text + 1);
	text += strlen("+HH");
	if (*text == ':' && isdigit((unsigned char)text[1]))
		text++;
	if (isdigit((unsigned char)*text)) {
		if (!isdigit((unsigned char)text[1]) || *text > '5')
			return nullptr;
		minutes = parse_two_digits(text);
		text += strlen("MM");
	}
	*east_seconds = sign * (hours * 3600 + minutes * 60);
	return text;
}

const char *date_parse(const char *text, struct date *date)
{
	struct tm time = {};
	const char *p = strptime(text, "%Y-%m-%d", &time), *end;
	int east_seconds = 0;

	if (!p || (*p != 'T' && *p != ' '))
		return nullptr;
	p = strptime(p + 1, "%H:%M:%S", &time);
	if (!p)
		return nullptr;
	*date = (struct date){ .fraction = p };
	if (*p == '.')
		date->digits = (int)strspn(++date->fraction, DIGITS);
	p = date->fraction + date->digits;
	end = parse_zone(p, &east_seconds);
	date->zoned = end != nullptr;
	date->seconds = timegm(&time) - east_seconds;
	return end ? end : p;
}

void date_write(char text[static DATE_TEXT_BYTES], uint64_t seconds)
{
	const time_t time = (time_t)seconds;
	struct tm fields;

	strftime(text, DATE_TEXT_BYTES, "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&time, &fields));
}

const char *date_now(void)
{
	static char text[DATE_TEXT_BYTES];

	if (!*text)
		date_write(text, clock_read_ns(CLOCK_REALTIME) / 1000000000);
	return text;
}

/* strptime accepts February 30, which timegm then moves to March. */
static bool day_exists(const char *text)
{
	struct tm day = {};
	int number;

	if (!strptime(text, "%Y-%m-%d", &day))
		return false;
	number = day.tm_mday;
	timegm(&day);
	return day.tm_mday == number;
}

/* Returns the Unix time of an option's date, which may be out of range. */
static int64_t read_date(const struct opt_state *o, const char *text)
{
	char midnight[DATE_TEXT_BYTES];
	struct date date;

	if (pattern_matches("^" DAY "$", text)) {
		snprintf(midnight, sizeof(midnight), "%.10sT00:00:00", text);
		text = midnight;
	}
	if (!pattern_matches("^" DAY TIME ZONE "$", text))
		die_usage("%s '%s': must be now, a Unix time, or a date such as 2026-01-31, 2026-01-31T12:00:00Z or "
			  "2026-01-31T12:00:00+01:00", o->given, o->argument);
	if (!day_exists(text) || !date_parse(text, &date))
		die_usage("%s '%s': there is no such day or time", o->given, o->argument);
	return date.seconds;
}

uint64_t date_option(const struct opt_state *o)
{
	const char *text = strcmp(o->argument, "now") ? o->argument : date_now();
	int64_t seconds;

	if (*text && !text[strspn(text, DIGITS)])
		seconds = strtoll(text, nullptr, 10);
	else
		seconds = read_date(o, text);
	if (seconds < 1 || seconds > UINT32_MAX)
		die_usage("%s '%s': must be from 1 (1970-01-01T00:00:01Z) to 4294967295 (2106-02-07T06:28:15Z)",
			  o->given, o->argument);
	return (uint64_t)seconds;
}
