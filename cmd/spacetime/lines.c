/* lines: the lives of the processes, and what befalls them: bands, thick lines, crosses, brackets. */
#include <math.h>
#include <sys/param.h>

#include "lib/base/err.h"
#include "lib/base/svg.h"
#include "cmd/spacetime/draw.h"

enum { LEAD_HALF = 3, PAUSE_HALF = 5, BRACKET_FIRST = 9, BRACKET_STEP = 7, BRACKETS_FIT = 5, UNANSWERED_PX = 40, CROSS = 6 };
enum { DIAMOND = 8, TRIGGER_ROWS = 12 };

/* Calls `draw` for each span of these kinds that is in the picture, in the order of the trace. */
static void each_span(struct page *p, unsigned kinds, void (*draw)(struct page *, const struct span *))
{
	for (size_t i = 0; i < p->s->spans; i++)
		if (span_kind_in(p->s->span[i].kind, kinds) && page_shows(p, &p->s->span[i]))
			draw(p, &p->s->span[i]);
}

static double v_at(const struct page *p, uint64_t at)
{
	return timeline_v(&p->time, at);
}

/* Beside a point of a lifeline, or a little later; first on the right (down) or below (across), unless away < 0. */
static void label_beside(struct page *p, const char *label, const char *class, double u, double v, double away)
{
	struct text t = text_of_string(label, LABEL_SIZE, class);
	double w = text_width(&t) / 2;
	struct point at[14];

	for (int i = 0; i < 14; i++) {
		int row = i / 2, shift = row / 3 * 24, side = (i % 2 ? -1 : 1) * (away < 0 ? -1 : 1);
		double aside = fabs(away) + (p->sheet.across ? 4 + row % 3 * 12 : w);

		at[i] = sheet_point(&p->sheet, u + side * aside, v + (p->sheet.across ? w + shift : row * 12));
	}
	sheet_text_somewhere(&p->sheet, &t, at, 14);
}

/* --- Spotlights --- */

/* Writes the text beside a point of a lane, or as near to it as there is room. */
static void label_near(struct page *p, const char *label, const char *class, double u, double v)
{
	struct text t = text_of_string(label, NAME_SIZE, class);
	struct point at[4 * SPACETIME_SPOTS_MAX], point = sheet_point(&p->sheet, u, v);
	size_t n = 0;

	t.most = 480;
	for (int row = 0; n < sizeof at / sizeof *at; row = row > 0 ? -row : 1 - row)
		at[n++] = (struct point){ point.x + 22 + text_width(&t) / 2, point.y + 21 * row };
	places_add(&p->sheet.places, &(struct box){ point, 24, 18, 1, 0 });
	sheet_text_somewhere(&p->sheet, &t, at, n);
}

void draw_spotlights(struct page *p)
{
	const struct spotlight *l = &p->s->light;
	char text[256];

	for (size_t i = 0; i < l->gaps; i++) {
		double v0 = v_at(p, l->gap[i].from), v1 = v_at(p, l->gap[i].to);
		uint64_t n = l->gap[i].messages;

		sheet_rect(&p->sheet, "omitted", 0, p->u_end, v0 + 4, fmax(v1 - 4, v0 + 6));
		snprintf(text, sizeof text, "%ju message%s left out here", (uintmax_t)n, n > 1 ? "s" : "");
		label_near(p, text, "skip", p->u_end / 2, (v0 + v1) / 2);
	}
	for (size_t i = 0; i < p->s->o.spots; i++) {
		double u = l->spot[i].lane->u, v0 = v_at(p, l->spot[i].from), v1 = v_at(p, l->spot[i].to);

		sheet_rect(&p->sheet, "spot", u - 12, u + 12, v0 - 9, v1 + 9);
		page_spot_text(p, i, text, sizeof text);
		label_near(p, text, "callout", u, v1);
	}
}

/* --- Faults, behind everything --- */

