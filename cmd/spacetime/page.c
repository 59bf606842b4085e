/* page: the whole picture: its caption, its size, and its parts in their order. */
#include <math.h>
#include <stdlib.h>

#include "lib/base/err.h"
#include "lib/base/svg.h"
#include "cmd/spacetime/draw.h"

enum {
	MARGIN = 24, TITLE_SIZE = 18, WIDTH_MIN = 760,
	PITCH_MIN = 128, PITCH_MAX = 200, PITCH_ALL = 1080,     /* down: all lines share PITCH_ALL, within the other two */
	FEW_LANES = 5, PITCH_FEW = 715,         /* these share less, so that labels have 10 pixels in a column of 830 */
	PITCH_ACROSS = 112, PITCH_TIGHT = 48,   /* with --pixels, the nodes share PITCH_ALL down to PITCH_TIGHT */
	AXIS_DOWN = 88, AXIS_ACROSS = 44, NAMES = 40,
	NOTES_MAX = 4 + SPACETIME_SPOTS_MAX, NOTE_BYTES = 320, NOTE_PX = 17,
	FRAME_PX = 340,                         /* the most that title, four notes, legend and names need */
};

struct caption { char line[NOTES_MAX][NOTE_BYTES]; unsigned n; };

/* --- Words --- */

static void tell_counts(const struct page *p, struct caption *c)
{
	const struct counts *n = &p->s->all;
	char *out = c->line[c->n++];
	size_t at;

	at = (size_t)snprintf(out, NOTE_BYTES, "seed %ju \xc2\xb7 %s to %s ms of %s time \xc2\xb7 %ju messages, %ju delivered, %ju lost",
			      (uintmax_t)p->s->seed, time_text(p->from / 1000 * 1000).s,
			      time_text(p->end / 1000 * 1000).s, p->s->lockstep ? "virtual" : "real",
			      (uintmax_t)n->sent, (uintmax_t)n->delivered, (uintmax_t)n->lost);
	if (n->duplicated)
		at += (size_t)snprintf(out + at, NOTE_BYTES - at, ", %ju duplicated", (uintmax_t)n->duplicated);
	if (n->corrupted)
		snprintf(out + at, NOTE_BYTES - at, ", %ju corrupted", (uintmax_t)n->corrupted);
}

static void tell_left_out(const struct page *p, struct caption *c)
{
	const struct spacetime *s = p->s;
	uint64_t heartbeats = 0;
	struct buf text = { 0 };

	for (size_t i = 0; i < s->messages; i++)
		heartbeats += page_folds(p, s->message[i]);
	const struct { uint64_t n; const char *what; } part[] = {
		{ s->hidden, "messages that the options exclude" }, { heartbeats, "heartbeats in compressed time" },
		{ s->bare, "bare acks and probes" }, { s->of_net, "messages to or from net" },
		{ p->unstacked, "brackets of concurrent requests" },
		{ s->lanes_left_out, "processes without a line" }, { s->flushes.left_out, "flushes" },
	};
	for (size_t i = 0; i < sizeof part / sizeof *part; i++)
		if (part[i].n)
			buf_printf(&text, ", %ju %s", (uintmax_t)part[i].n, part[i].what);
	if (text.len)
		snprintf(c->line[c->n++], NOTE_BYTES, "Not drawn: %.*s.", (int)text.len - 2, text.at + 2);
	buf_release(&text);
}

static void tell_ends(const struct page *p, struct caption *c)
{
	const struct spacetime *s = p->s;
	char text[NOTE_BYTES - 20];

	if (spacetime_excess(s, text, sizeof text))
		snprintf(c->line[c->n++], NOTE_BYTES, "Truncated: %s.", text);
	if (s->torn_line)
		snprintf(c->line[c->n++], NOTE_BYTES, "Line %ju of the trace is incomplete.", (uintmax_t)s->torn_line);
	else if (!s->has_end)
		snprintf(c->line[c->n++], NOTE_BYTES, "The trace is unfinished: the run was killed or continues.");
}

