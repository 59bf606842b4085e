/*
 * job: what one run of hashring is asked to do, and its doing.
 */
#ifndef HASHRING_JOB_H
#define HASHRING_JOB_H

#include "lib/hashring/emit.h"
#include "lib/hashring/fleet.h"
#include "lib/base/json/scan.h"

struct job {
	struct fleet_conf fleet;
	struct keys_conf keys;          /* its paths are the two below, where given */
	struct json_path key_path, set_path;
	uint32_t replicas;
	const char *copies;             /* the same as given, or NULL */
	uint64_t bound, total;          /* millionths; keys.  0: not given */
	size_t line_bytes_max;
	char end_in, end_out;
	bool json, stats, diff, summary, draw, update;  /* at most one of stats, diff, draw, update; or diff and draw */
	bool requests, needs;           /* lines are requests of clients (requests.h) */
	bool reload, hash_tag, slots;
	bool lines;                     /* with diff */
	uint32_t top;                   /* with stats; 0: none */
	const char *other;              /* whose the lines without a key are, or NULL */
	const char *only, *split, *explain, *key_file;
	const char *only_old, *split_old;       /* with diff */
	unsigned threads;
	char **operand;                 /* keys; after OLD and NEW where diff is set */
	int operands;
};

/* Of standard input; of these nodes; of the lines with their owners, before emit_init. */
struct flow_input job_input(const struct job *);
struct route job_route(const struct job *, struct fleet *);
struct emit job_emit(const struct job *, const struct route *);

/* Ends the process where the layout has no slots, which the option is about. */
void job_need_slots(const char *option, const struct fleet *);

/* Does it, on stdin and stdout.  Ends the process with a message where it cannot be done. */
enum exit_status job_run(const struct job *);

#endif
