/*
 * plot: a run as a picture: PREFIX.data, the rows of series.h, and PREFIX.gnuplot, a script that draws them as PREFIX.svg,
 * with the faults of a trace behind them.
 *
 * The last line of the data says which request was the first, by which a trace is laid over it:
 *
 *     # first request: c1a2b3c4-0 at 0.000000
 */
#ifndef KVLOAD_PLOT_H
#define KVLOAD_PLOT_H

#include "cmd/kvload/load.h"

#include <stdint.h>
#include <stdio.h>

enum { PLOT_PATIENCE_MS = 10000 };      /* netfault writes its trace once a second, at the least */

/* These functions exit with a message on an error.  plot_open creates PREFIX.data, and plot_close completes it. */
FILE *plot_open(const char *prefix);
void plot_close(FILE *, const char *prefix, const struct load_result *);

/* Writes the script for the data.  Waits up to patience_ms for the trace, which may be NULL, to cover the data. */
void plot_script(const char *prefix, const char *trace, unsigned patience_ms);

#endif
