/* report: see report.h. Finds the contradiction, and writes the rows below the verdict. */
#include "cmd/netfault/report/report.h"
#include "cmd/netfault/report/messages.h"
#include "lib/base/json/text.h"
#include "lib/base/path.h"
#include "lib/base/os/shell.h"
#include "lib/base/cli/value.h"
#include "lib/base/pattern.h"
#include "lib/core/kit/sort.h"

#include <math.h>
#include <stdlib.h>

enum { STEPS_NAMED = 8, LIST_END_BYTES = 20, ACTIONS_NAMED = 5 };

void report_release(struct report *r)
{
	listing_release(&r->originals);
	buf_release(&r->verdict);
	buf_release(&r->command);
	buf_release(&r->rows);
	buf_release(&r->measurements);
	buf_release(&r->earlier_losses);
	buf_release(&r->spotlights);
	buf_release(&r->details);
	buf_release(&r->messages);
	buf_release(&r->messages_title);
	buf_release(&r->selection);
	bands_release(&r->bands);
}

void report_unrepeatable(const struct report *r, struct buf *b)
{
	if (r->unrepeatable && *r->unrepeatable)
		buf_printf(b, FAILURE_ROW "this run is not repeatable, so its command may not reproduce it: %s\n",
			   "warning", r->unrepeatable);
}

FILE *report_open(const struct report *r, const char *name)
{
	char *path = path_of(r->directory, name);
	FILE *f = fopen(path, "re");

	free(path);
	return f;
}

/* True if the workload has written the entry: it then has the last of the alternative names. */
static bool is_result(const struct listing *entries, const char *entry)
{
	static const char *const results[] = { "why.svg", "picture.svg", "results.json" };

	for (size_t i = 0; i < sizeof(results) / sizeof(*results); i++) {
		unsigned number = 0;

		while (listing_has(entries, keep_alternative(results[i], number).s))
			number++;
		if (number && !strcmp(entry, keep_alternative(results[i], number - 1).s))
			return true;
	}
	return false;
}

void report_reserve(struct report *r, bool has_results)
{
	struct listing entries = { .count = 0 };

	listing_add_entries(&entries, r->directory, nullptr);
	for (size_t i = 0; i < entries.count; i++)
		if (!has_results || !is_result(&entries, entries.path[i]))
			listing_add(&r->originals, entries.path[i]);
	listing_release(&entries);
}

struct keep_name report_name(const struct report *r, const char *name)
{
	unsigned number = 0;

	while (listing_has(&r->originals, keep_alternative(name, number).s))
		number++;
	return keep_alternative(name, number);
}

struct report_history report_history(const struct report *r)
{
	return (struct report_history){ .file = report_open(r, "history"), .has_earlier_runs = r->test,
					.base_ns = r->base_ns };
}

bool report_next(struct report_history *h, uint64_t from)
{
	const struct wire_names *names =
		WIRE_NAMES("process", "time", "type", "f", "client", "node", "code", "key", "value");
	struct json_scan error;

	while (h->file && getline(&h->text, &h->room, h->file) > 0) {
		if (++h->line < from || *h->text != '{' || !wire_alone(h->text, strcspn(h->text, "\r\n"), &error).kind)
			continue;
		wire_body(names, (struct wire_text){ h->text, strcspn(h->text, "\r\n") }, h->field);
		if (wire_u64(&h->field[REPORT_PROCESS], &h->process) && wire_u64(&h->field[REPORT_TIME], &h->time_ns)) {
			if (h->time_ns >= h->base_ns || h->has_earlier_runs)
				h->time_ns -= least(h->time_ns, h->base_ns);
			return true;
		}
	}
	if (h->file)
		fclose(h->file);
	free(h->text);
	*h = (struct report_history){ .file = nullptr };
	return false;
}

/* Appends a string without its quotes, another value as JSON, and nothing for null. */
static void put_value(struct buf *b, const char *before, struct wire_value value)
{
	if (!value.kind || wire_null(&value))
		return;
	buf_puts(b, before);
	if (value.kind == WIRE_STRING)
		buf_excerpt(b, value.json.p + 1, value.json.len - 2, REPORT_TEXT_BYTES);
	else
		buf_puts(b, json_excerpt(value.json.p, value.json.len, REPORT_TEXT_BYTES).s);
}

/* A long list is reduced to its end, where the latest appends are. */
static void put_step_value(struct buf *b, struct wire_value value)
{
	const char *end = value.json.p + value.json.len;
	struct wire_value element;
	struct wire_walk walk;

	if (value.json.len > LIST_END_BYTES && *value.json.p == '[' && wire_walk_init(&walk, value.json) &&
	    wire_walk_next(&walk, &element))
		while (wire_walk_next(&walk, &element))
			if (end - element.json.p < LIST_END_BYTES) {
				buf_printf(b, " [...%.*s", (int)(end - element.json.p), element.json.p);
				return;
			}
	put_value(b, " ", value);
}

