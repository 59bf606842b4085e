/* job_check: refuses combinations of options that make no sense.  See job.h. */
#include "cmd/hashring/job.h"

#include <string.h>

#include "lib/base/json/wire.h"
#include "lib/base/cli/opt.h"
#include "cmd/hashring/identify.h"
#include "cmd/hashring/nodes/mistake.h"

static void check_nodes(const struct job *j)
{
	const struct fleet_conf *f = &j->fleet;
	unsigned traits = f->algo ? ring_algo_traits(f->algo) : 0;
	bool needs_keys = j->operands <= (j->diff ? 2 : 0) &&
			  !(j->explain || j->draw || j->update || j->slots || j->stats);

	if (f->section && (!f->like || f->list || !(traits & RING_SECTIONED)))
		die_usage("--section requires --file and --like with nginx, haproxy, twemproxy or Envoy");
	if (f->like && j->hash_tag)
		die_usage("--hash-tag cannot be used with --like: the configuration decides which part of a key is hashed");
	if (f->replication && !(traits & RING_TOKENED))
		die_usage("--replication requires -a cassandra or --like cassandra; for several owners per key, use --replicas R");
	if (j->diff && (f->list || f->file || f->state))
		die_usage("--diff takes its nodes from OLD and NEW, not from --nodes, --file or --state");
	if (f->file && !strcmp(f->file, "-") && !j->operands && !j->explain && !j->draw && !j->update)
		die_usage("--file -: standard input has the nodes, so the keys must be operands");
	if (j->key_file && !strcmp(j->key_file, "-") && needs_keys)
		die_usage("--key-file -: standard input has the secret, so the keys must be operands");
	if (f->state && !strcmp(f->state, "-"))
		die_usage("--state -: the state must be a named file, not standard input");
	if (j->diff && j->operands < 2)
		die_usage("--diff needs two lists of nodes: OLD and NEW");
	if (!j->diff && !f->list && !f->file && (j->update || !f->state))
		die_usage("no nodes: use --nodes LIST or --file FILE");
	if (j->update && !f->state)
		die_usage("--update needs --state FILE");
	if (f->state && f->algo && !(traits & RING_NUMBERED))
		die_usage("%s does not use --state: only anchor, jump and slots have a state file", ring_algo_name(f->algo));
	if (f->capacity && (f->algo ? strcmp(ring_algo_name(f->algo), "anchor") && strcmp(ring_algo_name(f->algo), "slots")
				    : !f->state))
		die_usage("--capacity requires -a anchor or -a slots");
	if (f->numbered && !(traits & RING_NUMBERED))
		die_usage("--numbered requires -a anchor, -a jump or -a slots");
	if (f->ring.points && f->algo && strcmp(ring_algo_name(f->algo), "ring") != 0)
		die_usage("--points requires -a ring");
	if (f->ring.table && (!(traits & RING_TABLE) || (traits & RING_NUMBERED)))
		die_usage("--table requires -a maglev or -a envoy-maglev");
	if (j->key_file && (traits & RING_COMPAT))
		die_usage("--key-file cannot be used with %s, which must hash as that program does", ring_algo_name(f->algo));
}

static void check_plan(const struct job *j)
{
	bool only = j->only || j->only_old;
	bool split = j->split || j->split_old, report = j->summary || j->draw;

	if (!j->diff && (j->summary || j->lines || j->only_old || j->split_old))
		die_usage("%s requires --diff", j->summary ? "--summary" : j->lines ? "--lines" : j->only_old ? "--only-old"
			  : "--split-old");
	if (j->diff && (j->lines + report + split > 1 || (j->split && j->split_old) || (only && (j->lines || report))))
		die_usage("--diff: --lines, --split, --split-old, --summary and --draw exclude each other; only --split and "
			  "--split-old can be used with --only or --only-old");
	if (j->json && (j->lines || j->split_old))
		die_usage("--json cannot be used with %s", j->lines ? "--lines" : "--split-old");
}

