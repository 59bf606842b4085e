/* raft_log: see raft_log.h. */
#include "cmd/spacetime/player/derive/raft_log.h"

#include <sys/param.h>

/* In Maelstrom's tutorial, the types of replies end with "_res". */
static bool is_vote(const struct fieldset *m)
{
	return fieldset_has_type(m, "request_vote_ok") || fieldset_has_type(m, "request_vote_res");
}

bool raft_log_recognizes(const struct fieldset *m)
{
	if (fieldset_get(m, "term").kind != WIRE_NUMBER)
		return false;
	return fieldset_has_type(m, "append_entries") || fieldset_has_type(m, "append_entries_ok") ||
	       fieldset_has_type(m, "append_entries_res") || fieldset_has_type(m, "request_vote") || is_vote(m) ||
	       fieldset_has_type(m, "install_snapshot") || fieldset_has_type(m, "install_snapshot_ok");
}

static struct epoch term_of(const struct fieldset *m, const char *name)
{
	return (struct epoch){ .round = fieldset_number(m, name) };
}

/* --- Proofs --- */

static struct entry *find_leader_entry(const struct column *column, uint64_t term)
{
	for (const struct leader_entry *l = column ? column->leaders : nullptr; l; l = l->next)
		if (l->term == term)
			return l->entry;
	return nullptr;
}

/* Records an entry of the leader's log, so that a match_index of that term can be resolved. */
static struct entry *add_leader_entry(struct ledger *ledger, uint64_t leader_term, uint64_t index, struct epoch term)
{
	struct entry *entry = ledger_entry(ledger, index, term);

	if (entry && !find_leader_entry(entry->column, leader_term)) {
		struct leader_entry *l = scene_allocate(ledger->scene, sizeof *l);

		*l = (struct leader_entry){ leader_term, entry, entry->column->leaders };
		entry->column->leaders = l;
	}
	return entry;
}

/* Returns true if an earlier proof of this strength has covered the entry. */
static bool is_proven(struct replica *r, const struct entry *entry, bool is_durable)
{
	struct cell cell = replica_cell(r, entry->column);

	return cell.entry == entry && cell.is_proven && (cell.is_durable || !is_durable);
}

/* Figure 2, AppendEntries rule 3: a conflicting entry was deleted with all that followed it. */
static void delete_conflicts(struct replica *r, struct entry *last)
{
	const struct entry *conflict = nullptr;

	for (const struct entry *entry = last; entry && !is_proven(r, entry, false); entry = entry->previous) {
		const struct entry *held = replica_cell(r, entry->column).entry;

		if (held && held != entry)
			conflict = held;
	}
	if (!conflict)
		return;
	scene_caption(r->scene, r->process, WEIGHT_MAJOR, "%s overwrites entry %ju (%s, term %ju), which conflicts with the leader's log.",
		      r->name, (uintmax_t)conflict->column->index, replica_summary(r, conflict->column->index),
		      (uintmax_t)conflict->epoch.round);
	replica_truncate(r, last->column->index + 1);
}

static void prove_prefix(struct replica *r, struct entry *last, bool is_durable)
{
	if (!last)
		return;
	delete_conflicts(r, last);
	for (struct entry *entry = last; entry && !is_proven(r, entry, is_durable); entry = entry->previous)
		replica_prove(r, entry, is_durable);
}

/* --- Elections --- */

static void sent_vote_request(struct replica *r, struct epoch term, const struct fieldset *m)
{
	uint64_t last_index = fieldset_number(m, "last_log_index");

	if (!fieldset_is_true(m, "pre_vote")) {
		if (replica_set_role(r, ROLE_CANDIDATE, term))
			scene_caption(r->scene, r->process, WEIGHT_CANDIDATE, "%s starts an election for term %ju, and votes for itself.%s",
				      r->name, (uintmax_t)term.round, campaign_explain(r, m));
	} else if (term.round > 0) {
		if (replica_set_role(r, ROLE_PRE_CANDIDATE, (struct epoch){ .round = term.round - 1 }))
			scene_caption(r->scene, r->process, WEIGHT_MAJOR, "%s has no leader, and requests pre-votes for term %ju.%s",
				      r->name, (uintmax_t)term.round, campaign_explain(r, m));
	}
	if (!fieldset_has(m, "last_log_index"))
		return;
	replica_truncate(r, last_index + 1);
	prove_prefix(r, ledger_entry(r->ledger, last_index, term_of(m, "last_log_term")), false);
}

