/*
 * nonsense: chance and names for tests that hand a core what nobody would.
 */
#ifndef TESTS_UNIT_NONSENSE_H
#define TESTS_UNIT_NONSENSE_H

#include "lib/base/clock.h"
#include "tests/lib/xorshift.h"

#include <stdbool.h>
#include <stdint.h>

#define MS UINT64_C(1000000)

static uint64_t nonsense = 1;           /* a test begins by setting it */

/* Below 0 it is 0, too. */
static uint64_t any_below(uint64_t n)
{
	uint64_t bits = xorshift_next(&nonsense) >> 11;

	return n ? bits % n : 0;
}

static bool chance(uint32_t of_1000)
{
	return any_below(1000) < of_1000;
}

static void put_name(char *name, int number)
{
	name[0] = 'n';
	name[1] = (char)('0' + number);
	name[2] = '\0';
}

#endif
