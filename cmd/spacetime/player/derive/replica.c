/* replica: see replica.h. */
#include "cmd/spacetime/player/derive/replica.h"
#include "lib/base/err.h"

static void join(struct replica *r, struct ledger *l)
{
	if (!MEMORY_RESERVE(&l->scene->memory, l->member, l->member_room, l->member_count + 1))
		die_of_memory(l->member_count * sizeof *l->member);
	r->ledger = l;
	r->member = l->member_count++;
	l->member[r->member] = r;
}

bool replica_connect(struct replica *a, struct replica *b)
{
	struct ledger *ledger = a->ledger ? a->ledger : b->ledger;

	if (!ledger) {
		ledger = scene_allocate(a->scene, sizeof *ledger);
		ledger->scene = a->scene;
	}
	if (!a->ledger)
		join(a, ledger);
	if (!b->ledger)
		join(b, ledger);
	return a->ledger == b->ledger;
}

/* An election or a new entry replaces the roles of a register with those of the log. */
static void show_log_roles(const struct replica *r)
{
	if (r->process != SCENE_HIDDEN)
		scene_set(r->scene, FACT_ROLE_VIEW, 0, 0, (struct fact_value){});
}

bool replica_set_role(struct replica *r, enum role role, struct epoch epoch)
{
	static const char *const names[] = { nullptr, "follower", "pre-candidate", "candidate", "leader" };
	struct fact_value value = { .text = { names[role] } };

	if (role == r->role && epoch_compare(epoch, r->epoch) == 0)
		return false;
	if (epoch_compare(epoch, r->epoch) != 0)
		r->voted_for = role == ROLE_CANDIDATE ? r : nullptr;
	r->role = role;
	r->epoch = epoch;
	if (epoch.round > 0)
		value.text[1] = epoch_title(r->scene, epoch);
	value.colour = epoch_colour(r->scene, epoch);
	scene_set(r->scene, FACT_ROLE, r->process, 0, value);
	if (role == ROLE_PRE_CANDIDATE || role == ROLE_CANDIDATE || role == ROLE_LEADER)
		show_log_roles(r);
	return true;
}

bool replica_lead(struct replica *r, struct epoch epoch)
{
	const char *event = epoch.proposer ? "has a quorum of promises, and leads with" : "is elected leader of";
	bool was_candidate = r->role == ROLE_CANDIDATE;

	replica_set_role(r, ROLE_LEADER, epoch);
	if (epoch_compare(epoch, r->led) == 0)
		return false;
	r->led = epoch;
	if (was_candidate)
		scene_caption(r->scene, r->process, WEIGHT_LEADER, "%s %s %s.", r->name, event, epoch_title(r->scene, epoch));
	else
		scene_caption(r->scene, r->process, WEIGHT_MAJOR, "%s is the leader of %s.", r->name, epoch_title(r->scene, epoch));
	return true;
}

/* --- Cells --- */

struct cell replica_cell(struct replica *r, struct column *column)
{
	return *ledger_cell(r->ledger, column, r->member);
}

static void publish_cell(struct replica *r, struct column *column)
{
	struct cell cell = replica_cell(r, column);
	struct fact_value value = {};

	if (cell.entry) {
		value.text[0] = epoch_name(r->scene, cell.entry->epoch);
		value.text[1] = cell.entry->command.summary;
		value.text[2] = cell.entry->command.excerpt;
		value.colour = epoch_colour(r->scene, cell.entry->epoch);
		value.is_unproven = !cell.is_proven;
	}
	scene_set(r->scene, FACT_CELL, r->process, column->index, value);
}

void replica_set_cell(struct replica *r, struct column *column, struct cell cell)
{
	struct cell *stored = ledger_cell(r->ledger, column, r->member);
	struct cell old = *stored;

	*stored = cell;
	if (cell.entry && column->index > r->last_index)
		r->last_index = column->index;
	if (cell.entry && cell.entry != old.entry && r->process != SCENE_HIDDEN) {
		scene_reveal_index(r->scene, column->index, old.entry != nullptr);
		show_log_roles(r);
	}
	if (cell.entry != old.entry || cell.is_proven != old.is_proven)
		publish_cell(r, column);
}