void page_spot_text(const struct page *p, size_t i, char *out, size_t room)
{
	const struct spot *spot = &p->s->light.spot[i];
	const char *label = spot->given->label;
	char operation[REQUEST_BYTES + KEY_LABEL_BYTES];

	body_relabel(operation, sizeof operation, spot->request.operation, &spot->request.key, &p->s->flights.labels);
	if (spot->lane->kind == LANE_NODE || p->s->flights.packets)
		snprintf(out, room, "%zu. %s", i + 1, *label ? label : spot->lane->name);
	else
		snprintf(out, room, "%zu. %.120s%s%s \xe2\x86\x92 %s", i + 1, label, *label ? ": " : "",
			 operation, *spot->result ? spot->result : "no reply");
}

static void tell_spot(const struct page *p, size_t i, struct caption *c)
{
	const struct spot *spot = &p->s->light.spot[i];
	char text[NOTE_BYTES - 112];

	page_spot_text(p, i, text, sizeof text);
	snprintf(c->line[c->n++], NOTE_BYTES, "%s (%.64s at %s ms)", text, spot->lane->name,
		 time_text(spot->from / 1000 * 1000).s);
}

static const char *title_of(const struct spacetime *s)
{
	return s->o.title ? s->o.title : s->command ? s->command : "";
}

/* --- Time --- */

static bool page_has(const struct page *p, uint64_t at)
{
	return at >= p->from && at <= p->end;
}

bool page_shows(const struct page *p, const struct span *span)
{
	return span->from <= p->end && span->to >= p->from;
}

/* What has to be apart: all but heartbeats; of a stretch where there is nothing else, its two ends. */
static void find_moments(const struct page *p, struct moments *m)
{
	const struct spacetime *s = p->s;

	for (size_t i = 0; i < s->messages; i++) {
		const struct message *message = s->message[i];

		if (message->plain)
			continue;
		if (page_has(p, message->sent))
			moments_add(m, message->sent);
		for (unsigned k = 0; k < message->copies; k++)
			if (message->copy[k].fate != UNDER_WAY && page_has(p, message->copy[k].at))
				moments_add(m, message->copy[k].at);
	}
	for (size_t i = 0; i < s->spans; i++) {
		if (s->span[i].kind != SPAN_LIFE && page_has(p, s->span[i].from))
			moments_add(m, s->span[i].from);
		if (page_has(p, s->span[i].to))
			moments_add(m, s->span[i].to);
	}
}

static void set_time(struct page *p)
{
	struct moments m = { .gap = p->s->light.gap, .gaps = p->s->light.gaps };

	p->from = p->s->o.from_ns;
	p->end = spacetime_end(p->s);
	if (p->end <= p->from)
		p->end = p->from + 1000000;
	find_moments(p, &m);
	flushes_select(p);
	flushes_find_moments(p, &m);
	for (size_t i = 0; i < m.gaps; i++) {
		moments_add(&m, m.gap[i].from);
		moments_add(&m, m.gap[i].to);
	}
	for (size_t i = 0; i < p->s->o.spots; i++)
		moments_add(&m, p->s->light.spot[i].to);
	timeline_init(&p->time, &m, p->from, p->end, p->s->o.linear);
	free(m.at);
	if (p->s->o.pixels)
		timeline_fit(&p->time, (double)p->s->o.pixels - FRAME_PX - NOTE_PX * (double)p->s->o.spots);
	p->v_end = p->time.length;
}

/* --- Places --- */

static bool before(const struct lane *a, const struct lane *b)
{
	return a->order != b->order ? a->order < b->order : a->kind != b->kind ? a->kind < b->kind : a < b;
}

