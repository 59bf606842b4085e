/* picture: the rows and what is counted over them; see picture.h. */
#include "cmd/hashring/draw/picture.h"
#include "lib/base/err.h"
#include "lib/core/ring/settings.h"

#include <math.h>
#include <stdlib.h>

double picture_ratio(const struct row *r, enum when t)
{
	return r->ideal[t] > 0 ? r->share[t] / r->ideal[t] : 0;
}

struct svg_num picture_percent(double fraction)
{
	if (fraction > 0 && fraction < PERCENT_LEAST / 2)
		return (struct svg_num){ "&lt;0.001 %" };
	return svg_percent(fraction);
}

struct svg_num picture_distance(double ratio)
{
	const double percent = 100 * fabs(ratio - 1);
	struct svg_num text;

	snprintf(text.s, sizeof text.s, "%.22s %%", svg_fixed(percent, percent < 100 ? 1 : 0).s);
	return text;
}

const char *picture_direction(double ratio)
{
	return ratio > 1 - RATIO_LEAST ? "above" : "below";
}

struct svg_num picture_deviation(double ratio)
{
	const char *sign = ratio > 1 ? "+" : "\u2212";
	struct svg_num text;

	snprintf(text.s, sizeof text.s, "%s%.24s", fabs(ratio - 1) < RATIO_LEAST ? "" : sign, picture_distance(ratio).s);
	return text;
}

static double weight_of(const struct draw_fleet *f)
{
	double sum = 0;

	for (uint32_t i = 0; i < f->n; i++)
		sum += f->nodes[i].weight;
	return sum > 0 ? sum : 1;
}

static void make_rows(struct picture *p)
{
	const struct draw_fleet *is = p->fleet[IS], *was = p->of->was;
	uint32_t gone = 0, was_n = p->plan ? was->n : 0;

	p->row = must_calloc((size_t)is->n + was_n, sizeof *p->row);
	p->was_row = must_calloc((size_t)was_n + 1, sizeof *p->was_row);
	for (uint32_t i = 0; i < is->n; i++) {
		p->row[i].node = &is->nodes[i];
		p->row[i].in[IS] = true;
		p->row[i].weight[IS] = is->nodes[i].weight;
	}
	for (uint32_t i = 0; i < was_n; i++) {
		uint32_t row = p->of->kept[i] != RING_NONE ? p->of->kept[i] : is->n + gone++;

		p->was_row[i] = row;
		if (row >= is->n)
			p->row[row].node = &was->nodes[i];
		p->row[row].in[WAS] = true;
		p->row[row].weight[WAS] = was->nodes[i].weight;
	}
	p->rows = is->n + gone;
}

static int by_name(const void *a, const void *b)
{
	const struct row *const *x = a, *const *y = b;

	return ring_node_cmp((*x)->node, (*y)->node);
}

static uint16_t common(const struct ring_node *a, const struct ring_node *b)
{
	uint16_t n = 0;

	while (n < a->name_len && n < b->name_len && a->name[n] == b->name[n])
		n++;
	return n;
}

/* Among names in order, the most similar one is a neighbour. */
static void find_telling(struct picture *p)
{
	struct row **sorted = must_calloc(p->rows, sizeof(*sorted));

	for (uint32_t i = 0; i < p->rows; i++)
		sorted[i] = &p->row[i];
	qsort(sorted, p->rows, sizeof(*sorted), by_name);
	for (uint32_t i = 1; i < p->rows; i++) {
		uint16_t n = common(sorted[i - 1]->node, sorted[i]->node);

		sorted[i]->telling = n;
		if (n > sorted[i - 1]->telling)
			sorted[i - 1]->telling = n;
	}
	free(sorted);
}

/* Shares of the fleet of one time; where the layout has none, what the weights say. */
static void fill_shares(struct picture *p, enum when t)
{
	const struct draw_fleet *f = p->fleet[t];
	double weight = weight_of(f);
	uint64_t *share = must_calloc(f->n, sizeof *share);

	p->circle &= ring_shares(f->ring, share);
	for (uint32_t i = 0; i < f->n; i++) {
		struct row *r = &p->row[t == IS ? i : p->was_row[i]];

		r->ideal[t] = f->nodes[i].weight / weight;
		r->share[t] = ldexp((double)share[i], -64);
	}
	free(share);
}

static void expect_shares(struct picture *p)
{
	for (uint32_t i = 0; i < p->rows; i++)
		for (int t = WAS; t <= IS; t++)
			p->row[i].share[t] = p->row[i].ideal[t];
}

static void weigh(struct picture *p)
{
	uint32_t weight = 0;

	p->by_slots = ring_has_slot_table(p->fleet[WAS]->ring) || ring_has_slot_table(p->fleet[IS]->ring);
	p->min = INFINITY;
	for (uint32_t i = 0; i < p->rows; i++) {
		const struct row *r = &p->row[i];

		for (int t = WAS; t <= IS; t++) {
			p->live[t] += r->weight[t] > 0;
			if (weight && r->weight[t] && r->weight[t] != weight)
				p->weighted = true;
			weight = r->weight[t] ? r->weight[t] : weight;
		}
		if (!r->weight[IS]) {
			p->drained += r->in[IS] && !picture_is_unowned(r, IS);
			p->unowned += r->share[IS];
			continue;
		}
		p->min = fmin(p->min, picture_ratio(r, IS));
		if (picture_ratio(r, IS) > p->max) {
			p->max = picture_ratio(r, IS);
			p->worst = i;
		}
		p->moved_ideal += fmax(0, p->by_slots ? r->share[IS] - r->share[WAS] : r->ideal[IS] - r->ideal[WAS]);
	}
}

/* The place of a table's entry depends on the size of the table. */
static bool same_places(const struct ring *was, const struct ring *is)
{
	struct ring_why why;

	if (!ring_hashes_alike(was, is))
		return false;
	ring_explain(is, 0, &why);
	return !why.has_slot || ring_points(was) == ring_points(is);
}

void picture_init(struct picture *p, const struct draw_circle *of)
{
	*p = (struct picture){ .of = of, .fleet = { of->was ? of->was : &of->is, &of->is }, .plan = of->was, .circle = true };
	make_rows(p);
	find_telling(p);
	fill_shares(p, IS);
	if (p->plan)
		fill_shares(p, WAS);
	if (!p->circle)
		expect_shares(p);
	weigh(p);
	p->comparable = p->circle && (!p->plan || same_places(p->fleet[WAS]->ring, of->is.ring));
	if (p->plan)
		picture_count_moves(p);
	if (p->comparable)
		picture_scan(p);
}

void picture_release(struct picture *p)
{
	free(p->row);
	free(p->was_row);
}
