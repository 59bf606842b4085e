/*
 * bars: the list of nodes, a bar each: how long is its share, a tick is its ideal.
 *
 * Up to 40 nodes stand in one block.  Of more, two blocks list the ten at either
 * end, and a histogram has them all.  In a plan each node has a pale
 * bar for the time before the change, and a solid bar for the time after it.
 */
#include "lib/base/err.h"
#include "lib/base/svg.h"
#include "cmd/hashring/draw/picture.h"

#include <math.h>
#include <stdlib.h>

enum {
	BLOCK_ROWS = 40, END_ROWS = 10,
	HEAD = 26, TITLE = 20, NOTE = 22,
	GAP = 20,                       /* between blocks */
	NAME_X = 22, BAR_WIDTH_MIN = 100, DEVIATION_WIDTH = 68,
	NAME_WIDTH_MAX = 1900,          /* in hundredths of an em */
};

struct scored {
	uint32_t row;
	double score;
};

struct block {
	const char *title;
	const struct scored *at;
	uint32_t n;
};

struct bars {
	const struct picture *p;
	struct block block[2];
	uint32_t left_out;
	bool cut;
	double longest;                 /* share of the longest bar or tick */
	unsigned decimals;              /* of a share in per cent */
	unsigned name_width;            /* hundredths of an em */
	double row_height;
	double weight_x, bar_x, bar_width, value_x[3], block_width;
	struct scored list[];           /* of all, then as listed */
};

static bool has_bar(const struct row *r, enum when t)
{
	return r->weight[t] || picture_is_unowned(r, t);
}

static double score(const struct picture *p, const struct row *r)
{
	if (p->plan)
		return r->share[IS] - r->share[WAS];
	return p->circle ? picture_ratio(r, IS) : r->weight[IS];
}

static int by_score(const void *a, const void *b)
{
	const struct scored *x = a, *y = b;

	if (x->score != y->score)
		return x->score > y->score ? -1 : 1;
	return (x->row > y->row) - (x->row < y->row);
}

static int by_score_rising(const void *a, const void *b)
{
	const struct scored *x = a, *y = b;

	if (x->score != y->score)
		return x->score < y->score ? -1 : 1;
	return (x->row > y->row) - (x->row < y->row);
}

static const char *end_title(const struct picture *p, bool least)
{
	if (p->plan)
		return least ? "Largest losses" : "Largest gains";
	if (p->circle)
		return least ? "Emptiest nodes" : "Fullest nodes";
	if (p->weighted)
		return least ? "Smallest weights" : "Largest weights";
	return least ? "Last nodes" : "First nodes";
}

/* The ten at either end; in a plan only who gains and who loses. */
static void list_ends(struct bars *b, uint32_t n)
{
	uint32_t most = END_ROWS, least = END_ROWS;

	qsort(b->list, n, sizeof *b->list, by_score);
	while (b->p->plan && most && b->list[most - 1].score <= 0)
		most--;
	while (b->p->plan && least && b->list[n - least].score >= 0)
		least--;
	qsort(b->list + n - least, least, sizeof *b->list, by_score_rising);
	b->cut = true;
	b->block[0] = (struct block){ end_title(b->p, false), b->list, most };
	b->block[1] = (struct block){ end_title(b->p, true), b->list + n - least, least };
}

static void make_blocks(struct bars *b)
{
	const struct picture *p = b->p;
	bool many = p->rows > BLOCK_ROWS;
	uint32_t n = 0;

	for (uint32_t i = 0; i < p->rows; i++) {
		const struct row *r = &p->row[i];

		b->longest = fmax(b->longest, fmax(fmax(r->share[IS], r->ideal[IS]), fmax(r->share[WAS], r->ideal[WAS])));
		if (!many || p->plan || has_bar(r, IS))
			b->list[n++] = (struct scored){ i, score(p, r) };
	}
	if (n > BLOCK_ROWS)
		list_ends(b, n);
	else
		b->block[0] = (struct block){ "Share of the keys per node", b->list, n };
	b->left_out = p->rows - b->block[0].n - b->block[1].n;
	b->row_height = p->rows <= 5 ? 36 : p->rows <= 8 ? 28 : p->rows <= 12 ? 24 : 20;
}

static const struct ring_node *listed(const struct bars *b, uint32_t i)
{
	const struct scored *s = i < b->block[0].n ? &b->block[0].at[i] : &b->block[1].at[i - b->block[0].n];

	return b->p->row[s->row].node;
}

