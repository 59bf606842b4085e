/* See instance.h. */
#include "cmd/paxos-node/instance.h"
#include "lib/base/err.h"
#include "lib/core/kit/knob.h"
#include "lib/node/kit/budget.h"
#include "lib/node/node.h"
#include "cmd/paxos-node/codec/config.h"
#include "cmd/paxos-node/driver.h"

#include <stdlib.h>

/* The window exceeds the largest value, so that a long link does not idle between two such values. */
#define WINDOW_BYTES KNOB(WINDOW_BYTES, 16 << 20)
#define WINDOW_MESSAGES KNOB(WINDOW_MESSAGES, 256)
#define MESSAGE_BYTES KNOB(MESSAGE_BYTES, 256 << 10)

static struct paxos_options options_for_core(const struct node *node, const struct node_options *options,
					     const struct members *members)
{
	const struct paxos_own *own = options->own;
	struct paxos_options result = {
		.id = node_id(node),
		.quorums = own->quorums,
		.roles = own->roles,
		.election_min_ns = options->election_min_ns,
		.election_max_ns = options->election_max_ns,
		.heartbeat_ns = options->heartbeat_ns,
		.window_bytes = budget_share(options, BUDGET_WINDOW, 0, WINDOW_BYTES),
		.window_messages = WINDOW_MESSAGES,
		.message_bytes = MESSAGE_BYTES,
		.lease_reads = options->lease_reads,
		.fresh = true,
		.founding = own->founding,
		.incarnation = voter_new_incarnation(node),
		.seed = node_seed(node),
	};

	paxos_config_from_members(&result.initial, members);
	result.quorums.least = (own->quorums.count1 == 0) != (own->quorums.count2 == 0);
	return result;
}

/* Returns nullptr, or why the node cannot start with these options. */
static const char *check_options(const struct node *node, const struct paxos_options *options)
{
	if (options->initial.count) {
		const char *why = paxos_quorums_wrong(&options->quorums, &options->initial);

		if (why)
			return why;
	}
	if (options->founding && !node_fresh(node))
		return "--founding creates a new directory, but this node's directory already has data";
	return paxos_options_wrong(options);
}

void *paxos_driver_open(struct node *node, const struct node_options *options, const struct members *members, const char **why)
{
	struct paxos_options core_options = options_for_core(node, options, members);
	struct paxos_driver *d;

	*why = check_options(node, &core_options);
	if (*why)
		return nullptr;
	d = must_calloc(1, sizeof(*d));
	d->node = node;
	d->core = paxos_new(&core_options, node_now(node));
	d->parser = paxos_parser_new();
	recorder_init(&d->recorder, node);
	voter_init(&d->voter, d->core, &d->recorder, &core_options);
	slot_store_init(&d->slots, d->core, &d->recorder);
	rollback_init(&d->rollback, &d->voter);
	slot_sender_init(&d->slot_sender, &d->voter, &d->slots, &d->rollback);
	registers_init(&d->registers, &d->voter, options);
	cluster_filter_init(&d->filter, &d->voter, &d->slots.gaps, &d->registers.store.table);
	return d;
}

void paxos_driver_close(void *driver)
{
	struct paxos_driver *d = driver;

	registers_release(&d->registers);
	slot_sender_release(&d->slot_sender);
	slot_store_release(&d->slots);
	recorder_release(&d->recorder);
	paxos_payload_release(&d->payload);
	paxos_parser_free(d->parser);
	paxos_free(d->core);
	free(d);
}
