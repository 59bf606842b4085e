/*
 * job: see job.h.  Each kind of job is a sink; what they share is the input, the
 * bound and the fleet.
 */
#include "cmd/hashring/job.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <sys/ioctl.h>

#include "lib/base/os/stop.h"
#include "cmd/hashring/input/flow_io.h"
#include "cmd/hashring/input/header.h"
#include "cmd/hashring/layout/caveat.h"
#include "cmd/hashring/draw/circle.h"
#include "cmd/hashring/report/explain.h"
#include "cmd/hashring/identify.h"
#include "cmd/hashring/report/plan.h"
#include "cmd/hashring/reload.h"
#include "cmd/hashring/requests.h"
#include "cmd/hashring/route/split.h"
#include "cmd/hashring/report/stats.h"
#include "cmd/hashring/route/total.h"

/* Width of the terminal that stdout is, or 0. */
static unsigned columns(void)
{
	struct winsize size;

	if (!isatty(STDOUT_FILENO))
		return 0;
	return !ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) && size.ws_col ? size.ws_col : 80;
}

struct flow_input job_input(const struct job *j)
{
	bool report = j->stats || j->summary || j->split || j->split_old;

	if (isatty(STDIN_FILENO) && !j->header_lines)
		warn("reading keys from the terminal; press Ctrl-D to finish");
	return (struct flow_input){
		.fd = STDIN_FILENO, .name = "stdin", .delimiter = j->end_in, .line_bytes_max = j->line_bytes_max,
		.csv = j->keys.csv ? j->keys.separator : '\0', .lines_before = j->header_lines,
		.progress = isatty(STDERR_FILENO) && !isatty(STDIN_FILENO) && (report || !isatty(STDOUT_FILENO)),
	};
}

void job_read_header(struct job *j)
{
	const struct flow_input input = job_input(j);

	j->header_lines = header_read(&j->header, &input);
	if (!j->header_lines)
		return;
	if (j->column)
		header_select(&j->header, &j->keys, j->column);
	buf_putc(&j->header, j->end_out);
}

void job_print_header(const struct job *j)
{
	const bool only_keys = j->diff && !j->lines && !j->only && !j->only_old;

	if (j->header.len && !(only_keys || j->json || j->stats || j->split || j->split_old))
		flow_print(j->header.at, j->header.len);
}

/* Operands as records, with bytes behind each that may be read.  JSON over several lines is a record all the same. */
static struct ring_key *operand_records(char **operand, size_t n, bool json_lines)
{
	struct ring_key *records = must_calloc(n + 1, sizeof *records);
	struct json_scan scan;

	for (size_t i = 0; i < n; i++) {
		size_t len = strlen(operand[i]);
		uint8_t *copy = must_calloc(len + FLOW_SLACK, 1);

		if (json_lines && !json_scan(&scan, operand[i], len, NULL, 0, NULL))
			len = json_line(operand[i], len, (char *)copy);
		else
			memcpy(copy, operand[i], len);
		records[i] = (struct ring_key){ copy, len };
	}
	return records;
}

/* Slots go the way of keys, so that whatever prints these, counts them or compares their owners does so with slots. */
static void run_slots(const struct route *route, const struct flow_sink *sink)
{
	enum { CHUNK = 1 << 12, DIGITS = 16 };
	const uint32_t slots = (uint32_t)ring_points(route->ring);
	struct ring_key *record = must_calloc(CHUNK, sizeof *record);
	char *text = must_calloc(CHUNK * DIGITS + FLOW_SLACK, 1);

	for (uint32_t i = 0, n; i < slots; i += n) {
		for (n = 0; n < CHUNK && i + n < slots; n++) {
			char *digits = text + n * DIGITS;

			record[n] = (struct ring_key){ (uint8_t *)digits, (size_t)sprintf(digits, "%u", i + n) };
		}
		flow_records("slot", sink, record, n);
	}
	free(record);
	free(text);
}

void job_need_slots(const char *option, const struct fleet *fl)
{
	if (!(ring_algo_traits(fl->state.algo) & RING_SLOTTED))
		die_usage("%s requires -a slots or -a redis: %s has no slots", option, ring_algo_name(fl->state.algo));
}

/* The replicas per key for which --bound reserves room.  carbon stores only one per host, however many nodes the host has. */
static uint32_t bounded_replicas(const struct route *route, uint32_t replicas)
{
	const uint32_t most = ring_owners_max(route->ring);
	uint32_t live = 0;

	for (uint32_t i = 0; i < route->nodes->n; i++)
		live += route->nodes->at[i].weight > 0;
	return most < live && most < replicas ? most : replicas;
}

