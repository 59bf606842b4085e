/*
 * compact: inside the json module, the fast path of json_scan_members.
 *
 * It accepts the lines that programs usually write: no white space between tokens, no escape in a name, and objects of
 * moderate size and depth.  It never explains an error.  The general scan decides on every line that it does not accept.
 *
 * Invariant: the general scan accepts every line that is accepted here, and reports the same members.
 */
#ifndef JSON_COMPACT_H
#define JSON_COMPACT_H

#include "lib/base/json/scan.h"

/* False: the members are undefined, and nothing is known about the line. */
bool json_scan_compact(const char *line, size_t len, struct json_members *);

#endif
