/* quorum: see quorum.h. */
#include "lib/core/paxos/state/quorum.h"
#include "lib/core/paxos/state/cluster.h"
#include "lib/core/paxos/state/identity.h"

/* --- Definitions --- */

uint32_t paxos_voter_count(const struct paxos_config *config)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < config->count; i++)
		count += config->member[i].voter;
	return count;
}

uint32_t paxos_quorum_size(const struct paxos_quorums *q, uint32_t voters, enum paxos_phase phase)
{
	uint32_t count = phase == PAXOS_PHASE_1 ? q->count1 : q->count2;
	uint32_t other = phase == PAXOS_PHASE_1 ? q->count2 : q->count1;

	if (q->least && other && !count)
		count = other <= voters ? voters + 1 - other : 1;
	return count ? count : voters / 2 + 1;
}

struct paxos_quorums paxos_quorums_complete(struct paxos_quorums q, uint32_t voters)
{
	if (q.least && (q.count1 || q.count2)) {
		q.count1 = paxos_quorum_size(&q, voters, PAXOS_PHASE_1);
		q.count2 = paxos_quorum_size(&q, voters, PAXOS_PHASE_2);
	}
	q.least = false;
	return q;
}

bool paxos_quorums_are_majorities(const struct paxos_quorums *q)
{
	return !q->count1 && !q->count2 && !q->rows;
}

/* --- Validation --- */

static uint32_t times_in_grid(const struct paxos_quorums *q, const char *name)
{
	uint32_t times = 0;

	for (uint32_t i = 0; i < q->rows * q->columns; i++)
		times += paxos_name_is(q->grid[i], name);
	return times;
}

bool paxos_quorums_intersect(const struct paxos_quorums *q, const struct paxos_config *config)
{
	uint32_t voters = paxos_voter_count(config);

	if (q->rows == 0)
		return paxos_quorum_size(q, voters, PAXOS_PHASE_1) + paxos_quorum_size(q, voters, PAXOS_PHASE_2) > voters;
	for (uint32_t i = 0; i < config->count; i++)
		if (config->member[i].voter && times_in_grid(q, config->member[i].name) != 1)
			return false;
	return true;
}

static const char *grid_error(const struct paxos_quorums *q, const struct paxos_config *config)
{
	if (q->columns == 0 || q->rows > PAXOS_MEMBERS_MAX / q->columns)
		return "the grid has more than 64 names";
	for (uint32_t row = 0; row < q->rows; row++) {
		bool is_empty = true;

		for (uint32_t i = row * q->columns; i < (row + 1) * q->columns; i++) {
			const struct paxos_member *member = paxos_config_find(config, q->grid[i]);

			if (paxos_name_is_null(q->grid[i]))
				continue;
			if (!member || !member->voter)
				return "the grid has a name that is no voter";
			is_empty = false;
		}
		if (is_empty)
			return "the grid has an empty row";
	}
	return paxos_quorums_intersect(q, config) ? nullptr : "the grid does not have every voter once";
}

const char *paxos_quorums_wrong(const struct paxos_quorums *q, const struct paxos_config *config)
{
	uint32_t voters;

	if (config->count > PAXOS_MEMBERS_MAX)
		return "there are more than 64 members";
	voters = paxos_voter_count(config);
	if (q->rows)
		return grid_error(q, config);
	if (voters == 0)
		return nullptr;
	if (paxos_quorum_size(q, voters, PAXOS_PHASE_1) > voters || paxos_quorum_size(q, voters, PAXOS_PHASE_2) > voters)
		return "a quorum is larger than the cluster";
	if (!paxos_quorums_intersect(q, config))
		return "two quorums of the two phases need not meet";
	return nullptr;
}

/* --- Counting.  `values` has one value per member. --- */

