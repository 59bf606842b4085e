/*
 * page: see report.h. Writes index.html, which needs no script. It refers to other files only in its links to the logs and the player.
 *
 * The diagrams are images with data URLs. A browser runs nothing in an image, and its ids and styles stay inside it.
 */
#include "cmd/netfault/report/report.h"
#include "lib/base/err.h"
#include "lib/base/path.h"
#include "lib/base/os/shell.h"
#include "lib/base/svg.h"
#include "lib/format/trace/trace.h"

#include <ctype.h>
#include <stdlib.h>
#include <sys/stat.h>

static const char head[] =
	"<!DOCTYPE html>\n<html lang='en'><meta charset='utf-8'><meta name='viewport' content='width=device-width'>\n"
	"<style>:root{color-scheme:light dark}h2{font-size:17px;margin:28px 0 8px}\n"
	"body{font:15px/1.5 system-ui,sans-serif;max-width:1100px;margin:24px auto;padding:0 16px}\n"
	"h1,pre{padding:12px 16px;background:#8882;overflow-wrap:anywhere;white-space:pre-wrap}\n"
	"h1{font-size:18px;border-left:6px solid var(--c)}.rows{text-indent:16ch hanging each-line}\n"
	"h1,#causes{max-height:25vh;overflow:auto}#command{user-select:all;max-height:20em;overflow:auto}\n"
	".log{font-size:12px;margin-top:-8px;text-indent:12ch hanging each-line}\n"
	".log em{opacity:.6}mark{background:#d6272840;color:inherit}\n"
	"img{max-width:100%}text{font-size:12px;fill:currentColor}.title{font-weight:600}\n"
	".line{fill:none;stroke:var(--c);stroke-width:2;stroke-linecap:round;stroke-linejoin:round}\n"
	".column2,.link{--c:#ff7f0e}.grid{stroke:#8884}.failure{--c:CanvasText;stroke-dasharray:2 5}\n"
	"rect{fill:color-mix(in srgb,var(--c) 25%,Canvas);mix-blend-mode:darken}\n"
	"@media(prefers-color-scheme:dark){rect{mix-blend-mode:lighten}}\n"
	"i{display:inline-block;width:18px;height:3px;margin-left:14px;vertical-align:middle;background:var(--c)}\n"
	"i.fault{height:14px;opacity:.25}.column0{--c:#2b7bd0}.column1,.passed{--c:#2ca02c}\n"
	".column3,.failed,.partition{--c:#d62728}.down{--c:#777}.paused{--c:#9467bd}.skew{--c:#17becf}\n"
	".disk{--c:#bcbd22}.crash{stroke:#777;stroke-width:1.5;pointer-events:none}</style>\n";

void report_put_text(FILE *out, const char *before, const struct buf *text, const char *after)
{
	fputs(before, out);
	for (size_t at = 0, end; at < text->len; at = end + 1) {
		for (end = at; end < text->len && text->at[end] != '\n' && text->at[end] != '\t';)
			end++;
		svg_text(out, text->at + at, end - at);
		fwrite(text->at + end, 1, end < text->len, out);
	}
	fputs(after, out);
}

void report_put_link(FILE *out, const char *path)
{
	fputs("<a href='", out);
	for (const unsigned char *c = (const unsigned char *)path; *c; c++)
		fprintf(out, isalnum(*c) || strchr(".-_/", *c) ? "%c" : "%%%02X", *c);
	fputs("'>", out);
	svg_text(out, path, strlen(path));
	fputs("</a>", out);
}

static void put_image(FILE *out, const char *title, const struct buf *svg)
{
	fprintf(out, "<img alt='%s' src=\"data:image/svg+xml,", title);
	for (size_t i = 0; i < svg->len; i++) {
		const int c = (unsigned char)svg->at[i];

		fprintf(out, isprint(c) && !strchr("\"#%&<>", c) ? "%c" : "%%%02X", c);
	}
	fputs("\">\n", out);
}

