/* restore: creates a data directory from a backup (--restore).  restore.c has the rules. */
#ifndef NODE_STARTUP_RESTORE_H
#define NODE_STARTUP_RESTORE_H

#include "lib/node/runtime.h"

/* Restores the backup, unless the directory was already created from it.  `members` is as for directory_open. */
void restore_directory(struct node *, const char *members);

#endif
