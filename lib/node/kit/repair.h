/* repair: the advice that follows every message about a damaged or diverged data directory. */
#ifndef NODE_REPAIR_H
#define NODE_REPAIR_H

/* Remembers the node's data directory. NULL: the node has none. */
void repair_set_directory(const char *dir);

/* Prints `damage`, then the command that repairs the node from its peers, and exits with status 3. */
__attribute__((noreturn))
void repair_die(const char *damage);

/* Prints `finding`, then the commands that keep the data of either side, and exits with status 3. */
__attribute__((noreturn))
void repair_die_diverged(const char *id, const char *finding);

#endif
