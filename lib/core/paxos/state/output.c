/* output: see output.h. */
#include "lib/core/paxos/state/output.h"

void paxos_output_start(struct paxos_server *s, struct paxos_out *out)
{
	assert(!s->out);
	memset(out, 0, sizeof(*out));
	s->out = out;
	s->output.messages.count = 0;
	s->output.acceptances.count = 0;
	s->output.promise_values.count = 0;
	s->output.incarnations.count = 0;
}

void paxos_output_finish(struct paxos_server *s)
{
	const struct paxos_output *lists = &s->output;
	struct paxos_out *out = s->out;

	assert(lists->durable_record <= lists->last_record);
	out->accepted = lists->acceptances.item;
	out->accepted_count = lists->acceptances.count;
	out->counted = lists->incarnations.item;
	out->counted_count = lists->incarnations.count;
	out->messages = lists->messages.item;
	out->message_count = lists->messages.count;
	out->chosen_upto = s->chosen_upto;
	s->out = nullptr;
}

struct paxos_message *paxos_send(struct paxos_server *s, const char *peer, enum paxos_message_type type)
{
	struct paxos_message *m = PAXOS_APPEND(&s->memory, s->output.messages);

	memset(m, 0, sizeof(*m));
	m->type = type;
	paxos_name_set(m->peer, peer);
	return m;
}

uint64_t paxos_request_persist(struct paxos_server *s)
{
	if (s->out->record == 0)
		s->out->record = ++s->output.last_record;
	return s->out->record;
}

bool paxos_mark_durable(struct paxos_server *s, uint64_t record)
{
	/* The shell has not seen the record of the running step. */
	record = paxos_min(record, s->output.last_record - (s->out->record != 0));
	if (paxos_is_durable(s, record))
		return false;
	s->output.durable_record = record;
	return true;
}

paxos_slot paxos_message_slot(const struct paxos_message *m, uint32_t i)
{
	if (m->instance || i >= m->count)
		return 0;
	switch (m->type) {
	case PAXOS_ACCEPT:
		return m->slot + i;
	case PAXOS_CHOSEN_VALUES:
		return m->from + i;
	case PAXOS_PROMISE:
		return m->values[i].slot;
	default:
		return 0;
	}
}