static void put_diagram(FILE *out, const struct report *r, const char *name, const char *title)
{
	const struct keep_name file = report_name(r, name);
	FILE *in = report_open(r, file.s);
	struct buf svg = {};

	if (!in)
		return;
	for (int c; (c = getc(in)) != EOF;)
		buf_putc(&svg, (char)c);
	fclose(in);
	fprintf(out, "<h2>%s (%s)</h2>\n", title, keep_name(r->directory, file.s).s);
	put_image(out, title, &svg);
	buf_release(&svg);
}

/* Returns 0 if the file does not exist. */
static uint64_t size_of(const struct report *r, const char *name)
{
	char *path = path_of(r->directory, name);
	struct stat st;
	uint64_t size = stat(path, &st) ? 0 : (uint64_t)st.st_size;

	free(path);
	return size;
}

/* The first packets of hosts only show their start, so a failure without a time is drawn at the last fault. */
static bool shows_fault(const struct report *r)
{
	return r->hosts && !r->at_ns && r->bands.count;
}

static uint64_t last_fault_ns(const struct report *r)
{
	return (uint64_t)(r->bands.band[r->bands.count - 1].from_s * 1e9);
}

/* If spacetime cannot find an operation in the trace, the diagram starts 100 ms before the failure. */
void report_draw(const struct report *r)
{
	const char *draw = r->test ? "spacetime --pixels 1400 --max-events 40 --types '!heartbeats' --title 'The failed test' trace >\"$0\"" :
				     "spacetime --pixels 2400 trace >\"$0\"";
	struct buf command = {}, printed = {};
	uint64_t at_ns = shows_fault(r) ? last_fault_ns(r) : r->at_ns;

	if (r->test && !at_ns)
		at_ns = r->bands.end_ns;
	if (r->spotlights.len && r->selection.len)
		buf_printf(&command, "%s%.*s%.*s || ", draw, (int)r->spotlights.len, r->spotlights.at, (int)r->selection.len,
			   r->selection.at);
	if (r->spotlights.len)
		buf_printf(&command, "%s%.*s || ", draw, (int)r->spotlights.len, r->spotlights.at);
	buf_printf(&command, "%s --from %jums || rm -f \"$0\"%c", draw,
		   (uintmax_t)(at_ns > 100000000 ? at_ns / 1000000 - 100 : 0), '\0');
	(void)shell_reads(r->directory, command.at, report_name(r, "picture.svg").s, &printed);
	buf_release(&command);
	buf_release(&printed);
}

/* Returns the time of the failure, or the end of the run if that is unknown. */
static uint64_t failure_time(const struct report *r)
{
	return r->failure_ns ? r->failure_ns : r->bands.end_ns;
}

/* Sets spacetime's option for the last crash point before the failure, if there is one. */
static void find_crash_point(const struct report *r, struct buf *spotlight)
{
	char *path = path_of(r->directory, "trace");
	struct trace_reader *reader = trace_reader_open(path);
	struct trace_event e;

	while (reader && trace_next(reader, &e) > 0 && e.at <= failure_time(r)) {
		if (e.kind != TRACE_TRIGGER || trace_is_stall(&e))
			continue;
		spotlight->len = 0;
		buf_printf(spotlight, "--spotlight=%.*s@%juns=crash point%c", (int)e.node.len, e.node.p, (uintmax_t)e.at, '\0');
	}
	trace_reader_free(reader);
	free(path);
}

/* A crash point can be long before the operations that show its damage, so it has its own diagram. */
static void draw_crash_point(const struct report *r)
{
	struct buf spotlight = {}, command = {}, printed = {};

	find_crash_point(r, &spotlight);
	if (!spotlight.len)
		return;
	buf_puts(&command, "spacetime --pixels 1400 --max-events 40 --title 'The last crash point'");
	buf_put_shell_word(&command, spotlight.at);
	buf_printf(&command, " trace >\"$0\" || rm -f \"$0\"%c", '\0');
	(void)shell_reads(r->directory, command.at, report_name(r, "crash-point.svg").s, &printed);
	buf_release(&spotlight);
	buf_release(&command);
	buf_release(&printed);
}

