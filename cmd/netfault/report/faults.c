/*
 * faults: see report.h. Writes the row of faults.
 *
 * Most faults matter only while they are in force. Data that a crash has lost stays lost, so the row also names the
 * earlier crashes.
 */
#include "cmd/netfault/report/report.h"
#include "lib/base/err.h"
#include "lib/base/stable_sort.h"

#include <math.h>
#include <stdlib.h>

enum { FAULTS_NAMED = 6 };

/* Nodes that went down at the same time and in the same way: bands `first` to `end` - 1. */
struct crash {
	size_t first, end;
	bool involved;                  /* it came after the start of an operation that shows the failure */
	bool lost_files;
};

/* Half a nanosecond keeps rounding errors from costing 1 ms. */
double report_seconds(double s)
{
	return floor(s * 1000 + 5e-7) / 1000;
}

/* Sets the element of `named`, which may be nullptr, for each band that it names. */
static size_t list_faults(struct buf *b, const char *before, const struct bands *all, double at_s, double until_s,
			  bool *named)
{
	size_t count = 0;

	for (size_t i = 0; i < all->count; i++) {
		const struct band *f = &all->band[i];

		/* A node that exits at the time of the failure is the failure, and not a fault. */
		if (f->from_s > at_s || f->to_s < at_s || f->to_s > until_s || (f->unasked && f->from_s >= at_s))
			continue;
		if (++count > FAULTS_NAMED)
			continue;
		buf_printf(b, "%s%s since %.3f s", count > 1 ? ", " : before, f->text, report_seconds(f->from_s));
		if (named)
			named[i] = true;
	}
	if (count > FAULTS_NAMED)
		buf_printf(b, ", and %zu more", count - FAULTS_NAMED);
	return count;
}

void report_list_faults(struct buf *b, const char *before, const struct bands *all, double at_s, double until_s)
{
	(void)list_faults(b, before, all, at_s, until_s, nullptr);
}

/* --- Earlier crashes --- */

static bool is_same_crash(const struct band *a, const struct band *b)
{
	return a->from_s == b->from_s && !strncmp(a->text, b->text, strcspn(a->text, " ") + 1);
}

/* Finds the crashes before `at_s` that the row has not named, and returns their number. */
static size_t find_crashes(struct crash *crash, const struct bands *all, const bool *named, double at_s,
			   double involved_s)
{
	size_t count = 0;

	for (size_t i = 0; i < all->count; i++) {
		const struct band *f = &all->band[i];

		if (f->kind != BAND_DOWN || named[i] || f->from_s >= at_s)
			continue;
		if (!count || crash[count - 1].end != i || !is_same_crash(f - 1, f))
			crash[count++] = (struct crash){ .first = i, .involved = f->from_s >= involved_s };
		crash[count - 1].end = i + 1;
		crash[count - 1].lost_files |= f->lost_files;
	}
	return count;
}

static int compare_time(const void *one, const void *other)
{
	const struct crash *a = one, *b = other;

	return (a->first > b->first) - (a->first < b->first);
}

/* The likely causes come first: the first crashes after an involved operation, or else the last crashes. */
static int compare_relevance(const void *one, const void *other)
{
	const struct crash *a = one, *b = other;

	if (a->involved != b->involved)
		return b->involved - a->involved;
	if (a->lost_files != b->lost_files)
		return b->lost_files - a->lost_files;
	return a->involved ? compare_time(a, b) : compare_time(b, a);
}

static void put_crash(struct buf *b, const struct bands *all, const struct crash *c)
{
	const size_t nodes = c->end - c->first;

	buf_puts(b, all->band[c->first].text);
	for (size_t i = 1; i < least(nodes, FAULTS_NAMED); i++)
		buf_printf(b, ",%s", all->band[c->first + i].label);
	if (nodes > FAULTS_NAMED)
		buf_printf(b, " and %zu more", nodes - FAULTS_NAMED);
	buf_printf(b, " at %.3f s", report_seconds(all->band[c->first].from_s));
}

static void list_crashes(struct buf *b, const struct bands *all, const bool *named, double at_s, double involved_s)
{
	struct crash *crash = must_calloc(all->count + 1, sizeof(*crash));
	const size_t count = find_crashes(crash, all, named, at_s, involved_s), listed = least(count, FAULTS_NAMED);

	stable_sort(crash, count, sizeof(*crash), compare_relevance);
	stable_sort(crash, listed, sizeof(*crash), compare_time);
	for (size_t i = 0; i < listed; i++) {
		buf_puts(b, i ? ", " : "; earlier: ");
		put_crash(b, all, &crash[i]);
	}
	if (count > listed)
		buf_printf(b, ", and %zu more", count - listed);
	free(crash);
}

/* --- The row --- */

void report_faults(struct report *r, double at_s, double involved_s)
{
	const struct bands *all = &r->bands;
	const bool options = *all->options && all->calm_s >= at_s;
	bool *named = must_calloc(all->count + 1, sizeof(*named));
	struct buf *b = &r->rows;
	double last_s = -1;

	buf_printf(b, FAILURE_ROW "%s%s", "faults", options ? all->options + 1 : "", options ? "; " : "");
	if (!list_faults(b, "", all, at_s, HUGE_VAL, named)) {
		buf_puts(b, options ? "no other fault in force" : "none in force");
		for (size_t i = 0; i < all->count; i++)
			last_s = all->band[i].to_s < at_s ? fmax(last_s, all->band[i].to_s) : last_s;
	}
	if (last_s >= 0) {
		buf_printf(b, "; the last ended at %.3f s: ", report_seconds(last_s));
		(void)list_faults(b, "", all, last_s, last_s, named);
	}
	list_crashes(b, all, named, at_s, involved_s);
	if (*all->options && !options)
		buf_printf(b, ";%s ended at %.3f s", all->options, report_seconds(all->calm_s));
	buf_puts(b, all->cut ? " (of the first faults only: see the trace)\n" : "\n");
	free(named);
}
