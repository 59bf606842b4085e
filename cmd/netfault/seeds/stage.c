/*
 * stage: without shrinking, the report describes the search's own run of the failing seed.
 *
 * Parallel runs can fail together, so each gets its own directory.  The report copies one of them.
 */
#include "cmd/netfault/sandbox/scratch.h"
#include "cmd/netfault/seeds/inside.h"

#include <stdio.h>
#include <stdlib.h>

static const char *stage;               /* nullptr: there is none */

void stage_open(void)
{
	stage = scratch_fresh("stage");
	setenv(FAILURE_STAGED_ENV, "1", 1);
	atexit(stage_close);
}

const char *stage_path(uint64_t i)
{
	static char path[PATH_MAX];

	if (!stage)
		return nullptr;
	snprintf(path, sizeof(path), "%s/%ju", stage, (uintmax_t)i);
	return path;
}

void stage_discard(uint64_t i)
{
	if (stage)
		scratch_remove_tree(stage_path(i));
}

void stage_close(void)
{
	if (stage)
		scratch_remove();
	stage = nullptr;
}
