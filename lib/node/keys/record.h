/*
 * record: inside the kv module, a key with its value, in one piece of memory.
 */
#ifndef KEYS_RECORD_H
#define KEYS_RECORD_H

#include "lib/base/json/wire.h"

enum timer_state { TIMER_NONE, TIMER_PENDING, TIMER_RUNNING };

struct record {
	uint64_t index;         /* of the command that last changed it */
	uint32_t key_len, value_len;
	uint32_t timer_place;   /* with a timer: see timers.h */
	uint32_t room : 28;     /* for the value */
	uint32_t timer : 2;     /* enum timer_state */
	uint32_t bound : 1;     /* it goes with a lease: lease.h */
	uint32_t lock : 1;      /* its value is the name of a lease, and no command can change it */
	char text[];            /* the key in canonical form, then the value as it came */
};

static inline struct wire_text record_key(const struct record *r)
{
	return (struct wire_text){ .p = r->text, .len = r->key_len };
}

static inline struct wire_text record_value(const struct record *r)
{
	return (struct wire_text){ .p = r->text + r->key_len, .len = r->value_len };
}

#endif
