/* circle: the page; see circle.h for what is on it. */
#include "cmd/hashring/draw/circle.h"

#include <math.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/svg.h"
#include "cmd/hashring/draw/picture.h"

enum {
	MARGIN = 28,
	SUMMARY_TOP = 64, SUMMARY_LINE = 19,
	TOP = 112,                      /* below the caption and the summary */
	DONUT = 2 * DONUT_RADIUS,
	BARS_X = DONUT + 48,            /* beside the donut */
	SANKEY_GAP = 28,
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
	double width, height;
	double bars_x, bars_width;      /* the Sankey diagram is below the bars, and as wide */
	double sankey_y, notes_y;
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
		fputs("The bars show the fractions that are expected from the weights.", out);
		return;
	}
	if (p->min >= 0.9995 && p->max < 1.0005) {
		fprintf(out, "Each node %s its fair fraction.", p->plan ? "then owns" : "owns");
		return;
	}
	fprintf(out, "Each node %s %s to %s times its fair fraction (highest: ", p->plan ? "then owns" : "owns",
		svg_fixed(p->min, 3).s, svg_fixed(p->max, 3).s);
	svg_text_within(out, worst->node->name, worst->node->name_len, 1300, worst->telling);
	fputs(").", out);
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
	if (p->plan)
		add_note(notes, "Pale bars are before the change, and solid bars after it.");
	add_note(notes, "A node\u2019s fair fraction is its weight divided by the total weight.");
	if (p->plan && p->runs.n)
		add_note(notes, "The inner ring is before the change, and the outer ring after it. Hatched arcs change their owner.");
	if (p->ticks)
		add_note(notes, "The marks around the ring are its points.");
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
	const double room = page->width - 2 * MARGIN;
	unsigned lines = 0;
	double x = room;

	for (unsigned i = 0; i < page->notes.n; i++) {
		const char *text = page->notes.text[i];
		double width = (svg_width(text, strlen(text)) + svg_width(" ", 1)) * SMALL_TEXT / 100.0;
		bool begins = x + width > room;

		if (out && begins)
			fprintf(out, "%s<text y='%s'>", lines ? "</text>\n" : "", svg_num(y + lines * NOTE_LINE).s);
		if (out)
			fprintf(out, "%s%s", begins ? "" : " ", text);
		lines += begins;
		x = begins ? width : x + width;
	}
	if (out)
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

	fprintf(out, "<svg xmlns='http://www.w3.org/2000/svg' width='%s' height='%s' viewBox='0 0 %s %s' role='img' "
		"font-family=\"'Segoe UI','Helvetica Neue',Helvetica,Arial,'DejaVu Sans',sans-serif\" font-size='%d' "
		"fill='#1a1a1a' style='font-variant-numeric:tabular-nums'>\n<title>", svg_num(page->width).s,
		svg_num(page->height).s, svg_num(page->width).s, svg_num(page->height).s, TEXT_SIZE);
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
	fprintf(out, "<text x='%d' y='42' font-size='%d' font-weight='600'>", MARGIN, CAPTION_SIZE);
	/* 112: bold is broader */
	svg_text_within(out, caption, len, (unsigned)((page->width - 2 * MARGIN) * 100 * 100 / 112 / CAPTION_SIZE), 0);
	fprintf(out, "</text>\n<text x='%d' y='%d'>", MARGIN, SUMMARY_TOP);
	put_change(out, page->p);
	fprintf(out, "</text>\n<text x='%d' y='%d'>", MARGIN, SUMMARY_TOP + SUMMARY_LINE);
	put_balance(out, page->p);
	fputs("</text>\n", out);
}

static void set_size(struct page *page)
{
	const struct picture *p = page->p;
	struct size bars = bars_size(page->bars);
	double bottom = TOP + bars.height;

	page->bars_x = MARGIN + (p->runs.n ? BARS_X : 0);
	page->bars_width = fmax(bars.width, p->runs.n && !p->plan ? 0 : COLUMN_WIDTH);
	page->width = page->bars_x + page->bars_width + MARGIN;
	page->sankey_y = bottom + SANKEY_GAP;
	if (has_sankey(p))
		bottom = page->sankey_y + sankey_height(p);
	page->notes_y = fmax(bottom, p->runs.n ? TOP + DONUT : 0) + 24;
	page->height = page->notes_y + put_notes(NULL, page, 0) * NOTE_LINE + MARGIN - 6;
}

static void put_page(FILE *out, const struct page *page)
{
	const struct picture *p = page->p;

	put_head(out, page, p->of->caption);
	if (p->runs.n) {
		fprintf(out, "<g transform='translate(%d %d)'>\n", MARGIN + DONUT_RADIUS, TOP + DONUT_RADIUS);
		donut_draw(out, p);
		fputs("</g>\n", out);
	}
	fprintf(out, "<g transform='translate(%s %d)'>\n", svg_num(page->bars_x).s, TOP);
	bars_draw(out, page->bars);
	fputs("</g>\n", out);
	if (has_sankey(p)) {
		fprintf(out, "<g transform='translate(%s %s)'>\n", svg_num(page->bars_x).s, svg_num(page->sankey_y).s);
		sankey_draw(out, p, page->bars_width);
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
	set_size(&page);
	put_page(out, &page);
	free(page.bars);
	picture_release(&p);
}
