/* isolation: see isolation.h. */
#include "lib/netfault/lockstep/isolation.h"

void isolation_check(void)
{
}

int isolation_power_cut(struct party *p, int (*undo)(struct party *))
{
	return undo(p);
}
