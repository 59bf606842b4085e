/* simulated: detects whether this process runs under simtime. */
#ifndef BASE_OS_SIMULATED_H
#define BASE_OS_SIMULATED_H

#include <sys/prctl.h>

/* An option of prctl that simtime accepts and Linux rejects.  Unlike a variable, it survives `env -i`. */
enum { PR_SIMULATED = 0x53494d54 };

static inline bool is_simulated(void)
{
	return !prctl(PR_SIMULATED, 0, 0, 0, 0);
}

#endif
