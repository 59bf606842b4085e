/* once: see once.h */
#include "cmd/netfault/realtime/port/once.h"
#include "cmd/netfault/kit/names.h"

#include <string.h>

enum { PERIOD_MS = 60000 };

bool once_is_new(struct once *o, const char *error, uint64_t now_ms)
{
	const uint64_t hash = names_hash(0, error, strlen(error));

	for (size_t i = 0; i < o->count; i++)
		if (o->hash[i] == hash)
			return false;
	if (o->count == ONCE_ERRORS_MAX && now_ms - o->first_ms < PERIOD_MS)
		return false;
	o->count %= ONCE_ERRORS_MAX;
	if (!o->count)
		o->first_ms = now_ms;
	o->hash[o->count++] = hash;
	return true;
}
