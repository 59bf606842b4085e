/*
 * raft-node: a member of a Raft cluster, on stdin and stdout.  The options and how they are wired; the runtime is
 * lib/node, the protocol is lib/core/raft.
 */
#include <signal.h>

#include "lib/base/err.h"
#include "lib/base/cli/opt.h"
#include "lib/base/os/init.h"
#include "lib/node/options.h"
#include "cmd/raft-node/driver.h"

static const struct opt options[] = {
	NODE_OPTIONS("raft"),
};

static const struct opt_tool tool = {
	.name = "raft-node",
	.usage = "raft-node [--id NAME (--nodes LIST | --join)] [options]\n"
		 "raft-node --salvage DIR... >BACKUP",
	.purpose = "Run one node of a key-value store that is replicated with Raft.  "
		   "The node exchanges JSON lines on standard input and output, and a router such as netfault delivers them.",
	.options = options,
	.count = sizeof options / sizeof *options,
	.ending = "Exit status: 0 end of input, 2 invalid usage or configuration, 3 damaged, deleted or diverged data, "
		  "4 disk, system or state machine failure.  See raft-node(1), faultline-cluster(7) and faultline-recovery(7).",
	.guesses = node_guesses,
	.brief = NODE_BRIEF("raft-node", "Raft"),
};

int main(int argc, char **argv)
{
	struct opt_state state;
	struct node_options o;
	int id, sig;

	hold_descriptors();
	init_if_first(argv);
	opt_init(&state, &tool, argc, argv);
	node_options_init(&o, &raft_protocol);
	while ((id = opt_next(&state)) != -1)
		node_options_take(&o, id, &state);
	node_options_take_operands(&o, argv + state.operand, argc - state.operand);
	node_options_end(&o);
	sig = node_run(&o);
	if (sig) {
		signal(sig, SIG_DFL);
		raise(sig);
	}
	finish(EXIT_DONE);
}