/* picture.svg is too long for the first screen, so this draws a few messages at the failure, or else at the last fault. */
static void put_excerpt(FILE *out, const struct report *r)
{
	const char *title = r->spotlights.len ? "The failure" : "The last fault";
	struct buf command = {}, svg = {};

	if (!r->spotlights.len && !r->bands.count)
		return;
	buf_printf(&command, "spacetime --pixels 800 --max-events 12 --title '%s' trace 2>/dev/null", title);
	if (r->spotlights.len)
		buf_printf(&command, "%.*s%c", (int)r->spotlights.len, r->spotlights.at, '\0');
	else
		buf_printf(&command, " --from %juns%c", (uintmax_t)last_fault_ns(r), '\0');
	(void)shell_reads(r->directory, command.at, "sh", &svg);
	if (svg.len)
		put_image(out, title, &svg);
	buf_release(&command);
	buf_release(&svg);
}

/* spacetime refuses a long run, so the selection narrows around the failure until it fits. */
static void write_player(const struct report *r, const char *file)
{
	static const char play[] = "spacetime --play trace >\"$0\"";
	uint64_t at_ns = failure_time(r);
	struct buf command = {}, printed = {};

	buf_printf(&command, "%s || ", play);
	for (uint64_t before_ns = UINT64_C(5000000000); before_ns >= 5000000; before_ns /= 10)
		buf_printf(&command, "%s --from %juns --to %juns || ", play, (uintmax_t)(at_ns > before_ns ? at_ns - before_ns : 0),
			   (uintmax_t)(at_ns + before_ns / 5));
	buf_printf(&command, "rm -f \"$0\"%c", '\0');
	(void)shell_reads(r->directory, command.at, file, &printed);
	buf_release(&command);
	buf_release(&printed);
}

static void put_player_link(FILE *out, const struct report *r, const char *file)
{
	if (size_of(r, file))
		fprintf(out, "<p><a id='player' href='%s#t=%juns'>Open the player at %s</a></p>\n", keep_name(r->directory, file).s,
			(uintmax_t)failure_time(r), r->failure_ns ? "the moment of the failure" : "the end of the run");
}

static void put_command(FILE *out, const struct report *r)
{
	struct buf warning = {};

	fputs("<h2>Command to reproduce the run</h2>\n", out);
	report_unrepeatable(r, &warning);
	if (warning.len)
		report_put_text(out, "<pre id='unrepeatable'>", &warning, "</pre>\n");
	report_put_text(out, "<pre id='command'>", &r->command, "</pre>\n");
	buf_release(&warning);
}

static void put_file_name(struct report *r, const char *file)
{
	if (size_of(r, file))
		buf_printf(&r->rows, "%s, ", keep_name(r->directory, file).s);
}

/* Adds the row that names the files as the user will find them. */
static void put_file_names(struct report *r)
{
	static const char *const files[] = { "why.svg", "picture.svg", "crash-point.svg", "results.json" };

	buf_printf(&r->rows, FAILURE_ROW "%s/%s; beside it: ", "report", r->kept,
		   keep_name(r->directory, report_name(r, "index.html").s).s);
	for (size_t i = 0; i < sizeof(files) / sizeof(*files); i++)
		put_file_name(r, report_name(r, files[i]).s);
	put_file_name(r, "history");
	put_file_name(r, "trace");
	buf_printf(&r->rows, "%s, ", keep_name(r->directory, "log").s);
	buf_printf(&r->rows, "%s/\n", keep_name(r->directory, "node-logs").s);
}

/* The messages precede the command on the page of a test, whose reader has not seen a report on the terminal. */
static void put_test_messages(FILE *out, const struct report *r)
{
	if (r->messages.len) {
		report_put_text(out, "<h2>", &r->messages_title, "</h2>\n<p>Each line starts with the time of sending, in seconds.</p>\n");
		report_put_text(out, "<pre class='log' id='messages'>", &r->messages, "</pre>\n");
	}
	put_diagram(out, r, "picture.svg", "Messages around the failure");
}

