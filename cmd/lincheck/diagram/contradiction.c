/* contradiction: see contradiction.h */
#include "cmd/lincheck/diagram/contradiction.h"

#include <math.h>
#include <string.h>

#include "lib/base/svg.h"
#include "cmd/lincheck/diagram/contradiction_route.h"
#include "cmd/lincheck/diagram/shorten.h"

enum {
	MARGIN = 24, TITLE_SIZE = 18, TEXT_SIZE = 13, NOTE_SIZE = 11, WIDTH_MIN = 720, SENTENCE_LINE = 19, NOTE_LINE = 16, COLOURS = 6,
	CORNER = 7,                     /* of an arrow */
};

static const char style[] =
	"<style>\n"
	"text{fill:#1c2128}.ground{fill:#fff}.title{font-weight:600}.note,.line,.minor{fill:#57606a}.name{font-weight:600}.row{stroke:#d8dee4}\n"
	".bar rect,.bar path{stroke-width:1.4}.bar .over{fill:none}.bar .from{stroke:none}.open path{stroke-dasharray:5 3}\n"
	".c0{fill:#eef1f4;stroke:#57606a}.c1{fill:#ddebfb;stroke:#1f5fa8}.c2{fill:#fde8d3;stroke:#b35900}"
	".c3{fill:#d9f2ec;stroke:#0f766e}.c4{fill:#eee0f6;stroke:#7d3c98}.c5{fill:#f4f0c8;stroke:#6b6a00}.c6{fill:#fbdfe9;stroke:#a8325e}\n"
	".worst rect,.worst path{stroke:#b3261e;stroke-width:2.6}.worst text{font-weight:600}.bar .line{font-weight:400}\n"
	".before{fill:none;stroke:#57606a;stroke-width:1.3}.edge{fill:none;stroke:#b3261e;stroke-width:1.8}\n"
	".head{fill:#57606a}.edgehead,.edgename{fill:#b3261e}.edgename{font-weight:600}\n"
	"@media (prefers-color-scheme:dark){\n"
	"text{fill:#e6edf3}.ground{fill:#0d1117}.note,.line,.minor{fill:#9198a1}.row{stroke:#21262d}\n"
	".c0{fill:#21262d;stroke:#9198a1}.c1{fill:#0c2d55;stroke:#79b8ff}.c2{fill:#4a2a08;stroke:#f0a05a}"
	".c3{fill:#0a3a34;stroke:#5fd3c4}.c4{fill:#3a1d4a;stroke:#d2a8ff}.c5{fill:#3b3a06;stroke:#d8d060}.c6{fill:#4b1730;stroke:#ff9bc0}\n"
	".worst rect,.worst path,.edge{stroke:#ff7b72}.edgehead,.edgename{fill:#ff938a}.before{stroke:#9198a1}.head{fill:#9198a1}\n"
	"}\n</style>\n"
	"<defs><marker id='head' viewBox='0 0 8 8' refX='7' refY='4' markerWidth='7' markerHeight='7' orient='auto'>"
	"<path class='head' d='M0 0.5L8 4L0 7.5z'/></marker>\n"
	"<marker id='edgehead' viewBox='0 0 8 8' refX='7' refY='4' markerWidth='6' markerHeight='6' orient='auto'>"
	"<path class='edgehead' d='M0 0.5L8 4L0 7.5z'/></marker></defs>\n";

struct sheet_of {
	FILE *out;
	const struct contradiction *c;
	struct layout layout;
	struct route route[CONTRADICTION_ARROWS_MAX];   /* where arrows have names */
	double left, top;               /* of the rows and columns */
	double width, height;
};

/* --- Text --- */

/* Its lines as one. */
static void put_joined(FILE *out, const char *s, const char *between)
{
	size_t len = strcspn(s, "\n");

	svg_text(out, s, len);
	for (; s[len]; len = strcspn(s, "\n")) {
		s += len + 1;
		fputs(between, out);
		svg_text(out, s, strcspn(s, "\n"));
	}
}

static void put_text(FILE *out, const char *class, double x, double y, int size, const char *anchor, const char *s,
		     size_t len)
{
	fprintf(out, "<text class='%s' x='%s' y='%s' font-size='%d' text-anchor='%s'>", class, svg_num(x).s, svg_num(y).s, size,
		anchor);
	svg_text(out, s, len);
	fputs("</text>\n", out);
}

static void put_number(FILE *out, double x, double y, const char *anchor, uint64_t number)
{
	char text[24];
	int n = snprintf(text, sizeof(text), "%ju", (uintmax_t)number);

	put_text(out, "line", x, y, LINE_SIZE, anchor, text, (size_t)n);
}

