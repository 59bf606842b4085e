#include "lib/base/os/aslr.h"

#include <sys/personality.h>

bool aslr_disable(void)
{
	int now = personality(0xffffffff);

	return now >= 0 && personality((unsigned long)now | ADDR_NO_RANDOMIZE) >= 0;
}