void replica_prove(struct replica *r, struct entry *entry, bool is_durable)
{
	struct cell old = replica_cell(r, entry->column);

	is_durable |= old.entry == entry && old.is_durable;
	replica_set_cell(r, entry->column, (struct cell){ entry, true, is_durable });
	if (entry->column->index <= r->commit)
		replicas_learn_committed(r->ledger, entry);
}

static void doubt_cell(struct replica *r, struct column *column)
{
	replica_set_cell(r, column, (struct cell){ .entry = replica_cell(r, column).entry });
}

void replica_doubt(struct replica *r, uint64_t first, uint64_t last)
{
	struct column *column;

	if (first <= r->commit)
		first = r->commit + 1;
	if (last > r->last_index)
		last = r->last_index;
	LEDGER_FOR_EACH(column, r->ledger, first, last)
		doubt_cell(r, column);
}

static void set_commit(struct replica *r, uint64_t index)
{
	r->commit = index;
	scene_set(r->scene, FACT_COMMIT, r->process, 0, (struct fact_value){ .number = index });
}

void replica_truncate(struct replica *r, uint64_t first)
{
	struct column *column;

	LEDGER_FOR_EACH(column, r->ledger, first, r->last_index)
		replica_set_cell(r, column, (struct cell){});
	if (r->last_index >= first)
		r->last_index = first - 1;
	if (r->commit >= first)
		set_commit(r, first - 1);
}

void replicas_learn_command(struct ledger *l, struct entry *entry, struct command command)
{
	if (entry->command.summary || !command.summary)
		return;
	entry->command = command;
	for (uint32_t i = 0; i < l->member_count; i++)
		if (replica_cell(l->member[i], entry->column).entry == entry)
			publish_cell(l->member[i], entry->column);
}

const char *replica_summary(struct replica *r, uint64_t index)
{
	struct column *column = ledger_column(r->ledger, index);
	const struct entry *entry = column ? replica_cell(r, column).entry : nullptr;

	return entry && entry->command.summary ? entry->command.summary : "an unknown command";
}

/* --- The committed prefix --- */

/* Paxos can accept the chosen value in several ballots. */
static bool is_chosen_value(const struct entry *entry)
{
	return entry && entry->epoch.proposer && entry->command.summary &&
	       entry->command.hash == entry->column->committed->command.hash;
}

static void fill_committed_cell(struct replica *r, struct column *column)
{
	struct cell cell = replica_cell(r, column);

	if (!cell.is_proven && !is_chosen_value(cell.entry))
		cell.entry = column->committed;
	cell.is_proven = true;
	replica_set_cell(r, column, cell);
}

void replicas_learn_committed(struct ledger *l, struct entry *entry)
{
	struct column *column = entry->column;

	if (column->committed) {
		replicas_learn_command(l, column->committed, entry->command);
		return;
	}
	column->committed = entry;
	for (uint32_t i = 0; i < l->member_count; i++)
		if (l->member[i]->commit >= column->index)
			fill_committed_cell(l->member[i], column);
}

bool replica_commit(struct replica *r, uint64_t index)
{
	struct column *column;

	if (index <= r->commit)
		return false;
	LEDGER_FOR_EACH(column, r->ledger, r->commit + 1, index) {
		struct cell cell = replica_cell(r, column);

		if (cell.is_proven)
			replicas_learn_committed(r->ledger, cell.entry);
		if (column->committed)
			fill_committed_cell(r, column);
	}
	set_commit(r, index);
	if (r->process != SCENE_HIDDEN)
		scene_reveal_index(r->scene, index, false);
	return true;
}

/* --- Losses --- */

/* A leader sends its entries before it has flushed them, and a candidate its term. */
void replica_crash(struct replica *r)
{
	struct column *column;

	replica_set_role(r, ROLE_UNKNOWN, (struct epoch){});
	r->announced_commit = 0;
	if (!r->ledger)
		return;
	LEDGER_FOR_EACH(column, r->ledger, r->commit + 1, r->last_index)
		if (!replica_cell(r, column).is_durable)
			doubt_cell(r, column);
}

void replica_wipe(struct replica *r)
{
	replica_set_role(r, ROLE_UNKNOWN, (struct epoch){});
	r->is_not_acceptor = r->incarnation != 0;
	if (r->ledger)
		replica_truncate(r, 1);
}