/* Appends the steps of a transaction, as in ` r x [...7,8], append y 9`. */
static void put_steps(struct buf *b, struct wire_value steps)
{
	struct wire_value step;
	struct wire_walk walk;
	size_t count = 0;

	if (!steps.kind || !wire_walk_init(&walk, steps.json))
		return;
	while (wire_walk_next(&walk, &step) && count++ < STEPS_NAMED) {
		struct wire_value word[3] = {};

		(void)value_elements(step, word, 3);
		put_value(b, count > 1 ? ", " : " ", word[0]);
		put_value(b, " ", word[1]);
		if (word[2].kind)
			put_step_value(b, word[2]);
	}
	buf_puts(b, count > STEPS_NAMED ? ", ..." : "");
}

static void take_lost_writes(struct report *r, struct wire_value lost)
{
	enum { LOST, ACKNOWLEDGED, FIRST, COUNT };
	struct wire_value field[COUNT], element;
	struct buf text = {};
	struct wire_walk walk;
	uint64_t count, listed = 0;

	if (!lost.kind)
		return;
	wire_body(WIRE_NAMES("count", "acknowledged", "first"), lost.json, field);
	if (!wire_u64(&field[LOST], &count) || !field[FIRST].kind || !wire_walk_init(&walk, field[FIRST].json))
		return;
	put_value(&text, "", field[LOST]);
	put_value(&text, " of ", field[ACKNOWLEDGED]);
	while (text.len < REPORT_TEXT_BYTES && wire_walk_next(&walk, &element))
		put_value(&text, listed++ ? ", " : " acknowledged: ", element);
	if (listed < count)
		buf_printf(&text, " and %ju more", (uintmax_t)(count - listed));
	snprintf(r->lost_writes, sizeof(r->lost_writes), "%.*s", (int)text.len, text.at);
	buf_release(&text);
}

void report_contradiction(struct report *r, const char *arguments, struct buf *why)
{
	enum { WHY, ANOMALY, NAME, CULPRIT, LAST_LINE, OPERATIONS, COUNT };
	struct report_history h = report_history(r);
	struct wire_value verdict[3] = {}, field[COUNT], lines;
	struct buf command = {}, json = {};
	struct json_scan error;
	struct wire_walk walk;
	uint64_t last_line;

	buf_printf(&command, "exec lincheck %s --json%s%s 2>/dev/null%c", arguments, r->kept ? " --svg " : "",
		   r->kept ? report_name(r, "why.svg").s : "", '\0');
	(void)shell_reads(r->directory, command.at, "sh", &json);
	if (json.len && wire_alone(json.at, --json.len, &error).kind)
		wire_body(WIRE_NAMES("of", "contradictions", "lost_writes"), (struct wire_text){ json.at, json.len },
			  verdict);
	take_lost_writes(r, verdict[2]);
	if (verdict[1].kind && wire_walk_init(&walk, verdict[1].json) &&
	    wire_walk_body(&walk, WIRE_NAMES("why", "anomaly", "name", "culprit", "last_line", "operations"), field)) {
		why->len = 0;
		put_value(why, "not ", verdict[0]);
		buf_puts(why, ": ");
		why->len += wire_decode(&field[WHY], buf_room(why, field[WHY].json.len));
		(void)wire_string(&field[ANOMALY], r->anomaly, sizeof(r->anomaly) - 1);
		(void)wire_string(&field[NAME], r->common_name, sizeof(r->common_name) - 1);
		(void)wire_u64(&field[CULPRIT], &r->culprit);
		/* The last operations are kept, because they complete the contradiction. */
		(void)wire_walk_init(&walk, field[OPERATIONS].json);
		while (wire_walk_body(&walk, WIRE_NAMES("lines"), &lines)) {
			memmove(r->line, r->line + 1, sizeof(r->line) - sizeof(*r->line));
			r->line[REPORT_LINES_MAX - 1] = strtoull(lines.json.p + 1, nullptr, 10);
		}
		if (wire_u64(&field[LAST_LINE], &last_line) && last_line && report_next(&h, last_line))
			r->at_ns = h.time_ns;
	}
	(void)report_next(&h, UINT64_MAX);
	buf_release(&command);
	buf_release(&json);
}

static const char *anomaly_name(const struct report *r)
{
	return *r->common_name ? r->common_name : r->anomaly;
}

/* A write's completion repeats its value.  The result of a publish is a position, even if that equals the value. */
static bool echoes_value(const struct report_history *start, const struct report_history *end)
{
	return !wire_is(&start->field[REPORT_F], "publish") &&
	       wire_text_equal(end->field[REPORT_VALUE].json, start->field[REPORT_VALUE].json);
}