/* How much of the text goes on a line of that width: up to its end, or else a space where there is one. */
static size_t line_length(const char *s, double width)
{
	size_t n = 0;

	while (s[n] && s[n] != '\n') {
		size_t word = strcspn(s + n + (n > 0), " \n") + (n > 0);

		if (n && svg_width(s, n + word) * (double)TEXT_SIZE / 100 > width)
			break;
		n += word;
	}
	return n;
}

/* Writes the sentence in lines (out NULL: only counts them). */
static unsigned put_sentence(FILE *out, const char *s, double x, double y, double width)
{
	unsigned lines = 0;

	while (*s) {
		size_t n = line_length(s, width);

		if (out)
			put_text(out, "why", x, y + lines * SENTENCE_LINE, TEXT_SIZE, "start", s, n);
		lines++;
		s += n;
		s += *s == ' ' || *s == '\n';
	}
	return lines;
}

/* Writes text of at most that width.  Lists lose whole elements first, so that no element is cut. */
static void put_within(FILE *out, const char *text, size_t len, unsigned width)
{
	struct buf fitted = { 0 };

	(void)buf_room(&fitted, 1);
	buf_add(&fitted, text, len);
	for (size_t room = len; room && svg_width(fitted.at, fitted.len) > width; ) {
		room = room * 7 / 8;
		fitted.len = 0;
		shorten_lists(&fitted, (struct wire_text){ text, len }, room);
	}
	svg_text_within(out, fitted.at, fitted.len, width, 0);
	buf_release(&fitted);
}

/* --- Bars --- */

static double row_y(const struct sheet_of *s, uint32_t row)
{
	return s->top + s->layout.row[row].y;
}

static double middle_of(const struct sheet_of *s, const struct place *p)
{
	return row_y(s, p->row) + s->layout.row[p->row].height / 2;
}

static unsigned class_of(unsigned colour)
{
	return colour ? 1 + (colour - 1) % COLOURS : 0;
}

/* Closed, or open to the right. */
static void put_outline(FILE *out, const char *class, unsigned colour, bool open, double x0, double x1, double y, double height)
{
	if (open)
		fprintf(out, "<path class='%sc%u' d='M%s %sH%sq-5 0 -5 5V%sq0 5 5 5H%s'/>", class, class_of(colour), svg_num(x1).s,
			svg_num(y).s, svg_num(x0 + 5).s, svg_num(y + height - 5).s, svg_num(x1).s);
	else
		fprintf(out, "<rect class='%sc%u' x='%s' y='%s' width='%s' height='%s' rx='5'/>", class, class_of(colour),
			svg_num(x0).s, svg_num(y).s, svg_num(x1 - x0).s, svg_num(height).s);
}

/* What it found is at its left side. */
static void put_from(FILE *out, unsigned colour, double x0, double x1, double y, double height)
{
	fprintf(out, "<path class='from c%u' d='M%s %sH%sL%s %sH%sq-4 0 -4 -4V%sq0 -4 4 -4z'/>", class_of(colour), svg_num(x0 + 5).s,
		svg_num(y + 1).s, svg_num((x0 + x1) / 2 + 6).s, svg_num((x0 + x1) / 2 - 6).s, svg_num(y + height - 1).s,
		svg_num(x0 + 5).s, svg_num(y + 5).s);
}

static void put_words(const struct sheet_of *s, const struct contradiction_bar *b, double x0, double x1, double y, double height)
{
	const char *p = b->words, *line, *end = b->words;
	unsigned lines = 0, n = 0;
	size_t len;

	while (bar_line(&end, lines, &len))
		lines++;
	y += (height - LINE_LINE - lines * WORD_LINE) / 2.0 + WORD_LINE / 2.0 + 0.36 * WORD_SIZE;
	while ((line = bar_line(&p, n, &len))) {
		fprintf(s->out, "<text%s x='%s' y='%s' font-size='%d' text-anchor='middle'>", b->minor >> n & 1 ? " class='minor'" : "",
			svg_num((x0 + x1) / 2).s, svg_num(y + n * WORD_LINE).s, WORD_SIZE);
		if (++n == lines && *end)
			fputs("...", s->out);
		else
			put_within(s->out, line, len, (unsigned)fmax(300, (x1 - x0 - BAR_PAD) * 100 / WORD_SIZE));
		fputs("</text>", s->out);
	}
}

