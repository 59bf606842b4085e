/* programs: finds simtime, and the programs of a PATH. */
#ifndef NETFAULT_SANDBOX_PROGRAMS_H
#define NETFAULT_SANDBOX_PROGRAMS_H

#include "lib/base/err.h"

/* Returns the path of simtime, which is in the directory of this program. */
char *program_simtime(void);
/* Exits with this status if simtime is missing. */
void program_require_simtime(enum exit_status);
/* Returns the program's file in this PATH, valid until scratch_remove, or nullptr with errno set as by execvp. */
const char *program_find(const char *program, const char *path);

#endif
