/*
 * An arrow has a few candidate routes: several ports on each bar, several tracks between two rows, and several
 * positions for its label.  The arrows are placed one after the other, each on the candidate that collides least with
 * what is placed already.  Further rounds place each arrow again, with all others present.
 */
#include "cmd/lincheck/diagram/contradiction_route.h"

#include <math.h>
#include <string.h>

#include "lib/base/svg.h"

enum {
	TRACKS = 3,                     /* heights between two rows */
	NAMES = 5,                      /* places of a name */
	ROUNDS = 3,
	NEAR = 13,                      /* arrows that are nearer than that touch */
	BESIDE = 5,                     /* so does an arrow that passes a bar */
	/* What it costs */
	TOUCHES_TEXT = 1000, TOUCHES = 400, CROSSES = 40, GOES_BEHIND = 200, BENDS = 4,
};

/* Positions along a bar's edge, or along the overlap of two bars. */
static const double port[] = { 0.5, 0.28, 0.72, 0.14, 0.86 };
enum { PORTS = sizeof(port) / sizeof(port[0]) };

struct map {
	const struct layout *layout;
	const struct contradiction *c;
	const struct route *placed;
	uint32_t count;                 /* of them */
	uint32_t tried;                 /* the arrow that is being placed */
	double name_width;
};

static struct box box_of_bar(const struct layout *l, uint32_t i)
{
	const struct place *p = &l->bar[i];
	const struct row *row = &l->row[p->row];

	return (struct box){ p->x0, row->y, p->x1, row->y + row->height };
}

/* The n-th of a route's three lines. */
static struct box line_of(const struct route *r, unsigned n)
{
	double from = n == 0 ? r->y0 : r->y1;

	if (n == 1)
		return (struct box){ fmin(r->x0, r->x1), r->across, fmax(r->x0, r->x1), r->across };
	return (struct box){ n ? r->x1 : r->x0, fmin(from, r->across), n ? r->x1 : r->x0, fmax(from, r->across) };
}

static bool touch(struct box a, struct box b, double near)
{
	return a.x0 < b.x1 + near && b.x0 < a.x1 + near && a.y0 < b.y1 + near && b.y0 < a.y1 + near;
}

static double cost_of_two(const struct route *a, const struct route *b)
{
	double cost = touch(a->name, b->name, 4) ? TOUCHES_TEXT : 0;

	for (unsigned i = 0; i < 3; i++) {
		cost += touch(line_of(a, i), b->name, 2) ? TOUCHES_TEXT : 0;
		cost += touch(line_of(b, i), a->name, 2) ? TOUCHES_TEXT : 0;
		for (unsigned k = 0; k < 3; k++)
			if ((i == 1) == (k == 1))
				cost += touch(line_of(a, i), line_of(b, k), NEAR) ? TOUCHES : 0;
			else
				cost += touch(line_of(a, i), line_of(b, k), 0.1) ? CROSSES : 0;
	}
	return cost;
}

static double cost_of(const struct map *m, const struct route *r)
{
	double cost = fabs(r->x1 - r->x0) / 50 + fabs(r->y1 - r->y0) / 50 + (r->x0 != r->x1 ? BENDS : 0);

	for (uint32_t i = 0; i < m->c->bars; i++) {
		bool own = i == m->c->arrow[m->tried].from || i == m->c->arrow[m->tried].to;
		struct box bar = box_of_bar(m->layout, i);

		cost += touch(r->name, bar, 2) ? TOUCHES_TEXT : 0;
		for (unsigned k = 0; k < 3; k++)
			cost += touch(line_of(r, k), bar, own ? -0.1 : BESIDE) ? GOES_BEHIND : 0;
	}
	for (unsigned k = 0; k < 3; k++)
		cost += touch(line_of(r, k), r->name, 1) ? TOUCHES_TEXT : 0;
	for (uint32_t i = 0; i < m->count; i++)
		cost += i != m->tried ? cost_of_two(r, &m->placed[i]) : 0;
	return cost;
}

