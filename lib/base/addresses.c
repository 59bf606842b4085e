#include "lib/base/addresses.h"

#include <sys/personality.h>

bool addresses_keep(void)
{
	int now = personality(0xffffffff);

	return now >= 0 && personality((unsigned long)now | ADDR_NO_RANDOMIZE) >= 0;
}
