/* film: see film.h. */
#include "cmd/spacetime/player/page/film.h"
#include "lib/base/svg.h"

struct interval film_steps(const struct film *f, uint32_t from, uint32_t until)
{
	const struct step *step = f->scene->step;

	return (struct interval){ step[from].play_ms, until == SCENE_NEVER ? f->duration_ms : step[until].play_ms };
}

static void open_group(const struct film *f, double x, double y, unsigned colour, bool is_hidden)
{
	fprintf(f->out, "<g class='c%u'", colour);
	if (x != 0 || y != 0)
		fprintf(f->out, " transform='translate(%s %s)'", svg_num(x).s, svg_num(y).s);
	fputs(is_hidden ? " display='none'>" : ">", f->out);
}

void film_open(const struct film *f, double x, double y, unsigned colour)
{
	open_group(f, x, y, colour, false);
}

/* Ends an animation element that has four values: at the start, at both ends of the interval, and at the end. */
static void end_animation(const struct film *f, struct interval i)
{
	fprintf(f->out, " keyTimes='0;%s;%s;1' dur='%.0fms' repeatCount='indefinite'/>", svg_fixed(i.from_ms / f->duration_ms, 5).s,
		svg_fixed(i.until_ms / f->duration_ms, 5).s, f->duration_ms);
}

bool film_open_during(const struct film *f, struct interval i, double x, double y, unsigned colour)
{
	bool ends = i.until_ms < f->duration_ms;

	if (i.until_ms <= i.from_ms)
		return false;
	open_group(f, x, y, colour, ends);
	if (i.from_ms > 0 || ends) {
		fputs("<animate attributeName='display' calcMode='discrete' values='none;inline;none;none'", f->out);
		end_animation(f, i);
	}
	return true;
}

bool film_open_fact(const struct film *f, const struct fact *fact, double x, double y, unsigned colour)
{
	return film_open_during(f, film_steps(f, fact->from, fact->until), x, y, colour);
}

void film_move(const struct film *f, struct interval i, struct route r)
{
	fprintf(f->out, "<animateTransform attributeName='transform' type='translate' values='%.0f %.0f;%.0f %.0f;%.0f %.0f;%.0f %.0f'",
		r.x1, r.y1, r.x1, r.y1, r.x2, r.y2, r.x2, r.y2);
	end_animation(f, i);
}

static void animate_coordinate(const struct film *f, struct interval i, const char *name, double from, double to)
{
	fprintf(f->out, "<animate attributeName='%s' values='%.0f;%.0f;%.0f;%.0f'", name, from, from, to, to);
	end_animation(f, i);
}

void film_trail(const struct film *f, const char *classes, struct interval i, struct route r)
{
	fprintf(f->out, "<line class='%s' x1='%.0f' y1='%.0f'>", classes, r.x0, r.y0);
	animate_coordinate(f, i, "x2", r.x1, r.x2);
	animate_coordinate(f, i, "y2", r.y1, r.y2);
	fputs("</line>", f->out);
}

void film_close(const struct film *f)
{
	fputs("</g>\n", f->out);
}

void film_box(const struct film *f, const char *classes, double y, double width, double height, double corner)
{
	fprintf(f->out, "<rect class='%s' x='%s' y='%s' width='%s' height='%s' rx='%s'/>", classes, svg_num(-width / 2).s, svg_num(y).s,
		svg_num(width).s, svg_num(height).s, svg_num(corner).s);
}

/* The same as in scene.css. */
static double font_size(const char *classes)
{
	if (strstr(classes, "small"))
		return 11;
	return strstr(classes, "large") ? 16 : 13;
}

double film_text_width(const char *classes, const char *text)
{
	return font_size(classes) * svg_width(text, strlen(text)) / 100;
}

void film_text(const struct film *f, const char *classes, double x, double y, double width, const char *text)
{
	if (!text)
		return;
	fprintf(f->out, "<text class='%s' x='%s' y='%s'>", classes, svg_num(x).s, svg_num(y).s);
	svg_text_within(f->out, text, strlen(text), (unsigned)(100 * width / font_size(classes)), 0);
	fputs("</text>", f->out);
}
