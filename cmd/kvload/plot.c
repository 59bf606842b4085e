/* plot: see plot.h */
#include "cmd/kvload/plot.h"
#include "lib/base/buf.h"
#include "lib/base/err.h"
#include "lib/base/mark.h"
#include "lib/format/bands.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { ROW_BYTES_MAX = 1 << 12, LABELS_MAX = 24, LABEL_ROWS = 4, NAP_MS = 500 };

/* What the script has to know of the data. */
struct extent {
	double interval_s, end_s;
	char src[WIRE_NAME_BYTES_MAX + 8];      /* of the first request; empty: there was none */
	double first_s;
};

static FILE *open_file(const char *prefix, const char *suffix, const char *mode)
{
	struct buf path = { 0 };
	FILE *f;

	buf_printf(&path, "%s%s%c", prefix, suffix, '\0');
	f = fopen(path.at, mode);
	if (!f)
		die(EXIT_SYSTEM, "cannot open '%s': %s", path.at, strerror(errno));
	buf_release(&path);
	return f;
}

/* --- The data --- */

FILE *plot_open(const char *prefix)
{
	FILE *f = open_file(prefix, ".data", "we");

	fputs("# seconds ops/s p50_us p99_us errors/s\n", f);
	return f;
}

static void close_file(FILE *f, const char *prefix, const char *suffix)
{
	bool lost = ferror(f);

	errno = 0;
	if (fclose(f) || lost)
		die(EXIT_SYSTEM, "cannot write '%s%s': %s", prefix, suffix, strerror(errno ? errno : EIO));
}

void plot_close(FILE *f, const char *prefix, const struct load_result *r)
{
	if (*r->first_src)
		fprintf(f, "# first request: %s at %.9f\n", r->first_src, r->first_s);
	close_file(f, prefix, ".data");
}

/* False: a row is none. */
static bool take_row(struct extent *e, const char *row, bool first)
{
	double at;

	if (*row == '#') {
		const char *end = strrchr(row, ' ');

		if (!strncmp(row, "# first request: ", 17) && end && end - row > 20 && sscanf(end, "%lf", &e->first_s) == 1)
			snprintf(e->src, sizeof(e->src), "%.*s", (int)(end - 3 - (row + 17)), row + 17);
		return true;
	}
	if (sscanf(row, "%lf", &at) != 1 || !isfinite(at) || at < e->end_s)
		return false;
	if (first)
		e->interval_s = at;
	e->end_s = at;
	return true;
}

static void read_extent(struct extent *e, const char *prefix)
{
	char row[ROW_BYTES_MAX];
	FILE *f = open_file(prefix, ".data", "re");
	size_t rows = 0, line = 0;

	while (fgets(row, sizeof(row), f)) {
		const char *text = row + (line ? 0 : mark_utf8(row, strlen(row)));

		line++;
		if (!text[strspn(text, " \t\r\n")])
			continue;
		if (!take_row(e, text, !rows))
			die(EXIT_DATA, "'%s.data', line %zu: not a row that --plot writes", prefix, line);
		rows += *text != '#';
	}
	fclose(f);
}

/* --- The script --- */

/* A string of gnuplot, in which nothing but the quote itself is special. */
static void put_string(FILE *f, const char *s, const char *suffix)
{
	fputc('\'', f);
	for (; *s; s++) {
		if (*s == '\'')
			fputc('\'', f);
		fputc((unsigned char)*s < ' ' ? ' ' : *s, f);
	}
	fprintf(f, "%s'", suffix);
}

/* Red, green and blue; before them goes how transparent it is. */
static const char *const band_colour[BAND_KINDS] = {
	[BAND_PARTITION] = "d62728", [BAND_LINK] = "ff7f0e", [BAND_DOWN] = "555555", [BAND_PAUSE] = "9467bd",
	[BAND_SKEW] = "8c564b", [BAND_DISK] = "bcbd22",
};

/* Returns the kinds that are shown, bits. */
static unsigned put_bands(FILE *f, const struct bands *bands, double end_s)
{
	unsigned kinds = 0;
	size_t shown = 0;

	for (size_t i = 0; i < bands->count; i++) {
		const struct band *b = &bands->band[i];
		double from = b->from_s > 0 ? b->from_s : 0, to = b->to_s < end_s ? b->to_s : end_s;

		if (from >= to)
			continue;
		kinds |= 1U << b->kind;
		fprintf(f, "set object %zu rectangle from %.6f, graph 0 to %.6f, graph 1 behind fillcolor rgb '#d8%s' "
			"fillstyle solid noborder\n", ++shown, from, to, band_colour[b->kind]);
		if (shown > LABELS_MAX)
			continue;
		fprintf(f, "set label %zu ", shown);
		put_string(f, b->label, "");
		fprintf(f, " at %.6f, graph %.2f offset 0.3,0 front font ',8' textcolor rgb '#%s'\n", from,
			0.95 - 0.06 * (double)(shown % LABEL_ROWS), band_colour[b->kind]);
	}
	return kinds;
}

