/* load: creates a server, connects its parts, and restores its state from stable storage. */
#include "lib/core/paxos/extensions/roles.h"
#include "lib/core/paxos/instance.h"
#include "lib/core/paxos/registers/sync.h"
#include "lib/core/paxos/registers/table.h"
#include "lib/core/paxos/rules/election.h"
#include "lib/core/paxos/state/ballots.h"
#include "lib/core/paxos/state/cluster.h"
#include "lib/core/paxos/state/log.h"
#include "lib/core/paxos/state/missing.h"
#include "lib/core/paxos/state/quorum.h"

#include <stdlib.h>

#define MS UINT64_C(1000000)

/* --- The hooks of state/server.h --- */

void paxos_update_roles(struct paxos *px)
{
	paxos_roles_update(&px->server);
	if (px->server.self.stands_in)
		paxos_sync_resume(&px->registers);
}

static void members_changed(struct paxos *px)
{
	paxos_update_roles(px);
	paxos_readmission_members_changed(&px->readmission);
}

static void config_chosen(struct paxos *px, uint64_t previous_epoch)
{
	paxos_sync_config_chosen(&px->registers, previous_epoch);
}

/* --- A new server --- */

void paxos_options_init(struct paxos_options *options, const char *id, const char *const *voters, uint32_t count)
{
	*options = (struct paxos_options){
		.id = id, .initial.count = count, .roles = PAXOS_ALL_ROLES,
		.election_min_ns = 150 * MS, .election_max_ns = 300 * MS, .heartbeat_ns = 50 * MS,
		.window_bytes = 8 << 20, .window_messages = 256, .message_bytes = 256 << 10,
	};
	for (uint32_t i = 0; i < count && i < PAXOS_MEMBERS_MAX; i++) {
		paxos_name_set(options->initial.member[i].name, voters[i]);
		options->initial.member[i].voter = true;
	}
}

static bool grid_fits(const struct paxos_quorums *q)
{
	return q->rows == 0 || (q->columns > 0 && q->rows <= PAXOS_MEMBERS_MAX / q->columns);
}

static bool config_fits(const struct paxos_config *config)
{
	if (config->stated && (!grid_fits(&config->quorums) || !grid_fits(&config->quorums_before)))
		return false;
	return config->count <= PAXOS_MEMBERS_MAX;
}

const char *paxos_options_wrong(const struct paxos_options *options)
{
	if (!options->id)
		return "the server has no name";
	if (options->election_min_ns == 0 || options->election_min_ns > options->election_max_ns)
		return "the least election timeout is 0 or exceeds the greatest";
	if (options->heartbeat_ns == 0)
		return "the heartbeat interval is 0";
	if (options->window_messages == 0)
		return "the window allows no message";
	if (!grid_fits(&options->quorums))
		return "the grid has no columns or more than 64 names";
	if (!config_fits(&options->initial))
		return "there are more than 64 members";
	return NULL;
}

static void init_server(struct paxos_server *s, const struct paxos_options *options, uint64_t now_ns)
{
	assert(options->heartbeat_ns > 0);
	assert(options->window_messages > 0);
	paxos_name_set(s->self.name, options->id);
	s->self.is_original = !options->fresh;
	s->options = *options;
	s->options.id = s->self.name;
	s->now_ns = now_ns;
	election_timer_init(&s->timer, options->election_min_ns, options->election_max_ns, options->seed, s->self.name);
	paxos_slots_init(&s->slots);
	paxos_cluster_init(s);
	paxos_fetch_cancel(s);
}

static void connect_parts(struct paxos *px)
{
	struct paxos_server *s = &px->server;

	s->hooks = (struct paxos_hooks){ .instance = px, .members_changed = members_changed, .config_chosen = config_chosen };
	px->pre_prepare.server = s;
	px->hints.server = s;
	px->transfer.server = s;
	px->reads = (struct paxos_reads){ .server = s, .transfer = &px->transfer.state };
	px->membership = (struct paxos_membership){ .server = s, .transfer = &px->transfer.state };
	px->fencing.server = s;
	px->readmission = (struct paxos_readmission){ .server = s, .fencing = &px->fencing };
	px->registers.server = s;
	px->registers.phase_ns = paxos_round_trip_ns(s);
}

struct paxos *paxos_new(const struct paxos_options *options, uint64_t now_ns)
{
	struct paxos *px;

	if (paxos_options_wrong(options))
		return NULL;
	px = calloc(1, sizeof(*px));
	assert(px);
	init_server(&px->server, options, now_ns);
	connect_parts(px);
	paxos_configs_reset(&px->server, 0, &options->initial);
	paxos_load_quorums(px, &options->quorums);
	return px;
}

void paxos_free(struct paxos *px)
{
	if (!px)
		return;
	paxos_table_release(&px->registers);
	memory_release(&px->registers.memory);
	paxos_cluster_release(&px->server);
	paxos_configs_release(&px->server);
	paxos_slots_release(&px->server.slots);
	paxos_slots_release(&px->server.leadership.recovered);
	memory_release(&px->server.memory);
	free(px);
}

/* --- Stable storage.  After the snapshot, the records may come in any order. --- */

