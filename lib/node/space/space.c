/* space: creates the modules, orders their turn, and passes the queries about writes and snapshots to them. */
#include "lib/base/err.h"
#include "lib/node/space/instance.h"
#include "lib/node/space/verdict.h"

#include <stdlib.h>
#include <sys/param.h>

struct space *space_new(const struct node_env *env, struct storage *storage, const struct outbox *outbox, struct consensus *consensus,
			struct apply *apply)
{
	struct space *s = must_calloc(1, sizeof(*s));

	s->ctx = (struct space_context){ .env = env, .storage = storage, .outbox = outbox, .consensus = consensus, .apply = apply };
	s->memory = memory_account_of(s->ctx);
	s->disk = (struct disk){ .ctx = s->ctx };
	s->capacity = (struct capacity){ .ctx = s->ctx, .disk = &s->disk, .memory = &s->memory, .stall = &s->stall };
	s->reports = (struct reports){ .ctx = s->ctx, .capacity = &s->capacity };
	s->quorum = quorum_new(&s->capacity, &s->reports);
	s->clients = clients_new(&s->capacity, s->quorum);
	s->demand = demand_new(&s->capacity, &s->reports);
	s->replies = replies_new(&s->capacity, &s->reports);
	s->admit = admit_new(&s->capacity, s->quorum, s->clients, s->demand);
	s->gate = snapshot_gate_new(&s->capacity, &s->reports);
	s->followers = followers_new(&s->capacity, &s->reports);
	s->register_pass = register_pass_new(&s->capacity);
	s->compaction = compaction_new(&s->capacity, s->admit, s->gate, s->followers, s->register_pass);
	return s;
}

void space_free(struct space *s)
{
	free(s->compaction);
	free(s->register_pass);
	free(s->followers);
	free(s->gate);
	free(s->admit);
	free(s->replies);
	free(s->demand);
	free(s->clients);
	free(s->quorum);
	free(s);
}

void space_start(struct space *s)
{
	memory_start(&s->memory);
	capacity_measure(&s->capacity);
}

void space_measure_memory(struct space *s)
{
	memory_measure(&s->memory);
}

/* --- A turn --- */

static void measure_if_due(struct space *s)
{
	if (admit_is_waiting(s->admit) || (s->memory.is_low && apply_index(s->ctx.apply) != s->memory.applied))
		capacity_measure(&s->capacity);
	else if (storage_pending_bytes(s->ctx.storage) || apply_is_behind(s->ctx.apply))
		capacity_measure_if_older(&s->capacity, FRESH_NS);
	else
		capacity_measure_if_older(&s->capacity, IDLE_NS);
}

static void review_stall(struct space *s)
{
	struct stall *stall = &s->stall;

	stall_note_progress(stall, apply_index(s->ctx.apply), consensus_view(s->ctx.consensus)->leads);
	if (!stall->dropping)
		return;
	/* A leader has all the entries that it needs.  Once the log has advanced, the dropped message may not be the next one. */
	if (consensus_view(s->ctx.consensus)->leads || storage_last_index(s->ctx.storage) != stall->dropped_index)
		stall_forget_entries(stall);
	stall_set_dropping(stall, !verdict_entries_fit(&s->capacity, &s->reports, stall->dropped.bytes),
			   demand_follower_avoids_peak(s->demand, stall->dropped));
}

void space_turn(struct space *s)
{
	bool waited = admit_is_waiting(s->admit), is_exhausted;

	demand_release_claims(s->demand);
	compaction_snapshot_while_it_fits(s->compaction);
	measure_if_due(s);
	is_exhausted = !compaction_turn(s->compaction);
	review_stall(s);
	replies_review(s->replies);
	capacity_update_low(&s->capacity, is_exhausted);
	quorum_note_commit(s->quorum);
	quorum_update_if_due(s->quorum);
	if (s->capacity.is_low || s->capacity.plenty <= 0)
		quorum_hand_over(s->quorum, (struct space_write){ .grows = true });
	quorum_note_waiting(s->quorum, admit_is_waiting(s->admit) || storage_is_backlogged(s->ctx.storage, 0),
			    admit_is_waiting_for_disk(s->admit));
	clients_update(s->clients);
	followers_help_stalled(s->followers);
	if (waited)
		admit_review_wait(s->admit);
}