/* Nodes as the header has them, then clients as they come; or as the list of names says. */
static void set_lanes(struct page *p, struct spacetime *s)
{
	double share = fmin(PITCH_MAX, (s->lanes <= FEW_LANES ? PITCH_FEW : PITCH_ALL) / fmax(s->lanes, 1));
	double wide = s->o.across ? PITCH_ACROSS : fmax(PITCH_MIN, share);

	p->pitch = s->o.pixels ? fmax(PITCH_TIGHT, share) : wide;
	for (int i = 0; i < s->lanes; i++)
		s->lane[i].width = s->lane[i].kind == LANE_NODE ? p->pitch : wide;
	for (int i = 0; i < s->lanes; i++) {
		s->lane[i].u = s->lane[i].width / 2;
		for (int k = 0; k < s->lanes; k++)
			if (before(&s->lane[k], &s->lane[i])) {
				s->lane[i].rank++;
				s->lane[i].u += s->lane[k].width;
			}
		p->u_end += s->lane[i].width;
	}
	p->u_end = fmax(p->u_end, wide);
}

static double names_width(const struct page *p)
{
	double widest = 0;

	for (int i = 0; i < p->s->lanes; i++)
		widest = fmax(widest, fmin(140, svg_width(p->s->lane[i].name, p->s->lane[i].name_len) * 0.13));
	return widest * 1.12 + 34;
}

/* --- Style --- */

static const char style[] =
	"text{fill:#1c2128;stroke:#fff;stroke-width:3px;stroke-linejoin:round;paint-order:stroke}\n"
	".ground{fill:#fff}.title{font-weight:600;stroke:none}.note,.tick{fill:#57606a}.name{font-weight:600;stroke:none}\n"
	".skip{fill:#6e7781;font-style:italic}.fault{fill:#8a1c12;font-weight:600}.reign{font-weight:600}\n"
	".dead{fill:#b3261e;font-weight:600}.born{fill:#57606a}.asked{fill:#1c2128}\n"
	".box{fill:#f3f5f7;stroke:#57606a;stroke-width:1.2}.client{fill:#fff;stroke-dasharray:4 2}\n"
	".grid{stroke:#eaedf0;fill:none}.axis{stroke:#8c959f;fill:none}\n"
	".life{stroke:#57606a;stroke-width:1.4;fill:none}.lead{stroke:#1c2128;stroke-width:6;fill:none}\n"
	".life.gap{stroke-dasharray:1.5 4}.lead.gap{stroke-dasharray:3 3}\n"
	".death{stroke:#b3261e;stroke-width:2.6;fill:none}.birth{stroke:#57606a;stroke-width:2.6;fill:none}\n"
	".operation{stroke:#57606a;stroke-width:1.3;fill:none}.operation .open{stroke-dasharray:2 3}\n"
	".paused{fill:url(#spacetime-pause);stroke:#57606a}.skewed{fill:url(#spacetime-skew);stroke:#57606a}\n"
	".cut0{fill:url(#spacetime-cut0)}.cut1{fill:url(#spacetime-cut1)}.cut2{fill:url(#spacetime-cut2)}"
	".cut3{fill:url(#spacetime-cut3)}.cut4{fill:url(#spacetime-cut4)}.cut5{fill:url(#spacetime-cut5)}\n"
	".alone{fill:url(#spacetime-alone)}.links{fill:url(#spacetime-links)}.omitted{fill:#8c959f;opacity:.2}\n"
	".k{stroke:currentColor}.k,.t{fill:currentColor}.k0{color:#1f5fa8}.k1{color:#b35900}.k2{color:#7d3c98}"
	".k3{color:#0f766e}.k4{color:#a8325e}.k5{color:#6b6a00}.k6{color:#4a4fb5}.k7{color:#7a5230}.k8{color:#3d444d}\n"
	".m{fill:none;stroke-width:1.3}.lost{stroke-dasharray:5 3}.way{stroke-dasharray:1.5 3}.head{stroke:none}"
	".open{fill:none;stroke-width:1.3}.hb{stroke-width:.7;opacity:.45}\n"
	".cross{stroke:#b3261e;stroke-width:1.8;fill:none}.hit{stroke:#000;stroke-opacity:0;stroke-width:9;fill:none}\n"
	"g:hover>.m,.lit>.m{stroke-width:2.4}.lit>.hit{stroke:#ffc400;stroke-opacity:.45}\n"
	".spot{fill:#ffc400;opacity:.6}.callout{fill:#000;stroke:none;filter:url(#spacetime-marker)}\n";
