/* start: see start.h */
#include "lib/base/cli/start.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/base/err.h"

void start_require_server(bool has_option)
{
	const char *environment = getenv("FAULTLINE_SERVER");

	if (has_option || (environment && *environment))
		return;
	warn("no server: use --server ADDR, or set FAULTLINE_SERVER.  To start three nodes in this directory, run:");
	fputs("  " START_CLUSTER " " START_EXPORT "\n", stderr);
	die_silently(EXIT_USAGE);
}