static void put_bar(const struct sheet_of *s, uint32_t i)
{
	const struct contradiction_bar *b = &s->c->bar[i];
	const struct place *p = &s->layout.bar[i];
	double x0 = s->left + p->x0, x1 = s->left + p->x1, y = row_y(s, p->row), height = s->layout.row[p->row].height;
	bool open = b->to == CONTRADICTION_OPEN;

	fprintf(s->out, "<g class='bar%s%s'><title>", b->worst ? " worst" : "", open ? " open" : "");
	put_joined(s->out, b->words, ", ");
	fputs("</title>", s->out);
	put_outline(s->out, "", b->colour, open, x0, x1, y, height);
	if (b->from_colour) {
		put_from(s->out, b->from_colour, x0, x1, y, height);
		put_outline(s->out, "over ", b->colour, open, x0, x1, y, height);
	}
	put_words(s, b, x0, x1, y, height);
	put_number(s->out, x0 + 5, y + height - 5, "start", b->from);
	if (!open && b->to != b->from)
		put_number(s->out, x1 - 5, y + height - 5, "end", b->to);
	fputs("</g>\n", s->out);
}

static void put_rows(const struct sheet_of *s)
{
	for (uint32_t i = 0; i < s->layout.rows; i++) {
		double y = row_y(s, i) + s->layout.row[i].height / 2;
		const char *name = s->layout.row[i].process;

		fprintf(s->out, "<path class='row' d='M%s %sH%s'/>\n", svg_num(s->left - 8).s, svg_num(y).s,
			svg_num(s->left + s->layout.width + 8).s);
		fprintf(s->out, "<text class='name' x='%s' y='%s' font-size='%d' text-anchor='end'>client ", svg_num(s->left - 14).s,
			svg_num(y + 4).s, NAME_SIZE);
		put_within(s->out, name, strlen(name), 900);
		fputs("</text>\n", s->out);
	}
}

/* --- Arrows --- */

/* One that only was before: from end to begin, behind the bars. */
static void put_before(const struct sheet_of *s, const struct place *a, const struct place *b)
{
	double x0 = s->left + a->x1, y0 = middle_of(s, a);
	double x1 = s->left + b->x0, y1 = middle_of(s, b), bend = fmin(60, fmax(12, (x1 - x0) / 2));

	fprintf(s->out, "<path class='before' marker-end='url(#head)' d='M%s %sC%s %s %s %s %s %s'/>\n", svg_num(x0).s,
		svg_num(y0).s, svg_num(x0 + bend).s, svg_num(y0).s, svg_num(x1 - bend).s, svg_num(y1).s, svg_num(x1 - 1).s, svg_num(y1).s);
}

/* One with a name: up or down, across, and up or down, with round corners. */
static void put_route(const struct sheet_of *s, const struct route *r)
{
	double x0 = s->left + r->x0, x1 = s->left + r->x1, y0 = s->top + r->y0, y1 = s->top + r->y1, across = s->top + r->across;
	double side = x1 < x0 ? -1 : 1, corner = fmin(CORNER, fabs(x1 - x0) / 2), out = across < y0 ? -1 : 1, in = y1 < across ? -1 : 1;

	fprintf(s->out, "<path class='edge' marker-end='url(#edgehead)' d='M%s %s", svg_num(x0).s, svg_num(y0).s);
	if (corner > 0)
		fprintf(s->out, "V%sQ%s %s %s %sH%sQ%s %s %s %s", svg_num(across - out * corner).s, svg_num(x0).s, svg_num(across).s,
			svg_num(x0 + side * corner).s, svg_num(across).s, svg_num(x1 - side * corner).s, svg_num(x1).s,
			svg_num(across).s, svg_num(x1).s, svg_num(across + in * corner).s);
	fprintf(s->out, "V%s'/>\n", svg_num(y1 - in).s);
}

static void put_name(const struct sheet_of *s, const struct route *r, const char *name)
{
	fprintf(s->out, "<text class='edgename' x='%s' y='%s' font-size='%d' text-anchor='middle'>",
		svg_num(s->left + (r->name.x0 + r->name.x1) / 2).s, svg_num(s->top + r->name.y1 - 2).s, NAME_SIZE);
	put_within(s->out, name, strlen(name), NAME_WIDTH_MAX * 100 / NAME_SIZE);
	fputs("</text>\n", s->out);
}

/* --- The whole --- */

static double names_width(const struct layout *l)
{
	unsigned widest = 0;

	for (uint32_t i = 0; i < l->rows; i++) {
		unsigned width = svg_width(l->row[i].process, strlen(l->row[i].process));

		widest = width > widest ? width : widest;
	}
	return (svg_width("client ", 7) + fmin(900, widest)) * 1.1 * NAME_SIZE / 100 + 22;
}

