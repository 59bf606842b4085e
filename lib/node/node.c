/* node: creates the modules, runs the event loop or the lockstep loop, and frees the modules again. */
#include "lib/base/err.h"
#include "lib/base/os/log_queue.h"
#include "lib/node/hooks.h"
#include "lib/node/input.h"
#include "lib/node/keys/pool.h"
#include "lib/node/loop.h"
#include "lib/node/salvage/salvage.h"
#include "lib/node/startup/damaged.h"
#include "lib/node/startup/member_poll.h"
#include "lib/node/startup/startup.h"
#include "lib/node/state_log.h"
#include "lib/node/turn.h"

#include <errno.h>
#include <signal.h>

static void create_upper_modules(struct node *node)
{
	const struct node_env *env = &node->env;

	node->consensus = consensus_new(env, &node_consensus_hooks, node->storage, node->outbox);
	node->apply = apply_new(env, &node_apply_hooks, node->storage, node->consensus);
	node->space = space_new(env, node->storage, node->outbox, node->consensus, node->apply);
	node->requests = requests_new(env, node->storage, node->outbox, node->consensus, node->apply, node->space);
}

static void free_upper_modules(struct node *node)
{
	apply_free(node->apply);
	requests_free(node->requests);
	space_free(node->space);
	consensus_free(node->consensus);
}

/* The outbox stays, because it may hold a partly written line. */
void node_reset_modules(struct node *node)
{
	free_upper_modules(node);
	storage_clear(node->storage);
	create_upper_modules(node);
}

static void create(struct node *node, const struct node_options *options)
{
	const struct node_env *env = &node->env;

	*node = (struct node){
		.env = {
			.options = options, .counters = &node->counters, .node = node,
			.run_in_worker = loop_run_in_worker, .repeat_turn = turn_repeat, .wake = loop_wake,
		},
		.monitor.due_ns = options->metrics && !options->lockstep ? 0 : UINT64_MAX,
	};
	node->storage = storage_new(env, &node_storage_hooks);
	node->outbox = outbox_new(env, &node_outbox_hooks, node->storage);
	create_upper_modules(node);
	input_open(node);
}

static void destroy(struct node *node)
{
	turn_drain_disk(node);
	free_upper_modules(node);
	outbox_free(node->outbox);
	storage_free(node->storage);
	state_log_close(node);
	startup_release(node);
	json_decref(node->counters.host_report);
	input_close(node);
}

/* The node flushes its log, and dies as a filter does, unless its parent ignores that signal. */
__attribute__((noreturn))
static void die_of_closed_output(struct node *node)
{
	turn_drain_disk(node);
	if (!node->sigpipe_ignored) {
		log_queue_close();
		signal(SIGPIPE, SIG_DFL);
		raise(SIGPIPE);
	}
	die(EXIT_SYSTEM, "cannot write 'stdout': %s", strerror(EPIPE));
}

static void salvage(const struct node_options *o)
{
	const struct machine *machine = o->machine ? &external_machine : &kv_machine;
	void *state;

	signal(SIGPIPE, SIG_IGN);
	state = o->machine ? external_machine_open(NULL, o->machine, o->machine_timeout_ns, true) : kv_machine_open(o->seed);
	salvage_run(o, machine, state);
	machine->close(state);
}

int node_run(const struct node_options *options)
{
	struct node node;

	reclaim_set_up_heap();
	pool_unmap_purged(options->memory.counts_mappings);
	if (options->salvage.on) {
		salvage(options);
		return 0;
	}
	create(&node, options);
	if (options->anew) {
		node.env.now_ns = loop_clock_ns();
		startup_force_new_cluster(&node);
	} else {
		if (options->lockstep)
			node_lockstep(&node);
		else
			loop_run(&node);
		turn_fail_all_requests(&node);
		if (!node.signal)
			outbox_finish_links(node.outbox);
		turn_drain_output(&node);
	}
	if (node.damaged && !node.signal)
		damaged_give_up(&node);
	/* Also after a signal, or a short run with a wrong list would seem to succeed. */
	if (node.member_poll)
		member_poll_give_up(&node);
	if (node.output_closed)
		die_of_closed_output(&node);
	destroy(&node);
	log_queue_close();
	return node.signal;
}