/* --- Writes --- */

/* Four times the bytes in flight are more than verdict_of_quorum ever needs. */
static bool quorum_has_plenty(const struct space *s, int64_t in_flight)
{
	struct room room = quorum_room(s->quorum);

	return 4 * in_flight + capacity_shared_room(&s->capacity) < MIN(room.state, room.log);
}

bool space_is_scarce(struct space *s, struct space_batch batch, size_t len)
{
	struct capacity *c = &s->capacity;
	struct space_write growing = { .len = len, .grows = true };
	int64_t in_flight;

	capacity_measure_if_older(c, FRESH_NS);
	in_flight = capacity_in_flight(c, batch) + write_cost(len, false);
	if (!c->is_low && in_flight < c->plenty && (!s->reports.count || quorum_has_plenty(s, in_flight)))
		return false;
	growing.leaves = capacity_shared_room(c);
	return verdict_of_write(c, s->quorum, batch, growing) != SPACE_ACCEPT ||
	       verdict_of_node(c, batch, (struct space_write){ .len = len }) != SPACE_ACCEPT;
}

struct space_write space_write_of(const struct space *s, uint64_t client, size_t len, bool grows)
{
	return clients_write_of(s->clients, client, len, grows);
}

enum space_verdict space_admit(struct space *s, struct space_batch batch, struct space_write w)
{
	return admit_write(s->admit, batch, w);
}

bool space_follows_growth(const struct space *s)
{
	return clients_follow_growth(s->clients);
}

void space_note_applied(struct space *s, uint64_t client)
{
	clients_note_applied(s->clients, client);
}

bool space_has_added(const struct space *s, uint64_t client)
{
	return clients_have_added(s->clients, client);
}

void space_note_growth(struct space *s, uint64_t client, int64_t bytes)
{
	clients_note_growth(s->clients, client, bytes);
}

enum space_verdict space_claim(struct space *s, struct space_batch batch, struct wire_text body)
{
	return admit_claim(s->admit, batch, body);
}

enum space_verdict space_admit_peak(struct space *s, struct space_batch batch, struct wire_text body, bool is_write)
{
	return body.len < LONG_REQUEST_BYTES ? SPACE_ACCEPT : admit_peak(s->admit, batch, body, is_write);
}

enum space_verdict space_admit_oversized(struct space *s, size_t len)
{
	return admit_oversized(s->admit, len);
}

bool space_may_apply(struct space *s, struct wire_text entry)
{
	return replies_may_apply(s->replies, entry);
}

bool space_is_unfit_to_lead(const struct space *s)
{
	return quorum_has_better_leader(s->quorum);
}

bool space_is_freeing(const struct space *s)
{
	return admit_is_waiting(s->admit);
}

bool space_log_fits(const struct space *s, size_t bytes)
{
	return disk_log_fits(&s->disk, bytes);
}

int64_t space_log_room(const struct space *s)
{
	return capacity_room(&s->capacity).log;
}

/* --- Snapshots --- */

bool space_snapshot_fits(const struct space *s)
{
	return snapshot_gate_fits(s->gate);
}

bool space_snapshot_may_start(const struct space *s)
{
	return snapshot_gate_may_start(s->gate);
}

bool space_snapshot_is_blocked(const struct space *s)
{
	return snapshot_gate_is_blocked(s->gate);
}

bool space_snapshot_may_write(struct space *s, uint64_t received, size_t bytes)
{
	return snapshot_gate_may_write(s->gate, received, bytes);
}

void space_snapshot_ended(struct space *s, uint64_t estimate, uint64_t bytes, bool complete)
{
	snapshot_gate_ended(s->gate, estimate, bytes, complete);
}

uint64_t space_memory_for_backups(const struct space *s)
{
	return memory_for_backups(&s->memory);
}