/* The kinds of faults in the key: lines of no points. */
static void put_key_of_bands(FILE *f, unsigned kinds)
{
	for (int i = 0; i < BAND_KINDS; i++)
		if (kinds & 1U << i)
			fprintf(f, ", \\\n     NaN title '%s' with lines linewidth 8 linecolor rgb '#d8%s'", band_kind_name[i],
				band_colour[i]);
	fputc('\n', f);
}

static void put_command(FILE *f, const char *prefix)
{
	struct buf path = { 0 }, word = { 0 };

	buf_printf(&path, "%s%s.gnuplot%c", *prefix == '-' ? "./" : "", prefix, '\0');
	buf_put_shell_word(&word, path.at);
	fprintf(f, "# gnuplot%.*s", (int)word.len, word.at);
	buf_release(&path);
	buf_release(&word);
}

static void put_script(FILE *f, const char *prefix, const struct extent *e, const struct bands *bands)
{
	unsigned kinds;

	put_command(f, prefix);
	fputs("\nset terminal svg size 1000,640 noenhanced font 'sans,11' background 'white'\nset output ", f);
	put_string(f, prefix, ".svg");
	fputs("\ndata = ", f);
	put_string(f, prefix, ".data");
	/* A point stands in the middle of its interval. */
	fprintf(f, "\nmiddle(x) = x - %.6f\nset multiplot layout 2,1\nset lmargin 11\n"
		"set rmargin 11\nset grid\nset key outside top right horizontal\nset xrange [0:%.6f]\n", e->interval_s / 2,
		e->end_s > 0 ? e->end_s : 1);
	kinds = put_bands(f, bands, e->end_s);
	fputs("set ylabel 'operations per second'\nset y2label 'errors per second'\n"
	      "set yrange [0:1<*]\nset y2range [0:1<*]\nset ytics nomirror\n"
	      "set y2tics\nplot data using (middle($1)):2 title 'throughput' with lines linewidth 2 linecolor rgb '#1f77b4', \\\n"
	      "     data using (middle($1)):5 axes x1y2 title 'errors' with impulses linewidth 2 linecolor rgb '#d62728'\n"
	      "unset y2label\nunset y2tics\nunset label\nset ytics mirror\nset xlabel 'time (s)'\nset ylabel 'latency (ms)'\n"
	      "set yrange [*:*]\nset logscale y\n"
	      "plot data using (middle($1)):($4 / 1000) title 'p99' with linespoints pointtype 7 pointsize 0.3 "
	      "linewidth 2 linecolor rgb '#ff7f0e', \\\n"
	      "     data using (middle($1)):($3 / 1000) title 'median' with linespoints pointtype 7 pointsize 0.3 "
	      "linewidth 2 linecolor rgb '#2ca02c'", f);
	put_key_of_bands(f, kinds);
	fputs("unset multiplot\n", f);
}

static void read_bands(struct bands *b, const char *trace, const struct extent *e, unsigned patience_ms)
{
	const struct timespec nap = { .tv_nsec = NAP_MS * 1000000 };
	char what[BANDS_WHY_BYTES];

	for (;; patience_ms -= NAP_MS) {
		bool data;
		int rc = bands_read(b, trace, e->src, e->first_s, what, &data);

		if (!rc && (b->until_s >= e->end_s || patience_ms < NAP_MS))
			return;
		if (patience_ms < NAP_MS)
			die(data ? EXIT_DATA : EXIT_SYSTEM, "cannot read '%s': %s", trace, what);
		bands_release(b);
		nanosleep(&nap, NULL);
	}
}

void plot_script(const char *prefix, const char *trace, unsigned patience_ms)
{
	struct bands bands = { .count = 0 };
	struct extent e = { .end_s = 0 };
	FILE *f;

	read_extent(&e, prefix);
	if (trace && !*e.src)
		die(EXIT_DATA, "'%s.data': cannot align the trace: the file does not name a first request", prefix);
	if (trace)
		read_bands(&bands, trace, &e, patience_ms);
	f = open_file(prefix, ".gnuplot", "we");
	put_script(f, prefix, &e, &bands);
	close_file(f, prefix, ".gnuplot");
	bands_release(&bands);
}
