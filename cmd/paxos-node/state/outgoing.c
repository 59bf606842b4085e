/* See outgoing.h. */
#include "cmd/paxos-node/state/outgoing.h"
#include "lib/core/kit/splitmix.h"
#include "cmd/paxos-node/codec/message.h"

#include <assert.h>

struct buf *outgoing_begin(const struct voter *voter, const struct paxos_message *m)
{
	bool after_persist = m->after_persist || node_records_durable(voter->node) < voter->incarnation_records;
	struct buf *line = node_send(voter->node, m->peer, after_persist);

	paxos_body_write(line, m);
	return line;
}

void outgoing_send_hello(const struct voter *voter, const struct paxos_message *m)
{
	assert(m->type == PAXOS_HELLO || m->type == PAXOS_HELLO_OK);
	node_put_greeting(voter->node, outgoing_begin(voter, m));
	node_send_end(voter->node, nullptr);
}

static uint64_t mix_text(uint64_t digest, const char *text)
{
	for (; text && *text; text++)
		digest = splitmix_mix(digest + (unsigned char)*text);
	return splitmix_mix(digest + 1);
}

/* The subject omits the ballot, so that a register's message replaces the obsolete one for an earlier ballot. */
struct flow_label outgoing_label(const struct paxos_message *m)
{
	const uint64_t numbers[] = { m->ballot.round, m->from, m->epoch, m->round };
	uint64_t subject = mix_text(splitmix_mix(m->type), m->instance) | UINT64_C(1) << 63;
	uint64_t digest = mix_text(mix_text(0, m->after), m->ballot.node);

	for (size_t i = 0; i < sizeof(numbers) / sizeof(*numbers); i++)
		digest = splitmix_mix(digest + numbers[i]);
	return (struct flow_label){ .subject = subject, .first = digest / 2, .end = digest / 2 + 1 };
}

bool outgoing_is_in_transit(const struct node *node, const char *peer, const struct shipment *shipment)
{
	const struct flow_label *label = &shipment->label;

	return node_in_transit(node, peer, shipment->lane, label->subject, label->first).end > label->first;
}
