/* paxos_log: see paxos_log.h. */
#include "cmd/spacetime/player/derive/paxos_log.h"

#include <sys/param.h>

bool paxos_log_recognizes(const struct fieldset *m)
{
	if (fieldset_length(m, "ballot") != 2 || fieldset_has(m, "instance"))
		return false;
	return fieldset_has_type(m, "accept") || fieldset_has_type(m, "accepted") || fieldset_has_type(m, "chosen") ||
	       fieldset_has_type(m, "prepare") || fieldset_has_type(m, "promise") || fieldset_has_type(m, "nack") ||
	       fieldset_has_type(m, "chosen_values") || fieldset_has_type(m, "install_snapshot");
}

struct range {
	uint64_t first, last;
};

static struct range range_of(uint64_t first, uint64_t count)
{
	if (first == 0)
		return (struct range){ 1, 0 };
	return (struct range){ first, first + count - 1 };
}

/* An accept request without values is a probe of the slots before `slot`. */
static struct range proposed_slots(const struct fieldset *m)
{
	uint64_t slot = fieldset_number(m, "slot"), from = fieldset_number(m, "from"), count = fieldset_length(m, "values");

	if (count == 0 && from <= slot)
		return range_of(from, slot - from);
	return range_of(slot, count);
}

/* --- Proposals --- */

static struct entry *learn_proposal(struct ledger *ledger, uint64_t slot, struct epoch ballot, struct wire_value value)
{
	struct entry *entry = ledger_entry(ledger, slot, ballot);

	if (entry && !entry->command.summary)
		replicas_learn_command(ledger, entry, ledger_parse_command(ledger->scene, value));
	return entry;
}

static void learn_values(struct ledger *ledger, uint64_t slot, struct epoch ballot, const struct fieldset *m)
{
	struct wire_value value;
	struct wire_walk walk;

	if (slot > 0 && fieldset_walk(m, "values", &walk))
		while (wire_walk_next(&walk, &value))
			learn_proposal(ledger, slot++, ballot, value);
}

/* Returns the next proposal that a promise reports, or nullptr. */
static struct entry *next_reported(struct ledger *ledger, struct wire_walk *walk)
{
	struct wire_value json;
	struct fieldset f;

	if (!wire_walk_next(walk, &json))
		return nullptr;
	fieldset_parse(&f, json.json);
	return learn_proposal(ledger, fieldset_number(&f, "slot"), epoch_parse(ledger->scene, &f, "ballot"), fieldset_get(&f, "value"));
}

/* The leader proposes the values of an earlier ballot again, without sending them. */
static void learn_repeated_values(struct ledger *ledger, struct range slots, struct epoch ballot, struct epoch earlier)
{
	struct column *column;

	LEDGER_FOR_EACH(column, ledger, slots.first, slots.last) {
		const struct entry *original = ledger_find(column, earlier);

		if (original)
			replicas_learn_command(ledger, ledger_entry(ledger, column->index, ballot), original->command);
	}
}

/* --- Proofs --- */

/* Returns true if the node may still accept a proposal of this ballot in place of its known one. */
static bool may_replace(struct replica *r, struct column *column, struct epoch ballot)
{
	const struct entry *held = replica_cell(r, column).entry;

	return column->index > r->commit && (!held || epoch_compare(held->epoch, ballot) < 0);
}

/* Returns the last slot that has changed, or 0. */
static uint64_t prove_slots(struct replica *r, struct range slots, struct epoch ballot, bool is_durable)
{
	struct column *column;
	uint64_t changed = 0;

	LEDGER_FOR_EACH(column, r->ledger, slots.first, slots.last) {
		struct entry *entry = ledger_find(column, ballot);
		struct cell cell = replica_cell(r, column);

		if (!entry || (cell.is_proven && cell.entry != entry && !may_replace(r, column, ballot)))
			continue;
		if (cell.entry != entry)
			changed = column->index;
		replica_prove(r, entry, is_durable);
	}
	return changed;
}

static bool has_highest_ballot(const struct entry *entry)
{
	for (const struct entry *rival = entry->column->entries; rival; rival = rival->rival)
		if (epoch_compare(rival->epoch, entry->epoch) > 0)
			return false;
	return true;
}

/* P2b: once a slot is chosen, its highest-numbered proposal has the chosen value. */
static bool learn_chosen(struct replica *r, uint64_t upto)
{
	struct column *column;

	LEDGER_FOR_EACH(column, r->ledger, r->commit + 1, upto) {
		struct entry *held = replica_cell(r, column).entry;

		if (held && has_highest_ballot(held))
			replicas_learn_committed(r->ledger, held);
	}
	return replica_commit(r, upto);
}

