/* number: gives consecutive numbers to the values of a history. */
#ifndef NETFAULT_ACCOUNT_NUMBER_H
#define NETFAULT_ACCOUNT_NUMBER_H

#include "lib/base/err.h"
#include "lib/base/json/wire.h"
#include "lib/core/fault/fault.h"
#include "lib/core/kit/index.h"

static inline uint32_t must_number(struct numbering *numbering, struct memory *memory, uint64_t key)
{
	const uint32_t number = numbering_add(numbering, memory, key);

	if (number == INDEX_NONE)
		die_of_memory(numbering->count * sizeof(key));
	return number;
}

static inline uint64_t hash_of_value(const struct wire_value *v)
{
	return v->kind ? fault_stream(0, "", v->json.p, v->json.len, "", 0).key : 0;
}

#endif
