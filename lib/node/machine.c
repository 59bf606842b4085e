/* machine: passes each call of a state machine to the apply module.  machine.h describes the calls. */
#include "lib/node/runtime.h"

void node_applied(struct node *node, uint64_t index, struct wire_text answer)
{
	apply_machine_replied(node->apply, index, answer);
}

void node_machine_ready(struct node *node)
{
	if (node)
		apply_machine_ready(node->apply);
}

bool node_hangs(struct node *node, uint64_t index)
{
	return !node || apply_machine_hangs(node->apply, index);
}

enum machine_verdict node_failed(struct node *node, uint64_t index)
{
	return node ? apply_machine_failed(node->apply, index) : MACHINE_WAITS;
}