static void run(const struct job *j, struct route *route, const struct flow_sink *sink)
{
	size_t n = (size_t)j->operands - (j->diff ? 2 : 0);
	struct flow_input input = { .fd = -1 };
	struct bound bound;

	if (j->slots) {
		run_slots(route, sink);
		return;
	}
	job_print_header(j);
	if (!n)
		input = job_input(j);
	if (j->bound) {
		uint64_t total = j->total ? j->total : n;

		if (route->passes_full)
			total = 0;
		else if (!total)
			total = total_records(&input, j->threads);
		bound_init(&bound, route->nodes, j->bound, total * bounded_replicas(route, j->replicas));
		route->bound = &bound;
	}
	if (n) {
		struct ring_key *records = operand_records(j->operand + (j->diff ? 2 : 0), n, j->keys.path && j->end_out);

		flow_records("operand", sink, records, n);
		for (size_t i = 0; i < n; i++)
			free((void *)(uintptr_t)records[i].p);
		free(records);
	} else {
		flow_run(&input, sink, j->bound ? 1 : j->threads);
	}
	if (!j->bound)
		return;
	if (bound.fewer)
		warn("%llu keys have fewer than %u owners because the other nodes were full; raise --bound",
		     (unsigned long long)bound.fewer,
		     j->replicas);
	bound_release(&bound);
}

/* Said once, where there cannot be as many owners, or as many zones, as were asked for. */
static void warn_replicas(const struct fleet *fl, uint32_t replicas)
{
	const struct nodes *nodes = &fl->state.nodes;
	const uint32_t most = ring_owners_max(fl->ring);
	uint8_t *seen = must_calloc(RING_ZONES_MAX + 1, 1);
	uint32_t live = 0, zones = 0;

	for (uint32_t i = 0; i < nodes->n; i++) {
		if (!nodes->at[i].weight)
			continue;
		live++;
		zones += !seen[nodes->at[i].zone];
		seen[nodes->at[i].zone] = 1;
	}
	free(seen);
	if (replicas > most && most < live)
		warn("%u replicas requested, but each key gets only %u: carbon stores one replica per host; "
		     "for DIVERSE_REPLICAS = False, give each node its own zone", replicas, most);
	else if (replicas > live)
		warn("%u replicas requested, but each key gets only %u: there are no more nodes with weight", replicas, live);
	else if (replicas > zones && nodes->zones)
		warn("%u replicas in %u zones: some replicas of each key share a zone", replicas, zones);
}

struct route job_route(const struct job *j, struct fleet *fl)
{
	struct keys_conf keys = j->keys;
	uint32_t other = RING_NONE;
	struct nodes_fault fault;
	struct route route;

	if (fl->state.like.set.slot && (j->replicas > 1 || j->bound))
		die_usage("%s cannot be used with the output of `cluster nodes`: Redis Cluster stores each key on one master",
			  j->bound ? "--bound" : "--replicas");
	if (j->other) {
		other = nodes_other(&fl->state.nodes, j->other, &fault);
		if (other == RING_NONE)
			die_usage("--else '%s': %s", j->other, fault.why);
	}
	caveat_layout(fl->state.algo, &fl->state.nodes, j->replicas);
	keys.optional = j->other;
	keys.addresses = fl->state.like.addresses;
	keys.tag = j->hash_tag;
	route = (struct route){
		.ring = fl->ring, .nodes = &fl->state.nodes, .keys = keys, .replicas = fl->replicas ? fl->replicas : j->replicas,
		.other = other, .placed = fl->replicas > 0, .slots = j->slots, .passes_full = fl->state.like.set.passes_full,
	};
	if (!j->explain && j->operands == (j->diff ? 2 : 0))
		route_expect_stream(&route, STDIN_FILENO);
	return route;
}

/* A report is made in memory: a pipe that does not block is then waited for, as by the records. */
struct report {
	FILE *out;
	char *text;
	size_t len;
};

static FILE *report_begin(struct report *r)
{
	r->out = open_memstream(&r->text, &r->len);
	if (!r->out)
		die(EXIT_SYSTEM, "cannot allocate the report");
	return r->out;
}

static void report_end(struct report *r)
{
	if (fclose(r->out))
		die(EXIT_SYSTEM, "cannot allocate the report");
	flow_print(r->text, r->len);
	free(r->text);
}

/* Of the node that an option names; RING_NONE where it was not given. */
static uint32_t position(const struct job *j, const struct nodes *nodes, const char *option, const char *name)
{
	uint32_t at = name ? nodes_find(nodes, name, strlen(name)) : RING_NONE;

	if (!name || at != RING_NONE)
		return at;
	if (j->reload)
		return nodes->n;        /* it may come */
	die(EXIT_USAGE, "%s '%s': no such node", option, name);
}

struct emit job_emit(const struct job *j, const struct route *route)
{
	return (struct emit){
		.route = route, .end = j->end_out, .only = position(j, route->nodes, "--only", j->only),
		.format = j->json ? EMIT_JSON : j->keys.set ? EMIT_SET : EMIT_TEXT,
	};
}

static void run_emit(const struct job *j, struct route *route)
{
	struct emit e = job_emit(j, route);
	struct flow_sink sink = emit_sink(&e);

	emit_init(&e);
	run(j, route, &sink);
	emit_release(&e);
}

