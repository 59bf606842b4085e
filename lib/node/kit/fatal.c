/* fatal: see fatal.h. */
#include "lib/node/kit/fatal.h"
#include "lib/base/err.h"
#include "lib/node/kit/repair.h"

#include <stdarg.h>
#include <stdio.h>

void node_die(enum store_error error, const char *fmt, ...)
{
	static const enum exit_status status[] = {
		[-STORE_ESYSTEM] = EXIT_SYSTEM, [-STORE_ECORRUPT] = EXIT_DATA, [-STORE_ELOCKED] = EXIT_SYSTEM,
		[-STORE_EOTHER] = EXIT_USAGE, [-STORE_EFULL] = EXIT_SYSTEM, [-STORE_ENONE] = EXIT_DATA,
	};
	char text[1024];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	if (error == STORE_EFOREIGN)
		repair_die_foreign(text);
	if (status[-error] == EXIT_DATA)
		repair_die(EXIT_DATA, text);
	die(status[-error], "%s", text);
}