static void follow(struct replica *r, struct epoch term)
{
	if (r->role == ROLE_LEADER && term.round > r->epoch.round)
		scene_caption(r->scene, r->process, WEIGHT_MAJOR, "%s has received a message of the later term %ju, and steps down.", r->name,
			      (uintmax_t)term.round);
	replica_set_role(r, ROLE_FOLLOWER, term);
}

/* A node of any role can refuse a request. */
static void sent_any_reply(struct replica *r, struct epoch term)
{
	if (term.round > r->epoch.round || (r->role == ROLE_UNKNOWN && r->epoch.round == 0))
		follow(r, term);
}

static void sent_vote(struct replica *r, const struct replica *candidate, struct epoch term, const struct fieldset *m)
{
	bool is_granted = fieldset_is_true(m, "vote_granted");
	const char *reason = "";

	if (fieldset_is_true(m, "pre_vote")) {
		/* A granted pre-vote repeats the proposed term, which nobody has yet. */
		sent_any_reply(r, is_granted ? r->epoch : term);
		return;
	}
	sent_any_reply(r, term);
	if (is_granted) {
		r->voted_for = candidate;
		scene_caption(r->scene, r->process, WEIGHT_MAJOR, "%s votes for %s in term %ju.", r->name, candidate->name, (uintmax_t)term.round);
		return;
	}
	if (r->voted_for && r->voted_for != candidate)
		reason = scene_text(r->scene, ": it has voted for %s", r->voted_for == r ? "itself" : r->voted_for->name);
	scene_caption(r->scene, r->process, WEIGHT_MAJOR, "%s refuses to vote for %s%s.", r->name, candidate->name, reason);
}

/* --- Replication --- */

/* Adds the message's entries to the ledger.  `leader` is nullptr if its log may have changed since it wrote the message. */
static void learn_entries(struct ledger *ledger, struct replica *leader, uint64_t term, const struct fieldset *m)
{
	uint64_t index = fieldset_number(m, "prev_log_index");
	struct entry *previous = add_leader_entry(ledger, term, index, term_of(m, "prev_log_term"));
	struct wire_value json;
	struct wire_walk walk;

	if (leader)
		prove_prefix(leader, previous, false);
	if (!fieldset_walk(m, "entries", &walk))
		return;
	while (wire_walk_next(&walk, &json)) {
		struct entry *entry;
		struct fieldset f;

		fieldset_parse(&f, json.json);
		entry = add_leader_entry(ledger, term, ++index, term_of(&f, "term"));
		if (!entry)
			return;
		entry->previous = previous;
		if (!entry->command.summary)
			replicas_learn_command(ledger, entry, ledger_parse_command(ledger->scene, fieldset_get(&f, "command")));
		if (leader)
			prove_prefix(leader, entry, false);
		previous = entry;
	}
}

static void sent_entries(struct replica *r, struct epoch term, const struct fieldset *m)
{
	uint64_t old_last_index = r->last_index;

	replica_lead(r, term);
	if (!fieldset_has(m, "prev_log_index"))
		return;
	learn_entries(r->ledger, r, term.round, m);
	if (replica_commit(r, fieldset_number(m, "leader_commit")))
		scene_caption(r->scene, r->process, WEIGHT_MAJOR, "%s commits up to entry %ju (%s), which a majority has stored.", r->name,
			      (uintmax_t)r->commit, replica_summary(r, r->commit));
	if (r->last_index > old_last_index)
		scene_caption(r->scene, r->process, WEIGHT_MAJOR, "%s appends entry %ju (%s), and sends it to the followers.", r->name,
			      (uintmax_t)r->last_index, replica_summary(r, r->last_index));
}

static void sent_snapshot(struct replica *r, struct epoch term, const struct fieldset *m)
{
	uint64_t index = fieldset_number(m, "last_included_index");

	replica_lead(r, term);
	prove_prefix(r, add_leader_entry(r->ledger, term.round, index, term_of(m, "last_included_term")), false);
	replica_commit(r, index);
}