static void run_stats(const struct job *j, struct route *route, const struct fleet *fl)
{
	struct stats st = { .route = route, .algorithm = ring_algo_name(fl->state.algo), .top = j->top };
	struct flow_sink sink = stats_sink(&st);
	struct report r;

	stats_init(&st);
	run(j, route, &sink);
	stats_report(report_begin(&r), &st, j->json ? 0 : columns());
	report_end(&r);
	stats_release(&st);
	stop_input_end();
}

static struct split split_of(const struct job *j, const struct route *route, const char *directory)
{
	return (struct split){
		.route = route, .directory = directory, .end = j->end_out, .header = &j->header,
		.input = j->slots || j->operands > (j->diff ? 2 : 0) ? -1 : STDIN_FILENO,
	};
}

static void run_split(const struct job *j, struct route *route)
{
	struct split sp = split_of(j, route, j->split);
	struct flow_sink sink = split_sink(&sp);

	split_init(&sp);
	run(j, route, &sink);
	split_end(&sp);
}

static struct draw_fleet drawn(const struct fleet *fl)
{
	return (struct draw_fleet){ fl->ring, fl->state.nodes.at, fl->state.nodes.n };
}

/* was: NULL, or the fleet that a plan is from */
static void draw(const struct fleet *is, const struct fleet *was, const uint32_t *kept)
{
	struct draw_fleet old = was ? drawn(was) : drawn(is);
	struct draw_circle d = {
		.is = drawn(is), .was = was ? &old : NULL, .kept = kept, .caption = ring_algo_name(is->state.algo),
	};
	struct report r;

	draw_circle(report_begin(&r), &d);
	report_end(&r);
}

/* Returns how many keys moved in excess, where that was asked. */
static uint64_t run_plan(const struct job *j, struct route *was, struct route *is, const uint32_t *kept)
{
	struct plan p = {
		.was = was, .is = is, .kept = kept, .summary = j->summary, .json = j->json, .lines = j->lines, .end = j->end_out,
		.from = position(j, was->nodes, "--only-old", j->only_old), .to = position(j, is->nodes, "--only", j->only),
	};
	struct split sp = j->split ? split_of(j, is, j->split) : split_of(j, was, j->split_old);
	struct flow_sink sink;
	uint64_t excess = 0;
	struct report r;

	if (sp.directory) {
		split_init(&sp);
		p.split = &sp;
	}
	sink = plan_sink(&p);
	plan_init(&p);
	run(j, is, &sink);
	if (p.split)
		split_end(&sp);
	if (j->summary) {
		excess = plan_report(report_begin(&r), &p, j->json ? 0 : columns());
		report_end(&r);
	}
	plan_release(&p);
	return excess;
}

static uint64_t run_diff(const struct job *j)
{
	struct fleet was, is;
	struct route was_route, is_route;
	uint64_t excess = 0;
	uint32_t *kept;

	fleet_load_two(&was, &is, &j->fleet, j->operand[0], j->operand[1]);
	if (j->slots) {
		job_need_slots("--slots", &is);
		if (ring_points(was.ring) != ring_points(is.ring))
			die_usage("--slots needs equal numbers of slots: '%s' has %llu, but '%s' has %llu",
				  j->operand[0], (unsigned long long)ring_points(was.ring),
				  j->operand[1], (unsigned long long)ring_points(is.ring));
	}
	kept = like_kept(&was.state.like, &was.state.nodes, &is.state.like, &is.state.nodes);
	if (j->draw) {
		draw(&is, &was, kept);
	} else {
		if (j->replicas > 1)
			warn_replicas(&is, j->replicas);
		was_route = job_route(j, &was);
		is_route = job_route(j, &is);
		excess = run_plan(j, &was_route, &is_route, kept);
	}
	free(kept);
	fleet_release(&was);
	fleet_release(&is);
	return excess;
}

static void run_one(const struct job *j)
{
	struct fleet fl;
	struct route route;
	struct report r;

	fleet_load(&fl, &j->fleet);
	if (j->slots)
		job_need_slots("--slots", &fl);
	route = job_route(j, &fl);
	if (j->replicas > 1)
		warn_replicas(&fl, j->replicas);
	if (j->draw) {
		draw(&fl, NULL, NULL);
	} else if (j->explain) {
		struct ring_key key = { (const uint8_t *)j->explain, strlen(j->explain) };

		explain_key(report_begin(&r), &fl, &route, &key, j->json);
		report_end(&r);
	} else if (j->stats) {
		run_stats(j, &route, &fl);
	} else if (j->split) {
		run_split(j, &route);
	} else {
		run_emit(j, &route);
	}
	fleet_release(&fl);
}

enum exit_status job_run(const struct job *j)
{
	if (j->update) {
		fleet_update(&j->fleet);
		return EXIT_DONE;
	}
	if (j->identify)
		return identify_run(j);
	if (j->requests)
		return requests_run(j);
	if (j->reload)
		return reload_run(j);
	if (j->diff)
		return run_diff(j) ? EXIT_NO : EXIT_DONE;
	run_one(j);
	return EXIT_DONE;
}
