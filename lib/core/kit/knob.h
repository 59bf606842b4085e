/*
 * knob: a limit that tests can make tiny.
 *
 *     #define KV_SESSIONS_MAX KNOB(KV_SESSIONS_MAX, 65536)
 *
 * In the product a knob is a constant.  In the test build (-DFAULTLINE_KNOBS, see tests/node/search) the environment variable
 * KNOB_<name> replaces the value, so that a short run reaches the limit.  A knob therefore cannot size an array.
 */
#ifndef KIT_KNOB_H
#define KIT_KNOB_H

#ifdef FAULTLINE_KNOBS

#include <stdlib.h>

static inline size_t knob_read(const char *variable, size_t usual)
{
	const char *text = getenv(variable);

	return text ? strtoull(text, nullptr, 10) : usual;
}

#define KNOB(name, usual) __extension__({ \
	static size_t knob_value; \
	knob_value ? knob_value : (knob_value = knob_read("KNOB_" #name, usual)); \
})

#else

#define KNOB(name, usual) (usual)

#endif
#endif