static const char dark_style[] =
	"text{fill:#e6edf3;stroke:#0d1117}.ground{fill:#0d1117}.note,.tick,.skip,.born{fill:#9198a1}.fault,.dead{fill:#ff938a}\n"
	".asked,.reign,.name,.title{fill:#e6edf3}.box{fill:#1c2128;stroke:#9198a1}.client{fill:#0d1117}.grid{stroke:#21262d}\n"
	".life,.birth,.operation,.axis{stroke:#9198a1}.lead{stroke:#e6edf3}.death,.cross{stroke:#ff7b72}\n"
	".k0{color:#79b8ff}.k1{color:#f0a05a}.k2{color:#d2a8ff}.k3{color:#5fd3c4}.k4{color:#ff9bc0}"
	".k5{color:#d8d060}.k6{color:#a5abff}.k7{color:#d9b38c}.k8{color:#c9d1d9}\n";
/* Only diagrams with flushes or crash points have these rules. */
static const char disk_style[] =
	".flush{fill:#2b8cbe;fill-opacity:.5;stroke:#2b8cbe;stroke-width:1.2}\n"
	".failed,.interrupted{fill-opacity:0}.interrupted{stroke-dasharray:2 1.5}\n"
	".trigger{fill:#ffd84d;stroke:#b3261e;stroke-width:1.2}.file{fill:#17658c}.point{fill:#8a1c12}\n";
static const char dark_disk_style[] = ".trigger{fill:#5c4700;stroke:#ff7b72}.file{fill:#7cc4e8}.point{fill:#ff938a}\n";

/* Limits each selector to this diagram, so that the rules do not affect an HTML page that includes it. */
static void put_rules(FILE *out, const char *rules)
{
	for (size_t len; *rules; rules += len) {
		len = strcspn(rules, ",}") + 1;
		len += rules[len] == '\n';
		fprintf(out, ".spacetime %.*s", (int)len, rules);
	}
}

static void put_pattern(FILE *out, const char *id, int size, int turn, const char *colour, double opacity, const char *path)
{
	fprintf(out, "<pattern id='spacetime-%s' width='%d' height='%d' patternUnits='userSpaceOnUse' "
		"patternTransform='rotate(%d)'><path d='%s' stroke='%s' stroke-opacity='%s' stroke-width='1.2' "
		"fill='none'/></pattern>\n", id, size, size, turn, path, colour, svg_num(opacity).s);
}

static void put_defs(FILE *out)
{
	static const int turn[] = { 45, -45, 90, 0, 20, -70 };
	char id[8];

	fputs("<defs><filter id='spacetime-marker' x='-3%' width='106%' color-interpolation-filters='sRGB'>"
	      "<feFlood flood-color='#ffd84d'/><feComposite in='SourceGraphic'/></filter>\n", out);
	for (int i = 0; i < 6; i++) {
		snprintf(id, sizeof id, "cut%d", i);
		put_pattern(out, id, 9, turn[i], i % 2 ? "#d97a1a" : "#e0483c", 0.55, "M0 0V9");
	}
	put_pattern(out, "alone", 7, 45, "#e0483c", 0.5, "M0 0V7M0 0H7");
	put_pattern(out, "links", 7, 0, "#a05cc0", 0.6, "M3 3h1.4");
	put_pattern(out, "pause", 4, 45, "#6e7781", 1, "M0 0V4");
	put_pattern(out, "skew", 4, 0, "#6e7781", 0.8, "M0 2H4");
	fputs("</defs>\n", out);
}