/* The first of the lines that a fault is about, counted from the left, or the top. */
static int first_rank(const struct page *p, const struct span *fault)
{
	const struct span *end = p->s->span + p->s->spans;
	int least = p->s->lanes;

	/* The bands of a fault directly follow its label. */
	for (const struct span *band = fault + 1; band < end && span_kind_in(band->kind, SPANS_OF_BAND); band++)
		least = MIN(least, band->lane->rank);
	return least < p->s->lanes ? least : 0;
}

/* At its begin, in the gap behind the first of its lifelines or a later one. */
static void label_fault(struct page *p, const struct span *span)
{
	struct text t = text_of_string(span->label, LABEL_SIZE, "fault");
	double v = v_at(p, span->from), u, half;
	int first = first_rank(p, span), lanes = p->s->lanes ? p->s->lanes : 1;
	struct point at[24];
	size_t n = 0;

	t.most = p->sheet.across ? 260 : (p->u_end - 16) / 1.12;
	half = 1.12 * text_width(&t) / 2;       /* it is bold */
	for (int row = 0; row < 4; row++)
		for (int i = 0; i < 6; i++) {
			int gap = (first + i) % lanes;

			u = p->sheet.across ? 9 + row * 12 + gap * p->pitch
					    : half < p->pitch / 2 - 6 ? (gap + 1) * p->pitch : 8 + half + (gap + 0.5) * p->pitch;
			if (!p->sheet.across)
				u = fmax(fmin(u, p->u_end - half), 8 + half);
			at[n++] = p->sheet.across ? sheet_point(&p->sheet, u, v + 5 + half)
						  : sheet_point(&p->sheet, u, v + 9 + row * 12);
		}
	sheet_text_somewhere(&p->sheet, &t, at, n);
}

static void draw_band(struct page *p, const struct span *span)
{
	double u = span->lane->u, half = span->lane->width / 2;
	char class[16];

	snprintf(class, sizeof class, span->kind == SPAN_CUT ? "cut%u" : span->kind == SPAN_ALONE ? "alone" : "links",
		 span->group);
	sheet_rect(&p->sheet, class, u - half, u + half, v_at(p, span->from), v_at(p, span->to));
}

void draw_bands(struct page *p)
{
	each_span(p, SPANS_OF_BAND, draw_band);
	each_span(p, 1U << SPAN_FAULT, label_fault);
}

/* --- Lifelines --- */

/* A line along a lane, dotted where time is shortened. */
static void draw_along(struct page *p, const struct span *span)
{
	const struct timeline *t = &p->time;
	const char *class = span->kind == SPAN_LIFE ? "life" : "lead";
	uint64_t from = MAX(span->from, p->from), to = MIN(span->to, p->end);
	double u = span->lane->u;

	for (size_t i = timeline_stretch(t, from); i < t->n && t->stretch[i].from < to; i++) {
		const struct stretch *s = &t->stretch[i];
		double v0 = v_at(p, MAX(from, s->from)), v1 = v_at(p, MIN(to, s->to));

		if (v1 - v0 < 0.01)
			continue;
		fprintf(p->sheet.out, "<path class='%s%s' d='", class, s->broken ? " gap" : "");
		sheet_move(&p->sheet, 'M', u, v0);
		sheet_move(&p->sheet, 'L', u, v1);
		fputs("'/>", p->sheet.out);
	}
	fputs("\n", p->sheet.out);
	places_add_line(&p->sheet.places, sheet_point(&p->sheet, u, v_at(p, from)),
			sheet_point(&p->sheet, u, v_at(p, to)));
}

static void draw_pause(struct page *p, const struct span *span)
{
	double u = span->lane->u, v = v_at(p, span->from);
	const char *class = span->kind == SPAN_PAUSE ? "paused" : "skewed";

	sheet_rect(&p->sheet, "ground", u - PAUSE_HALF, u + PAUSE_HALF, v, fmax(v_at(p, span->to), v + 1));
	sheet_rect(&p->sheet, class, u - PAUSE_HALF, u + PAUSE_HALF, v, fmax(v_at(p, span->to), v + 1));
	label_beside(p, span->label, "fault", u, v + 8, 10);
}

void draw_lives(struct page *p)
{
	each_span(p, 1U << SPAN_LIFE, draw_along);
	each_span(p, 1U << SPAN_LEAD, draw_along);
	each_span(p, SPANS_OF_NODE, draw_pause);
}

