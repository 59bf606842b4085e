/* chart: draws throughput and latency over the run's time, with the faults shaded and the failure marked. */
#include "cmd/netfault/report/report.h"
#include "cmd/netfault/kit/settings.h"
#include "lib/base/err.h"
#include "lib/base/histogram.h"
#include "lib/base/svg.h"

#include <math.h>
#include <stdlib.h>

enum { LEFT = 64, WIDTH = 920, HEIGHT = 150, PANEL = 205, TOP = 28, POINTS = 100, PROCESSES_MAX = 1 << 22 };
enum { SERVED, MEDIAN, P99, ERRORS, COLUMNS };

struct chart {
	FILE *out;
	double end_s, value[POINTS][COLUMNS];   /* a latency is log10 of its microseconds */
	size_t points;
};

static double log_us(const struct histogram *h, uint32_t millionths)
{
	return h->count ? log10(fmax((double)histogram_quantile(h, millionths) / 1e3, 1)) : NAN;
}

/* An operation that failed on the data, such as a cas mismatch, counts as served. */
static void read_points(struct chart *c, const struct report *r)
{
	uint64_t *started_ns = must_calloc(PROCESSES_MAX, sizeof(*started_ns)), code;
	struct histogram *latency = must_calloc(c->points, sizeof(*latency));
	double per_s = (double)c->points / c->end_s;

	for (struct report_history h = report_history(r); report_next(&h, 0);) {
		size_t i = (size_t)fmin((double)h.time_ns / 1e9 * per_s, (double)c->points - 1);

		if (wire_is(&h.field[REPORT_TYPE], "invoke"))
			started_ns[h.process % PROCESSES_MAX] = h.time_ns;
		else if (wire_is(&h.field[REPORT_TYPE], "ok") ||
			 (wire_u64(&h.field[REPORT_CODE], &code) && code >= WIRE_NO_KEY && code <= WIRE_PRECONDITION))
			histogram_add(&latency[i], h.time_ns - started_ns[h.process % PROCESSES_MAX]);
		else
			c->value[i][ERRORS] += per_s;
	}
	for (size_t i = 0; i < c->points; i++) {
		c->value[i][SERVED] = (double)latency[i].count * per_s;
		c->value[i][MEDIAN] = log_us(&latency[i], 500000);
		c->value[i][P99] = log_us(&latency[i], 990000);
	}
	free(started_ns);
	free(latency);
}

static double x_of(const struct chart *c, double s)
{
	return WIDTH * fmin(s / c->end_s, 1);
}

/* Returns 1, 2 or 5 times a power of ten, not less than `step`. */
static double round_step(double step)
{
	double power = pow(10, floor(log10(step)));

	return power * (step <= power ? 1 : step <= 2 * power ? 2 : step <= 5 * power ? 5 : 10);
}

/* A run without errors has no line of errors, and one that served nothing has no other line. */
static bool has_line(const struct chart *c, int column)
{
	for (size_t i = 0; i < c->points; i++)
		if (c->value[i][column == ERRORS ? ERRORS : SERVED] > 0)
			return true;
	return false;
}

/* An interval without a value interrupts the line. A small circle, which the stroke fills, shows each value. */
static void put_line(const struct chart *c, int column, double low, double high)
{
	if (!has_line(c, column))
		return;
	fprintf(c->out, "<path class='line column%d' d='", column);
	for (size_t i = 0; i < c->points; i++)
		if (!isnan(c->value[i][column]))
			fprintf(c->out, "%c%.1f %.1fm-1 0a1 1 0 0 0 2 0a1 1 0 0 0 -2 0h1",
				i && !isnan(c->value[i - 1][column]) ? 'L' : 'M',
				WIDTH * ((double)i + 0.5) / (double)c->points,
				HEIGHT * (high - c->value[i][column]) / (high - low));
	fputs("'/>\n", c->out);
}