static void put_head(FILE *out, const struct page *p, const struct caption *c, double width, double height)
{
	const char *title = title_of(p->s);
	bool shows_disk = p->s->flushes.count || p->sign[SIGN_TRIGGER];

	fprintf(out, "<svg xmlns='http://www.w3.org/2000/svg' width='%s' height='%s' viewBox='0 0 %s %s' role='img' "
		"font-family=\"'Segoe UI','Helvetica Neue',Helvetica,Arial,'DejaVu Sans',sans-serif\" "
		"class='spacetime' style='font-variant-numeric:tabular-nums'>\n<title>", svg_num(width).s,
		svg_num(height).s, svg_num(width).s, svg_num(height).s);
	svg_text(out, title, strlen(title));
	fputs("</title>\n<desc>", out);
	for (unsigned i = 0; i < c->n; i++) {
		fputs(i ? "\n" : "", out);
		svg_text(out, c->line[i], strlen(c->line[i]));
	}
	fputs("</desc>\n<style>\n", out);
	put_rules(out, style);
	if (shows_disk)
		put_rules(out, disk_style);
	fputs("@media (prefers-color-scheme:dark){\n", out);
	put_rules(out, dark_style);
	if (shows_disk)
		put_rules(out, dark_disk_style);
	fputs("}\n</style>\n", out);
	put_defs(out);
	fputs("<rect class='ground' width='100%' height='100%'/>\n", out);
}

static void put_caption(struct page *p, const struct caption *c, double width)
{
	struct text t = text_of_string(title_of(p->s), TITLE_SIZE, "title");

	t.anchor = ANCHOR_START;
	t.most = (width - 2 * MARGIN) / 1.12;
	if (t.len)
		sheet_text_at(&p->sheet, &t, (struct point){ MARGIN, 36 });
	for (unsigned i = 0; i < c->n; i++) {
		bool bold = i + p->s->o.spots >= c->n;

		t = text_of_string(c->line[i], i ? TICK_SIZE : NAME_SIZE - 1, bold ? "reign" : "note");
		t.anchor = ANCHOR_START;
		t.most = (width - 2 * MARGIN) / (bold ? 1.12 : 1);
		sheet_text_at(&p->sheet, &t, (struct point){ MARGIN, 60 + NOTE_PX * i });
	}
}

void spacetime_svg(struct spacetime *s, FILE *out)
{
	struct page p = { .s = s };
	struct caption c = { .n = 0 };
	double width, height, top, legend;
	struct point origin;

	if (s->o.spots)
		spotlight_close(s);
	lives_close(s);
	page_find_wide(&p);
	set_time(&p);
	set_lanes(&p, s);
	stack_operations(&p);
	tell_counts(&p, &c);
	tell_left_out(&p, &c);
	tell_ends(&p, &c);
	for (size_t i = 0; i < s->o.spots; i++)
		tell_spot(&p, i, &c);
	legend_find(&p);
	origin.x = MARGIN + (s->o.across ? names_width(&p) : AXIS_DOWN);
	width = fmax(WIDTH_MIN, origin.x + (s->o.across ? p.v_end + names_width(&p) : p.u_end) + MARGIN);
	width += s->o.across || !s->clients ? 0 : CLIENT_ROOM;
	legend = legend_draw(&p, NULL, 0, 0, width - 2 * MARGIN);
	top = 60 + NOTE_PX * c.n + legend;
	origin.y = top + (s->o.across ? AXIS_ACROSS : NAMES);
	height = origin.y + (s->o.across ? p.u_end : p.v_end + (page_names_again(&p) ? NAMES : 0)) + MARGIN;

	put_head(out, &p, &c, width, height);
	sheet_open(&p.sheet, out, s->o.across, origin, (struct point){ width, height });
	put_caption(&p, &c, width);
	legend_draw(&p, out, MARGIN, 60 + NOTE_PX * c.n - 4, width - 2 * MARGIN);
	draw_names(&p);
	draw_spotlights(&p);
	draw_bands(&p);
	draw_axis(&p);
	draw_lives(&p);
	flushes_draw(&p);
	draw_marks(&p);
	draw_messages(&p);
	flushes_label(&p);
	sheet_close(&p.sheet);
	fputs("</svg>\n", out);
	timeline_release(&p.time);
	free(p.wide);
}
