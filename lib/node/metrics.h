/*
 * metrics: a node's status as a file in Prometheus' text format, version 0.0.4, as the textfile collector of its node
 * exporter takes it (https://prometheus.io/docs/instrumenting/exposition_formats/).  The last line, # EOF, is a comment
 * there, and OpenMetrics' end.
 *
 *     # TYPE faultline_commit_index gauge
 *     # HELP faultline_commit_index Highest index known to be committed.
 *     faultline_commit_index{id="n1"} 7
 *
 * Nothing here knows a protocol; what is in the status decides:
 *
 *     a number        a gauge of its name
 *     a list          a gauge: how many there are; of one that begins with a number (a ballot), that number
 *     role            a gauge for each, with its name in a label: 1 for what the node is, 0 for the others
 *     leader          a gauge that is 1 with the leader's name in a label, 0 and without one where it is null
 *     counters        counters, NAME_total
 *
 * A time in NAME_us or NAME_ns becomes NAME_seconds.  All else (other texts, null) is left out.
 */
#ifndef NODE_METRICS_H
#define NODE_METRICS_H

#include "lib/format/log/store.h"

#include <jansson.h>

/*
 * Writes PATH.new and renames it: a reader sees a whole file, the old one or the new.  It is not flushed to the disk.
 * The status is not changed.  0, or STORE_ESYSTEM; then the file that was there is there still.
 */
__attribute__((warn_unused_result))
int metrics_write(const char *path, json_t *status, struct store_report *);

#endif