static void put_panel(const struct chart *c, const struct report *r, int one, int other)
{
	bool latency = one == MEDIAN;
	double low = latency ? INFINITY : 0, high = 1, step, step_s = round_step(c->end_s / 10);

	for (size_t i = 0; i < c->points; i++) {
		low = fmin(low, c->value[i][one]);
		high = fmax(high, fmax(c->value[i][one], c->value[i][other]));
	}
	low = floor(fmin(low, high));
	step = latency ? 1 : round_step(high / 5);
	high = step * (floor(high / step) + 1);
	fprintf(c->out, "<g transform='translate(%d %d)'><text class='title' y='-10'>%s</text>\n", LEFT,
		TOP + latency * PANEL, latency ? "Latency in milliseconds" : "Operations per second");
	for (size_t i = 0; i < r->bands.count; i++) {
		const struct band *f = &r->bands.band[i];
		double x = x_of(c, f->from_s);

		fprintf(c->out, "<rect class='fault %s' x='%.1f' width='%.1f' height='%d'><title>",
			band_kind_name[f->kind], x, fmax(x_of(c, f->to_s) - x, 1.5), HEIGHT);
		svg_text(c->out, f->text, strlen(f->text));
		fprintf(c->out, ", %.3f s to %.3f s</title></rect>\n", f->from_s, fmin(f->to_s, c->end_s));
	}
	/* A crash can be too short for a visible area. */
	for (const struct band *f = r->bands.band; f < r->bands.band + r->bands.count; f++)
		if (f->kind == BAND_DOWN)
			fprintf(c->out, "<path class='crash' d='M%.1f 0v%d'/>\n", x_of(c, f->from_s), HEIGHT);
	for (int i = (int)low; i <= lround(high / step); i++)
		fprintf(c->out, "<g transform='translate(0 %.1f)'><path class='grid' d='M0 0h%d'/><text x='-8' y='4' "
			"text-anchor='end'>%.9g</text></g>\n", HEIGHT * (high - i * step) / (high - low), WIDTH,
			latency ? pow(10, i - 3) : i * step);
	for (int i = 0; i * step_s <= c->end_s; i++)
		fprintf(c->out, "<text x='%.1f' y='%d' text-anchor='middle'>%g s</text>\n", x_of(c, i * step_s),
			HEIGHT + 17, i * step_s);
	if (r->at_ns)
		fprintf(c->out, "<path class='line failure' d='M%.1f 0v%d'/>", x_of(c, (double)r->at_ns / 1e9), HEIGHT);
	put_line(c, other, low, high);
	put_line(c, one, low, high);
	fputs("</g>\n", c->out);
}

/* Names only what the chart shows. */
static void put_legend(const struct chart *c, const struct report *r)
{
	static const char *const column_name[COLUMNS] = {
		[SERVED] = "served", [MEDIAN] = "median", [P99] = "p99", [ERRORS] = "failed or unknown",
	};
	static const char *const fault_name[BAND_KINDS] = {
		[BAND_PARTITION] = "partition", [BAND_LINK] = "link fault", [BAND_DOWN] = "node down", [BAND_PAUSE] = "paused",
		[BAND_SKEW] = "clock skew", [BAND_DISK] = "disk fault",
	};
	bool occurs[BAND_KINDS] = { false };

	fputs("<p id='legend'>", c->out);
	for (int column = 0; column < COLUMNS; column++)
		if (has_line(c, column))
			fprintf(c->out, "<i class='column%d'></i> %s ", column, column_name[column]);
	for (size_t i = 0; i < r->bands.count; i++)
		occurs[r->bands.band[i].kind] = true;
	for (int kind = 0; kind < BAND_KINDS; kind++)
		if (occurs[kind])
			fprintf(c->out, "<i class='fault %s'></i> %s ", band_kind_name[kind], fault_name[kind]);
	fputs("<br>", c->out);
	if (r->bands.count)
		fputs("Point at a shaded area to see its fault. ", c->out);
	if (occurs[BAND_DOWN])
		fputs("A grey line marks a crash. ", c->out);
	if (r->at_ns)
		fputs("The dotted line marks the failure.", c->out);
	fputs("</p>\n", c->out);
}

void report_chart(const struct report *r, uint64_t history_bytes, FILE *page)
{
	struct chart c = { .out = page, .end_s = fmax((double)r->bands.end_ns / 1e9, 1e-3) };

	/* A short history gets fewer intervals, so that each has several operations. */
	c.points = least(20 + history_bytes / 2500, POINTS);
	read_points(&c, r);
	fprintf(page, "<svg id='chart' viewBox='0 0 %d %d'>\n", LEFT + WIDTH + 24, 2 * PANEL);
	put_panel(&c, r, SERVED, ERRORS);
	put_panel(&c, r, MEDIAN, P99);
	fputs("</svg>\n", page);
	put_legend(&c, r);
}
