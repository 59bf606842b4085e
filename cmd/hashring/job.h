/* job: the options of one run of hashring, and the function that runs it. */
#ifndef HASHRING_JOB_H
#define HASHRING_JOB_H

#include "cmd/hashring/route/emit.h"
#include "cmd/hashring/layout/fleet.h"
#include "lib/base/json/scan.h"

struct job {
	struct fleet_conf fleet;
	struct keys_conf keys;          /* its paths point to the two below, if given */
	struct json_path key_path, set_path;
	const char *column;             /* the name of the key's field, or NULL */
	bool has_header;
	struct buf header;              /* with the terminator of the output; empty if there is none */
	uint64_t header_lines;
	uint32_t replicas;
	const char *copies;             /* the argument that gave `replicas`, or NULL */
	uint64_t bound, total;          /* in millionths; in keys; 0: not given */
	size_t line_bytes_max;
	char end_in, end_out;
	bool json, stats, diff, summary, draw, update;  /* at most one of stats, diff, draw, update; or diff and draw */
	bool requests, needs;           /* lines are client requests (requests.h) */
	bool reload, hash_tag, slots, identify;
	bool lines;                     /* with diff */
	uint32_t top;                   /* with stats; 0: none */
	const char *other;              /* --else: the node that gets lines without a key, or NULL */
	const char *only, *split, *explain, *key_file;
	const char *only_old, *split_old;       /* with diff */
	unsigned threads;
	char **operand;                 /* keys; after OLD and NEW where diff is set */
	int operands;
	bool literal;                   /* `--` precedes the operands, so none is a mistake */
};

/* Exits with a usage error if the options contradict each other, and warns of those that have no effect. */
void job_check(const struct job *);

/* Reads the header from stdin, and sets keys.field if `column` names it. */
void job_read_header(struct job *);

/* Prints the header, if there is one and stdout gets whole records. */
void job_print_header(const struct job *);

/* Derive from the job: how to read stdin, how to route to these nodes, and the output (call emit_init on it). */
struct flow_input job_input(const struct job *);
struct route job_route(const struct job *, struct fleet *);
struct emit job_emit(const struct job *, const struct route *);

/* Exits with a message about the option unless the layout has slots. */
void job_need_slots(const char *option, const struct fleet *);

/* Runs the job on stdin and stdout.  Exits with a message on failure. */
enum exit_status job_run(const struct job *);

#endif