/* Appends what the operation asked for, and its outcome. A transaction's steps include their results. */
static void put_operation(struct buf *b, const struct report_history *start, const struct report_history *end)
{
	bool has_result = wire_is(&end->field[REPORT_TYPE], "ok") && end->field[REPORT_VALUE].kind;

	put_value(b, ": ", start->field[REPORT_F]);
	if (wire_is(&start->field[REPORT_F], "txn")) {
		put_steps(b, (has_result ? end : start)->field[REPORT_VALUE]);
		put_value(b, " -> ", end->field[REPORT_TYPE]);
		return;
	}
	put_value(b, " key ", start->field[REPORT_KEY]);
	put_value(b, " value ", start->field[REPORT_VALUE]);
	put_value(b, " -> ", end->field[REPORT_TYPE]);
	if (has_result && !echoes_value(start, end))
		put_value(b, " ", end->field[REPORT_VALUE]);
}

/* Adds the row of the operation that starts in this line, and marks the operation for the diagram. Returns its start. */
static double explain_operation(struct report *r, const char *label, uint64_t line)
{
	struct report_history start = report_history(r);
	struct report_history end = report_history(r);
	struct buf *b = &r->rows, spotlight = {};
	struct message request = { .sent_ns = 0 };
	bool started = report_next(&start, line), culprit = line == r->culprit;
	const double start_s = started ? (double)start.time_ns / 1e9 : HUGE_VAL;
	uint64_t code;

	while (report_next(&end, line + 1) && end.process != start.process)
		;
	buf_printf(b, FAILURE_ROW "client %ju", label, (uintmax_t)start.process);
	if (started && r->test && messages_find_request(r, &start, &end, &request))
		buf_printf(b, " = %s on %s", request.src, request.dest);
	else if (started && wire_string(&start.field[REPORT_CLIENT], request.src, WIRE_NAME_BYTES_MAX))
		request.sent_ns = (r->hosts && end.file ? end : start).time_ns;
	put_value(b, " = ", start.field[REPORT_CLIENT]);
	put_value(b, " on ", start.field[REPORT_NODE]);
	buf_printf(b, end.file ? ", history lines %ju-%ju" : ", history line %ju", (uintmax_t)line,
		   (uintmax_t)end.line);
	buf_printf(b, ", %.3f s", report_seconds((double)start.time_ns / 1e9));
	put_operation(b, &start, &end);
	if (wire_u64(&end.field[REPORT_CODE], &code))
		buf_printf(b, " %ju (%s)", (uintmax_t)code, wire_code_text((enum wire_code)code));
	buf_printf(b, end.file ? " at %.3f s" : " -> no valid reply", report_seconds((double)end.time_ns / 1e9));
	/* The cause of a lost write is often a fault that has ended by the time of the failure. */
	report_list_faults(b, "; fault at its start: ", &r->bands, (double)start.time_ns / 1e9,
			   nextafter((double)r->at_ns / 1e9, 0));
	buf_putc(b, '\n');
	if (*request.src) {
		buf_printf(&spotlight, "--spotlight=%s@%juns=%s%sclient %ju", request.src, (uintmax_t)request.sent_ns,
			   culprit ? anomaly_name(r) : "", culprit ? ", " : "", (uintmax_t)start.process);
		/* spacetime cannot read the operation from packets. */
		if (r->hosts) {
			put_value(&spotlight, ": ", start.field[REPORT_F]);
			put_value(&spotlight, " ", start.field[REPORT_KEY]);
			/* A label has no room for a long result, and a part of it would mislead. */
			if ((end.file ? end : start).field[REPORT_VALUE].json.len <= LIST_END_BYTES)
				put_value(&spotlight, " ", (end.file ? end : start).field[REPORT_VALUE]);
		}
		buf_putc(&spotlight, '\0');
		buf_put_shell_word(&r->spotlights, spotlight.at);
	}
	buf_release(&spotlight);
	(void)report_next(&start, UINT64_MAX);
	(void)report_next(&end, UINT64_MAX);
	return start_s;
}

static void explain_action(struct report *r, const char *label, uint64_t line)
{
	struct report_history start = report_history(r), end = report_history(r);

	(void)report_next(&start, line);
	while (report_next(&end, line + 1) && end.process != start.process)
		;
	buf_printf(&r->rows, FAILURE_ROW "client %ju, history line %ju, %.3f s", label, (uintmax_t)start.process, (uintmax_t)line,
		   report_seconds((double)start.time_ns / 1e9));
	put_value(&r->rows, ": ", start.field[REPORT_VALUE]);
	put_value(&r->rows, " -> ", end.field[REPORT_TYPE]);
	buf_putc(&r->rows, '\n');
	(void)report_next(&start, UINT64_MAX);
	(void)report_next(&end, UINT64_MAX);
}

