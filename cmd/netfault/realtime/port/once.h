/* once: remembers recent errors, so that one that repeats is logged only the first time. */
#ifndef NETFAULT_REALTIME_PORT_ONCE_H
#define NETFAULT_REALTIME_PORT_ONCE_H

#include <stddef.h>
#include <stdint.h>

enum { ONCE_ERRORS_MAX = 32 };

/* Zeroing it forgets all errors. */
struct once {
	uint64_t hash[ONCE_ERRORS_MAX];
	size_t count;
	uint64_t first_ms;
};

/* True if the error is to be logged.  A full list suppresses all errors until it is a minute old, and then starts again. */
bool once_is_new(struct once *, const char *error, uint64_t now_ms);

#endif
