/* tags=tool:raft-node,tier:quick */
/* Scenarios over the Raft core alone, each file of tests/scenario/raft a test. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/unit/raft_words.h"
#include "tests/unit/scenario.h"

int main(void)
{
	return scenarios_run(&raft_scenarios);
}