static void caption_stored(struct replica *r, uint64_t first)
{
	const struct entry *entry = find_leader_entry(ledger_column(r->ledger, first), r->epoch.round);

	/* Section 5.4.2 and Figure 8. */
	if (entry && entry->epoch.round < r->epoch.round && !entry->column->committed)
		scene_caption(r->scene, r->process, WEIGHT_MAJOR, "%s stores entry %ju (%s). Its term is old, so a majority of copies does not commit it.",
			      r->name, (uintmax_t)first, replica_summary(r, first));
	else
		scene_caption(r->scene, r->process, WEIGHT_MINOR, "%s has stored the entries up to %ju, and acknowledges them.", r->name,
			      (uintmax_t)r->last_index);
}

static void sent_acknowledgment(struct replica *r, struct epoch term, uint64_t match_index)
{
	uint64_t old_last_index = r->last_index;

	follow(r, term);
	prove_prefix(r, find_leader_entry(ledger_column(r->ledger, match_index), term.round), true);
	if (r->last_index > old_last_index)
		caption_stored(r, old_last_index + 1);
	if (r->announced_term == term.round && replica_commit(r, MIN(r->announced_commit, match_index)))
		scene_caption(r->scene, r->process, WEIGHT_MINOR, "%s has learned that the entries up to %ju are committed.", r->name,
			      (uintmax_t)r->commit);
}

static void sent_conflict(struct replica *r, struct epoch term, const struct fieldset *m)
{
	uint64_t index = fieldset_number(m, "conflict_index");
	struct epoch conflict_term = term_of(m, "conflict_term");

	follow(r, term);
	if (conflict_term.round > 0)
		prove_prefix(r, ledger_entry(r->ledger, index, conflict_term), false);
	else
		replica_truncate(r, index);
	scene_caption(r->scene, r->process, WEIGHT_MINOR, "%s rejects the entries, because it lacks the one before them.", r->name);
}

void raft_log_sent(struct replica *r, const struct replica *dest, const struct fieldset *m)
{
	struct epoch term = term_of(m, "term");

	/* The message has waited for a slow link or disk, and no longer describes its sender. */
	if (term.round < r->epoch.round) {
		if (fieldset_has_type(m, "append_entries"))
			learn_entries(r->ledger, nullptr, term.round, m);
		return;
	}
	if (fieldset_has_type(m, "append_entries"))
		sent_entries(r, term, m);
	else if (fieldset_has_type(m, "install_snapshot"))
		sent_snapshot(r, term, m);
	else if (fieldset_has_type(m, "request_vote"))
		sent_vote_request(r, term, m);
	else if (is_vote(m))
		sent_vote(r, dest, term, m);
	else if (fieldset_is_true(m, "success"))
		sent_acknowledgment(r, term, fieldset_number(m, "match_index"));
	else if (fieldset_number(m, "conflict_index") > 0)
		sent_conflict(r, term, m);
	else
		sent_any_reply(r, term);
}

/* --- Deliveries --- */

static void announce_commit(struct replica *r, uint64_t term, uint64_t index)
{
	if (term > r->announced_term || (term == r->announced_term && index > r->announced_commit)) {
		r->announced_term = term;
		r->announced_commit = index;
	}
}

static bool conflicts_with_leader(struct replica *r, struct column *column, uint64_t term)
{
	return replica_cell(r, column).entry != find_leader_entry(column, term);
}

static void delivered_entries(struct replica *r, uint64_t term, const struct fieldset *m)
{
	uint64_t previous = fieldset_number(m, "prev_log_index"), last = previous + fieldset_length(m, "entries");
	struct column *column = ledger_column(r->ledger, previous);

	announce_commit(r, term, MIN(fieldset_number(m, "leader_commit"), last));
	if (column && replica_cell(r, column).is_proven && conflicts_with_leader(r, column, term))
		return;
	LEDGER_FOR_EACH(column, r->ledger, MAX(previous, r->commit) + 1, last) {
		if (conflicts_with_leader(r, column, term)) {
			replica_doubt(r, column->index, UINT64_MAX);
			return;
		}
	}
}

void raft_log_delivered(struct replica *r, const struct fieldset *m)
{
	uint64_t term = fieldset_number(m, "term");

	if (term < r->epoch.round)
		return;
	if (fieldset_has_type(m, "append_entries"))
		delivered_entries(r, term, m);
	else if (fieldset_has_type(m, "install_snapshot") && fieldset_number(m, "last_included_index") > r->commit)
		replica_doubt(r, 1, UINT64_MAX);
}
