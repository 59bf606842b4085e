/*
 * report: explains a run from the `trace` and the `history` in its directory. A missing file only leaves its part out.
 * The caller sets the verdict, the command, and what it knows of the failure.
 */
#ifndef REPORT_REPORT_H
#define REPORT_REPORT_H

#include "cmd/netfault/kit/failure.h"
#include "cmd/netfault/keep/keep.h"
#include "cmd/netfault/keep/listing.h"
#include "cmd/netfault/kit/settings.h"
#include "lib/format/bands.h"
#include "lib/base/json/wire.h"

#include <stdio.h>

enum { REPORT_LINES_MAX = 8, REPORT_TEXT_BYTES = 100 };

struct report {
	const char *directory, *kept;   /* where the files are, and where the user will find them (or nullptr) */
	struct listing originals;       /* the run's own files in `directory`, which the report must not replace */
	bool failed, virtual_time, hosts;
	uint64_t base_ns;               /* what the history's clock showed when the run started */
	char anomaly[REPORT_TEXT_BYTES];        /* empty: unknown */
	char common_name[REPORT_TEXT_BYTES];    /* such as "write skew" for G2; empty: it has no other name */
	uint64_t at_ns;                 /* when the failure was complete; 0: unknown */
	uint64_t failure_ns;            /* that time, or when a node exited; report_explain sets it */
	char lost_writes[3 * REPORT_TEXT_BYTES];        /* their number and the first elements; empty: none */
	uint64_t line[REPORT_LINES_MAX];        /* the invoke lines of the contradicting operations; 0: unused */
	uint64_t culprit;               /* the one of those lines whose operation shows the anomaly */
	char node[FAILURE_NAME_BYTES];  /* the node that failed, or empty */
	const char *unrepeatable;       /* why the command may not reproduce the run; empty or nullptr: it does */
	struct buf verdict, command, rows;
	struct buf measurements;        /* further rows, which only the page shows */
	struct buf earlier_losses;      /* the lines about lost data that only the page shows */
	struct buf spotlights;          /* options for spacetime, quoted for a shell */
	struct bands bands;

	/* Only the page of a bats test (test.h) has these. */
	bool test;
	struct buf details;             /* the lines of the verdict after the first */
	struct buf messages, messages_title;
	struct buf selection;           /* further options for spacetime, quoted for a shell */
	char *const *links;             /* relative paths; nullptr ends them */
};

/*
 * Notes the run's own files, before the report writes any. With `has_results`, a workload has already written its
 * results and diagrams to the directory.
 */
void report_reserve(struct report *, bool has_results);
/* Returns the name in `directory` for a file of the report. It gets KEEP_PREFIX if the run has its own of that name. */
struct keep_name report_name(const struct report *, const char *name);
/* Runs `lincheck ARGUMENTS`, which check `history`. A contradiction fills in the failure, and replaces `why`. */
void report_contradiction(struct report *, const char *arguments, struct buf *why);
/* Reads the trace and, after a failure, adds the rows that explain it. */
void report_explain(struct report *, const struct failure *);
/* The same for a run without a workload. A judge of the form `lincheck ... history` can name the anomaly. */
void report_explain_judged(struct report *, const char *judge, const struct failure *);
/* Starts the command of hosts with a `cd`, because the plan, the servers and the adapters may have relative paths. */
void report_put_directory(const struct report *, struct buf *command);
/*
 * Sets the command that reproduces a single run, whose stdin was `input` (nullptr: empty).
 * The command reads copies of pipes and of stdin, which are written to `kept`. Returns false after a warning.
 */
bool report_command(struct report *, const struct net_options *, const struct buf *input);
/* Writes picture.svg without the page. */
void report_draw(const struct report *);
/*
 * Writes index.html, picture.svg if `draw`, and player.html after a failure.
 * Adds the rows that name the files, or warns and returns false.
 */
bool report_write(struct report *, bool draw);
/* Appends the row that belongs beside the command, if the run was not repeatable. */
void report_unrepeatable(const struct report *, struct buf *);
void report_release(struct report *);

/* --- Private to this module --- */

enum { REPORT_PROCESS, REPORT_TIME, REPORT_TYPE, REPORT_F, REPORT_CLIENT, REPORT_NODE, REPORT_CODE, REPORT_KEY,
       REPORT_VALUE, REPORT_FIELDS };

struct report_history {
	FILE *file;
	char *text;
	size_t room;
	uint64_t line, process, time_ns;
	bool has_earlier_runs;          /* their events get the time 0 */
	uint64_t base_ns;               /* what the clients' clocks showed when the run started */
	struct wire_value field[REPORT_FIELDS];
};

/* Opens a file in the run's directory for reading, or returns nullptr. */
FILE *report_open(const struct report *, const char *name);
struct report_history report_history(const struct report *);
/* Reads the next event from line `from` on. At the end, it releases the reader and returns false. */
bool report_next(struct report_history *, uint64_t from);
/* Escapes text between two pieces of markup. Unlike svg_text, it keeps newlines and tabs. */
void report_put_text(FILE *page, const char *before, const struct buf *text, const char *after);
/* Writes a link to a relative path. */
void report_put_link(FILE *page, const char *path);
/* False for a test's run that has kept its logs as NAME.log, without times, instead of in node-logs. */
bool report_has_timed_logs(const struct report *);
/* Links to the logs and, after a failure, shows an excerpt of each. */
void report_logs(const struct report *, FILE *page);
/* Cuts a time to milliseconds, as the diagram does. */
double report_seconds(double s);
/* Lists, after `before`, the faults in force at `at_s` that ended by `until_s`. */
void report_list_faults(struct buf *, const char *before, const struct bands *, double at_s, double until_s);
/* Adds the row of the faults of a failure at `at_s`, whose first involved operation started at `involved_s`. */
void report_faults(struct report *, double at_s, double involved_s);
/* Adds a row for each of the last faults up to that time that have started at a call, or damaged a file. */
void report_points(struct report *, uint64_t until_ns);
/* Adds a row for each of the last losses of data up to that time, and puts the others into `earlier_losses`. */
void report_lost_files(struct report *, uint64_t until_ns);
/* Writes throughput and latency as an SVG element and its legend, which use the styles of the page. */
void report_chart(const struct report *, uint64_t history_bytes, FILE *page);

#endif
