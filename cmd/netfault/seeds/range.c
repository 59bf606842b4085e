/* range: parses and prints a list of seeds: numbers and ranges, separated by commas. */
#include "cmd/netfault/seeds/inside.h"
#include "lib/core/kit/digits.h"

#include <assert.h>

const char *seeds_range_read(struct seeds_range *r, const char *text)
{
	static const char form[] = "must be as 1-1000 or 7,12-40, of numbers up to 2^53";

	*r = (struct seeds_range){ .parts = 0 };
	for (;; text++) {
		uint64_t from, to;

		text = digits_read(text, nullptr, &from);
		to = from;
		if (text && *text == '-')
			text = digits_read(text + 1, nullptr, &to);
		if (!text || from > SEEDS_MAX || to > SEEDS_MAX)
			return form;
		if (to < from)
			return "a range begins with the lower number";
		if (r->parts == SEEDS_PARTS_MAX)
			return "has more than 64 parts";
		r->part[r->parts].from = from;
		r->part[r->parts++].to = to;
		r->count += to - from + 1;
		if (*text != ',')
			return *text ? form : nullptr;
	}
}

void seeds_range_append(struct seeds_range *r, uint64_t seed)
{
	if (!r->parts || r->part[r->parts - 1].to + 1 != seed) {
		assert(r->parts < SEEDS_PARTS_MAX);
		r->part[r->parts++].from = seed;
	}
	r->part[r->parts - 1].to = seed;
	r->count++;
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

void seeds_range_print(struct buf *list, const struct seeds_range *r, uint64_t from, uint64_t to)
{
	uint64_t start = 0;

	for (size_t part = 0; part < r->parts; part++) {
		const uint64_t end = start + r->part[part].to - r->part[part].from + 1;
		const uint64_t first = later(from, start), limit = least(to, end);

		if (first < limit)
			buf_printf(list, "%s%ju", list->len ? "," : "", (uintmax_t)seeds_range_at(r, first));
		if (first + 1 < limit)
			buf_printf(list, "-%ju", (uintmax_t)seeds_range_at(r, limit - 1));
		start = end;
	}
}
