/* load: creates a server, and recovers its persistent state before the first step. */
#include "lib/core/raft/instance.h"
#include "lib/core/raft/rules/term.h"
#include "lib/core/raft/state/cluster.h"
#include "lib/core/raft/state/entries.h"

#include <assert.h>
#include <stdlib.h>

static const uint64_t MS_NS = 1000000;

void raft_options_init(struct raft_options *options, const char *id, const char *const *voters, uint32_t count)
{
	*options = (struct raft_options){
		.id = id, .initial.count = count,
		.election_min_ns = 150 * MS_NS, .election_max_ns = 300 * MS_NS, .heartbeat_ns = 50 * MS_NS,
		.window_bytes = 8 << 20, .window_messages = 256, .message_bytes = 256 << 10,
		.pre_vote = true, .check_quorum = true,
	};
	for (uint32_t i = 0; i < count && i < RAFT_MEMBERS_MAX; i++) {
		raft_name_set(options->initial.member[i].name, voters[i]);
		options->initial.member[i].voter = true;
	}
}

static bool config_fits(const struct raft_config *config)
{
	return config->count <= RAFT_MEMBERS_MAX;
}

const char *raft_options_wrong(const struct raft_options *options)
{
	if (!options->id)
		return "the server has no name";
	if (options->election_min_ns == 0 || options->election_min_ns > options->election_max_ns)
		return "the least election timeout is 0 or exceeds the greatest";
	if (options->heartbeat_ns == 0)
		return "the heartbeat interval is 0";
	if (options->window_messages == 0)
		return "the window allows no message";
	if (!config_fits(&options->initial))
		return "there are more than 64 members";
	return nullptr;
}

static void init_server(struct raft_server *s, const struct raft_options *options, uint64_t now_ns)
{
	assert(options->heartbeat_ns > 0);
	assert(options->window_messages > 0);
	raft_identity_init(&s->self, options->id);
	s->options = *options;
	s->options.id = s->self.name;
	s->now_ns = now_ns;
	election_timer_init(&s->timer, options->election_min_ns, options->election_max_ns, options->seed, s->self.name);
	raft_log_init(&s->log);
	raft_configs_init(&s->configs, &options->initial);
	raft_cluster_configure(s);
}

struct raft *raft_new(const struct raft_options *options, uint64_t now_ns)
{
	struct raft *r;

	if (raft_options_wrong(options))
		return nullptr;
	r = calloc(1, sizeof(*r));
	assert(r);
	init_server(&r->server, options, now_ns);
	r->pre_vote = (struct raft_pre_vote){ .server = &r->server };
	r->transfer = (struct raft_transfer){ .server = &r->server };
	r->reads = (struct raft_reads){ .server = &r->server, .transfer = &r->transfer.state };
	r->membership = (struct raft_membership){ .server = &r->server, .transfer = &r->transfer.state };
	r->hints = (struct raft_peer_hints){ .server = &r->server };
	r->readmission = (struct raft_readmission){ .server = &r->server };
	return r;
}

void raft_free(struct raft *r)
{
	struct raft_server *s;

	if (!r)
		return;
	s = &r->server;
	while (s->peer_count > 0)
		raft_peer_drop(s, &s->peer[s->peer_count - 1]);
	raft_configs_release(&s->configs);
	raft_log_release(&s->log);
	free(s->messages.message);
	free(r);
}

/* --- The persistent state of Figure 2, and the snapshot --- */

static struct raft_server *loading(struct raft *r)
{
	assert(!r->is_started);
	return &r->server;
}

/* Returns the condition.  If it is false, the error is recorded, unless an earlier one is. */
static bool require(struct raft *r, bool condition, const char *error)
{
	if (!condition && !r->load_error)
		r->load_error = error;
	return condition;
}

const char *raft_load_error(const struct raft *r)
{
	return r->load_error;
}

void raft_load_snapshot(struct raft *r, const struct raft_snapshot *snapshot, const struct raft_config *config)
{
	struct raft_server *s = loading(r);

	if (!require(r, config_fits(config), "the snapshot has more than 64 members") ||
	    !require(r, snapshot->index <= RAFT_INDEX_MAX, "the snapshot's index is out of range"))
		return;
	s->snapshot = *snapshot;
	s->commit_index = s->persisted_index = snapshot->index;
	raft_log_reset(&s->log, snapshot->index, snapshot->term);
	raft_configs_reset(&s->configs, snapshot->index, config);
	raft_cluster_configure(s);
}

