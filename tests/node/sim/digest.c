/* digest: see digest.h. */
#include "tests/node/sim/digest.h"
#include "lib/core/kit/splitmix.h"

static void add_numbers(uint64_t *digest, const uint64_t *number, size_t count)
{
	for (size_t i = 0; i < count; i++)
		*digest = splitmix_mix(*digest + number[i] + 1);
}

#define ADD(digest, ...) \
	add_numbers(digest, (const uint64_t[]){ __VA_ARGS__ }, sizeof((const uint64_t[]){ __VA_ARGS__ }) / sizeof(uint64_t))

static void add_text(uint64_t *digest, const char *text)
{
	ADD(digest, text != nullptr);
	for (; text && *text; text++)
		ADD(digest, (unsigned char)*text);
}

/* --- Raft --- */

static void add_raft_member(uint64_t *digest, const struct raft_member *m)
{
	add_text(digest, m->name);
	ADD(digest, m->voter, m->incarnation);
}

static void add_raft_message(uint64_t *digest, const struct raft_message *m)
{
	add_text(digest, m->peer);
	ADD(digest, m->type, m->term, m->last_log_index, m->last_log_term, m->pre_vote, m->transfer, m->vote_granted, m->votes,
	    m->prev_log_index, m->prev_log_term, m->leader_commit, m->count, m->round, m->success, m->match_index,
	    m->conflict_index, m->conflict_term, m->last_included_index, m->last_included_term, m->offset, m->data_bytes, m->done,
	    m->incarnation, m->forgot, m->asked, m->known, m->after_persist, m->established);
}

void digest_raft(uint64_t *digest, const struct raft_out *out)
{
	ADD(digest, out->refused, out->hard_state, out->truncate_from, out->append, out->append_first, out->append_count,
	    out->append_offset, out->append_term, out->votes, out->chunk, out->message_count, out->commit_index, out->read,
	    out->reads_confirmed, out->read_index, out->reads_lost, out->config_changed, out->transfer_failed, out->deadline_ns);
	add_text(digest, out->missing);
	add_text(digest, out->lost);
	for (uint32_t i = 0; out->append_config && i < out->append_config->count; i++)
		add_raft_member(digest, &out->append_config->member[i]);
	if (out->met)
		add_raft_member(digest, out->met);
	for (size_t i = 0; i < out->message_count; i++)
		add_raft_message(digest, &out->messages[i]);
}

/* --- Paxos --- */

static void add_ballot(uint64_t *digest, const struct paxos_ballot *ballot)
{
	ADD(digest, ballot->round);
	add_text(digest, ballot->node);
}

static void add_paxos_member(uint64_t *digest, const struct paxos_member *m)
{
	add_text(digest, m->name);
	ADD(digest, m->voter, m->incarnation);
}

static void add_quorums(uint64_t *digest, const struct paxos_quorums *q)
{
	ADD(digest, q->count1, q->count2, q->rows, q->columns, q->least);
	for (uint32_t i = 0; i < q->rows * q->columns; i++)
		add_text(digest, q->grid[i]);
}

static void add_paxos_config(uint64_t *digest, const struct paxos_config *config)
{
	if (!config)
		return;
	ADD(digest, config->count, config->version, config->epoch, config->stated);
	for (uint32_t i = 0; i < config->count; i++)
		add_paxos_member(digest, &config->member[i]);
	add_paxos_member(digest, &config->changed);
	add_quorums(digest, &config->quorums);
	add_quorums(digest, &config->quorums_before);
}

static void add_register(uint64_t *digest, const struct paxos_register *r)
{
	add_text(digest, r->instance);
	add_ballot(digest, &r->promised);
	add_ballot(digest, &r->accepted);
	ADD(digest, r->change, r->chosen);
}

static void add_paxos_message(uint64_t *digest, const struct paxos_message *m)
{
	ADD(digest, m->type, m->after_persist, m->request, m->epoch, m->from, m->slot, m->has, m->upto, m->count, m->more, m->pre,
	    m->transfer, m->round, m->incarnation, m->fresh, m->known, m->unsure, m->forgot, m->learner, m->passive, m->change,
	    m->complete, m->last_included_index, m->offset, m->data_bytes, m->done, m->digest, m->quorums, m->abstains,
	    m->stranger, m->nonce, m->probe, m->summary);
	add_text(digest, m->peer);
	add_text(digest, m->instance);
	add_text(digest, m->after);
	add_ballot(digest, &m->ballot);
	add_ballot(digest, &m->promised);
	add_ballot(digest, &m->has_in);
	add_register(digest, &m->accepted);
	for (uint32_t i = 0; m->values && i < m->count; i++) {
		ADD(digest, m->values[i].slot, m->values[i].bytes);
		add_ballot(digest, &m->values[i].ballot);
		add_paxos_config(digest, m->values[i].config);
	}
	for (uint32_t i = 0; m->registers && i < m->count; i++)
		add_register(digest, &m->registers[i]);
}

static void add_acceptance(uint64_t *digest, const struct paxos_acceptance *a)
{
	ADD(digest, a->slot, a->count, a->at, a->kind, a->gap);
	add_ballot(digest, &a->ballot);
	add_paxos_config(digest, a->config);
}

static void add_register_out(uint64_t *digest, const struct paxos_register_out *r)
{
	ADD(digest, r->kind, r->request, r->at, r->take, r->own, r->exists, r->unsure, r->change, r->chosen);
	add_text(digest, r->instance);
	add_ballot(digest, &r->promised);
	add_ballot(digest, &r->accepted);
}

void digest_paxos(uint64_t *digest, const struct paxos_out *out)
{
	ADD(digest, out->refused, out->promise, out->reserve_round, out->reserve_register_round, out->counted_count, out->votes,
	    out->accepted_count, out->epoch, out->register_count, out->synced, out->record, out->chunk, out->message_count,
	    out->chosen_upto, out->propose_first, out->read, out->reads_confirmed, out->read_slot, out->reads_lost,
	    out->config_changed, out->transfer_failed, out->deadline_ns);
	add_text(digest, out->missing);
	for (size_t i = 0; i < out->counted_count; i++)
		add_paxos_member(digest, &out->counted[i]);
	for (size_t i = 0; i < out->accepted_count; i++)
		add_acceptance(digest, &out->accepted[i]);
	for (size_t i = 0; i < out->register_count; i++)
		add_register_out(digest, &out->registers[i]);
	for (size_t i = 0; i < out->message_count; i++)
		add_paxos_message(digest, &out->messages[i]);
}
