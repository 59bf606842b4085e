/* tags=tool:paxos-node,tier:quick */
/* inputs: tests/node/scenario/paxos */
/* Scenarios over the Paxos core alone, each file of tests/node/scenario/paxos a test. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/node/unit/paxos_words.h"
#include "tests/node/unit/scenario.h"

int main(void)
{
	return scenarios_run(&paxos_scenarios);
}
