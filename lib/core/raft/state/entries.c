/* entries: see entries.h. */
#include "lib/core/raft/state/entries.h"
#include "lib/core/raft/state/cluster.h"

#include <assert.h>

/* Estimates of the texts that the shell writes.  Only the flow control uses them. */
enum { NOOP_BYTES = 16, MEMBER_BYTES = 16 };

/* --- Appending --- */

static void start_append(struct raft_server *s, enum raft_append_kind kind, uint32_t count)
{
	assert(s->out->append == RAFT_APPEND_NONE);
	assert(count > 0);
	s->out->append = kind;
	s->out->append_first = s->log.last + 1;
	s->out->append_count = count;
}

static void add_config(struct raft_server *s, const struct raft_config *config)
{
	raft_configs_append(&s->configs, s->log.last, config);
	raft_cluster_configure(s);
}

void raft_entries_append_commands(struct raft_server *s, const struct raft_entry *entries, uint32_t count)
{
	start_append(s, RAFT_APPEND_INPUT, count);
	s->out->append_term = s->current_term;
	for (uint32_t i = 0; i < count; i++) {
		assert(!entries[i].config);
		raft_log_append(&s->log, s->current_term, entries[i].bytes);
	}
}

static bool append_own(struct raft_server *s, enum raft_append_kind kind, uint32_t bytes)
{
	if (s->out->append != RAFT_APPEND_NONE || s->log.last >= RAFT_INDEX_MAX)
		return false;
	start_append(s, kind, 1);
	s->out->append_term = s->current_term;
	raft_log_append(&s->log, s->current_term, bytes);
	return true;
}

bool raft_entries_append_noop(struct raft_server *s)
{
	return append_own(s, RAFT_APPEND_NOOP, NOOP_BYTES);
}

bool raft_entries_append_config(struct raft_server *s, const struct raft_config *config)
{
	if (!append_own(s, RAFT_APPEND_CONFIG, NOOP_BYTES + config->count * MEMBER_BYTES))
		return false;
	add_config(s, config);
	s->out->append_config = raft_configs_latest(&s->configs);
	return true;
}

void raft_entries_append_received(struct raft_server *s, const struct raft_message *m, uint32_t skipped)
{
	assert(m->prev_log_index + skipped == s->log.last);
	if (s->persisted_index == s->log.last)
		s->flushing_ns = s->now_ns;
	start_append(s, RAFT_APPEND_INPUT, m->count - skipped);
	s->out->append_offset = skipped;
	for (uint32_t i = skipped; i < m->count; i++) {
		raft_log_append(&s->log, m->entries[i].term, m->entries[i].bytes);
		if (m->entries[i].config)
			add_config(s, m->entries[i].config);
	}
}

/* --- Deleting --- */

static void truncate_configs(struct raft_server *s, raft_index from)
{
	if (raft_configs_truncate(&s->configs, from))
		raft_cluster_configure(s);
}

void raft_entries_truncate(struct raft_server *s, raft_index from)
{
	assert(from > s->commit_index);
	s->out->truncate_from = from;
	raft_log_truncate(&s->log, from);
	truncate_configs(s, from);
	if (s->persisted_index >= from)
		s->persisted_index = from - 1;
}

bool raft_entries_continue(const struct raft_server *s, const struct raft_snapshot *snapshot)
{
	return snapshot->index <= s->log.last && raft_log_term(&s->log, snapshot->index) == snapshot->term;
}

void raft_entries_discard(struct raft_server *s, const struct raft_snapshot *snapshot)
{
	if (s->log.first <= s->log.last)
		s->out->truncate_from = s->log.first;
	raft_log_reset(&s->log, snapshot->index, snapshot->term);
	s->persisted_index = snapshot->index;
	truncate_configs(s, snapshot->index + 1);
}

/* --- Committing and persisting --- */

bool raft_entries_commit(struct raft_server *s, raft_index index)
{
	assert(index > s->commit_index);
	assert(index <= s->log.last);
	if (s->incoming.is_loading)
		return false;
	s->commit_index = index;
	while (raft_configs_commit_next(&s->configs, index)) {
		s->out->config_changed = true;
		raft_identity_commit(&s->self, &s->configs, s->out);
	}
	return true;
}

static void raise_persisted_index(struct raft_server *s, raft_index index)
{
	if (index > s->persisted_index)
		s->persisted_index = index;
}

void raft_entries_persisted(struct raft_server *s, raft_index index)
{
	raise_persisted_index(s, index < s->log.last ? index : s->log.last);
	s->flushing_ns = s->now_ns;
	/* The shell writes the vote before the first entry of the term. */
	if (raft_is_leader(s) && s->persisted_index >= s->leadership.first_index)
		s->leadership.vote_is_volatile = false;
}

/* --- Snapshots --- */

void raft_entries_set_snapshot(struct raft_server *s, const struct raft_snapshot *snapshot)
{
	assert(snapshot->index > s->snapshot.index);
	assert(raft_entries_continue(s, snapshot));
	s->previous_snapshot = s->snapshot;
	s->snapshot = *snapshot;
	raise_persisted_index(s, snapshot->index);
}

void raft_entries_compacted(struct raft_server *s, const struct raft_snapshot *snapshot, raft_index first_index)
{
	assert(snapshot->index <= s->commit_index);
	if (snapshot->index > s->snapshot.index) {
		raft_entries_set_snapshot(s, snapshot);
		raft_configs_compact(&s->configs, snapshot->index);
	} else if (snapshot->index == s->snapshot.index) {
		s->snapshot.bytes = snapshot->bytes;
	}
	if (first_index > s->log.first)
		raft_log_compact(&s->log, first_index);
}