static struct paxos_server *loading(struct paxos *px)
{
	assert(!px->is_started);
	return &px->server;
}

/* Returns the condition.  If it is false, the error is recorded, unless an earlier one is. */
static bool require(struct paxos *px, bool condition, const char *error)
{
	if (!condition && !px->load_error)
		px->load_error = error;
	return condition;
}

const char *paxos_load_error(const struct paxos *px)
{
	return px->load_error;
}

void paxos_load_snapshot(struct paxos *px, const struct paxos_snapshot *snapshot, const struct paxos_config *config)
{
	struct paxos_server *s = loading(px);

	if (!require(px, config_fits(config), "the snapshot has more than 64 members") ||
	    !require(px, snapshot->index <= PAXOS_SLOT_MAX && snapshot->index >= s->snapshot.index, "the snapshot's index is out of range"))
		return;
	s->snapshot = *snapshot;
	s->chosen_upto = snapshot->index;
	paxos_slots_drop(&s->slots, snapshot->index + 1);
	paxos_configs_reset(s, snapshot->index, config);
}

void paxos_load_promise(struct paxos *px, const struct paxos_ballot *ballot)
{
	struct paxos_server *s = loading(px);

	if (paxos_ballot_cmp(ballot, &s->promised) > 0)
		s->promised = *ballot;
}

bool paxos_load_accepted(struct paxos *px, paxos_slot slot, const struct paxos_value *value)
{
	struct paxos_server *s = loading(px);

	paxos_load_promise(px, &value->ballot);
	if (slot < s->slots.first || slot > PAXOS_SLOT_MAX)
		return false;
	if (paxos_ballot_cmp(&value->ballot, paxos_slots_ballot(&s->slots, slot)) < 0)
		return false;
	if (!require(px, !value->config || config_fits(value->config), "a value has more than 64 members"))
		return false;
	paxos_slots_set(&s->slots, slot, 1, &value->ballot, value, 0);
	paxos_configs_accept(s, slot, 1, value);
	return true;
}

void paxos_load_again(struct paxos *px, paxos_slot from, paxos_slot upto, const struct paxos_ballot *ballot)
{
	struct paxos_server *s = loading(px);

	if (!require(px, upto <= s->slots.last, "a record refers to slots that were not loaded"))
		return;
	paxos_load_promise(px, ballot);
	from = paxos_max(from, s->slots.first);
	if (from <= upto)
		paxos_slots_set_ballot(&s->slots, from, upto, ballot);
}

void paxos_load_chosen(struct paxos *px, paxos_slot upto)
{
	assert(!px->is_started);
	px->loaded_chosen_upto = paxos_max(px->loaded_chosen_upto, upto);
}

void paxos_load_reserved(struct paxos *px, uint64_t round)
{
	paxos_restore_reservation(&px->server, round);
}

void paxos_load_votes(struct paxos *px)
{
	px->server.self.is_original = true;
}

void paxos_load_incarnation(struct paxos *px, uint64_t incarnation)
{
	loading(px)->options.incarnation = incarnation;
}

void paxos_load_counted(struct paxos *px, const char *name, uint64_t incarnation)
{
	paxos_incarnation_set(&px->server, name, incarnation);
}

void paxos_load_quorums(struct paxos *px, const struct paxos_quorums *quorums)
{
	struct paxos_server *s = loading(px);

	if (!require(px, grid_fits(quorums), "the grid has no columns or more than 64 names"))
		return;
	s->configs.base = *quorums;
	if (s->options.initial.count > 0)
		s->configs.base = paxos_quorums_complete(*quorums, s->options.initial.count);
	paxos_update_roles(px);
}

void paxos_load_synced(struct paxos *px, uint64_t epoch)
{
	px->server.self.synced_epoch = paxos_max(px->server.self.synced_epoch, epoch);
}

void paxos_load_register(struct paxos *px, const char *instance, const struct paxos_ballot *promised,
			 const struct paxos_ballot *accepted, bool change, bool chosen)
{
	struct paxos_register record = {
		.instance = instance, .promised = *promised, .accepted = *accepted, .change = change, .chosen = chosen,
	};

	assert(!px->is_started);
	paxos_table_restore(&px->registers, &record);
}

/* A learner or a former member may have led. */
static bool another_may_hold_lease(const struct paxos_server *s)
{
	return s->options.lease_reads && (s->configs.count > 1 || s->peer_count > 0);
}

void paxos_start(struct paxos *px)
{
	struct paxos_server *s = loading(px);

	assert(!px->load_error);
	px->is_started = true;
	/* Chosen slots that the disk lacks are learned again. */
	paxos_mark_chosen(s, paxos_min(px->loaded_chosen_upto, s->slots.contiguous_upto));
	paxos_start_first_timeout(s);
	/* A leader's lease may rest on a quiet period from before the restart. */
	if (s->options.lease_reads)
		election_timer_start_quiet(&s->timer, s->now_ns);
	paxos_readmission_start(&px->readmission);
	if (paxos_is_sole_voter(s) && !another_may_hold_lease(s))
		election_timer_expire(&s->timer, s->now_ns);
}
