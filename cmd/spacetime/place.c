/*
 * place: which places are taken, by texts, by heads of arrows and by crosses.
 *
 * Boxes are kept in strips along time, each in all strips it touches.  Two boxes lie on each other unless a line parts
 * them that is parallel to a side of one of the two.  A line is a box without height.
 */
#include <math.h>

#include "lib/base/err.h"
#include "cmd/spacetime/sheet.h"

enum { STRIP_PX = 48 };

struct strip { struct box *box; size_t n, room; };

static size_t strip_at(double v)
{
	return v > 0 ? (size_t)(v / STRIP_PX) : 0;
}

/* How far a box reaches from its centre along time. */
static double reach(const struct places *p, const struct box *b)
{
	return p->across ? (fabs(b->width * b->cos) + fabs(b->height * b->sin)) / 2
			 : (fabs(b->width * b->sin) + fabs(b->height * b->cos)) / 2;
}

static double v_of(const struct places *p, struct point a)
{
	return p->across ? a.x : a.y;
}

void places_add(struct places *p, const struct box *b)
{
	double v = v_of(p, b->centre), r = reach(p, b);
	size_t to = strip_at(v + r);

	if (!MEMORY_RESERVE(&p->memory, p->strip, p->strip_room, to + 1))
		die(EXIT_SYSTEM, "out of memory");
	while (p->strips <= to)
		p->strip[p->strips++] = (struct strip){ 0 };
	for (size_t i = strip_at(v - r); i <= to; i++) {
		struct strip *s = &p->strip[i];

		if (!MEMORY_RESERVE(&p->memory, s->box, s->room, s->n + 1))
			die(EXIT_SYSTEM, "out of memory");
		s->box[s->n++] = *b;
	}
}

void places_add_line(struct places *p, struct point a, struct point b)
{
	double x = b.x - a.x, y = b.y - a.y, length = hypot(x, y);

	if (length > 0)
		places_add(p, &(struct box){ { a.x + x / 2, a.y + y / 2 }, length, 0, x / length, y / length });
}

/* Half of what a box covers on an axis. */
static double half_on(const struct box *b, double cos, double sin)
{
	return (b->width * fabs(b->cos * cos + b->sin * sin) + b->height * fabs(b->cos * sin - b->sin * cos)) / 2;
}

static bool parted_on(const struct box *a, const struct box *b, double cos, double sin)
{
	double apart = fabs((b->centre.x - a->centre.x) * cos + (b->centre.y - a->centre.y) * sin);

	return apart >= half_on(a, cos, sin) + half_on(b, cos, sin);
}

static bool boxes_meet(const struct box *a, const struct box *b)
{
	return !parted_on(a, b, a->cos, a->sin) && !parted_on(a, b, -a->sin, a->cos) && !parted_on(a, b, b->cos, b->sin) &&
	       !parted_on(a, b, -b->sin, b->cos);
}

/* Counts the lines that meet the box, or else finds one other box that does.  A line counts once in each strip. */
static unsigned meeting(const struct places *p, const struct box *b, bool lines)
{
	double v = v_of(p, b->centre), r = reach(p, b);
	unsigned n = 0;

	for (size_t i = strip_at(v - r); i <= strip_at(v + r) && i < p->strips; i++)
		for (size_t k = 0; k < p->strip[i].n && (lines || !n); k++)
			n += (p->strip[i].box[k].height <= 0) == lines && boxes_meet(&p->strip[i].box[k], b);
	return n;
}

bool places_are_free(const struct places *p, const struct box *b)
{
	return !meeting(p, b, false);
}

unsigned places_lines_under(const struct places *p, const struct box *b)
{
	return meeting(p, b, true);
}