/* Checks the options that apply only to a stream of lines, or to keys inside lines. */
static void check_stream(const struct job *j)
{
	const char *file = j->fleet.state ? j->fleet.state : j->fleet.file;

	if (j->needs && !j->requests)
		die_usage("--needs requires --requests");
	if (j->reload && (!file || !strcmp(file, "-")))
		die_usage("--reload needs a file of nodes: --file or --state");
	if (j->operands && (j->reload || j->requests))
		die_usage("'%s': %s reads standard input, and takes no keys", j->operand[0], j->reload ? "--reload" : "--requests");
	if (j->has_header && j->operands > (j->diff ? 2 : 0))
		die_usage("'%s': --header reads standard input, and takes no keys; to read a file, use <FILE", j->operand[j->diff ? 2 : 0]);
	if (j->other && !j->keys.path && !j->keys.field && !j->requests)
		die_usage("--else needs --field, --json-key or --requests: without them, no line can lack a key");
	if (j->requests && j->other && (!*j->other || strlen(j->other) > WIRE_NAME_BYTES_MAX || !json_utf8(j->other, strlen(j->other))))
		die_usage("--else '%s': with --requests, the name must be 1 to %d bytes of UTF-8", j->other, WIRE_NAME_BYTES_MAX);
	if (j->slots && j->operands > (j->diff ? 2 : 0))
		die_usage("'%s': --slots takes no keys", j->operand[j->diff ? 2 : 0]);
}

static void check_outputs(const struct job *j)
{
	const struct { bool given; const char *option; } modes[] = {
		{ j->stats, "--stats" }, { j->diff, "--diff" }, { j->explain != nullptr, "--explain" },
		{ j->draw && !j->diff, "--draw" }, { j->split && !j->diff, "--split" }, { j->update, "--update" },
	};
	const char *report = nullptr;

	for (size_t i = 0; i < sizeof modes / sizeof *modes; i++) {
		if (modes[i].given && report)
			die_usage("%s cannot be used with %s", report, modes[i].option);
		report = modes[i].given ? modes[i].option : report;
	}
	if (report && ((j->only && !j->diff) || j->keys.set))
		die_usage("%s cannot be used with a report (such as --stats) or --split", j->keys.set ? "--json-set" : "--only");
	if (j->keys.set && !j->keys.path)
		die_usage("--json-set needs --json-key");
	if (j->total && !j->bound)
		die_usage("--total requires --bound");
	if (j->bound && (j->diff || j->explain || j->draw))
		die_usage("--bound cannot be used with --diff, --explain or --draw: its owners depend on the whole input");
	if (j->top && !j->stats)
		die_usage("--top requires --stats");
	if (j->json && (j->split || j->draw))
		die_usage("--json cannot be used with --draw or --split");
	if (j->operands > (j->diff ? 2 : 0) && (j->explain || j->draw || j->update))
		die_usage("'%s': --explain, --draw and --update take no keys", j->operand[j->diff ? 2 : 0]);
}

/* Released versions accept these combinations, so scripts may rely on them. */
static void warn_ignored(const struct job *j)
{
	const struct fleet_conf *f = &j->fleet;

	if (j->draw && j->summary)
		warn("--summary has no effect with --draw");
	if (j->draw && (j->replicas > 1 || f->replication))
		warn("%s has no effect with --draw, which shows first owners only",
		     f->replication ? "--replication" : "--replicas");
	if (f->ring.points && f->state)
		warn("--points has no effect with --state");
	else if (f->ring.points && j->bound && !f->algo)
		warn("--points has no effect with --bound, which uses hrw unless -a is given");
}

void job_check(const struct job *j)
{
	if (j->identify)
		identify_check(j);
	check_nodes(j);
	check_outputs(j);
	check_plan(j);
	check_stream(j);
	warn_ignored(j);
	if (j->fleet.list)
		mistake_file_as_list(j->fleet.list);
	if (j->literal)
		return;
	if (j->operands == (j->diff ? 3 : 1))
		mistake_file_as_key(j->operand[j->operands - 1]);
	if (j->fleet.list && j->operands)
		mistake_spaced_list(j->fleet.list, j->operand[0]);
}
