/*
 * options: kvload's command line, taken and checked.
 */
#ifndef KVLOAD_OPTIONS_H
#define KVLOAD_OPTIONS_H

#include "lib/base/cli/opt.h"
#include "cmd/kvload/load.h"

enum load_option {
	LOAD_OPT_TO = 256, LOAD_OPT_NODES, LOAD_OPT_LEADER, LOAD_OPT_TIMEOUT, LOAD_OPT_RETRY, LOAD_OPT_SESSIONS, LOAD_OPT_RESEND,
	LOAD_OPT_CLIENTS, LOAD_OPT_THINK, LOAD_OPT_RATE, LOAD_OPT_ARRIVALS, LOAD_OPT_OPS, LOAD_OPT_TIME, LOAD_OPT_WARMUP,
	LOAD_OPT_MIX, LOAD_OPT_TXN_OPS, LOAD_OPT_TAGS, LOAD_OPT_KEYS, LOAD_OPT_DISTRIBUTION, LOAD_OPT_KEY_BYTES,
	LOAD_OPT_VALUE_BYTES, LOAD_OPT_VALUES, LOAD_OPT_FIRST_VALUE, LOAD_OPT_SEED, LOAD_OPT_LOCKSTEP, LOAD_OPT_NAME, LOAD_OPT_HISTORY,
	LOAD_OPT_PLOT, LOAD_OPT_PLOT_TRACE, LOAD_OPT_INTERVAL, LOAD_OPT_REDRAW, LOAD_OPT_EXEC, LOAD_OPT_STAY,
	LOAD_OPT_RECOVERY, LOAD_OPT_STRICT, LOAD_OPT_PIN,
};

struct load_setup {
	struct load_options load;
	const char *server, *output, *history, *plot, *plot_trace;
	uint64_t interval_ns;
	bool leader, seeded, thought, valued, arrivals, resend, redraw; /* these were given */
	bool fails_on_gap;              /* --strict was given */
	const char *to, *not_exec;      /* not_exec: the name of a given option that does not apply to --exec */
	char *node_text;                /* the list of --nodes, cut up */
};

/* Reads the options and the environment, and draws a seed where none was given.  Exits with status 2 on an error. */
void load_setup_read(struct load_setup *, struct opt_state *);

#endif
