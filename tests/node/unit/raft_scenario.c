/* tags=tool:raft-node,tier:quick */
/* inputs: tests/node/scenario/raft */
/* Scenarios over the Raft core alone, each file of tests/node/scenario/raft a test. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/node/unit/raft_words.h"
#include "tests/node/unit/scenario.h"

int main(void)
{
	return scenarios_run(&raft_scenarios);
}