void page_find_wide(struct page *p)
{
	p->wide = must_calloc(p->s->spans + 1, sizeof *p->wide);
	for (size_t i = 0; i < p->s->spans; i++)
		if (span_kind_in(p->s->span[i].kind, 1U << SPAN_LEAD | SPANS_OF_NODE))
			p->wide[p->wides++] = &p->s->span[i];
}

double page_edge(const struct page *p, const struct lane *lane, uint64_t at)
{
	double edge = 1;

	for (size_t i = 0; i < p->wides; i++)
		if (p->wide[i]->lane == lane && p->wide[i]->from <= at && at <= p->wide[i]->to)
			edge = fmax(edge, p->wide[i]->kind == SPAN_LEAD ? LEAD_HALF + 0.5 : PAUSE_HALF + 1);
	return edge;
}

/* --- Crashes, starts, reigns --- */

static void draw_mark(struct page *p, const struct span *m)
{
	double u = m->lane->u, v = v_at(p, m->from);

	if (m->kind == SPAN_DEATH) {
		sheet_cross(&p->sheet, "death", sheet_point(&p->sheet, u, v), CROSS);
	} else if (*m->label) {
		sheet_rect(&p->sheet, "birth", u - CROSS, u + CROSS, v, v + 0.1);
		places_add(&p->sheet.places, &(struct box){ sheet_point(&p->sheet, u, v), 2 * CROSS, 2 * CROSS, 1, 0 });
	}
}

static void label_mark(struct page *p, const struct span *m)
{
	if (*m->label)
		label_beside(p, m->label, m->kind == SPAN_DEATH ? "dead" : "born", m->lane->u, v_at(p, m->from), 11);
}

static void label_reign(struct page *p, const struct span *span)
{
	label_beside(p, span->label, "reign", span->lane->u, v_at(p, span->from) + 9, -8);
}

/* --- Crash points --- */

static void draw_trigger(struct page *p, const struct span *span)
{
	double u = span->lane->u, v = v_at(p, span->from);

	fputs("<g><title>", p->sheet.out);
	svg_text(p->sheet.out, span->sentence, strlen(span->sentence));
	fputs("</title><path class='trigger' d='", p->sheet.out);
	sheet_move(&p->sheet, 'M', u - DIAMOND, v);
	sheet_move(&p->sheet, 'L', u, v - DIAMOND);
	sheet_move(&p->sheet, 'L', u + DIAMOND, v);
	sheet_move(&p->sheet, 'L', u, v + DIAMOND);
	fputs("Z'/></g>\n", p->sheet.out);
	places_add(&p->sheet.places, &(struct box){ sheet_point(&p->sheet, u, v), 2 * DIAMOND, 2 * DIAMOND, 1, 0 });
}

/* The sentence is wider than a lane, so it takes the nearest free row. */
static void label_trigger(struct page *p, const struct span *span)
{
	struct text t = text_of_string(span->sentence, TICK_SIZE, "point");
	struct point at[TRIGGER_ROWS], mark = sheet_point(&p->sheet, span->lane->u, v_at(p, span->from));
	size_t n = 0;

	t.anchor = ANCHOR_START;
	t.most = p->sheet.size.x - p->sheet.origin.x - 2 * DIAMOND;
	for (int row = p->sheet.across; n < TRIGGER_ROWS; row = row > 0 ? -row : 1 - row)
		at[n++] = text_centre(&t, (struct point){ mark.x + 2 * DIAMOND, mark.y + 16 * row });
	sheet_text_somewhere(&p->sheet, &t, at, n);
}

/* --- What clients ask --- */

/* Where its bracket ends; one without an answer is short, or it would hide what comes after. */
static double operation_end(const struct page *p, const struct span *span)
{
	return span->to == UINT64_MAX ? fmin(v_at(p, span->from) + UNANSWERED_PX, p->v_end) : v_at(p, span->to);
}

