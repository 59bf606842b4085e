/* See force_new_cluster.h. */
#include "cmd/paxos-node/force_new_cluster.h"
#include "cmd/paxos-node/step.h"

#include <stdio.h>

/* A configuration that is accepted but not known to be chosen may never come into force, so it does not count. */
static bool is_only_member(const struct paxos_driver *d)
{
	const struct paxos_config *latest = paxos_config_latest(d->core);

	if (d->slots.loaded_config > d->slots.loaded_chosen)
		return false;
	return latest->count == 1 && strcmp(latest->member[0].name, node_id(d->node)) == 0;
}

/* No slot has a higher ballot than the promised one, so a record in that ballot replaces the slot's earlier records. */
static struct paxos_ballot highest_ballot(const struct voter *voter)
{
	struct paxos_ballot ballot = paxos_promised(voter->core);

	if (!ballot.round) {
		ballot.round = 1;
		snprintf(ballot.node, sizeof(ballot.node), "%s", node_id(voter->node));
	}
	return ballot;
}

static struct paxos_config single_voter_config(const struct voter *voter)
{
	const struct paxos_config *former = paxos_config_chosen(voter->core);
	struct paxos_config config = {
		.count = 1,
		.member = { { .voter = true, .incarnation = voter->incarnation } },
		.version = former->version + 1,
		.epoch = former->epoch + 1,
		/* A single voter needs majorities, whatever quorums the former cluster had. */
		.stated = former->stated || !paxos_quorums_are_majorities(paxos_quorums_now(voter->core)),
	};

	snprintf(config.member[0].name, sizeof(config.member[0].name), "%s", node_id(voter->node));
	return config;
}

uint64_t paxos_driver_force_new_cluster(void *driver)
{
	struct paxos_driver *d = driver;
	struct paxos_ballot ballot = highest_ballot(&d->voter);
	struct paxos_config config;
	struct paxos_out out;
	paxos_slot config_slot;

	if (is_only_member(d))
		return 0;
	node_new_cluster(d->node);
	slot_store_force_noops(&d->slots, &ballot);
	config_slot = d->slots.last + 1;

	/* One step lets the core determine which configuration is in force once all slots are chosen. */
	paxos_load_chosen(d->core, d->slots.last);
	paxos_driver_step(d, &(struct paxos_in){ .kind = PAXOS_TICK }, &out);

	config = single_voter_config(&d->voter);
	ballot = highest_ballot(&d->voter);
	register_store_record_synced(&d->registers.store, config.epoch);
	slot_store_force_config(&d->slots, config_slot, &ballot, &config);
	return config_slot;
}
