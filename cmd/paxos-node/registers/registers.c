/* See registers.h. */
#include "cmd/paxos-node/registers/registers.h"
#include "lib/node/node.h"
#include "cmd/paxos-node/registers/room.h"

void registers_init(struct node_registers *registers, const struct voter *voter, const struct node_options *options)
{
	size_t segment_bytes = options->segment_bytes ? options->segment_bytes : STORE_SEGMENT_BYTES;

	register_store_init(&registers->store, voter->core, voter->recorder, segment_bytes);
	register_proposer_init(&registers->proposer, &registers->store, options->request_timeout_ns);
	register_sender_init(&registers->sender, voter, &registers->store.table, &registers->proposer.proposals);
	register_collector_init(&registers->collector, &registers->store, &registers->sender);
}

void registers_release(struct node_registers *registers)
{
	register_collector_release(&registers->collector);
	register_sender_release(&registers->sender);
	register_proposer_release(&registers->proposer);
	register_store_release(&registers->store);
}

bool registers_receive(struct node_registers *registers, const struct paxos_message *m, const struct paxos_payload *payload)
{
	/* A page for a backup is not logged, and would restart the core's own series of pages. */
	if (register_collector_owns(m)) {
		register_collector_receive(&registers->collector, m, payload);
		return false;
	}
	return register_room_admits_message(&registers->store, m, payload);
}