static uint64_t reached_by_grid(const struct paxos_quorums *q, const struct paxos_config *config, enum paxos_phase phase,
				const uint64_t *values)
{
	uint64_t by_whole_row = 0, in_every_row = UINT64_MAX;

	for (uint32_t row = 0; row < q->rows; row++) {
		uint64_t lowest = UINT64_MAX, highest = 0;

		for (uint32_t i = row * q->columns; i < (row + 1) * q->columns; i++) {
			const struct paxos_member *member = paxos_config_find(config, q->grid[i]);
			uint64_t value = member ? values[member - config->member] : 0;

			if (paxos_name_is_null(q->grid[i]))
				continue;
			lowest = paxos_min(lowest, value);
			highest = paxos_max(highest, value);
		}
		/* A row without names is not a quorum. */
		if (lowest <= highest)
			by_whole_row = paxos_max(by_whole_row, lowest);
		in_every_row = paxos_min(in_every_row, highest);
	}
	return phase == PAXOS_PHASE_1 ? by_whole_row : in_every_row;
}

static uint64_t reached_by_count(const struct paxos_quorums *q, const struct paxos_config *config, enum paxos_phase phase,
				 const uint64_t *values)
{
	uint64_t descending[PAXOS_MEMBERS_MAX];
	uint32_t voters = 0, size;

	for (uint32_t i = 0; i < config->count; i++) {
		uint32_t at = voters;

		if (!config->member[i].voter)
			continue;
		for (; at > 0 && descending[at - 1] < values[i]; at--)
			descending[at] = descending[at - 1];
		descending[at] = values[i];
		voters++;
	}
	size = paxos_quorum_size(q, voters, phase);
	assert(size > 0);
	return size <= voters ? descending[size - 1] : 0;
}

static uint64_t reached(const struct paxos_server *s, const struct paxos_config *config, enum paxos_phase phase,
			const uint64_t *values)
{
	const struct paxos_quorums *q = paxos_quorums_of(s, config);

	if (q->rows)
		return reached_by_grid(q, config, phase, values);
	return reached_by_count(q, config, phase, values);
}

static uint64_t reached_in(const struct paxos_server *s, const struct paxos_config_entry *entry, enum paxos_phase phase,
			   paxos_voter_value *value_of)
{
	uint64_t values[PAXOS_MEMBERS_MAX];

	for (uint32_t i = 0; i < entry->config->count; i++) {
		const struct paxos_member *member = &entry->config->member[i];
		const struct paxos_peer *p = paxos_peer_of(s, entry, i);

		values[i] = member->voter && paxos_vote_counts(s, p, member) ? value_of(s, p) : 0;
	}
	return reached(s, entry->config, phase, values);
}

uint64_t paxos_quorum_value(const struct paxos_server *s, enum paxos_phase phase, paxos_voter_value *value_of)
{
	return reached_in(s, paxos_entry_in_force(s), phase, value_of);
}

uint64_t paxos_joint_quorum_value(const struct paxos_server *s, enum paxos_phase phase, paxos_voter_value *value_of)
{
	uint64_t lowest = UINT64_MAX;

	for (size_t i = s->configs.in_force; i < s->configs.count; i++)
		lowest = paxos_min(lowest, reached_in(s, &s->configs.entry[i], phase, value_of));
	return lowest;
}

bool paxos_is_quorum(const struct paxos_server *s, const struct paxos_config *config, enum paxos_phase phase,
		     paxos_member_set set)
{
	uint64_t values[PAXOS_MEMBERS_MAX];

	for (uint32_t i = 0; i < config->count; i++)
		values[i] = config->member[i].voter && (set >> i & 1);
	return reached(s, config, phase, values) > 0;
}

bool paxos_is_quorum_of_both_phases(const struct paxos_server *s, const struct paxos_config *config, paxos_member_set set)
{
	return paxos_is_quorum(s, config, PAXOS_PHASE_1, set) && paxos_is_quorum(s, config, PAXOS_PHASE_2, set);
}

bool paxos_intersects_all_quorums(const struct paxos_server *s, const struct paxos_config *config, paxos_member_set set)
{
	return !paxos_is_quorum(s, config, PAXOS_PHASE_1, ~set) && !paxos_is_quorum(s, config, PAXOS_PHASE_2, ~set);
}

bool paxos_is_sole_voter(const struct paxos_server *s)
{
	return !paxos_config_is_pending(s) && s->self.is_voter && paxos_voter_count(paxos_config_in_force(s)) == 1;
}
