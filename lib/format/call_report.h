/*
 * call_report: how a host's simtime reports its file calls to netfault, which decides whether a fault starts there.
 *
 * During a turn (virtual.h), simtime sends a struct call_report and waits for a struct call_verdict.  A report is longer
 * than a struct virtual_idle, which distinguishes them.  Each call is reported at FAULT_BEFORE, if netfault watches such
 * calls.  Its later moments are reported if the verdict requests that.  The end of a reported flush is always reported.
 * A send has already happened at its first report.
 *
 * In a run with stalls, the simtime of any node or client also reports each call at which a thread can stall, with `is_stall`.
 * These reports have their own ids, and no FAULT_DURING.  Their path may also be empty, or a name such as <pipe>.
 *
 * A report takes no virtual time.  Unless its verdict has a fault, the run is the same as without it.
 */
#ifndef FORMAT_CALL_REPORT_H
#define FORMAT_CALL_REPORT_H

#include "lib/core/fault/fault.h"

#include <limits.h>

/*
 * A descriptor.  A simtime without netfault then simulates a host's disk, and reports all file calls there.  No verdict may stop it.
 * If other processes outlive the program, its last report has FAULT_CALL_NONE.
 */
#define CALL_REPORT_ENV "FAULTLINE_CALL_REPORTS"
/* The last part of the path of a file from O_TMPFILE. */
#define CALL_REPORT_UNNAMED "#unnamed"

struct call_caller {
	int32_t thread;                 /* its virtual id */
	char thread_name[16];
	char call_name[16];             /* such as "pwrite64" */
};

struct call_report {
	uint64_t id;                    /* of the call, from 1 */
	uint64_t now_ns;
	enum fault_call call;
	enum fault_moment moment;
	int32_t process;                /* BEFORE: the caller's virtual id */
	uint64_t bytes;                 /* BEFORE: the length of a write */
	bool has_failed;                /* AFTER */
	bool is_stall;
	struct call_caller caller;      /* BEFORE: its names are set only with is_stall */
	/* BEFORE: the absolute path, and the new path of a rename.  Each ends with a NUL, and so does the report. */
	char paths[2 * PATH_MAX];
};

struct call_verdict {
	uint64_t stall_ns;              /* with is_stall: the thread waits so long */
	uint32_t watched;               /* the calls to report from now on, as bits by enum fault_call */
	int32_t error;                  /* the call fails with this errno value; or 0 */
	bool evicts;                    /* with an error of a flush: as in struct virtual_disk */
	bool stops;                     /* the turn ends here, so that netfault can start a fault */
	bool follows;                   /* BEFORE: report the later moments too */
	bool tears;                     /* BEFORE: write only the first pages */
};

#endif
