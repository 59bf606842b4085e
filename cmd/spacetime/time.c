/* time: see time.h */
#include "cmd/spacetime/time.h"

#include <assert.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/err.h"
#include "lib/core/kit/sort.h"

enum {
	APART_PX = 26,                  /* from one moment to the next, in the mean */
	APART_MANY_PX = 12,             /* ... of those beyond MANY */
	MANY = 120,
	LONG_PX = 118,                  /* what is longer is shortened */
	LINEAR_PX_MAX = 30000,
	LENGTH_MIN = 120,
	HALVINGS = 200,
	GAP_PX = 48, GAPS_PX = 800,     /* a gap without moments; all gaps together, if there are few */
};
#define SCALE_MAX 0.05                  /* px a ns: 50 a microsecond */

void moments_add(struct moments *m, uint64_t at)
{
	MUST_RESERVE(m->at, m->room, m->n + 1);
	m->at[m->n++] = at;
}

static void sort_unique(struct moments *m)
{
	size_t n = 0;

	qsort(m->at, m->n, sizeof *m->at, sort_compare_u64);
	for (size_t i = 0; i < m->n; i++)
		if (!n || m->at[i] != m->at[n - 1])
			m->at[n++] = m->at[i];
	m->n = n;
}

/* How long all is when no stretch is longer than a break. */
static double length_at(const struct moments *m, double scale)
{
	double sum = 0;

	for (size_t i = 1; i < m->n; i++)
		sum += fmin((double)(m->at[i] - m->at[i - 1]) * scale, BREAK_PX);
	return sum;
}

/* With breaks of BREAK_PX the moments are APART_PX from each other in the mean, which is less: so there is a scale. */
static double scale_of(const struct moments *m, bool linear)
{
	size_t gaps = m->n - 1;
	double wanted = gaps <= MANY ? APART_PX * (double)gaps : APART_PX * MANY + APART_MANY_PX * (double)(gaps - MANY);
	double low = 0, high = SCALE_MAX, all = (double)(m->at[m->n - 1] - m->at[0]);

	wanted = fmax(wanted, LENGTH_MIN);
	if (linear || gaps < 4)
		return fmin(fmin(wanted, LINEAR_PX_MAX) / all, SCALE_MAX);
	for (int i = 0; i < HALVINGS; i++) {
		double middle = (low + high) / 2;

		*(length_at(m, middle) < wanted ? &low : &high) = middle;
	}
	return high;
}

/* Removes the moments inside a gap, and returns the length that the gap needs for them. */
static double empty_gap(struct moments *m, const struct gap *gap)
{
	size_t before = m->n;

	m->n = 0;
	for (size_t i = 0; i < before; i++)
		if (m->at[i] <= gap->from || m->at[i] >= gap->to)
			m->at[m->n++] = m->at[i];
	return fmin(GAP_PX + APART_PX * (double)(before - m->n), fmax(GAP_PX, GAPS_PX / (double)m->gaps));
}

static void add_stretch(struct timeline *t, uint64_t from, uint64_t to, bool broken, double px)
{
	struct stretch *last = t->n ? &t->stretch[t->n - 1] : NULL;

	if (last && !last->broken && !broken) {
		last->to = to;
		last->v1 += px;
	} else {
		t->stretch[t->n++] = (struct stretch){ from, to, t->length, t->length + px, broken };
	}
	t->length += px;
}

void timeline_init(struct timeline *t, struct moments *m, uint64_t from, uint64_t to, bool linear)
{
	double *gap_px = must_calloc(m->gaps, sizeof *gap_px);

	assert(from < to);
	moments_add(m, from);
	moments_add(m, to);
	sort_unique(m);
	for (size_t k = 0; k < m->gaps; k++)
		gap_px[k] = empty_gap(m, &m->gap[k]);
	*t = (struct timeline){ .scale = scale_of(m, linear) };
	t->stretch = must_calloc(m->n, sizeof *t->stretch);
	for (size_t i = 1; i < m->n; i++) {
		double px = (double)(m->at[i] - m->at[i - 1]) * t->scale;
		double broken_px = px > LONG_PX && !linear ? BREAK_PX : 0;

		for (size_t k = 0; k < m->gaps; k++)
			if (m->gap[k].from == m->at[i - 1] && m->gap[k].to == m->at[i])
				broken_px = gap_px[k];
		add_stretch(t, m->at[i - 1], m->at[i], broken_px > 0, broken_px > 0 ? broken_px : px);
	}
	free(gap_px);
}

