/* test: see test.h.  Finds what the failure is about: a contradiction, a key, a node's exit, or else the last requests. */
#include "cmd/netfault/report/test.h"
#include "cmd/netfault/report/messages.h"
#include "cmd/netfault/report/test_coverage.h"
#include "lib/base/path.h"
#include "lib/format/trace/trace.h"

#include <stdlib.h>

enum { DIRECTORY = 1, VERDICT, ROWS, COMMAND, KEY, LINCHECK, LINKS };
enum { WRITES_LISTED = 2, ACCIDENTS_LISTED = 3, LINES_LISTED = 20, REQUESTS_LISTED = 6, INPUTS_LISTED = 15, LAST_MARKED = 3 };

/* Finds the kind of time, the end of the trace, and the first node that exited without an injected fault. */
static uint64_t survey_trace(struct report *r, struct failure *f)
{
	char *path = path_of(r->directory, "trace");
	struct trace_reader *reader = trace_reader_open(path);
	struct trace_event e;
	uint64_t end_ns = 0;

	while (reader && trace_next(reader, &e) > 0) {
		end_ns = e.at;
		if (e.kind == TRACE_HEADER)
			r->virtual_time = e.lockstep;
		if (e.kind != TRACE_DEATH || e.asked || *f->dead)
			continue;
		snprintf(f->dead, sizeof(f->dead), "%.*s", (int)e.node.len, e.node.p);
		snprintf(f->message, sizeof(f->message), "%s %s %d", f->dead, e.signal ? "was killed by signal" : "exited with status",
			 e.signal ? e.signal : e.status);
		f->at_ns = e.at;
	}
	trace_reader_free(reader);
	free(path);
	return end_ns;
}

/* An adapter's requests are not recognizable in the trace.  Such a load is assumed to end with the cluster. */
static void align_history(struct report *r, uint64_t end_ns)
{
	uint64_t first_ns = UINT64_MAX, last_ns = 0;

	for (struct report_history h = report_history(r); report_next(&h, 0);) {
		first_ns = least(first_ns, h.time_ns);
		last_ns = h.time_ns;
	}
	if (r->virtual_time) {
		r->base_ns = first_ns >= NET_SIMTIME_START_NS ? NET_SIMTIME_START_NS : 0;
	} else if (last_ns && !messages_align(r)) {
		r->base_ns = last_ns - least(last_ns, end_ns);
		buf_printf(&r->rows, FAILURE_ROW "the times of operations are estimates, because the trace does not have the load's requests\n",
			   "warning");
	}
}

uint64_t test_align(struct report *r, struct failure *f)
{
	const uint64_t end_ns = survey_trace(r, f);

	align_history(r, end_ns);
	return end_ns;
}

static void add_spotlight(struct report *r, const char *name, uint64_t at_ns, const char *label)
{
	struct buf b = {};

	buf_printf(&b, "--spotlight=%s@%juns=%s%c", name, (uintmax_t)at_ns, label, '\0');
	buf_put_shell_word(&r->spotlights, b.at);
	buf_release(&b);
}

/* --- The messages about a key --- */

static bool is_accident(const struct message *m)
{
	return !m->is_request && (*m->lost || m->overtaken);
}

static void select_key(struct report *r, struct wire_text key)
{
	struct json_scan error;
	const struct wire_value value = wire_alone(key.p, key.len, &error);
	struct buf option = {};

	buf_puts(&option, "--key=");
	if (value.kind == WIRE_STRING)
		option.len += wire_decode(&value, buf_room(&option, key.len));
	else
		buf_add(&option, key.p, key.len);
	buf_putc(&option, '\0');
	buf_put_shell_word(&r->selection, option.at);
	buf_release(&option);
}

/* Returns the index of the first of the last writes, and highlights them if `marks`. */
static size_t find_last_writes(struct report *r, const struct messages *all, bool marks)
{
	size_t first = all->count, writes = 0;

	while (first && writes < WRITES_LISTED)
		writes += all->message[--first].is_request;
	for (const struct message *m = all->message + first; marks && m < all->message + all->count; m++)
		if (m->is_request)
			add_spotlight(r, m->src, m->sent_ns, --writes ? "the previous write" : "the last write");
	return first;
}

