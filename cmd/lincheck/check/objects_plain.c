/*
 * Contradictions of one or two operations that need no search, and for which a search would list very many: a counter
 * read outside the possible sums, a bank whose total changes, and a lock with two certain holders at one moment.
 */
#include "cmd/lincheck/check/objects.h"
#include "lib/base/json/cursor.h"
#include "lib/base/stable_sort.h"
#include "lib/core/kit/sort.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* The positive and the negative amounts that were added up to a place in the history.  The place is the sort key. */
struct sum { uint64_t place; int64_t more, less; };

static int64_t amount_of(const struct history *h, uint32_t value)
{
	return strtoll(history_value(h, value), nullptr, 10);
}

static void add_up(struct sum *s, uint32_t count)
{
	stable_sort(s, count, sizeof(*s), sort_compare_u64);
	for (uint32_t i = 1; i < count; i++) {
		s[i].more += s[i - 1].more;
		s[i].less += s[i - 1].less;
	}
}

/* Returns the last sum before the place. */
static struct sum sum_before(const struct sum *s, uint32_t count, uint64_t place)
{
	uint32_t low = 0, high = count;

	while (low < high) {
		uint32_t middle = low + (high - low) / 2;

		if (s[middle].place < place)
			low = middle + 1;
		else
			high = middle;
	}
	return low ? s[low - 1] : (struct sum){};
}

static bool find_counter(const struct history *h, const struct model_case *m, struct memory *scratch,
			 struct plain_wrong *w)
{
	int64_t begin = m->initial ? strtoll(m->initial, nullptr, 10) : 0;
	struct sum *called, *returned;  /* what may have been added by each place, and what surely was */
	uint32_t adds = 0, ends = 0;

	if (!MEMORY_NEW(scratch, called, m->calls_count) || !MEMORY_NEW(scratch, returned, m->calls_count))
		return false;
	for (uint32_t i = 0; i < m->calls_count; i++) {
		const struct history_call *c = &m->calls[i];
		int64_t n = history_call_is(h, c, "add") && c->outcome != HISTORY_FAIL ? amount_of(h, c->argument) : 0;

		if (!n)
			continue;
		called[adds++] = (struct sum){ c->called, n > 0 ? n : 0, n < 0 ? n : 0 };
		if (c->outcome == HISTORY_OK)
			returned[ends++] = (struct sum){ c->returned, n > 0 ? n : 0, n < 0 ? n : 0 };
	}
	add_up(called, adds);
	add_up(returned, ends);
	for (uint32_t i = 0; i < m->calls_count; i++) {
		const struct history_call *c = &m->calls[i];
		struct sum can, must;
		int64_t n, least, most;

		if (!history_call_is(h, c, "read") || c->outcome != HISTORY_OK)
			continue;
		can = sum_before(called, adds, c->returned);
		must = sum_before(returned, ends, c->called);
		n = amount_of(h, c->answer);
		least = begin + must.more + can.less;
		most = begin + can.more + must.less;
		if (n >= least && n <= most)
			continue;
		w->member[w->members++] = i;
		w->anomaly = "counter out of bounds";
		snprintf(w->but, sizeof(w->but), least == most ? ", but the sum was %" PRId64 :
			 ", but the sum was between %" PRId64 " and %" PRId64, least, most);
		return true;
	}
	return false;
}

static int64_t total(const char *balances)
{
	struct wire_value value;
	struct wire_walk walk;
	struct wire_text name;
	int64_t sum = 0;

	if (wire_walk_object(&walk, wire_text_of(balances)))
		while (wire_walk_member(&walk, &name, &value))
			sum += strtoll(value.json.p, nullptr, 10);
	return sum;
}

static bool find_bank(const struct history *h, const struct model_case *m, struct plain_wrong *w)
{
	int64_t all = m->initial ? total(m->initial) : 0, sum;
	uint32_t first = UINT32_MAX;

	for (uint32_t i = 0; i < m->calls_count; i++) {
		const struct history_call *c = &m->calls[i];

		if (!history_call_is(h, c, "read") || c->outcome != HISTORY_OK)
			continue;
		sum = total(history_value(h, c->answer));
		if (!m->initial && first == UINT32_MAX) {
			first = i;
			all = sum;
		}
		if (sum == all)
			continue;
		w->anomaly = "wrong total";
		w->member[w->members++] = i;
		if (first == UINT32_MAX) {
			snprintf(w->but, sizeof(w->but), ", a total of %" PRId64 ", but the initial total was %" PRId64,
				 sum, all);
			return true;
		}
		w->member[w->members++] = first;
		snprintf(w->but, sizeof(w->but), ": the total is %" PRId64 " on line %ju, but %" PRId64 " on line %ju",
			 all, (uintmax_t)m->calls[first].returned, sum, (uintmax_t)c->returned);
		return true;
	}
	return false;
}

