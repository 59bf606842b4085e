/* circle: the page; see circle.h for what is on it. */
#include "cmd/hashring/draw/circle.h"

#include <math.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/svg.h"
#include "cmd/hashring/draw/picture.h"

enum {
	MARGIN = 24, WIDTH = COLUMN_WIDTH + 2 * MARGIN,
	SUMMARY_TOP = 64, SUMMARY_LINE = 19,
	TOP = 104,                      /* below the caption and the summary */
	GAP = 28,                       /* between the ring, the bars and the Sankey diagram */
	SANKEY_SAMPLES_MIN = 32,        /* fewer would single out nodes by chance */
	CAPTION_SIZE = 18,
	NOTE_LINE = 18,
	NOTES_MAX = 8, NOTE_BYTES = 128,
};

/* Sentences below the picture, which share lines as they fit. */
struct notes {
	char text[NOTES_MAX][NOTE_BYTES];
	unsigned n;
};

struct page {
	const struct picture *p;
	struct bars *bars;
	struct notes notes;
	double donut_x, bars_x, bars_y, sankey_y, notes_y, height;
};

static bool has_sankey(const struct picture *p)
{
	return p->moved * p->samples >= SANKEY_SAMPLES_MIN;
}

/* If no sample moves although keys must, 3 / samples is an upper bound with 95 % confidence. */
static void put_moved(FILE *out, const struct picture *p)
{
	if (p->moved <= 0 && p->moved_ideal > 0)
		fprintf(out, "less than %s", svg_percent(fmax(3.0 / p->samples, PERCENT_LEAST)).s);
	else
		fputs(picture_percent(p->moved).s, out);
}

static void put_change(FILE *out, const struct picture *p)
{
	fprintf(out, "%u %s", p->live[p->plan ? WAS : IS], p->live[p->plan ? WAS : IS] == 1 ? "node" : "nodes");
	if (p->plan) {
		fprintf(out, " before, %u after: ", p->live[IS]);
		put_moved(out, p);
		fprintf(out, " of the keys move (ideal: %s", picture_percent(p->moved_ideal).s);
	} else if (p->drained) {
		fprintf(out, " and %u drained", p->drained);
	}
	if (p->excess > 0)
		fprintf(out, ", excess: %s", picture_percent(p->excess).s);
	fputs(p->plan ? ")." : ".", out);
	if (p->unowned > 0)
		fprintf(out, " %s of the keys %shave no owner.", picture_percent(p->unowned).s, p->plan ? "then " : "");
}

static void put_balance(FILE *out, const struct picture *p)
{
	const struct row *worst = &p->row[p->worst];

	if (!p->circle) {
		fputs("The bars show the shares that are expected from the weights.", out);
		return;
	}
	if (p->min >= 1 - RATIO_LEAST && p->max < 1 + RATIO_LEAST) {
		fprintf(out, "Each node %s its fair share.", p->plan ? "then owns" : "owns");
		return;
	}
	fputs("The fullest node, ", out);
	svg_text_within(out, worst->node->name, worst->node->name_len, 1300, worst->telling);
	fprintf(out, ", is %s%s %s its fair share.", p->plan ? "then " : "", picture_distance(p->max).s, picture_direction(p->max));
	if (p->live[IS] > 1)
		fprintf(out, " The emptiest is %s below.", picture_distance(p->min).s);
}

__attribute__((format(printf, 2, 3)))
static void add_note(struct notes *notes, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(notes->text[notes->n++], NOTE_BYTES, fmt, ap);
	va_end(ap);
}

static void make_notes(const struct picture *p, struct notes *notes)
{
	if (p->plan && p->runs.n)
		add_note(notes, "The inner ring is before the change, and the outer ring after it. Hatched arcs change their owner.");
	else if (p->runs.n)
		add_note(notes, "A key belongs to the node whose arc contains the key\u2019s %s.", p->table ? "slot" : "hash");
	if (p->ticks)
		add_note(notes, "Each mark around the ring is a point (virtual node).");
	if (p->plan)
		add_note(notes, "Pale bars are before the change, and solid bars after it.");
	if (p->weighted)
		add_note(notes, "A node\u2019s fair share is its weight divided by the total weight.");
	else if (p->plan)
		add_note(notes, "The fair share is the same for all nodes.");
	if (p->plan)
		add_note(notes, "The ideal is what a perfectly even layout would move.");
	if (p->excess > 0)
		add_note(notes, "Excess keys move between nodes that did not change.");
	if (p->plan)
		add_note(notes, "The moves are estimated from %u samples.", p->samples);
	if (p->rows > COLOURS)
		add_note(notes, "Colours repeat after %d nodes.", COLOURS);
}

/* Puts the notes, the first line at y (out may be NULL), and returns how many lines they are. */
static unsigned put_notes(FILE *out, const struct page *page, double y)
{
	unsigned lines = 0;
	double x = COLUMN_WIDTH;

	for (unsigned i = 0; i < page->notes.n; i++) {
		const char *text = page->notes.text[i];
		double width = (svg_width(text, strlen(text)) + svg_width(" ", 1)) * SMALL_TEXT / 100.0;
		bool begins = x + width > COLUMN_WIDTH;

		if (out && begins)
			fprintf(out, "%s<text y='%s'>", lines ? "</text>\n" : "", svg_num(y + lines * NOTE_LINE).s);
		if (out)
			fprintf(out, "%s%s", begins ? "" : " ", text);
		lines += begins;
		x = begins ? width : x + width;
	}
	if (out && lines)
		fputs("</text>\n", out);
	return lines;
}