bool bars_fit(struct bars *b, double width)
{
	const struct picture *p = b->p;
	unsigned name = 300, values = 1 + p->plan + p->circle;
	double x;

	for (uint32_t i = 0; i < b->block[0].n + b->block[1].n; i++) {
		unsigned wide = svg_width(listed(b, i)->name, listed(b, i)->name_len);

		name = wide > name ? wide : name;
	}
	b->name_width = name < NAME_WIDTH_MAX ? name : NAME_WIDTH_MAX;
	b->decimals = p->live[IS] <= 100 ? 2 : p->live[IS] <= 1000 ? 3 : p->live[IS] <= 10000 ? 4 : 6;
	x = NAME_X + b->name_width * TEXT_SIZE / 100.0 + 8;
	if (p->weighted)
		b->weight_x = x += p->plan ? 66 : 46;
	b->bar_x = x + 12;
	b->block_width = x = width;
	for (unsigned i = values; i-- > 0;) {
		b->value_x[i] = x;
		x -= p->circle && i == values - 1 ? DEVIATION_WIDTH : 52 + 7 * b->decimals;
	}
	b->bar_width = x - b->bar_x;
	return b->bar_width >= BAR_WIDTH_MIN;
}

struct bars *bars_new(const struct picture *p)
{
	struct bars *b = must_calloc(1, sizeof *b + p->rows * sizeof *b->list);

	b->p = p;
	make_blocks(b);
	return b;
}

/* Includes the gap below the block.  An empty block is not drawn. */
static double block_height(const struct bars *b, const struct block *block)
{
	return block->n ? TITLE + HEAD + block->n * b->row_height + GAP : 0;
}

/* Where the rows and the line below them end. */
static double list_height(const struct bars *b)
{
	return block_height(b, &b->block[0]) + block_height(b, &b->block[1]) - GAP + (b->left_out ? NOTE : 0);
}

double bars_height(const struct bars *b)
{
	return list_height(b) + (b->cut && b->p->circle ? HISTOGRAM_GAP + HISTOGRAM_HEIGHT : 0);
}

static void put_rect(FILE *out, double x, double y, double width, double height, const char *look)
{
	fprintf(out, "<rect x='%s' y='%s' width='%s' height='%s' %s/>", svg_num(x).s, svg_num(y).s, svg_num(width).s,
		svg_num(height).s, look);
}

/* Draws the bar of one time between `top` and `top + height`, with a mark at the fair share. */
static void put_bar(FILE *out, const struct bars *b, uint32_t row, enum when t, double top, double height)
{
	const struct row *r = &b->p->row[row];
	const double scale = b->bar_width / b->longest;
	struct svg_num fair = svg_num(b->bar_x + r->ideal[t] * scale), y = svg_num(top), h = svg_num(height);

	if (!has_bar(r, t))
		return;
	fprintf(out, "<rect x='%s' y='%s' width='%s' height='%s' fill='%s'/>", svg_num(b->bar_x).s, y.s,
		svg_num(r->share[t] * scale).s, h.s, t == WAS ? colour_pale(row).s : colour_of(row).s);
	if (!r->weight[t])
		return;
	fprintf(out, "<path stroke='#fcfcfa' stroke-width='4' d='M%s %sv%s'/><path stroke='#1a1a1a' stroke-width='1.6' "
		"d='M%s %sv%s'/>", fair.s, y.s, h.s, fair.s, y.s, h.s);
}

static void put_bars(FILE *out, const struct bars *b, uint32_t row)
{
	const double height = b->row_height - 6, before = b->p->plan ? round(height * 0.4) : 0;

	put_bar(out, b, row, WAS, 3, before);
	put_bar(out, b, row, IS, 3 + before, height - before);
}

static void put_value(FILE *out, double x, double y, const char *text)
{
	fprintf(out, "<text x='%s' y='%s' text-anchor='end'>%s</text>", svg_num(x).s, svg_num(y).s, text);
}

static void put_weight(FILE *out, const struct bars *b, const struct row *r, double y)
{
	char text[48];

	if (!b->p->plan || (r->in[WAS] && r->in[IS] && r->weight[WAS] == r->weight[IS]))
		snprintf(text, sizeof text, "%u", r->weight[IS]);
	else if (r->in[WAS] && r->in[IS])
		snprintf(text, sizeof text, "%u \u2192 %u", r->weight[WAS], r->weight[IS]);
	else
		snprintf(text, sizeof text, "%u", r->in[IS] ? r->weight[IS] : r->weight[WAS]);
	put_value(out, b->weight_x, y, text);
}

static struct svg_num share_text(const struct bars *b, const struct row *r, enum when t)
{
	return svg_fixed(100 * r->share[t], b->decimals);
}

static const char *state(const struct bars *b, const struct row *r)
{
	if (picture_is_unowned(r, WAS) || picture_is_unowned(r, IS))
		return "";
	if (b->p->plan && !r->in[WAS])
		return "new";
	if (b->p->plan && !r->in[IS])
		return "removed";
	return r->weight[IS] ? "" : "drained";
}

