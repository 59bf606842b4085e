/* receive: passes a peer's message to the protocol, or to the part of this module that handles its type. */
#include "lib/node/consensus/state.h"

const struct outcome *consensus_receive(struct consensus *c, const struct wire_line *line)
{
	uint64_t vote_records = c->timers.vote_records;
	const struct outcome *outcome = consensus_step(c, &(struct event){ .kind = EVENT_MESSAGE, .line = line });

	members_remove(&c->reported_down, line->src);
	if (c->timers.vote_records != vote_records)
		timers_note_candidate(c, line->src);
	return outcome;
}

void consensus_receive_link_news(struct consensus *c, const struct wire_line *line, const struct link_news *news)
{
	char name[WIRE_NAME_BYTES_MAX + 1] = "";
	unsigned lanes = news->arrived | news->acknowledged;

	if (!lanes || !consensus_is_same_cluster(c, line))
		return;
	memcpy(name, line->src.p, line->src.len);
	consensus_step(c, &(struct event){
		.kind = news->arrived ? EVENT_PEER_SENDING : EVENT_PEER_RECEIVING,
		.fragment = { .peer = name, .lanes = lanes, .peer_leads = news->leads },
	});
}

static void receive_peer_down(struct consensus *c, const struct wire_line *line)
{
	struct wire_value field;
	char name[WIRE_NAME_BYTES_MAX + 1];

	wire_body(WIRE_NAMES("node"), line->body, &field);
	if (!wire_string(&field, name, WIRE_NAME_BYTES_MAX))
		return;
	members_add(&c->reported_down, wire_text_of(name));
	outbox_peer_down(c->outbox, name);
	versions_peer_down(c, name);
	consensus_step(c, &(struct event){ .kind = EVENT_PEER_DOWN, .name = name });
}

bool consensus_has_lost_all_voters(const struct consensus *c)
{
	struct members all;

	consensus_members(c, &all);
	for (const struct member *m = all.member; m < all.member + all.count; m++)
		if (m->voter && !env_is_self(c->env, m->name) && !members_find(&c->reported_down, m->name))
			return false;
	return true;
}

bool consensus_receive_notice(struct consensus *c, const struct wire_line *line)
{
	if (wire_text_is(line->type, "identity"))
		identity_receive(c, line);
	else if (wire_text_is(line->type, "flushing"))
		timers_receive_flushing(c, line);
	else if (wire_text_is(line->type, "peer_down"))
		receive_peer_down(c, line);
	else if (wire_text_is(line->type, "cluster_exists"))
		founding_receive_cluster_exists(c, line);
	else if (wire_text_is(line->type, "other_members"))
		initial_members_differ(c, line);
	else if (wire_text_is(line->type, "siblings"))
		consensus_receive_siblings(c, line);
	else
		return false;
	return true;
}
