/* snapshot: see snapshot.h. */
#include "lib/core/paxos/rules/snapshot.h"
#include "lib/core/paxos/rules/election.h"
#include "lib/core/paxos/rules/learner.h"
#include "lib/core/paxos/state/config.h"
#include "lib/core/paxos/state/missing.h"
#include "lib/core/paxos/state/output.h"

static void replace_snapshot(struct paxos_server *s, const struct paxos_snapshot *snapshot)
{
	assert(snapshot->index > s->snapshot.index);
	s->previous_snapshot = s->snapshot;
	s->snapshot = *snapshot;
}

/* --- The sender --- */

void paxos_compact(struct paxos_server *s, const struct paxos_snapshot *snapshot, paxos_slot first)
{
	assert(snapshot->index <= s->chosen_upto);
	if (snapshot->index > s->snapshot.index) {
		replace_snapshot(s, snapshot);
		paxos_configs_compact(s, snapshot->index);
	} else if (snapshot->index == s->snapshot.index) {
		s->snapshot.bytes = snapshot->bytes;
	}
	assert(first <= s->snapshot.index + 1);
	if (first > s->slots.first)
		paxos_slots_drop(&s->slots, first);
}

static void send_chunk(struct paxos_server *s, const char *peer, paxos_slot index, uint64_t offset)
{
	struct paxos_message *m = paxos_send(s, peer, PAXOS_INSTALL_SNAPSHOT);

	m->ballot = s->promised;
	m->last_included_index = index;
	m->offset = offset;
}

void paxos_send_snapshot(struct paxos_server *s, const char *peer)
{
	if (s->snapshot.index > 0)
		send_chunk(s, peer, s->snapshot.index, 0);
}

/* nullptr if this server lacks that snapshot, or the slots after it. */
static const struct paxos_snapshot *find_snapshot(const struct paxos_server *s, paxos_slot index)
{
	if (index == s->snapshot.index)
		return &s->snapshot;
	if (index == s->previous_snapshot.index && index + 1 >= s->slots.first)
		return &s->previous_snapshot;
	return nullptr;
}

void paxos_receive_chunk_request(struct paxos_server *s, const struct paxos_message *m)
{
	const struct paxos_snapshot *snapshot = find_snapshot(s, m->last_included_index);

	if (m->last_included_index == 0)
		return;
	if (!snapshot)
		paxos_send_snapshot(s, m->peer);
	else if (m->offset < snapshot->bytes)
		send_chunk(s, m->peer, snapshot->index, m->offset);
}

/* --- The receiver --- */

struct paxos_message *paxos_request_chunk(struct paxos_server *s)
{
	struct paxos_message *m = paxos_send(s, s->incoming.sender, PAXOS_INSTALL_SNAPSHOT_OK);

	m->last_included_index = s->incoming.index;
	m->offset = s->incoming.offset;
	return m;
}

/* Two servers' snapshots of the same slots may differ in their bytes, so the sender is part of a transfer's identity. */
static bool belongs_to_transfer(const struct paxos_server *s, const struct paxos_message *m)
{
	return paxos_name_is(s->incoming.sender, m->peer) && m->last_included_index == s->incoming.index;
}

static bool starts_transfer(const struct paxos_server *s, const struct paxos_message *m)
{
	/* A server's snapshots only get newer, unless it loses its disk. */
	bool seems_late = paxos_name_is(s->incoming.sender, m->peer) && m->last_included_index < s->incoming.index;

	return m->offset == 0 && !belongs_to_transfer(s, m) && (!seems_late || paxos_fetch_is_stalled(s));
}

static void store_chunk(struct paxos_server *s, const struct paxos_message *m)
{
	s->out->chunk = true;
	s->incoming.offset += m->data_bytes;
	paxos_fetch_advanced(s, m->last_included_index);
	if (!m->done) {
		paxos_request_chunk(s);
		return;
	}
	s->incoming.is_loading = true;
	/* The snapshot replaces slots and configurations on which a campaign rests. */
	if (s->state != PAXOS_FOLLOWER)
		paxos_become_follower(s);
}

void paxos_receive_chunk(struct paxos_server *s, const struct paxos_message *m)
{
	if (m->last_included_index <= s->chosen_upto || s->incoming.is_loading || paxos_is_leader(s))
		return;
	/* A sender whose file is damaged sends no bytes.  The timer requests the chunk again. */
	if (m->data_bytes == 0 && !m->done)
		return;
	if (starts_transfer(s, m)) {
		paxos_name_set(s->incoming.sender, m->peer);
		s->incoming.index = m->last_included_index;
		s->incoming.offset = 0;
	}
	/* A reply to a duplicate would start a second stream of chunks. */
	if (!belongs_to_transfer(s, m) || m->offset != s->incoming.offset)
		return;
	paxos_inherit_promise(s, &m->ballot);
	/* The snapshot has its own file, which must not reach the disk before the promise. */
	if (paxos_is_durable(s, s->promise_record))
		store_chunk(s, m);
	else
		paxos_request_chunk(s)->after_persist = true;
}

void paxos_snapshot_installed(struct paxos_server *s, const struct paxos_snapshot *snapshot, const struct paxos_config *config)
{
	memset(&s->incoming, 0, sizeof(s->incoming));
	if (snapshot->index <= s->chosen_upto)
		return;
	assert(!paxos_is_leader(s));
	replace_snapshot(s, snapshot);
	paxos_slots_drop(&s->slots, snapshot->index + 1);
	s->chosen_upto = snapshot->index;
	paxos_configs_install(s, snapshot->index, config);
	if (s->missing.upto > s->chosen_upto)
		s->missing.request_ns = s->now_ns;
}

/* The timer restarts the transfer.  The next chunk may be requested already, and two requests per chunk would multiply. */
void paxos_snapshot_failed(struct paxos_server *s)
{
	s->incoming.is_loading = false;
	s->incoming.offset = 0;
}
