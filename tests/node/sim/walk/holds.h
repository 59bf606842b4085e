/*
 * holds: what does not hold ends a run, and the program goes on: invariants, and what a core asserts.
 */
#ifndef TESTS_WALK_HOLDS_H
#define TESTS_WALK_HOLDS_H

#include <assert.h>
#include <setjmp.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

/* Clocks run alike in walks with leases: so a lease has to leave all of the room that it leaves for others. */
enum { ENTRIES_MAX = 1 << 12, READS_MAX = 1 << 10, LEASE_ROOM_NS = 15 * 1000000 };

static struct {
	jmp_buf jump;
	bool assertion;
	char what[200];
} failure;

#define holds(condition, text) ((condition) ? (void)0 : does_not_hold(text))

[[noreturn]]
static void does_not_hold(const char *text)
{
	failure.assertion = false;
	snprintf(failure.what, sizeof(failure.what), "%s", text);
	longjmp(failure.jump, 1);
}

/* In place of the C library's. */
void __assert_fail(const char *assertion, const char *file, unsigned line, const char *function)
{
	(void)file;
	(void)line;
	failure.assertion = true;
	snprintf(failure.what, sizeof(failure.what), "%s: %s", function, assertion);
	longjmp(failure.jump, 1);
}

#endif
