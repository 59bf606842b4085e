/* Walks over the Raft core: see walk.h. */
#include "tests/node/sim/walk/holds.h"

#include <errno.h>
#include <math.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/node/unit/raft_words.h"
#include "tests/node/unit/raft_invariants.h"

#include "tests/node/sim/walk/disks.h"

/* Of who knows most. */
static const struct raft_config *config_committed(void)
{
	int most = 1;

	for (int n = 1; n <= world.nodes; n++)
		if (world.shell[n].alive && (!world.shell[most].alive || world.shell[n].applied > world.shell[most].applied))
			most = n;
	return world.shell[most].alive ? raft_config_committed(world.shell[most].raft) : &world.shell[1].options.initial;
}

static void watch_command(const struct command *command, char **word)
{
	note_spare(command, word[0] && word[0][0] == 'n' && !word[0][2] ? shell_number(word[0]) : 0, config_committed());
}

/* A node of another release on the same directory. */
static void act_other_release(void);

#define OWN_ACTS { act_other_release, 4, false },
#include "tests/node/sim/walk/walk.h"
#include "tests/node/sim/walk/acts.h"

static void act_other_release(void)
{
	int n = any_up();

	if (n && say_line("crash n%d", n) && say_line("%s n%d", world.shell[n].old ? "new" : "old", n))
		say_line("restart n%d", n);
}

static void begin(void)
{
	bool lease = one_in(4), fresh = one_in(3);
	int nodes = one_in(6) ? 2 + (int)below(4) : one_in(2) ? 3 : 5;

	if (lease)
		perform("option lease_reads on");
	/* Without both, a server that was removed and does not know disturbs for ever. */
	else if (one_in(6))
		perform(one_in(2) ? "option pre_vote off" : "option check_quorum off");
	if (one_in(3))
		say_line("option window %d", 1 + (int)below(3));
	if (one_in(3))
		say_line("option bytes %d", 40 + (int)below(100));
	say_line("nodes %d", nodes);
	if (one_in(3))
		say_line("node n%d", nodes + 1);
	if (fresh)
		perform("fresh");
	perform(fresh ? "run 1s" : "timeout n1");
	perform("stabilize");
}

/* Release 0.1.0 forgets with its disk. */
static bool may_now(const struct command *command, char **word)
{
	bool old = false;

	for (int n = 1; n <= world.nodes; n++)
		old |= world.shell[n].old;
	if (command->f == do_old)
		return !node(word[0])->alive && node(word[0])->disk.term && is_whole();
	return command->f != do_wipe || !old;
}

static uint64_t last_of(const struct shell *s)
{
	return raft_last_index(s->raft);
}

static uint64_t epoch_of(const struct shell *s)
{
	return raft_current_term(s->raft);
}

static bool stays_learner(const struct shell *s)
{
	(void)s;
	return false;
}

/* Release 0.1.0 does not say the incarnation that a configuration names. */
static bool is_heard(const struct shell *s)
{
	for (int n = 1; n <= world.nodes; n++) {
		const struct shell *by = &world.shell[n];
		const struct raft_member *named = by->alive && !by->old ? member_of(raft_config_latest(by->raft), s->name) : nullptr;

		if (s->old && named && named->incarnation)
			return false;
	}
	return true;
}

static const struct walker walker = {
	.name = "raft", .scenarios = &raft_scenarios, .begin = begin, .clear = invariants_clear, .may = may_now, .last = last_of,
	.epoch = epoch_of, .stays_learner = stays_learner, .is_heard = is_heard,
};
