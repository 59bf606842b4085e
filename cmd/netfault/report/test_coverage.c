/* test_coverage: see test_coverage.h.  Recovers the options that the account needs from the trace. */
#include "cmd/netfault/report/test_coverage.h"
#include "cmd/netfault/account/account.h"
#include "cmd/netfault/report/test.h"
#include "cmd/netfault/sandbox/scratch.h"
#include "lib/format/trace/trace.h"

static void add_node(struct net_options *o, struct wire_text name)
{
	static struct net_node node[NET_NODES_MAX];

	o->topology.node = node;
	for (size_t i = 0; i < o->topology.nodes; i++)
		if (wire_text_is(name, node[i].name))
			return;
	if (o->topology.nodes < NET_NODES_MAX)
		node[o->topology.nodes++].name = scratch_text("%.*s", (int)name.len, name.p);
}

static void read_header(struct net_options *o, const struct trace_event *header)
{
	static const struct fault_order any_fault = { .kind = FAULT_ORDER_CRASH };
	char word[PIPE_BUF];

	for (size_t i = 0; trace_header_string(header, "nodes", i, word, sizeof(word)); i++)
		add_node(o, wire_text_of(word));
	for (size_t i = 0; trace_header_string(header, "options", i, word, sizeof(word)); i++) {
		if (!strcmp(word, "--nemesis") && trace_header_string(header, "options", ++i, word, sizeof(word))) {
			o->faults.model.nemesis |= strcmp(word, "stall") != 0 ? FAULT_NEMESIS_ALL : FAULT_NEMESIS_STALL;
		} else if (!strcmp(word, "--plan")) {
			o->faults.model.orders = &any_fault;
			o->faults.model.order_count = 1;
		} else if (!strcmp(word, "--members") && trace_header_string(header, "options", ++i, word, sizeof(word))) {
			o->topology.members = scratch_text("%s", word);
		}
	}
}

/* The nodes of a hub, and nodes that were started later, are not in the header.  Returns the number of stalls. */
static uint64_t read_options(struct net_options *o, const char *trace)
{
	struct trace_reader *reader = trace_reader_open(trace);
	struct trace_event e;
	uint64_t stalls = 0;

	while (reader && trace_next(reader, &e) > 0) {
		stalls += trace_is_stall(&e);
		if (e.kind == TRACE_HEADER)
			read_header(o, &e);
		else if (e.kind == TRACE_START || e.kind == TRACE_PEER)
			add_node(o, e.node);
	}
	trace_reader_free(reader);
	return stalls;
}

/* Returns nullptr if there is no trace to read.  `o` gets the run's options. */
static struct account *measure(const struct report *r, uint64_t end_ns, struct net_options *o)
{
	const char *trace = scratch_text("%s/trace", r->directory);
	char why[BANDS_WHY_BYTES];
	struct account *a = nullptr;
	struct bands bands;
	bool has_data;

	if (!bands_read(&bands, trace, nullptr, 0, why, &has_data)) {
		failure_record()->coverage.counts.stalls = read_options(o, trace);
		a = account_new(o);
		account_add_bands(a, &bands);
		account_read(a, scratch_text("%s/history", r->directory), r->base_ns, end_ns);
	}
	bands_release(&bands);
	return a;
}

uint64_t test_coverage_gap_line(const struct report *r, uint64_t end_ns)
{
	struct net_options o = { .trial.strict = false };
	struct account *a = measure(r, end_ns, &o);
	struct buf warnings = {};
	const uint64_t line = a && account_settle(a, false, &warnings) ? account_gap_line(a) : 0;

	account_free(a);
	buf_release(&warnings);
	return line;
}

enum exit_status test_coverage_main(int argc, char **argv)
{
	static struct failure death;
	struct net_options o = { .trial.strict = argc > 2 };
	struct report r = { .directory = argv[1], .test = true };
	struct buf line = {}, warnings = {};
	struct account *a;
	bool passes;

	if (argc < 2)
		die(EXIT_USAGE, "'" TEST_COVERAGE_NAME "' is internal to faultline-bats(7)");
	a = measure(&r, test_align(&r, &death), &o);
	if (!a)
		die(EXIT_SYSTEM, "the coverage is unknown, because the trace cannot be read");
	passes = account_settle(a, true, &warnings);
	account_put(a, &line);
	buf_putc(&warnings, '\0');
	printf("%.*s\n", (int)line.len, line.at);
	for (char *rest = warnings.at; *rest;)
		printf("warning: %s\n", strsep(&rest, "\n"));
	account_free(a);
	report_release(&r);
	buf_release(&warnings);
	buf_release(&line);
	return passes ? EXIT_DONE : EXIT_NO;
}
