/*
 * logs: see report.h. Shows each file of node-logs around the failure, and around the last fault before it.
 *
 * A line of such a file starts with the run's time in seconds, so the lines are in the order of time.  A bats test may have
 * only logs without times, of which the end is shown.
 */
#include "cmd/netfault/report/report.h"
#include "lib/base/path.h"
#include "lib/base/svg.h"
#include "lib/base/utf8.h"

#include <ctype.h>
#include <dirent.h>
#include <math.h>
#include <stdlib.h>
#include <unistd.h>

enum { EXCERPTS_MAX = 12, SHOWN_LINE_BYTES = 300 };
enum { MOMENT_FAULT, MOMENT_FAILURE, MOMENTS };

/* A time around which a log is shown. */
struct moment {
	const char *name;               /* nullptr: the run has no such moment */
	double at_s;
	uint64_t lines_before, lines_after;
	uint64_t line;                  /* how many lines of the current log precede it */
};

bool report_has_timed_logs(const struct report *r)
{
	char *path = path_of(r->directory, "node-logs");
	const bool has = !r->test || !access(path, F_OK);

	free(path);
	return has;
}

static void find_moments(const struct report *r, struct moment moment[MOMENTS])
{
	double at_s = r->failure_ns ? (double)r->failure_ns / 1e9 : HUGE_VAL;

	moment[MOMENT_FAILURE] = (struct moment){ r->failure_ns ? "the failure" : "the end of the run", at_s, 15, 5, 0 };
	moment[MOMENT_FAULT] = (struct moment){ nullptr, 0, 5, 15, 0 };
	if (!report_has_timed_logs(r)) {
		moment[MOMENT_FAILURE] = (struct moment){ "the end of the log", HUGE_VAL, 30, 0, 0 };
		return;
	}
	for (size_t i = 0; i < r->bands.count; i++) {
		const struct band *fault = &r->bands.band[i];

		if (fault->from_s < at_s && fault->from_s >= moment[MOMENT_FAULT].at_s) {
			moment[MOMENT_FAULT].name = fault->text;
			moment[MOMENT_FAULT].at_s = fault->from_s;
		}
	}
}

/* Finds the moments in the log, and returns its number of lines. */
static uint64_t locate_moments(FILE *log, struct moment moment[MOMENTS])
{
	char *text = nullptr;
	size_t room = 0;
	uint64_t lines = 0;

	for (int i = 0; i < MOMENTS; i++)
		moment[i].line = 0;
	while (getline(&text, &room, log) > 0) {
		lines++;
		/* The log rounds its times to microseconds. */
		for (int i = 0; i < MOMENTS; i++)
			if (strtod(text, nullptr) <= moment[i].at_s + 5e-7)
				moment[i].line = lines;
	}
	free(text);
	rewind(log);
	return lines;
}

/* `line` counts from 0. */
static bool is_shown(const struct moment moment[MOMENTS], uint64_t line)
{
	for (const struct moment *m = moment; m < moment + MOMENTS; m++)
		if (m->name && line + m->lines_before >= m->line && line < m->line + m->lines_after)
			return true;
	return false;
}

static void put_omitted(FILE *page, uint64_t *omitted)
{
	if (*omitted)
		fprintf(page, "<em>[%ju line%s omitted]</em>\n", (uintmax_t)*omitted, *omitted == 1 ? "" : "s");
	*omitted = 0;
}

static void put_markers(FILE *page, const struct moment moment[MOMENTS], uint64_t line)
{
	for (const struct moment *m = moment; m < moment + MOMENTS; m++) {
		if (!m->name || m->line != line)
			continue;
		fputs("<mark>", page);
		if (isfinite(m->at_s))
			fprintf(page, "%11.6f ", m->at_s);
		fputs(m == &moment[MOMENT_FAULT] ? "the last fault: " : "", page);
		svg_text(page, m->name, strlen(m->name));
		fputs("</mark>\n", page);
	}
}

