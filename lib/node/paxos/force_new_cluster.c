/*
 * force_new_cluster: makes this acceptor the only one, and its accepted values chosen (--new-cluster-may-lose-writes).
 *
 * A missing slot may have been chosen, so it and all later slots become no-ops.  A configuration with the next version
 * and epoch follows, as if a leader had proposed it.  Then a record marks all slots as chosen.  The local registers are
 * kept.
 */
#include "lib/node/paxos/inside.h"

#include <stdio.h>
#include <string.h>

static struct store_pos put_value(struct paxos_driver *d, paxos_slot slot, struct wire_text value)
{
	struct paxos_ballot ballot = paxos_promised(d->core);

	if (!ballot.round) {
		ballot.round = 1;
		snprintf(ballot.node, sizeof(ballot.node), "%s", node_id(d->node));
	}
	paxos_entry_write_prefix(&d->text, slot, &ballot);
	buf_add(&d->text, value.p, value.len);
	buf_putc(&d->text, '}');
	return node_record(d->node, &(struct store_part){ d->text.at, d->text.len }, 1);
}

static void fill_gaps(struct paxos_driver *d)
{
	for (size_t i = d->gaps.first; d->gaps.count; i++) {
		paxos_slot slot = i < d->gaps.count ? d->gaps.gap[i].slot : d->last + 1;
		struct store_pos pos = put_value(d, slot, (struct wire_text){ "{\"type\":\"noop\"}", 15 });

		paxos_driver_load_record(d, (struct wire_text){ d->text.at, d->text.len }, pos);
	}
}

/* A configuration that is accepted but not known to be chosen may never take effect, so it does not count. */
static bool is_alone(const struct paxos_driver *d)
{
	const struct paxos_config *latest = paxos_config_latest(d->core);

	return latest->count == 1 && !strcmp(latest->member[0].name, node_id(d->node)) && d->loaded_config <= d->loaded_chosen;
}

uint64_t paxos_driver_alone(void *p)
{
	struct paxos_driver *d = p;
	struct paxos_config config;
	paxos_slot last;
	struct paxos_out out;

	if (is_alone(d))
		return 0;
	node_new_cluster(d->node);
	fill_gaps(d);
	last = d->last;
	/* Let the core work out which configuration is in force once all slots are chosen. */
	paxos_load_chosen(d->core, last);
	paxos_driver_step(d, &(struct paxos_in){ .kind = PAXOS_TICK }, &out);
	config = *paxos_config_chosen(d->core);
	config.count = 1;
	config.member[0] = (struct paxos_member){ .voter = true, .incarnation = d->incarnation };
	snprintf(config.member[0].name, sizeof(config.member[0].name), "%s", node_id(d->node));
	config.changed = (struct paxos_member){ 0 };
	/* A single voter needs majorities, whatever the former cluster had. */
	config.stated |= !paxos_quorums_are_majorities(paxos_quorums_now(d->core));
	config.quorums = config.quorums_before = (struct paxos_quorums){ 0 };
	config.version++;
	config.epoch++;
	d->answer.len = 0;
	paxos_config_write(&d->answer, &config);
	node_record_number(d->node, "{\"synced\":", config.epoch, "}");
	put_value(d, last + 1, (struct wire_text){ d->answer.at, d->answer.len });
	paxos_record_chosen(d, last + 1);
	return last + 1;
}
