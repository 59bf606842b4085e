/*
 * sankey: a Sankey diagram of the keys that move.  The nodes that lose keys are on the left, and those that receive keys
 * on the right.  The thickness of a band is proportional to its fraction of the keys.
 */
#include "cmd/hashring/draw/picture.h"

#include <math.h>

#include "lib/base/svg.h"

enum {
	HEAD = 50,                      /* the heading and the column titles */
	MOVED_HEIGHT = 150,             /* the thickness of all bands together */
	ONLY_BAND_HEIGHT = 32,
	PARTY_HEIGHT_MIN = 14, PARTY_GAP = 6,
	BAR = 12, FRACTION = 62, LABEL_GAP = 8,
	NAME_WIDTH_MAX = 1300,          /* in hundredths of an em */
};

struct column {
	double x;                       /* of the edge that the bands touch */
	double top[PARTIES_MAX];
	double height;
};

static double thickness(const struct picture *p, double fraction)
{
	return fraction / p->moved * (p->side[WAS].n == 1 && p->side[IS].n == 1 ? ONLY_BAND_HEIGHT : MOVED_HEIGHT);
}

static struct column stack(const struct picture *p, enum when t)
{
	struct column c = {};

	for (uint32_t i = 0; i < p->side[t].n; i++) {
		double bar = thickness(p, p->side[t].total[i]), room = fmax(bar, PARTY_HEIGHT_MIN);

		c.top[i] = c.height + (room - bar) / 2;
		c.height += room + (i + 1 < p->side[t].n ? PARTY_GAP : 0);
	}
	return c;
}

double sankey_height(const struct picture *p)
{
	return HEAD + fmax(stack(p, WAS).height, stack(p, IS).height);
}

static double names_width(const struct picture *p, enum when t)
{
	unsigned widest = p->side[t].others ? svg_width("00000 other nodes", 17) : 300;

	for (uint32_t i = 0; i < p->side[t].n && p->side[t].row[i] != RING_NONE; i++) {
		const struct ring_node *node = p->row[p->side[t].row[i]].node;
		unsigned width = svg_width(node->name, node->name_len);

		widest = width > widest ? width : widest;
	}
	return fmin(widest, NAME_WIDTH_MAX) * TEXT_SIZE / 100.0;
}

static void put_name(FILE *out, const struct picture *p, enum when t, uint32_t party)
{
	uint32_t row = p->side[t].row[party];

	if (row == RING_NONE)
		fprintf(out, "%u other nodes", p->side[t].others);
	else
		svg_text_within(out, p->row[row].node->name, p->row[row].node->name_len, NAME_WIDTH_MAX, p->row[row].telling);
}

static struct colour party_colour(const struct picture *p, enum when t, uint32_t party)
{
	uint32_t row = p->side[t].row[party];

	return row == RING_NONE ? (struct colour){ "#8a8a86" } : colour_of(row);
}

/* Each column reads from left to right: name and fraction, then the bar, or the bar first. */
static void put_column(FILE *out, const struct picture *p, enum when t, const struct column *c)
{
	const double bar_x = t == WAS ? c->x - BAR : c->x, name_x = t == WAS ? 0 : c->x + BAR + LABEL_GAP;
	const double fraction_x = name_x + names_width(p, t) + FRACTION;

	fprintf(out, "<g fill='#555' font-size='%d'><text x='%s' y='35'>%s</text>"
		"<text x='%s' y='35' text-anchor='end'>%s</text></g>\n", SMALL_TEXT, svg_num(name_x).s, t == WAS ? "from" : "to",
		svg_num(fraction_x).s, t == WAS ? "loses" : "receives");
	for (uint32_t i = 0; i < p->side[t].n; i++) {
		double height = thickness(p, p->side[t].total[i]);
		struct svg_num y = svg_num(c->top[i] + height / 2 + 4.5);

		fprintf(out, "<rect x='%s' y='%s' width='%d' height='%s' fill='%s'/><text x='%s' y='%s'>", svg_num(bar_x).s,
			svg_num(c->top[i]).s, BAR, svg_num(fmax(height, 1)).s, party_colour(p, t, i).s, svg_num(name_x).s, y.s);
		put_name(out, p, t, i);
		fprintf(out, "</text><text x='%s' y='%s' text-anchor='end'>%s</text>\n", svg_num(fraction_x).s, y.s,
			picture_percent(p->side[t].total[i]).s);
	}
}

/* A band starts at the top of the unused part of each bar.  It has the colour of its source, unless that is the only one. */
static void put_band(FILE *out, const struct picture *p, struct column c[2], uint32_t from, uint32_t to)
{
	const struct transfer *transfer = &p->transfer[from][to];
	const double height = thickness(p, transfer->moved), y0 = c[WAS].top[from], y1 = c[IS].top[to];
	const struct svg_num left = svg_num(c[WAS].x), right = svg_num(c[IS].x), middle = svg_num((c[WAS].x + c[IS].x) / 2);
	struct colour colour = p->side[WAS].n == 1 ? party_colour(p, IS, to) : party_colour(p, WAS, from);

	fprintf(out, "<path fill='%s' fill-opacity='0.4' d='M%s %sC%s %s %s %s %s %s", colour.s, left.s, svg_num(y0).s,
		middle.s, svg_num(y0).s, middle.s, svg_num(y1).s, right.s, svg_num(y1).s);
	fprintf(out, "V%sC%s %s %s %s %s %sZ'><title>", svg_num(y1 + height).s, middle.s, svg_num(y1 + height).s, middle.s,
		svg_num(y0 + height).s, left.s, svg_num(y0 + height).s);
	put_name(out, p, WAS, from);
	fputs(" to ", out);
	put_name(out, p, IS, to);
	fprintf(out, ": %s of the keys", picture_percent(transfer->moved).s);
	if (transfer->excess > 0)
		fprintf(out, " (excess: %s)", picture_percent(transfer->excess).s);
	fputs("</title></path>\n", out);
	/* The total beside a bar already is the fraction of its only band. */
	if (height >= SMALL_TEXT && transfer->moved < p->side[WAS].total[from] && transfer->moved < p->side[IS].total[to])
		fprintf(out, "<text x='%s' y='%s' font-size='%d'>%s</text>\n", svg_num(c[WAS].x + 5).s,
			svg_num(y0 + height / 2 + 4).s, SMALL_TEXT, picture_percent(transfer->moved).s);
	c[WAS].top[from] += height;
	c[IS].top[to] += height;
}

void sankey_draw(FILE *out, const struct picture *p, double width)
{
	struct column c[2] = { stack(p, WAS), stack(p, IS) };
	const double body = sankey_height(p) - HEAD;

	c[WAS].x = names_width(p, WAS) + FRACTION + LABEL_GAP + BAR;
	c[IS].x = width - (names_width(p, IS) + FRACTION + LABEL_GAP + BAR);
	fprintf(out, "<text y='10' font-weight='600'>Keys that move, as a fraction of all keys</text>\n"
		"<path stroke='#ccc' d='M0 42.5H%s'/>\n", svg_num(width).s);
	for (int t = WAS; t <= IS; t++) {
		for (uint32_t i = 0; i < p->side[t].n; i++)
			c[t].top[i] += HEAD + (body - c[t].height) / 2;
		put_column(out, p, (enum when)t, &c[t]);
	}
	for (uint32_t from = 0; from < p->side[WAS].n; from++)
		for (uint32_t to = 0; to < p->side[IS].n; to++)
			if (p->transfer[from][to].moved > 0)
				put_band(out, p, c, from, to);
}