void timeline_fit(struct timeline *t, double length)
{
	double factor = fmin(1, length / t->length);

	for (size_t i = 0; i < t->n; i++) {
		t->stretch[i].v0 *= factor;
		t->stretch[i].v1 *= factor;
	}
	t->scale *= factor;
	t->length *= factor;
}

void timeline_release(struct timeline *t)
{
	free(t->stretch);
}

size_t timeline_stretch(const struct timeline *t, uint64_t at)
{
	size_t low = 0, high = t->n - 1;

	while (low < high) {
		size_t middle = (low + high) / 2;

		if (t->stretch[middle].to < at)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

double timeline_v(const struct timeline *t, uint64_t at)
{
	const struct stretch *s = &t->stretch[timeline_stretch(t, at)];

	if (at <= s->from)
		return s->v0;
	if (at >= s->to)
		return s->v1;
	return s->v0 + (s->v1 - s->v0) * ((double)(at - s->from) / (double)(s->to - s->from));
}

/* --- Ticks --- */

struct time_text time_text(uint64_t ns)
{
	struct time_text t;
	int len = snprintf(t.s, sizeof t.s, "%ju.%06ju", (uintmax_t)(ns / 1000000), (uintmax_t)(ns % 1000000));

	while (t.s[len - 1] == '0')
		len--;
	t.s[t.s[len - 1] == '.' ? len - 1 : len] = '\0';
	return t;
}

struct time_text time_span_text(uint64_t ns)
{
	static const struct { uint64_t ns; const char *name; } units[] = {
		{ 1000000000, "s" }, { 1000000, "ms" }, { 1000, "\xc2\xb5s" }, { 1, "ns" },
	};
	struct time_text t;
	size_t i = 0;

	while (i < 3 && ns < units[i].ns)
		i++;
	if (ns >= 100 * units[i].ns)
		snprintf(t.s, sizeof t.s, "%ju %s", (uintmax_t)((ns + units[i].ns / 2) / units[i].ns), units[i].name);
	else
		snprintf(t.s, sizeof t.s, "%.3g %s", (double)ns / (double)units[i].ns, units[i].name);
	return t;
}

/* The next of 1, 2, 5, 10, 20, ... */
static uint64_t rounder(uint64_t step)
{
	uint64_t unit = 1;

	while (unit <= step / 10)
		unit *= 10;
	return step / unit < 2 ? 2 * unit : step / unit < 5 ? 5 * unit : 10 * unit;
}

/* The first multiple of step from `at` on; UINT64_MAX: there is none. */
static uint64_t multiple(uint64_t at, uint64_t step)
{
	uint64_t rest = at % step;

	return !rest ? at : at > UINT64_MAX - step ? UINT64_MAX : at - rest + step;
}

/* A stretch's first tick: at the common step, or at the coarsest one that has a tick in it. */
static uint64_t first_tick(const struct stretch *s, uint64_t step)
{
	uint64_t first = s->from;

	for (uint64_t coarser = 2; coarser <= step; coarser = rounder(coarser))
		if (multiple(s->from, coarser) <= s->to)
			first = multiple(s->from, coarser);
	return first;
}

void timeline_ticks(const struct timeline *t, double apart, struct moments *ticks)
{
	double last_v = -apart;
	uint64_t step = 1;

	while ((double)step * t->scale < apart && step < UINT64_MAX / 20)
		step = rounder(step);
	for (const struct stretch *s = t->stretch; s < t->stretch + t->n; s++)
		for (uint64_t at = first_tick(s, step); !s->broken && at <= s->to; at = multiple(at + 1, step))
			if (timeline_v(t, at) >= last_v + apart / 2) {
				last_v = timeline_v(t, at);
				moments_add(ticks, at);
			}
}