/* Lists the last writes with all that follows them, and the last messages that were lost or reordered. */
static void list_key(struct report *r, struct wire_text key, bool marks)
{
	struct messages *all = messages_read(r, (struct message_filter){ .until_ns = r->at_ns, .only_changes = true, .key = key });
	const size_t first = find_last_writes(r, all, marks);
	size_t accidents = 0;

	for (size_t i = 0; i < all->count; i++)
		accidents += is_accident(&all->message[i]);
	for (size_t i = 0; i < all->count; i++) {
		const struct message *m = &all->message[i];
		const bool is_last_accident = is_accident(m) && --accidents < ACCIDENTS_LISTED;

		if (is_last_accident || (i >= first && (i < first + LINES_LISTED || m->is_request)))
			messages_put(&r->messages, m);
		if (is_last_accident && !accidents && marks)
			add_spotlight(r, m->dest, m->delivered ? m->delivered_ns : m->sent_ns,
				      m->delivered ? "receives a reordered message" : "misses a message");
	}
	buf_printf(&r->messages_title, "The last writes to key %.*s, and their messages", (int)key.len, key.p);
	/* Replicas may exchange their data in a form that hides the key. */
	for (size_t i = 0; i < all->count && !r->selection.len; i++)
		if (!all->message[i].is_request)
			select_key(r, key);
	free(all);
}

static void list_key_of_contradiction(struct report *r)
{
	struct report_history h = report_history(r);

	if (report_next(&h, r->line[REPORT_LINES_MAX - 1]) && h.field[REPORT_KEY].kind)
		list_key(r, h.field[REPORT_KEY].json, false);
	(void)report_next(&h, UINT64_MAX);
}

/* --- The last messages --- */

/* Lists the last messages, and the last requests that were not served. */
static void list_last(struct report *r, struct message_filter filter, size_t count)
{
	struct messages *all = messages_read(r, filter);
	size_t unserved = 0;

	for (size_t i = 0; i < all->count; i++)
		unserved += all->message[i].unserved;
	for (size_t i = 0; i < all->count; i++) {
		const struct message *m = &all->message[i];
		const bool is_last_unserved = m->unserved && --unserved < ACCIDENTS_LISTED;

		if (is_last_unserved || i + count >= all->count)
			messages_put(&r->messages, m);
		if (filter.only_requests && i + LAST_MARKED >= all->count)
			add_spotlight(r, m->src, m->sent_ns, "one of the last requests");
	}
	free(all);
}

static void list_messages(struct report *r, const struct failure *f, const char *key)
{
	if (r->line[REPORT_LINES_MAX - 1]) {
		list_key_of_contradiction(r);
	} else if (*key) {
		list_key(r, (struct wire_text){ key, strlen(key) }, true);
	} else if (*f->dead) {
		buf_printf(&r->messages_title, "The last messages to %s before its exit", f->dead);
		list_last(r, (struct message_filter){ .until_ns = f->at_ns, .dest = f->dead }, INPUTS_LISTED);
	} else {
		buf_puts(&r->messages_title, "The last requests");
		list_last(r, (struct message_filter){ .only_requests = true }, REQUESTS_LISTED);
	}
}

/* --- The page --- */

static void take_arguments(struct report *r, char **argv)
{
	const char *rest = strchrnul(argv[VERDICT], '\n');

	buf_add(&r->verdict, argv[VERDICT], (size_t)(rest - argv[VERDICT]));
	buf_puts(&r->details, rest + (*rest == '\n'));
	buf_puts(&r->command, argv[COMMAND]);
	r->links = argv + LINKS;
}

enum exit_status test_report_main(int argc, char **argv)
{
	static struct failure f;
	struct report r = { .failed = true, .test = true };
	struct buf why = {};
	uint64_t end_ns;
	bool written;

	if (argc < LINKS)
		die(EXIT_USAGE, "'" TEST_REPORT_NAME "' is internal to faultline-bats(7)");
	r.directory = r.kept = argv[DIRECTORY];
	take_arguments(&r, argv);
	end_ns = test_align(&r, &f);
	if (*argv[LINCHECK])
		report_contradiction(&r, argv[LINCHECK], &why);
	/* With --restart, a node may exit long before the failure. */
	if (r.at_ns || *argv[KEY])
		*f.dead = '\0';
	else if (*f.dead)
		r.at_ns = f.at_ns;
	else
		f.gap_line = test_coverage_gap_line(&r, end_ns);
	list_messages(&r, &f, argv[KEY]);
	if (end_ns)
		report_explain(&r, &f);
	buf_puts(&r.rows, argv[ROWS]);
	written = report_write(&r, end_ns);
	buf_release(&why);
	report_release(&r);
	return written ? EXIT_DONE : EXIT_SYSTEM;
}