static void put_values(FILE *out, const struct bars *b, const struct row *r, double y)
{
	unsigned i = 0;

	if (b->p->plan) {
		put_value(out, b->value_x[i], y, r->in[WAS] || !*state(b, r) ? share_text(b, r, WAS).s : state(b, r));
		i++;
	}
	put_value(out, b->value_x[i++], y, r->weight[IS] || !*state(b, r) ? share_text(b, r, IS).s : state(b, r));
	if (b->p->circle)
		put_value(out, b->value_x[i], y, r->weight[IS] ? picture_deviation(picture_ratio(r, IS)).s : "\u2013");
}

static void put_row_title(FILE *out, const struct bars *b, const struct row *r)
{
	fputs("<title>", out);
	svg_text(out, r->node->name, r->node->name_len);
	fprintf(out, "%s%s: ", *state(b, r) ? ", " : "", state(b, r));
	if (b->p->plan)
		fprintf(out, "%s before, ", svg_percent(r->share[WAS]).s);
	fprintf(out, "%s of the keys%s (fair: %s)</title>", svg_percent(r->share[IS]).s,
		b->p->circle ? "" : " expected", svg_percent(r->ideal[IS]).s);
}

static void put_row(FILE *out, const struct bars *b, uint32_t row)
{
	const struct row *r = &b->p->row[row];
	double y = b->row_height / 2 + 4;

	put_row_title(out, b, r);
	/* lets the pointer find the title between the marks */
	put_rect(out, 0, 0, b->block_width, b->row_height, "fill='#fff' fill-opacity='0'");
	fprintf(out, "<rect x='0' y='%s' width='13' height='13' fill='%s'/><text x='%d' y='%s'%s>",
		svg_num(b->row_height / 2 - 7).s, colour_of(row).s, NAME_X, svg_num(y).s, r->weight[IS] ? "" : " fill='#666'");
	svg_text_within(out, r->node->name, r->node->name_len, b->name_width, r->telling);
	fputs("</text>", out);
	if (b->p->weighted)
		put_weight(out, b, r, y);
	put_bars(out, b, row);
	put_values(out, b, r, y);
}

static void put_head(FILE *out, const struct bars *b)
{
	const struct picture *p = b->p;
	unsigned i = 0;

	fprintf(out, "<g fill='#555' font-size='%d'>\n<text x='%d' y='15'>node</text>", SMALL_TEXT, NAME_X);
	if (p->weighted)
		put_value(out, b->weight_x, 15, "weight");
	fprintf(out, "<path stroke='#1a1a1a' stroke-width='1.6' d='M%s 5v12'/><text x='%s' y='15'>fair share",
		svg_num(b->bar_x + 1).s, svg_num(b->bar_x + 7).s);
	if (!p->weighted && !p->plan)
		fprintf(out, ": %s", svg_percent(1.0 / p->live[IS]).s);
	fputs("</text>", out);
	if (p->plan)
		put_value(out, b->value_x[i++], 15, "before %");
	put_value(out, b->value_x[i++], 15, p->plan ? "after %" : p->circle ? "keys %" : "expected %");
	if (p->circle)
		put_value(out, b->value_x[i], 15, "vs. fair");
	fprintf(out, "\n<path stroke='#ccc' d='M0 22.5H%s'/>\n</g>\n", svg_num(b->block_width).s);
}

static void put_block(FILE *out, const struct bars *b, const struct block *block)
{
	fprintf(out, "<text y='10' font-weight='600'>%s</text>\n<g transform='translate(0 %d)'>\n", block->title, TITLE);
	put_head(out, b);
	fputs("</g>\n", out);
	for (uint32_t i = 0; i < block->n; i++) {
		fprintf(out, "<g transform='translate(0 %s)'>", svg_num(TITLE + HEAD + i * b->row_height).s);
		put_row(out, b, block->at[i].row);
		fputs("</g>\n", out);
	}
}

void bars_draw(FILE *out, const struct bars *b)
{
	for (uint32_t i = 0; i < 2; i++) {
		if (!b->block[i].n)
			continue;
		fprintf(out, "<g transform='translate(0 %s)'>\n", svg_num(i * block_height(b, &b->block[0])).s);
		put_block(out, b, &b->block[i]);
		fputs("</g>\n", out);
	}
	if (b->left_out)
		fprintf(out, "<text y='%s' fill='#555'>%u of %u nodes are not listed</text>\n", svg_num(list_height(b) - 4).s,
			b->left_out, b->p->rows);
	if (b->cut && b->p->circle) {
		fprintf(out, "<g transform='translate(0 %s)'>\n", svg_num(list_height(b) + HISTOGRAM_GAP).s);
		histogram_draw(out, b->p, b->block_width);
		fputs("</g>\n", out);
	}
}