static void put_head(const struct sheet_of *s)
{
	fprintf(s->out, "<svg xmlns='http://www.w3.org/2000/svg' width='%s' height='%s' viewBox='0 0 %s %s' role='img' "
		"font-family=\"'Segoe UI','Helvetica Neue',Helvetica,Arial,'DejaVu Sans',sans-serif\" "
		"style='font-variant-numeric:tabular-nums'>\n<title>", svg_num(s->width).s, svg_num(s->height).s, svg_num(s->width).s,
		svg_num(s->height).s);
	svg_text(s->out, s->c->title, strlen(s->c->title));
	fputs("</title>\n<desc>", s->out);
	put_joined(s->out, s->c->sentence, " ");
	fputs("</desc>\n", s->out);
	fputs(style, s->out);
	fputs("<rect class='ground' width='100%' height='100%'/>\n", s->out);
	put_text(s->out, "title", MARGIN, 36, TITLE_SIZE, "start", s->c->title, strlen(s->c->title));
	put_sentence(s->out, s->c->sentence, MARGIN, 62, s->width - 2 * MARGIN);
}

static bool has_names(const struct contradiction *c)
{
	return c->arrows && c->arrow[0].label;
}

/* Only what is there is explained. */
static unsigned put_notes(const struct sheet_of *s, FILE *out)
{
	static const char *const notes[] = {
		"Time runs left to right; overlapping operations are concurrent. Numbers in a bar are history lines.",
		"The history has no invocations, so position does not show time. Numbers in a bar are history lines.",
		"Equal values have the same colour.",
		"A dashed bar has an unknown outcome.",
		"A red arrow points to what must come later. No valid order contains a cycle.",
	};
	bool timed = !s->c->bars || s->c->bar[0].from != s->c->bar[0].to;
	bool there[] = { timed, !timed, false, false, has_names(s->c) && s->c->arrows > 1 };
	double y = s->top + s->layout.height + 28;
	char more[64];
	unsigned lines = 0;

	for (uint32_t i = 0; i < s->c->bars; i++) {
		there[2] |= s->c->bar[i].colour;
		there[3] |= s->c->bar[i].to == CONTRADICTION_OPEN;
	}
	for (unsigned i = 0; i < sizeof(there); i++)
		if (there[i] && ++lines && out)
			put_text(out, "note", MARGIN, y + (lines - 1) * NOTE_LINE, NOTE_SIZE, "start", notes[i], strlen(notes[i]));
	if (s->c->left_out && ++lines && out) {
		int n = snprintf(more, sizeof(more), "%ju more operations are not shown.", (uintmax_t)s->c->left_out);

		put_text(out, "note", MARGIN, y + (lines - 1) * NOTE_LINE, NOTE_SIZE, "start", more, (size_t)n);
	}
	return lines;
}

/* Arrows and their names may be around the bars, too. */
static void find_size(struct sheet_of *s)
{
	double left = 0, right = s->layout.width, top = 0, bottom = s->layout.height;

	for (uint32_t i = 0; has_names(s->c) && i < s->c->arrows; i++) {
		const struct route *r = &s->route[i];

		left = fmin(left, r->name.x0);
		right = fmax(right, r->name.x1);
		top = fmin(top, fmin(r->across, r->name.y0) - 8);
		bottom = fmax(bottom, fmax(r->across, r->name.y1) + 8);
	}
	s->layout.height = bottom;
	s->left = MARGIN + fmax(names_width(&s->layout), -left);
	s->width = fmax(WIDTH_MIN, s->left + right + MARGIN + 8);
	s->top = 62 + put_sentence(NULL, s->c->sentence, 0, 0, s->width - 2 * MARGIN) * SENTENCE_LINE + 10 - top;
	s->height = s->top + s->layout.height + 26 + put_notes(s, NULL) * NOTE_LINE;
}

void contradiction_draw(FILE *out, const struct contradiction *c)
{
	struct sheet_of s = { .out = out, .c = c };

	layout_init(&s.layout, c);
	if (has_names(c))
		route_all(s.route, &s.layout, c);
	find_size(&s);
	put_head(&s);
	put_rows(&s);
	for (uint32_t i = 0; i < c->arrows; i++)
		if (has_names(c))
			put_route(&s, &s.route[i]);
		else
			put_before(&s, &s.layout.bar[c->arrow[i].from], &s.layout.bar[c->arrow[i].to]);
	for (uint32_t i = 0; i < c->bars; i++)
		put_bar(&s, i);
	for (uint32_t i = 0; i < c->arrows && has_names(c); i++)
		put_name(&s, &s.route[i], c->arrow[i].label);
	put_notes(&s, out);
	fputs("</svg>\n", out);
}