/* --- The proposer --- */

static void sent_prepare(struct replica *r, struct epoch ballot, const struct fieldset *m)
{
	uint64_t from = fieldset_number(m, "from");

	if (fieldset_is_true(m, "pre")) {
		if (replica_set_role(r, ROLE_PRE_CANDIDATE, r->epoch))
			scene_caption(r->scene, r->process, WEIGHT_MAJOR, "%s has no leader, and checks whether it could be elected.%s", r->name,
				      campaign_explain(r, m));
	} else if (epoch_compare(ballot, r->epoch) > 0) {
		replica_set_role(r, ROLE_CANDIDATE, ballot);
		scene_caption(r->scene, r->process, WEIGHT_CANDIDATE, "%s starts phase 1 with ballot %s, for all slots from %ju on.%s", r->name,
			      epoch_name(r->scene, ballot), (uintmax_t)from, campaign_explain(r, m));
		prove_slots(r, (struct range){ from, fieldset_number(m, "has") }, epoch_parse(r->scene, m, "in"), false);
	} else {
		return;         /* a request for the next part of a promise starts at any slot */
	}
	if (from > 0)
		learn_chosen(r, from - 1);
}

static void lead(struct replica *r, struct epoch ballot, uint64_t chosen_upto)
{
	bool is_new = replica_lead(r, ballot);

	if (learn_chosen(r, chosen_upto) && !is_new)
		scene_caption(r->scene, r->process, WEIGHT_MAJOR, "%s learns that a quorum has accepted slot %ju: %s is chosen.", r->name,
			      (uintmax_t)r->commit, replica_summary(r, r->commit));
	/* A new leader has accepted all open slots again, in its own ballot. */
	if (is_new)
		replica_doubt(r, 1, UINT64_MAX);
}

static void sent_accept(struct replica *r, struct epoch ballot, const struct fieldset *m)
{
	struct range slots = proposed_slots(m);
	uint64_t changed;

	learn_values(r->ledger, slots.first, ballot, m);
	learn_repeated_values(r->ledger, slots, ballot, epoch_parse(r->scene, m, "in"));
	if (epoch_compare(ballot, r->epoch) < 0)
		return;
	lead(r, ballot, fieldset_number(m, "upto"));
	changed = prove_slots(r, slots, ballot, false);
	if (changed)
		scene_caption(r->scene, r->process, WEIGHT_MAJOR, "%s proposes %s for slot %ju%s.", r->name, replica_summary(r, changed),
			      (uintmax_t)changed, fieldset_has(m, "in") ? " again, because phase 1 found it there" : "");
}

/* --- The acceptor and the learner --- */

static void follow(struct replica *r, struct epoch ballot)
{
	if (r->role == ROLE_LEADER)
		scene_caption(r->scene, r->process, WEIGHT_MAJOR, "%s steps down for ballot %s.", r->name, epoch_name(r->scene, ballot));
	replica_set_role(r, ROLE_FOLLOWER, ballot);
}

/* A node of any role can send the message, which states its promise. */
static void observe_promise(struct replica *r, struct epoch promised)
{
	bool is_own = promised.proposer == r->name;

	if ((r->role == ROLE_UNKNOWN && r->epoch.round == 0) || (epoch_compare(promised, r->epoch) > 0 && !is_own))
		follow(r, promised);
}

static void sent_promise(struct replica *r, struct epoch ballot, const struct fieldset *m)
{
	bool is_current = epoch_compare(ballot, r->epoch) >= 0;
	const char *report = "";
	uint64_t last = 0;
	struct wire_walk walk;
	struct entry *entry;

	if (fieldset_is_true(m, "pre")) {
		observe_promise(r, r->epoch);
		return;
	}
	observe_promise(r, ballot);
	if (!fieldset_walk(m, "accepted", &walk))
		return;
	while ((entry = next_reported(r->ledger, &walk))) {
		if (is_current) {
			replica_prove(r, entry, true);
			last = entry->column->index;
		}
	}
	if (last)
		report = scene_text(r->scene, ", and reports %s for slot %ju", replica_summary(r, last), (uintmax_t)last);
	scene_caption(r->scene, r->process, WEIGHT_MAJOR, "%s promises ballot %s%s.", r->name, epoch_name(r->scene, ballot), report);
}

