/* scan_rig: tests whether json_scan, and jansson as its oracle, accept a line. */
#ifndef TESTS_UNIT_SCAN_RIG_H
#define TESTS_UNIT_SCAN_RIG_H

#include "lib/base/json/scan.h"
#include "tests/lib/exact.h"

#include <jansson.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#define TEXT(s) (s), sizeof(s) - 1
#define COUNT(a) (sizeof(a) / sizeof((a)[0]))

enum { ORACLE_FLAGS = JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL };

/* Scans without paths; fills *scan, unless it is nullptr. */
static inline bool taken(const char *line, size_t len, struct json_scan *scan)
{
	struct json_scan unused;
	char *copy = exact(line, len);
	int rc = json_scan(scan ? scan : &unused, copy, len, nullptr, 0, nullptr);

	free(copy);
	assert_true(rc == 0 || rc == -1);
	return rc == 0;
}

static inline bool oracle_takes(const char *line, size_t len)
{
	json_t *root = json_loadb(line, len, ORACLE_FLAGS, nullptr);
	bool object = json_is_object(root);

	json_decref(root);
	return object;
}

#endif