/* Brackets of one client that are beside each other: each in the first row that is free. */
void stack_operations(struct page *p)
{
	double free_from[SPACETIME_LANES_MAX][BRACKETS_MAX] = { 0 };

	for (size_t i = 0; i < p->s->spans; i++) {
		struct span *span = &p->s->span[i];
		double v = v_at(p, span->from), *row;

		if (span->kind != SPAN_OPERATION || !page_shows(p, span))
			continue;
		row = free_from[span->lane - p->s->lane];
		while (span->group < BRACKETS_MAX && row[span->group] > v)
			span->group++;
		if (span->group == BRACKETS_MAX) {
			span->kind = SPAN_UNSTACKED;
			p->unstacked++;
			continue;
		}
		row[span->group] = operation_end(p, span) + 1;
		/* The room beside the last line is for a few. */
		p->u_end = fmax(p->u_end, span->lane->u + span->lane->width / 2 +
					  BRACKET_STEP * ((double)span->group - BRACKETS_FIT));
	}
}

static void draw_operation(struct page *p, const struct span *span)
{
	const struct lane *lane = span->lane;
	double u = lane->u + BRACKET_FIRST + BRACKET_STEP * span->group, v0 = v_at(p, span->from), v1 = operation_end(p, span);
	bool begins = span->from >= p->from, ends = span->to <= p->end;
	char label[SPAN_LABEL_BYTES + KEY_LABEL_BYTES];

	body_relabel(label, sizeof label, span->label, &span->key, &p->s->flights.labels);
	fputs("<g class='operation'><title>", p->sheet.out);
	svg_text(p->sheet.out, label, strlen(label));
	fprintf(p->sheet.out, "</title><path%s d='", ends ? "" : " class='open'");
	sheet_move(&p->sheet, 'M', begins ? lane->u + 3 : u, v0);
	if (begins)
		sheet_move(&p->sheet, 'L', u, v0);
	sheet_move(&p->sheet, 'L', u, v1);
	if (ends)
		sheet_move(&p->sheet, 'L', lane->u + 3, v1);
	fputs("'/></g>\n", p->sheet.out);
	places_add_line(&p->sheet.places, sheet_point(&p->sheet, u, v0), sheet_point(&p->sheet, u, v1));
}

static void label_operation(struct page *p, const struct span *span)
{
	const struct lane *lane = span->lane;
	double u = lane->u + BRACKET_FIRST + BRACKET_STEP * span->group, v0 = v_at(p, span->from), v1 = operation_end(p, span);
	static const double share[] = { 0.5, 0.3, 0.7, 0.1, 0.9 };
	char label[SPAN_LABEL_BYTES + KEY_LABEL_BYTES];
	size_t key_end = body_relabel(label, sizeof label, span->label, &span->key, &p->s->flights.labels);
	struct text t = text_of_string(label, LABEL_SIZE, "asked");
	struct point at[15];
	size_t n = 0;

	t.anchor = p->sheet.across ? ANCHOR_MIDDLE : ANCHOR_START;
	t.most = p->sheet.across ? 0 : lane->width - 18;
	if (t.most && lane->rank == p->s->lanes - 1)
		t.most = fmax(t.most, p->u_end + CLIENT_ROOM + 14 - u);
	if (key_end && t.most)
		text_keep_start(&t, key_end);
	for (int row = 0; row < 3; row++)
		for (size_t i = 0; i < 5; i++) {
			double v = v0 + share[i] * (v1 - v0);

			at[n++] = p->sheet.across ? sheet_point(&p->sheet, u + 9 + 12 * row, v)
						  : text_centre(&t, sheet_point(&p->sheet, u + 5 + BRACKET_STEP * row, v));
		}
	sheet_text_somewhere(&p->sheet, &t, at, n);
}

void draw_marks(struct page *p)
{
	each_span(p, 1U << SPAN_TRIGGER, draw_trigger);
	each_span(p, SPANS_OF_MARK, draw_mark);
	each_span(p, 1U << SPAN_OPERATION, draw_operation);
	each_span(p, SPANS_OF_MARK, label_mark);
	each_span(p, 1U << SPAN_TRIGGER, label_trigger);
	each_span(p, 1U << SPAN_LEAD, label_reign);
	each_span(p, 1U << SPAN_OPERATION, label_operation);
}