static void sent_accepted(struct replica *r, struct epoch ballot, const struct fieldset *m)
{
	uint64_t changed;

	if (epoch_compare(ballot, r->epoch) < 0)
		return;
	follow(r, ballot);
	r->is_not_acceptor = fieldset_is_true(m, "learner");
	changed = prove_slots(r, range_of(fieldset_number(m, "slot"), fieldset_number(m, "count")), ballot, true);
	if (changed)
		scene_caption(r->scene, r->process, WEIGHT_MINOR, "%s accepts %s for slot %ju in ballot %s.", r->name,
			      replica_summary(r, changed), (uintmax_t)changed, epoch_name(r->scene, ballot));
}

static struct range chosen_slots(const struct fieldset *m)
{
	return range_of(fieldset_number(m, "from"), fieldset_length(m, "values"));
}

/* The receiver stores these values under the message's ballot. */
static void sent_chosen_values(struct replica *r, struct epoch ballot, const struct fieldset *m)
{
	struct range slots = chosen_slots(m);
	struct column *column;

	learn_values(r->ledger, slots.first, ballot, m);
	LEDGER_FOR_EACH(column, r->ledger, slots.first, slots.last)
		replicas_learn_committed(r->ledger, ledger_find(column, ballot));
	learn_chosen(r, fieldset_number(m, "upto"));
}

void paxos_log_sent(struct replica *r, const struct fieldset *m)
{
	struct epoch ballot = epoch_parse(r->scene, m, "ballot");

	if (ballot.round == 0)
		return;
	if (fieldset_has_type(m, "accept"))
		sent_accept(r, ballot, m);
	else if (fieldset_has_type(m, "accepted"))
		sent_accepted(r, ballot, m);
	else if (fieldset_has_type(m, "chosen") && epoch_compare(ballot, r->epoch) >= 0)
		lead(r, ballot, fieldset_number(m, "upto"));
	else if (fieldset_has_type(m, "prepare"))
		sent_prepare(r, ballot, m);
	else if (fieldset_has_type(m, "promise"))
		sent_promise(r, ballot, m);
	else if (fieldset_has_type(m, "nack"))
		observe_promise(r, epoch_parse(r->scene, m, "promised"));
	else if (fieldset_has_type(m, "chosen_values"))
		sent_chosen_values(r, ballot, m);
	if (learn_chosen(r, fieldset_number(m, "chosen")))
		scene_caption(r->scene, r->process, WEIGHT_MINOR, "%s has learned that the slots up to %ju are chosen.", r->name,
			      (uintmax_t)r->commit);
}

/* --- Deliveries --- */

/* The node probably stores the proposal, but sends no acknowledgment. */
static void presume_adopted(struct replica *r, struct entry *entry)
{
	if (entry && may_replace(r, entry->column, entry->epoch))
		replica_set_cell(r, entry->column, (struct cell){ .entry = entry });
}

static void delivered_accept(struct replica *r, struct epoch ballot, const struct fieldset *m)
{
	struct range slots = proposed_slots(m);
	struct column *column;

	LEDGER_FOR_EACH(column, r->ledger, MAX(slots.first, r->commit + 1), MIN(slots.last, r->last_index))
		if (may_replace(r, column, ballot))
			replica_doubt(r, column->index, column->index);
}

static void delivered_promise(struct replica *r, const struct fieldset *m)
{
	struct wire_walk walk;
	struct entry *entry;

	if (r->role == ROLE_CANDIDATE && fieldset_walk(m, "accepted", &walk))
		while ((entry = next_reported(r->ledger, &walk)))
			presume_adopted(r, entry);
}

static void delivered_chosen_values(struct replica *r, struct epoch ballot, const struct fieldset *m)
{
	struct range slots = chosen_slots(m);
	struct column *column;

	LEDGER_FOR_EACH(column, r->ledger, slots.first, slots.last)
		presume_adopted(r, ledger_find(column, ballot));
}

void paxos_log_delivered(struct replica *r, const struct fieldset *m)
{
	struct epoch ballot = epoch_parse(r->scene, m, "ballot");
	int order = epoch_compare(ballot, r->epoch);

	if (fieldset_has_type(m, "accept") && order >= 0)
		delivered_accept(r, ballot, m);
	else if (fieldset_has_type(m, "promise") && order == 0)
		delivered_promise(r, m);
	else if (fieldset_has_type(m, "chosen_values"))
		delivered_chosen_values(r, ballot, m);
	else if (fieldset_has_type(m, "install_snapshot"))
		replica_doubt(r, 1, fieldset_number(m, "last_included_index"));
}
