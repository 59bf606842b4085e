/*
 * repair: the advice that follows every message about a damaged or diverged data directory.
 *
 * No advice may lead to an empty store, even if it is followed on every node.  So a directory that replaces another one always
 * gets the marker of lib/format/log/aside.h, with which a node founds no cluster.
 */
#ifndef NODE_REPAIR_H
#define NODE_REPAIR_H

#include "lib/base/buf.h"
#include "lib/base/err.h"

#include <jansson.h>

/* Remembers the node's data directory. nullptr: the node has none, or it needs no repair. */
void repair_set_directory(const char *dir);
bool repair_has_directory(void);

/* Returns a finding as a JSON string, even if the path in it is not UTF-8. */
json_t *repair_json(const char *finding);

/* Prints `damage`, then how to repair the node from its peers or to salvage the cluster, and exits. */
[[noreturn]]
void repair_die(enum exit_status, const char *damage);
/* The same for damage that was found before an earlier repair was complete.  The status is 3. */
[[noreturn]]
void repair_die_rejoining(const char *damage);
/* For a directory with the files of several clusters. */
[[noreturn]]
void repair_die_foreign(const char *finding);
/* Appends the commands that keep or give up the data of a node that has refused its leader, and a zero byte. */
void repair_put_rejoin_choice(struct buf *);
/* The directory of a running node was deleted or replaced. */
[[noreturn]]
void repair_die_displaced(enum exit_status, const char *id, const char *finding);

/* Prints `finding`, then the commands that keep the data of either side, and exits with status 3. */
[[noreturn]]
void repair_die_diverged(const char *id, const char *finding);

#endif
