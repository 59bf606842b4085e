/* date: see date.h */
#include "lib/lincheck/history/date.h"

#include <string.h>

const char *date_parse(const char *text, struct date *date)
{
	struct tm time = { 0 }, zone = { 0 };
	const char *p = strptime(text, "%Y-%m-%d", &time), *end;

	if (!p || (*p != 'T' && *p != ' '))
		return NULL;
	p = strptime(p + 1, "%H:%M:%S", &time);
	if (!p)
		return NULL;
	*date = (struct date){ .fraction = p };
	if (*p == '.')
		date->digits = (int)strspn(++date->fraction, "0123456789");
	p = date->fraction + date->digits;
	end = strptime(p, "%z", &zone);
	date->zoned = end != NULL;
	date->seconds = timegm(&time) - zone.tm_gmtoff;
	return end ? end : p;
}
