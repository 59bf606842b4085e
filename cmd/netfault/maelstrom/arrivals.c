/* arrivals: see arrivals.h */
#include "cmd/netfault/maelstrom/arrivals.h"
#include "lib/core/kit/digits.h"

#include <math.h>

enum { BURST_ONE_IN = 3 };              /* of the gaps within a block */

static const uint64_t second_millionths = UINT64_C(1000000000000000);  /* nanoseconds times the unit of a rate */

/* Reads N or N-M, and the plus sign that follows. Returns the remaining text, or nullptr. */
static const char *read_range(const char *text, uint64_t *from, uint64_t *to)
{
	text = digits_read(text, nullptr, from);
	*to = *from;
	if (text && *text == '-')
		text = digits_read(text + 1, nullptr, to);
	return text && *text == '+' ? text + 1 : text;
}

bool arrivals_check(const char *only)
{
	uint64_t from = 0, to = 0, last = 0;

	while ((only = read_range(only, &from, &to)) && from > last && to >= from) {
		if (!*only || *only == ',')
			return only[-1] != '+';
		last = to;
	}
	return false;
}

static uint64_t window_ns(const struct arrivals *a, uint64_t block)
{
	return a->start_ns + (uint64_t)((unsigned __int128)block * ARRIVALS_BLOCK * second_millionths / a->rate);
}

static void generate_block(struct arrivals *a, uint64_t block)
{
	struct fault_stream s = { fault_bits(a->stream, 2 * block) };
	uint64_t from_ns = window_ns(a, block), to_ns = window_ns(a, block + 1);
	double sum[ARRIVALS_BLOCK + 1], total = 0;

	for (uint64_t i = 0; i <= ARRIVALS_BLOCK; i++) {
		bool burst = i % ARRIVALS_BLOCK ? !fault_below(s, 2 * i, BURST_ONE_IN) : !i && !block;

		sum[i] = total += burst ? 0 : -log1p(-fault_unit(s, 2 * i + 1));
	}
	for (size_t i = 0; i < ARRIVALS_BLOCK; i++)
		a->block_ns[i] = from_ns + (uint64_t)((double)(to_ns - from_ns) * sum[i] / total);
}

void arrivals_advance(struct arrivals *a)
{
	uint64_t index = a->number++;

	if (index % ARRIVALS_BLOCK == 0)
		generate_block(a, index / ARRIVALS_BLOCK);
	if (a->number > a->to && a->only)
		a->only = read_range(a->only, &a->from, &a->to);
	a->choices = (struct fault_stream){ fault_bits(a->stream, 2 * index + 1) };
	a->selected = a->number >= a->from;
	a->next_ns = a->only ? a->block_ns[index % ARRIVALS_BLOCK] : UINT64_MAX;
}

void arrivals_init(struct arrivals *a, uint64_t start_ns, const struct maelstrom_options *o)
{
	*a = (struct arrivals){
		.stream = fault_stream(o->seed, "arrivals", "", 0, "", 0), .start_ns = start_ns, .rate = o->rate,
		.only = o->only ? o->only : "1-9007199254740992",
	};
	arrivals_advance(a);
}

uint64_t arrivals_before(const struct maelstrom_options *o, uint64_t time_ns, uint64_t most)
{
	struct arrivals a;

	for (arrivals_init(&a, 0, o); a.number <= most && a.next_ns < time_ns;)
		arrivals_advance(&a);
	return a.number - 1;
}