/* Adds a row for each of the operator's last actions up to that time. */
static void explain_actions(struct report *r, uint64_t until_ns)
{
	uint64_t line[ACTIONS_NAMED] = {}, count = 0, first;

	for (struct report_history h = report_history(r); report_next(&h, 0);)
		if (wire_is(&h.field[REPORT_F], "admin") && wire_is(&h.field[REPORT_TYPE], "invoke") && h.time_ns <= until_ns)
			line[count++ % ACTIONS_NAMED] = h.line;
	first = count - least(count, ACTIONS_NAMED);
	if (first)
		buf_printf(&r->rows, FAILURE_ROW "%ju earlier: see the admin lines in the history\n", "actions", (uintmax_t)first);
	for (uint64_t i = first; i < count; i++)
		explain_action(r, i ? "" : "actions", line[i % ACTIONS_NAMED]);
}

static void blame_operation(struct report *r, uint64_t line)
{
	struct report_history h = report_history(r);

	if (report_next(&h, line)) {
		snprintf(r->anomaly, sizeof(r->anomaly), "no recovery");
		r->culprit = r->line[0] = line;
		r->at_ns = h.time_ns;
	}
	(void)report_next(&h, UINT64_MAX);
}

void report_explain(struct report *r, const struct failure *f)
{
	char *trace = path_of(r->directory, "trace"), why[BANDS_WHY_BYTES];
	const char *node = *f->dead ? f->dead : r->node;
	bool data, dated;
	double at_s, involved_s = HUGE_VAL;

	if (bands_read(&r->bands, trace, nullptr, 0, why, &data) && (data || r->bands.end_ns))
		r->bands.cut = true;
	free(trace);
	/* In real time, a run may have no trace to read. */
	for (struct report_history h = { .file = r->bands.end_ns ? nullptr : report_open(r, "history") };
	     report_next(&h, 0);)
		r->bands.end_ns = h.time_ns;
	if (!r->failed)
		return;
	if (f->gap_line)
		blame_operation(r, f->gap_line);
	dated = r->at_ns || *f->dead;
	at_s = (double)(dated ? r->at_ns : r->bands.end_ns) / 1e9;
	buf_printf(&r->rows, FAILURE_ROW "%s at %.3f s of %s time\n", "failure",
		   *r->anomaly ? anomaly_name(r) : dated ? "detected" : "detected when the run ended",
		   report_seconds(at_s), r->virtual_time ? "virtual" : "real");
	if (*r->lost_writes)
		buf_printf(&r->rows, FAILURE_ROW "%s\n", "lost writes", r->lost_writes);
	r->failure_ns = *f->dead ? f->at_ns : r->at_ns;
	qsort(r->line, REPORT_LINES_MAX, sizeof(*r->line), sort_compare_u64);
	for (uint64_t i = 0, previous = 0; i < REPORT_LINES_MAX; i++) {
		if (r->line[i] != previous)
			involved_s = fmin(involved_s, explain_operation(r, previous ? "" : "involved", r->line[i]));
		previous = r->line[i];
	}
	if (*node) {
		buf_printf(&r->rows, FAILURE_ROW "%s", "involved", *f->dead ? f->message : node);
		if (r->kept && report_has_timed_logs(r))
			buf_printf(&r->rows, "; see %s/%s.log", keep_name(r->directory, "node-logs").s, node);
		buf_putc(&r->rows, '\n');
		buf_printf(&r->spotlights, " --spotlight=%s@%juns=%s", node,
			   (uintmax_t)(*f->dead ? f->at_ns : r->at_ns), *f->dead ? "exit" : "failure");
	}
	report_faults(r, at_s, involved_s);
	if (r->hosts)
		explain_actions(r, dated ? r->at_ns : r->bands.end_ns);
	report_points(r, dated ? r->at_ns : r->bands.end_ns);
	report_lost_files(r, dated ? r->at_ns : r->bands.end_ns);
	if (*f->hint)
		buf_printf(&r->rows, FAILURE_ROW "%s\n", "hint", f->hint);
}

void report_explain_judged(struct report *r, const char *judge, const struct failure *f)
{
	const uintmax_t ready_ms = f->ready_ns / 1000000;
	struct buf why = {};

	if (f->source == FAILURE_JUDGE && judge && pattern_matches("^lincheck( [^;&|<>$#`\n]*)? history$", judge))
		report_contradiction(r, judge + strlen("lincheck"), &why);
	buf_release(&why);
	/* The other rows count from the start of the run, as the trace and the logs do. */
	if (f->ready_ns)
		buf_printf(&r->rows, FAILURE_ROW "at %ju.%03ju s; the plan, --calm and --until count from then\n", "ready",
			   ready_ms / 1000, ready_ms % 1000);
	report_explain(r, f);
}
