/* weaknesses: see weaknesses.h. */
#include "cmd/netfault/crashtest/weaknesses.h"
#include "lib/base/err.h"

struct analysis {
	struct weaknesses *all;
	const struct execution *program;
	const struct point_states *states;
	bool fails[1 + UNSYNCED_SAMPLE_MAX];
};

static bool contains(const struct numbering *set, uint64_t key)
{
	return numbering_find(set, key) != INDEX_NONE;
}

/* Returns true if the key is new. */
static bool insert(struct weaknesses *all, struct numbering *set, uint64_t key)
{
	const uint32_t count = set->count;

	if (numbering_add(set, &all->memory, key) == INDEX_NONE)
		die_of_memory(count * sizeof(key));
	return set->count > count;
}

void weaknesses_release(struct weaknesses *all)
{
	memory_release(&all->memory);
}

static uint64_t with_promises(const struct analysis *a, uint64_t contents_hash)
{
	return contents_hash + 2 * a->states->point.printed + a->states->point.has_exited + 1;
}

/* Permissions are ignored, so that a later chmod does not hide the earlier state.  They are to blame if nothing else differs. */
static bool is_premature(const struct analysis *a, size_t state)
{
	const uint64_t contents = a->states->state[state].contents_hash;

	if (contains(&a->all->passed_files, a->states->state[state].files_hash) || (a->states->point.number == 1 && a->states->point.printed))
		return true;
	return contains(&a->all->passed_contents, contents) && !contains(&a->all->passed_contents, with_promises(a, contents));
}

static struct weakness weakness_of(const struct analysis *a, size_t state, uint64_t loss_key)
{
	const struct crash_evidence evidence = {
		.call = a->program->call, .before = a->states->point.calls, .calls = a->program->calls, .is_premature = is_premature(a, state),
	};

	a->all->count++;
	return (struct weakness){ a->states, state, loss_key, evidence };
}

static void mark_losses_known(const struct analysis *a, const char *path)
{
	insert(a->all, &a->all->known, states_loss_key((struct state_loss){ UNSYNCED_WRITE, .path = path }));
	insert(a->all, &a->all->known, states_loss_key((struct state_loss){ UNSYNCED_CREATE, .path = path }));
}

/*
 * A later power failure can lead back to the same state of the call's file, so the losses of that file become known too.
 * So do those of the next call's file, if the program has reported its change too early.
 */
static bool is_new_kill(const struct analysis *a)
{
	const struct program_call *last = remedy_last_change(a->program->call, a->states->point.calls);
	const uint64_t data = states_loss_key((struct state_loss){ UNSYNCED_WRITE, .path = last->path });

	if (a->all->last_kill_failed)
		return false;
	mark_losses_known(a, last->path);
	if (is_premature(a, 0) && a->states->point.calls < a->program->calls)
		mark_losses_known(a, a->program->call[a->states->point.calls].path);
	return insert(a->all, &a->all->known, data + 1);
}

static bool is_explained(const struct analysis *a, const struct crash_state *s)
{
	for (size_t i = 0; i < s->losses; i++)
		if (contains(&a->all->known, s->loss_key[i]))
			return true;
	return a->all->count && (!s->losses || contains(&a->all->failed_states, s->id));
}

/*
 * Fewer losses are simpler.  For the same losses, a change that is missing entirely is simpler than a partial one.  Otherwise
 * the state that keeps more of the earlier writes is simpler, so those are blamed only if the last write alone does no harm.
 */
static bool is_simpler(const struct analysis *a, size_t i, size_t other)
{
	const struct crash_state *state = a->states->state;

	if (state[i].losses != state[other].losses)
		return state[i].losses < state[other].losses;
	if (memcmp(state[i].loss_key, state[other].loss_key, sizeof(state->loss_key)) != 0)
		return false;
	if (is_premature(a, i) || is_premature(a, other))
		return !is_premature(a, other);
	return state[i].first_lost_ns > state[other].first_lost_ns;
}

/* Returns the simplest failing power failure that has no known loss; or 0. */
static size_t find_unexplained(const struct analysis *a)
{
	const struct crash_state *state = a->states->state;
	size_t best = 0;

	for (size_t i = 1; i < a->states->count; i++)
		if (a->fails[i] && !is_explained(a, &state[i]) && (!best || is_simpler(a, i, best)))
			best = i;
	return best;
}

/* Returns the number of the point's states that fail exactly if they have this loss. */
static size_t count_predicted(const struct analysis *a, uint64_t key)
{
	size_t count = 0;

	for (size_t i = 0; i < a->states->count; i++)
		count += states_has_loss(&a->states->state[i], key) == a->fails[i];
	return count;
}

static uint64_t blame_loss(const struct analysis *a, const struct crash_state *s)
{
	uint64_t best = 0;

	for (size_t i = 0; i < s->losses; i++)
		if (!best || count_predicted(a, s->loss_key[i]) > count_predicted(a, best))
			best = s->loss_key[i];
	insert(a->all, &a->all->known, best);
	return best;
}

static void record_states(const struct analysis *a)
{
	for (size_t i = 0; i < a->states->count; i++) {
		const struct crash_state *s = &a->states->state[i];

		insert(a->all, &a->all->states, s->id);
		if (a->fails[i]) {
			insert(a->all, &a->all->failed_states, s->id);
			continue;
		}
		insert(a->all, &a->all->passed_files, s->files_hash);
		insert(a->all, &a->all->passed_contents, s->contents_hash);
		insert(a->all, &a->all->passed_contents, with_promises(a, s->contents_hash));
	}
	a->all->last_kill_failed = a->fails[0];
	if (a->fails[0])
		insert(a->all, &a->all->failed_kills, a->states->state[0].files_hash);
}

void weaknesses_add(struct weaknesses *all, const struct execution *program, const struct point_states *states,
		    void (*found)(void *with, const struct weakness *), void *with)
{
	struct analysis a = { all, program, states, { false } };
	struct weakness weakness;

	for (size_t i = 0; i < states->count; i++)
		a.fails[i] = states_status(&states->state[i]) != 0;
	if (a.fails[0] && is_new_kill(&a)) {
		weakness = weakness_of(&a, 0, 0);
		found(with, &weakness);
	}
	for (size_t i; !a.fails[0] && (i = find_unexplained(&a));) {
		const uint64_t loss_key = blame_loss(&a, &states->state[i]);

		/* No flush can prevent a state that a kill leaves too. */
		if (contains(&all->failed_kills, states->state[i].files_hash))
			continue;
		weakness = weakness_of(&a, i, loss_key);
		found(with, &weakness);
	}
	record_states(&a);
}