static void put_line(FILE *page, char *text, size_t len)
{
	size_t shown;

	while (len && (text[len - 1] == '\n' || text[len - 1] == '\r'))
		len--;
	shown = utf8_prefix(text, len, SHOWN_LINE_BYTES);
	report_put_text(page, "", &(struct buf){ .at = text, .len = shown }, shown < len ? "<em>...</em>\n" : "\n");
}

static void put_excerpt(FILE *page, FILE *log, const struct moment moment[MOMENTS])
{
	char *text = nullptr;
	size_t room = 0;
	uint64_t line = 0, omitted = 0;

	fputs("<pre class='log'>", page);
	for (ssize_t len; (len = getline(&text, &room, log)) > 0; line++) {
		if (!is_shown(moment, line)) {
			omitted++;
			continue;
		}
		put_omitted(page, &omitted);
		put_markers(page, moment, line);
		put_line(page, text, (size_t)len);
	}
	put_omitted(page, &omitted);
	put_markers(page, moment, line);
	fputs("</pre>\n", page);
	free(text);
}

static void put_link(FILE *page, const struct report *r, const char *name, uint64_t lines)
{
	char *path = path_of(keep_name(r->directory, "node-logs").s, name);

	fputs("<p>", page);
	report_put_link(page, report_has_timed_logs(r) ? path : name);
	fprintf(page, " (%ju line%s)</p>\n", (uintmax_t)lines, lines == 1 ? "" : "s");
	free(path);
}

/* Links to the log, and shows an excerpt if one is `wanted`. Returns whether it has shown one. */
static bool put_log(FILE *page, const struct report *r, const char *name, bool wanted)
{
	char *path = path_of("node-logs", name);
	FILE *log = report_open(r, report_has_timed_logs(r) ? path : name);
	struct moment moment[MOMENTS];
	uint64_t lines;

	free(path);
	if (!log)
		return false;
	find_moments(r, moment);
	lines = locate_moments(log, moment);
	put_link(page, r, name, lines);
	if (wanted && lines)
		put_excerpt(page, log, moment);
	fclose(log);
	return wanted && lines;
}

static int is_log(const struct dirent *file)
{
	const char *suffix = strrchr(file->d_name, '.');

	return suffix && !strcmp(suffix, ".log");
}

static bool is_client_log(const char *name)
{
	return name[0] == 'c' && isdigit((unsigned char)name[1]);
}

static int servers_first(const struct dirent **a, const struct dirent **b)
{
	int order = is_client_log((*a)->d_name) - is_client_log((*b)->d_name);

	return order ? order : versionsort(a, b);
}

static bool is_log_of(const char *name, const char *node)
{
	return !strncmp(name, node, strlen(node)) && !strcmp(name + strlen(node), ".log");
}

void report_logs(const struct report *r, FILE *page)
{
	const bool timed = report_has_timed_logs(r);
	char *directory = path_of(r->directory, timed ? "node-logs" : ".");
	struct dirent **file = nullptr;
	int count = scandir(directory, &file, is_log, servers_first), excerpts = 0;

	if (count > 0 && !timed)
		fputs("<h2>Logs</h2>\n", page);
	else if (count > 0)
		fprintf(page, "<h2>Logs%s</h2>\n<p>Each line starts with its %s time in seconds.</p>\n",
			r->failed ? " around the failure" : "", r->virtual_time ? "virtual" : "real");
	for (int i = 0; i < count; i++) {
		const char *name = file[i]->d_name;
		/* A test's netfault.log repeats the lines of all nodes. */
		const bool wanted = r->failed && (timed || !is_log_of(name, "netfault"));

		excerpts += put_log(page, r, name, wanted && (excerpts < EXCERPTS_MAX || is_log_of(name, r->node)));
		free(file[i]);
	}
	free(file);
	free(directory);
}
