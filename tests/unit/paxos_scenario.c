/* tags=tool:paxos-node,tier:quick */
/* Scenarios over the Paxos core alone, each file of tests/scenario/paxos a test. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/unit/paxos_words.h"
#include "tests/unit/scenario.h"

int main(void)
{
	return scenarios_run(&paxos_scenarios);
}