/*
 * A process surely holds the lock from the end of its acquire to the start of its release, unless its lease may expire.
 * The first field is the sort key.
 */
struct hold { uint64_t from, to; uint32_t process, call; };

static bool is_token(const struct history *h, const struct history_call *c)
{
	return history_call_is(h, c, "acquire") && c->outcome == HISTORY_OK &&
	       strspn(history_value(h, c->answer), "0123456789-");
}

/* By process: where its next release starts.  By token: whether its lease may have expired. */
struct stops { uint64_t *release; bool *expire; };

static bool find_holders(const struct history *h, const struct model_case *m, struct hold *hold, const struct stops *s,
			 struct plain_wrong *w)
{
	uint32_t holds = 0, longest = 0;

	/* An expire can be invoked before the acquire that gets its token. */
	for (const struct history_call *c = m->calls; c < m->calls + m->calls_count; c++)
		if (history_call_is(h, c, "expire") && c->outcome != HISTORY_FAIL)
			s->expire[c->argument] = true;
	for (uint32_t i = m->calls_count; i--; ) {
		const struct history_call *c = &m->calls[i];

		if (history_call_is(h, c, "release") && c->outcome != HISTORY_FAIL)
			s->release[c->process] = c->called;
		else if (history_call_is(h, c, "acquire") && c->outcome == HISTORY_OK && !s->expire[c->answer])
			hold[holds++] = (struct hold){ c->returned, s->release[c->process] ? s->release[c->process] : OBJECT_NEVER,
						       c->process, i };
	}
	stable_sort(hold, holds, sizeof(*hold), sort_compare_u64);
	for (uint32_t i = 1; i < holds; i++) {
		if (hold[i].from < hold[longest].to && hold[i].process != hold[longest].process) {
			w->member[w->members++] = hold[longest].call;
			w->member[w->members++] = hold[i].call;
			w->anomaly = "two holders of a lock";
			snprintf(w->but, sizeof(w->but), " while client %s held it",
				 history_excerpt(operation_client(history_call_process(h, &m->calls[hold[longest].call]))).s);
			return true;
		}
		longest = hold[i].to > hold[longest].to ? i : longest;
	}
	return false;
}

/* Finds a fencing token that is not greater than one that was issued earlier. */
static bool find_token(const struct history *h, const struct model_case *m, struct hold *got, struct plain_wrong *w)
{
	uint32_t count = 0, before = 0, most = UINT32_MAX;

	for (uint32_t i = 0; i < m->calls_count; i++)
		if (is_token(h, &m->calls[i]))
			got[count++] = (struct hold){ .from = m->calls[i].returned, .call = i };
	stable_sort(got, count, sizeof(*got), sort_compare_u64);
	for (uint32_t i = 0; i < m->calls_count; i++) {
		const struct history_call *c = &m->calls[i];

		if (!is_token(h, c))
			continue;
		for (; got[before].from < c->called; before++)
			if (most == UINT32_MAX || amount_of(h, m->calls[got[before].call].answer) > amount_of(h, m->calls[most].answer))
				most = got[before].call;
		if (most == UINT32_MAX || amount_of(h, c->answer) > amount_of(h, m->calls[most].answer))
			continue;
		w->member[w->members++] = most;
		w->member[w->members++] = i;
		w->anomaly = "non-monotonic fencing token";
		snprintf(w->but, sizeof(w->but), " after token %" PRId64 " had been issued",
			 amount_of(h, m->calls[most].answer));
		return true;
	}
	return false;
}

static bool find_lock(const struct history *h, const struct model_case *m, struct memory *scratch,
		      struct plain_wrong *w)
{
	uint32_t processes = 0, values = 0;
	struct hold *hold;
	struct stops s;

	for (uint32_t i = 0; i < m->calls_count; i++) {
		const struct history_call *c = &m->calls[i];

		processes = c->process > processes ? c->process : processes;
		values = c->argument > values ? c->argument : values;
		values = c->answer > values ? c->answer : values;
	}
	if (!MEMORY_NEW(scratch, hold, m->calls_count) || !MEMORY_NEW(scratch, s.release, processes + (size_t)1) ||
	    !MEMORY_NEW(scratch, s.expire, values + (size_t)1))
		return false;
	return find_holders(h, m, hold, &s, w) || find_token(h, m, hold, w);
}

bool objects_plain(const struct model_case *m, struct plain_wrong *w)
{
	struct memory scratch = {};
	bool found;

	*w = (struct plain_wrong){ .members = 0 };
	if (!strcmp(m->model->name, "counter"))
		found = find_counter(m->history, m, &scratch, w);
	else if (!strcmp(m->model->name, "lock"))
		found = find_lock(m->history, m, &scratch, w);
	else
		found = !strcmp(m->model->name, "bank") && find_bank(m->history, m, w);
	memory_release(&scratch);
	return found;
}