void raft_load_base(struct raft *r, raft_index before_first, raft_term term)
{
	struct raft_server *s = loading(r);

	if (!require(r, before_first <= s->snapshot.index, "entries are missing between the snapshot and the log"))
		return;
	raft_log_reset(&s->log, before_first, term);
}

void raft_load_state(struct raft *r, raft_term term, const char *voted_for)
{
	struct raft_server *s = loading(r);

	s->current_term = term;
	raft_name_set(s->voted_for, voted_for);
}

void raft_load_entry(struct raft *r, const struct raft_entry *entry)
{
	struct raft_server *s = loading(r);

	if (!require(r, entry->term >= raft_last_log_term(s), "an entry's term is lower than the previous entry's") ||
	    !require(r, !entry->config || config_fits(entry->config), "an entry has more than 64 members"))
		return;
	raft_log_append(&s->log, entry->term, entry->bytes);
	if (entry->config && s->log.last > s->snapshot.index) {
		raft_configs_append(&s->configs, s->log.last, entry->config);
		raft_cluster_configure(s);
	}
}

void raft_load_truncate(struct raft *r, raft_index from)
{
	struct raft_server *s = loading(r);

	if (from > s->log.last)
		return;
	if (!require(r, from >= s->log.first, "a truncation starts before the first entry"))
		return;
	raft_log_truncate(&s->log, from);
	if (raft_configs_truncate(&s->configs, from))
		raft_cluster_configure(s);
}

void raft_load_commit(struct raft *r, raft_index index)
{
	assert(!r->is_started);
	r->loaded_commit_index = index;
}

/* --- The identity --- */

void raft_load_incarnation(struct raft *r, uint64_t incarnation)
{
	struct raft_server *s = loading(r);

	s->self.incarnation = incarnation;
	s->self.may_vote = false;
	raft_cluster_configure(s);
}

void raft_load_votes(struct raft *r, bool votes)
{
	struct raft_server *s = loading(r);

	s->self.may_vote = votes;
	s->self.needs_readmission = !votes;
	raft_cluster_configure(s);
}

void raft_load_established(struct raft *r)
{
	assert(!r->is_started);
	r->readmission.is_established = true;
}

void raft_postpone_founding(struct raft *r, bool is_postponed)
{
	r->readmission.is_postponed = is_postponed;
}

void raft_listen_for_later_members(struct raft *r, bool listens)
{
	r->readmission.has_no_later_members = !listens;
}

void raft_load_met(struct raft *r, const char *name, uint64_t incarnation)
{
	raft_identity_load_known(&r->server.self, raft_config_latest(r), name, incarnation);
}

/* --- The first step --- */

/*
 * The shell writes a received snapshot before it discards the log and before it writes the term.  So after a crash the log may
 * not continue the snapshot, and the term may be behind it.  The server has then sent no vote in the snapshot's term, because
 * a vote is persistent before it is sent.
 */
static void repair_after_crash(struct raft_server *s, raft_index loaded_commit_index)
{
	if (!raft_entries_continue(s, &s->snapshot))
		raft_entries_discard(s, &s->snapshot);
	s->persisted_index = s->log.last;
	if (loaded_commit_index > s->commit_index && loaded_commit_index <= s->log.last)
		raft_entries_commit(s, loaded_commit_index);
	raft_observe_term(s, raft_last_log_term(s));
}

static void start_election_timer(struct raft_server *s)
{
	election_timer_reset(&s->timer, s->now_ns);
	/* A leader's lease may rest on a quiet period from before the crash. */
	if (s->options.lease_reads)
		election_timer_start_quiet(&s->timer, s->now_ns);
	/* An early pre-vote disturbs no leader, and shortens the start of a whole cluster. */
	else if (s->options.pre_vote)
		election_timer_expedite(&s->timer, s->now_ns, s->options.election_min_ns / 2, 0);
	/* A sole voter waits only for the lease of a leader from an earlier configuration. */
	if (raft_is_sole_voter(s) && (!s->options.lease_reads || s->configs.count == 1))
		election_timer_expire(&s->timer, s->now_ns);
}

void raft_start(struct raft *r)
{
	struct raft_server *s = loading(r);

	assert(!r->load_error);
	r->is_started = true;
	repair_after_crash(s, r->loaded_commit_index);
	raft_readmission_start(&r->readmission);
	start_election_timer(s);
}
