/* range: seeds as text: numbers and ranges, with commas between them. */
#include "lib/netfault/seeds/inside.h"

#include <errno.h>
#include <stdlib.h>

/* Digits alone; false: there are none, or it is too large. */
static bool read_number(const char **text, uint64_t *number)
{
	char *end;

	if (**text < '0' || **text > '9')
		return false;
	errno = 0;
	*number = strtoull(*text, &end, 10);
	*text = end;
	return !errno && *number <= SEEDS_MAX;
}

const char *seeds_range_read(struct seeds_range *r, const char *text)
{
	*r = (struct seeds_range){ .parts = 0 };
	for (;; text++) {
		uint64_t from, to;

		if (!read_number(&text, &from))
			return "must be as 1-1000 or 7,12-40, of numbers up to 2^53";
		to = from;
		if (*text == '-' && (text++, !read_number(&text, &to)))
			return "must be as 1-1000 or 7,12-40, of numbers up to 2^53";
		if (to < from)
			return "a range begins with the lower number";
		if (r->parts == SEEDS_PARTS_MAX)
			return "has more than 64 parts";
		r->part[r->parts].from = from;
		r->part[r->parts++].to = to;
		r->count += to - from + 1;
		if (*text != ',')
			return *text ? "must be as 1-1000 or 7,12-40, of numbers up to 2^53" : NULL;
	}
}

uint64_t seeds_range_at(const struct seeds_range *r, uint64_t i)
{
	for (size_t part = 0;; part++) {
		uint64_t count = r->part[part].to - r->part[part].from + 1;

		if (i < count)
			return r->part[part].from + i;
		i -= count;
	}
}