static void put_foot(FILE *out, const struct page *page)
{
	fprintf(out, "<g fill='#555' font-size='%d' transform='translate(%d %s)'>\n", SMALL_TEXT, MARGIN, svg_num(page->notes_y).s);
	put_notes(out, page, 10);
	fputs("</g>\n", out);
}

static void put_head(FILE *out, const struct page *page, const char *caption)
{
	size_t len = strlen(caption);

	fprintf(out, "<svg xmlns='http://www.w3.org/2000/svg' width='%d' height='%s' viewBox='0 0 %d %s' role='img' "
		"font-family=\"'Segoe UI','Helvetica Neue',Helvetica,Arial,'DejaVu Sans',sans-serif\" font-size='%d' "
		"fill='#1a1a1a' style='font-variant-numeric:tabular-nums'>\n<title>", WIDTH,
		svg_num(page->height).s, WIDTH, svg_num(page->height).s, TEXT_SIZE);
	svg_text(out, caption, len);
	fputs("</title>\n<desc>", out);
	put_change(out, page->p);
	fputs(" ", out);
	put_balance(out, page->p);
	for (unsigned i = 0; i < page->notes.n; i++)
		fprintf(out, " %s", page->notes.text[i]);
	fputs("</desc>\n", out);
	if (page->p->plan && page->p->runs.n)
		fputs("<defs><pattern id='moved' width='6' height='6' patternUnits='userSpaceOnUse' "
		      "patternTransform='rotate(45)'><path d='M1 0V6' stroke='#fff' stroke-width='2'/>"
		      "<path d='M2.4 0V6' stroke='#1a1a1a' stroke-width='0.8'/></pattern></defs>\n", out);
	fputs("<rect width='100%' height='100%' fill='#fcfcfa'/>\n", out);
	fprintf(out, "<text x='%d' y='42' font-size='%d' font-weight='600'>Placement of keys with the layout \u201c", MARGIN, CAPTION_SIZE);
	svg_text(out, caption, len);
	fprintf(out, "\u201d</text>\n<text x='%d' y='%d'>", MARGIN, SUMMARY_TOP);
	put_change(out, page->p);
	fprintf(out, "</text>\n<text x='%d' y='%d'>", MARGIN, SUMMARY_TOP + SUMMARY_LINE);
	put_balance(out, page->p);
	fputs("</text>\n", out);
}

/* The bars stand beside the ring if they fit there, and otherwise below it. */
static void place_parts(struct page *page)
{
	const struct picture *p = page->p;
	double y = TOP + (p->runs.n ? DONUT_HEIGHT + GAP : 0);

	if (p->runs.n && bars_fit(page->bars, COLUMN_WIDTH - DONUT_WIDTH - GAP)) {
		page->donut_x = MARGIN + DONUT_WIDTH / 2.0;
		page->bars_x = MARGIN + DONUT_WIDTH + GAP;
		page->bars_y = TOP + fmax(0, DONUT_HEIGHT - bars_height(page->bars)) / 2;
	} else {
		(void)bars_fit(page->bars, COLUMN_WIDTH);
		page->donut_x = WIDTH / 2.0;
		page->bars_x = MARGIN;
		page->bars_y = y;
	}
	page->sankey_y = fmax(y, page->bars_y + bars_height(page->bars) + GAP);
	page->notes_y = page->sankey_y + (has_sankey(p) ? sankey_height(p) + GAP : 0) - 8;
	page->height = page->notes_y + put_notes(NULL, page, 0) * NOTE_LINE + MARGIN - 6;
}

static void put_page(FILE *out, const struct page *page)
{
	const struct picture *p = page->p;

	put_head(out, page, p->of->caption);
	if (p->runs.n) {
		fprintf(out, "<g transform='translate(%s %d)'>\n", svg_num(page->donut_x).s, TOP + DONUT_ABOVE);
		donut_draw(out, p);
		fputs("</g>\n", out);
	}
	fprintf(out, "<g transform='translate(%s %s)'>\n", svg_num(page->bars_x).s, svg_num(page->bars_y).s);
	bars_draw(out, page->bars);
	fputs("</g>\n", out);
	if (has_sankey(p)) {
		fprintf(out, "<g transform='translate(%d %s)'>\n", MARGIN, svg_num(page->sankey_y).s);
		sankey_draw(out, p, COLUMN_WIDTH);
		fputs("</g>\n", out);
	}
	put_foot(out, page);
	fputs("</svg>\n", out);
}

void draw_circle(FILE *out, const struct draw_circle *of)
{
	struct picture p;
	struct page page = { .p = &p };

	picture_init(&p, of);
	page.bars = bars_new(&p);
	make_notes(&p, &page.notes);
	place_parts(&page);
	put_page(out, &page);
	free(page.bars);
	picture_release(&p);
}