static void put_test_files(FILE *out, const struct report *r)
{
	struct listing files = { .count = 0 };

	listing_add_entries(&files, r->directory, nullptr);
	fputs("<h2>Files</h2>\n<p>", out);
	for (size_t i = 0; i < files.count; i++) {
		struct stat st;

		if (*files.path[i] == '.' || !listing_stat(r->directory, files.path[i], &st) || !S_ISREG(st.st_mode) ||
		    !strcmp(files.path[i], "index.html"))
			continue;
		report_put_link(out, files.path[i]);
		fputs("&emsp;\n", out);
	}
	for (char *const *link = r->links; *link; link++) {
		report_put_link(out, *link);
		fputs("&emsp;\n", out);
	}
	fputs("</p>\n", out);
	listing_release(&files);
}

static bool is_row_of_fault(const char *row, size_t len)
{
	static const char *const labels[] = { "  faults ", "  crash point ", "  stalls ", "  damage ", "  lost data " };

	for (size_t i = 0; i < sizeof(labels) / sizeof(*labels); i++)
		if (len > strlen(labels[i]) && !memcmp(row, labels[i], strlen(labels[i])))
			return true;
	return false;
}

/* A workload passes its rows as text, so only their labels distinguish them. A row without a label continues the previous. */
static void split_rows(const struct buf *rows, struct buf *causes, struct buf *others)
{
	struct buf *part = others;

	for (size_t at = 0, len; at < rows->len; at += len) {
		const char *row = rows->at + at, *end = memchr(row, '\n', rows->len - at);

		len = end ? (size_t)(end + 1 - row) : rows->len - at;
		if (len < 3 || row[2] != ' ')
			part = is_row_of_fault(row, len) ? causes : others;
		buf_add(part, row, len);
	}
}

/* The first screen has the verdict, the faults that led to it, and one diagram. The other rows follow. */
static void put_summary(FILE *out, const struct report *r, bool has_excerpt)
{
	struct buf causes = {}, others = {};

	split_rows(&r->rows, &causes, &others);
	buf_add(&others, r->measurements.at, r->measurements.len);
	report_put_text(out, r->failed ? "<h1 class='failed'>" : "<h1 class='passed'>", &r->verdict, "</h1>\n");
	if (r->details.len)
		report_put_text(out, "<pre id='details'>", &r->details, "</pre>\n");
	if (causes.len)
		report_put_text(out, "<pre class='rows' id='causes'>", &causes, "</pre>\n");
	if (size_of(r, report_name(r, "why.svg").s))
		put_diagram(out, r, "why.svg", "The contradiction");
	else if (has_excerpt)
		put_excerpt(out, r);
	report_put_text(out, "<pre class='rows' id='rows'>", &others, "</pre>\n");
	buf_release(&causes);
	buf_release(&others);
}

bool report_write(struct report *r, bool draw)
{
	const struct keep_name player = report_name(r, "player.html");
	char *text = nullptr;
	size_t len = 0;
	FILE *out = open_memstream(&text, &len);
	bool shows_failure, written;

	if (!out)
		die_of_memory(BUFSIZ);
	if (draw)
		report_draw(r);
	if (draw && r->hosts)
		draw_crash_point(r);
	fputs(head, out);
	report_put_text(out, "<title>", &r->verdict, "</title>\n");
	/* A run that was interrupted or has no trace has no diagram either. */
	shows_failure = r->failed && size_of(r, report_name(r, "picture.svg").s);
	put_summary(out, r, shows_failure && !r->test);
	if (r->earlier_losses.len)
		report_put_text(out, "<details><summary>Earlier losses of data</summary><pre>", &r->earlier_losses,
				"</pre></details>\n");
	if (r->test)
		put_test_messages(out, r);
	if (shows_failure) {
		write_player(r, player.s);
		put_player_link(out, r, player.s);
	}
	put_command(out, r);
	if (size_of(r, "history")) {
		fputs("<h2>Throughput, latency and faults</h2>\n", out);
		report_chart(r, size_of(r, "history"), out);
	}
	report_logs(r, out);
	put_diagram(out, r, "crash-point.svg", "Messages and flushes around the last crash point");
	if (r->test)
		put_test_files(out, r);
	else
		put_diagram(out, r, "picture.svg", r->at_ns ? "Messages around the failure" :
			    shows_fault(r) ? "Messages around the last fault" : "The first messages");
	written = !fclose(out) && path_write(r->directory, report_name(r, "index.html").s, text, len);
	free(text);
	if (written)
		put_file_names(r);
	return written;
}
