/*
 * failure: why a run failed, as data for the netfault that started the run for --seeds.
 *
 * The parent names a file in FAILURE_ENV, and the run writes one struct failure to it.  Nodes, clients and the judge
 * do not inherit the variable, so nothing that they print changes the record.
 */
#ifndef NETFAULT_FAILURE_H
#define NETFAULT_FAILURE_H

#include "cmd/netfault/kit/coverage.h"

#include <limits.h>
#include <stdint.h>
#include <sys/types.h>

#define FAILURE_ENV "NETFAULT_FAILURE"
/* If this is set, the run keeps its files only if it fails. */
#define FAILURE_STAGED_ENV "NETFAULT_STAGED"
#define FAILURE_ROW "  %-13s "          /* the format of the label that starts a row below the verdict */
enum { FAILURE_NAME_BYTES = 80, FAILURE_ERROR_BYTES = 512, FAILURE_WHOLE_ERROR_BYTES = 4096 };

/*
 * A run records its first failure.  Until there is one, it records its last warning.  FAILURE_CUT_OFF, a client host
 * that has not exited at --until, gives way to any other failure.  FAILURE_SYSTEM replaces any other failure.
 * The code compares sources: those of the tested system precede FAILURE_TWICE, and those of the setup follow it.
 */
enum failure_source {
	FAILURE_NONE, FAILURE_WARNING, FAILURE_CUT_OFF,
	FAILURE_NODE, FAILURE_CLIENT, FAILURE_JUDGE, FAILURE_WORKLOAD,
	FAILURE_GAP,                    /* --strict: the run has otherwise passed */
	FAILURE_TWICE,                  /* the two runs of --twice differ */
	FAILURE_INPUT,                  /* a program is missing, misused or never ready: nothing was tested */
	FAILURE_STUCK,                  /* the run cannot continue with these options */
	FAILURE_SYSTEM,                 /* netfault, simtime or the machine has failed */
};

struct failure {
	enum failure_source source;
	char kind[768];                 /* equal in two runs that fail in the same way */
	char message[PIPE_BUF];
	off_t log_bytes;                /* the size of stderr before the message */
	uint64_t at_ns;                 /* the run's time at which the failure was complete; 0: unknown */
	uint64_t ready_ns;              /* the run's time at which --ready succeeded, or 0 */
	uint64_t gap_line;              /* of the history: the first operation that did not recover; or 0 */
	char dead[FAILURE_NAME_BYTES], error[FAILURE_ERROR_BYTES];      /* the process that died, and its error */
	char rows[4 * PIPE_BUF];        /* the lines that explain a workload's failure, or the warnings of its pass;
					   with FAILURE_INPUT, the logs of a cluster that was never ready */
	char measurements[4 * FAILURE_ERROR_BYTES];     /* the rows that summarize a run */
	char unrepeatable[FAILURE_ERROR_BYTES]; /* why the seed may not reproduce the run; or empty */
	char hint[FAILURE_ERROR_BYTES];         /* a possible cause outside the programs; or empty */
	struct coverage coverage;       /* of a run that has passed */
};

struct net_options;

/* Call this before any process starts. */
void failure_init(void);
/* Keeps the options, for the names of nodes and clients that failure_narrow ignores. */
void failure_set_options(const struct net_options *);

/* Sets the run's clock, which dates failures and log lines. nullptr removes it; failure_now then returns 0. */
void failure_clock(const uint64_t *now_ns);
uint64_t failure_now(void);

/*
 * Like warn, and records the failure. Its kind is `fmt` plus `subject` without digits, so n1 and n2 count as the same.
 */
[[gnu::format(printf, 3, 4)]]
void failure_warn(enum failure_source, const char *subject, const char *fmt, ...);

/* A search repeats such a row if the run passes. */
void failure_add_warning_row(const char *text);
/* Warns once of something that was requested but not tested.  Adds its row, and a chance gap (coverage.h). */
void failure_warn_untested(const char *text);

/* How well a quoted line explains why its process has ended. */
enum quote_kind {
	QUOTE_ROUTINE,                  /* the last line, with a level such as INFO */
	QUOTE_EARLIER,                  /* an error that routine lines follow */
	QUOTE_LAST,                     /* any other last line */
	QUOTE_FATAL,                    /* a panic, an exception or a crash report */
};

struct quote {
	enum quote_kind kind;
	char text[FAILURE_ERROR_BYTES];         /* `whole`, without its middle if that is too long */
	char whole[FAILURE_WHOLE_ERROR_BYTES];
	char place[FAILURE_NAME_BYTES]; /* the innermost frame, if the text does not name it; or empty */
};

/* Returns the record for the error that this process printed before it last ended. */
struct quote *failure_quote(const char *name);
/* Returns its text. */
const char *failure_error(const char *name);
/* Like failure_warn, for a status of waitpid. `name` is a node, a client or nullptr. `suffix` follows the message. */
void failure_warn_exit(enum failure_source, const char *name, const char *label, int status, const char *suffix);

/* Adds the signature (signature.h) of `reason` to the kind of the recorded failure. */
void failure_narrow(const char *reason);

/* Prints why the machine is to blame, and makes the record a FAILURE_SYSTEM whose message ends with that cause. */
void failure_add_cause(const char *cause);

/* Remembers a warning as the possible cause of a later failure_stop.  `printed`: it is on stderr. */
void failure_remember(const char *warning, bool printed);
/* Records the last warning as the reason for status 4, and prints it if it was not printed.  Keeps an earlier reason. */
void failure_stop(enum failure_source);

/* Returns the record, for additions. */
struct failure *failure_record(void);
/* True if a parent asked for the record. */
bool failure_is_wanted(void);
/* True if the parent needs the files of --keep only from a run that fails. */
bool failure_is_staged(void);
/* Writes the record, if a parent asked for it. */
void failure_report(void);

#endif