/* Places the label above the horizontal segment, or beside one end of the arrow. */
static struct box place_name(const struct map *m, const struct route *r, unsigned place)
{
	double width = m->name_width, x, y;

	if (place == 0) {
		x = (r->x0 + r->x1 - width) / 2;
		y = r->across - 4 - NAME_SIZE;
	} else {
		bool end = place > 2;
		double at = end ? r->x1 : r->x0, from = end ? r->y1 : r->y0;

		x = place % 2 ? at - 6 - width : at + 6;
		y = from + (r->across > from ? 1 : -1) * ROW_GAP_ROUTES / 2.0 - NAME_SIZE / 2.0;
	}
	return (struct box){ x, y, x + width, y + NAME_SIZE };
}

static void try_names(const struct map *m, struct route *r, struct route *best, double *least)
{
	for (unsigned place = 0; place < NAMES; place++) {
		double cost;

		r->name = place_name(m, r, place);
		cost = cost_of(m, r) + place;
		if (cost < *least) {
			*least = cost;
			*best = *r;
		}
	}
}

/* Returns the top of the gap above row `gap`; the number of rows means the gap below the last row. */
static double gap_y(const struct layout *l, uint32_t gap)
{
	return gap < l->rows ? l->row[gap].y - ROW_GAP_ROUTES : l->row[gap - 1].y + l->row[gap - 1].height;
}

static void try_gap(const struct map *m, uint32_t gap, struct route *best, double *least)
{
	const struct contradiction_arrow *arrow = &m->c->arrow[m->tried];
	struct box a = box_of_bar(m->layout, arrow->from), b = box_of_bar(m->layout, arrow->to);
	double low = fmax(a.x0, b.x0), high = fmin(a.x1, b.x1);
	uint32_t from = m->layout->bar[arrow->from].row, to = m->layout->bar[arrow->to].row;
	struct route r = { .y0 = from < gap ? a.y1 : a.y0, .y1 = to < gap ? b.y1 : b.y0 };

	for (unsigned track = 0; track < TRACKS; track++) {
		r.across = gap_y(m->layout, gap) + (track + 1) * ROW_GAP_ROUTES / (TRACKS + 1.0);
		for (unsigned i = 0; i < PORTS * PORTS; i++) {
			r.x0 = a.x0 + port[i / PORTS] * (a.x1 - a.x0);
			r.x1 = b.x0 + port[i % PORTS] * (b.x1 - b.x0);
			try_names(m, &r, best, least);
		}
		for (unsigned i = 0; i < PORTS && from != to && high - low > 2 * NEAR; i++) {
			r.x0 = r.x1 = low + port[i] * (high - low);
			try_names(m, &r, best, least);
		}
	}
}

static void place_arrow(const struct map *m, struct route *to)
{
	const struct contradiction_arrow *arrow = &m->c->arrow[m->tried];
	uint32_t a = m->layout->bar[arrow->from].row, b = m->layout->bar[arrow->to].row, upper = a < b ? a : b, lower = a < b ? b : a;
	double least = HUGE_VAL;
	struct route best;

	try_gap(m, upper + 1, &best, &least);
	if (lower != upper + 1)         /* the same row, or one that is not the next */
		try_gap(m, lower, &best, &least);
	*to = best;
}

void route_all(struct route *route, const struct layout *l, const struct contradiction *c)
{
	struct map m = { .layout = l, .c = c, .placed = route };

	for (unsigned round = 0; round < ROUNDS; round++) {
		for (m.tried = 0; m.tried < c->arrows; m.tried++) {
			const char *name = c->arrow[m.tried].label;

			m.count = round ? c->arrows : m.tried;
			m.name_width = fmin(NAME_WIDTH_MAX, svg_width(name, strlen(name)) * 1.1 * NAME_SIZE / 100);
			place_arrow(&m, &route[m.tried]);
		}
	}
}
