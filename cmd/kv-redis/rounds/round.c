/* round: see round.h */
#include "cmd/kv-redis/rounds/round.h"
#include "cmd/kv-redis/rounds/direct.h"
#include "cmd/kv-redis/commands/script/scripts.h"
#include "cmd/kv-redis/data/transaction.h"
#include "cmd/kv-redis/protocol/allowance.h"

enum {
	/* Native clients ignore the turn.  A smaller round conflicts less, and a single command eventually fails. */
	CONFLICTS_BEFORE_TURN = 2, CONFLICTS_BEFORE_SPLIT = 8, CONFLICTS_BEFORE_FAILURE = 32,
	EXPIRIES_BEFORE_PAUSE = 2, PAUSE_TTL_MS = 1000,
};

/* A round that starts so soon after a change is likely to change keys too, and to find the same leader. */
static const uint64_t BUSY_NS = 2 * MS_NS;
/* A longer run means that the process was suspended, which must not lengthen its turn. */
static const uint64_t RUN_NS_MAX = 2 * SECOND_NS;

/* The state of one round across its runs. */
struct attempt {
	struct round *round;
	struct transaction transaction;
	size_t commands, store_commands;        /* of the last run */
	unsigned conflicts;             /* on keys that the commands read */
	unsigned expiries;              /* those conflicts in which the key may have expired */
	uint64_t blocked_ns;            /* when another process's turn first failed a commit; 0: never */
	bool has_awaited_turn;          /* before a commit that cannot test the turn itself */
	bool is_full;                   /* commands that store a value get `error` */
	char error[BACKEND_ERROR_BYTES];
};

void round_init(struct round *r, struct backend *backend, struct linked_list *watch_sets, struct scripts *scripts)
{
	r->backend = backend;
	r->watch_sets = watch_sets;
	r->scripts = scripts;
	r->commands_max = ROUND_COMMANDS_MAX;
}

/* --- Runs --- */

/* Gives each member an equal share, and divides the unused shares among those that want more. */
static void assign_shares(struct round *r)
{
	size_t share = later(r->commands_max / r->count, 1), unused = 0, wanting = 0;

	for (size_t i = 0; i < r->count; i++) {
		size_t pending = redis_session_pending(r->members[i].session);

		r->members[i].commands = pending;
		unused += share - earlier(pending, share);
		wanting += pending > share;
	}
	if (wanting)
		share += unused / wanting;
	for (size_t i = 0; i < r->count; i++)
		r->members[i].commands = earlier(r->members[i].commands, share);
}

static size_t remainder_of(size_t limit, size_t used)
{
	return limit - earlier(used, limit);
}

static void run_members(struct attempt *a)
{
	struct round *r = a->round;
	size_t input_bytes = 0, reply_bytes = 0;
	uint64_t start_ns = monotonic_ns();
	bool has_writes = false;

	scripts_begin_run(r->scripts, (struct run_conditions){
		.follows_misses = r->view.misses, .is_stale = a->transaction.is_fetch_stale,
		.growth_error = a->is_full ? a->error : nullptr,
	});
	view_begin_run(&r->view);
	allowance_reset();
	a->commands = a->store_commands = 0;
	for (struct round_member *m = r->members; m < r->members + r->count; m++) {
		struct redis_run run = {
			.view = &r->view, .operations_max = ROUND_OPERATIONS_MAX,
			.commands_max = earlier(m->commands, remainder_of(r->commands_max, a->commands)),
			.input_bytes_max = remainder_of(ROUND_INPUT_BYTES, input_bytes),
			.reply_bytes_max = remainder_of(ROUND_REPLY_BYTES, reply_bytes),
			.error = a->error, .error_flags = a->is_full ? CALL_GROWS : 0,
		};

		redis_session_run(m->session, &run);
		m->commands = run.commands;
		m->uses_store = run.store_commands;
		m->may_have_changed = run.may_have_changed && r->view.changes;
		has_writes |= run.may_have_changed;
		a->commands += run.commands;
		a->store_commands += run.store_commands;
		input_bytes += run.input_bytes;
		reply_bytes += run.reply_bytes;
	}
	a->transaction.expects_changes &= has_writes;
	r->turn.run_ns = later(r->turn.run_ns, earlier(monotonic_ns() - start_ns, RUN_NS_MAX));
}

/*
 * Replaces the replies of the last run with errors.  A connection that may have changed a key gets UNKNOWN also for its
 * reads, because TRYAGAIN could make its client resend the whole pipeline.
 */
static void fail_members(struct attempt *a, enum backend_outcome outcome)
{
	struct round *r = a->round;

	for (struct round_member *m = r->members; m < r->members + r->count; m++) {
		struct redis_run run = {
			.commands_max = m->commands, .input_bytes_max = SIZE_MAX, .reply_bytes_max = SIZE_MAX,
			.error = a->error, .error_flags = CALL_USES_STORE,
		};
		bool is_unaffected = outcome == BACKEND_UNKNOWN && !m->may_have_changed;

		if (!m->uses_store)
			continue;
		backend_describe(r->backend, is_unaffected ? BACKEND_UNAVAILABLE : outcome, a->error);
		redis_session_run(m->session, &run);
		if (outcome == BACKEND_UNAVAILABLE || outcome == BACKEND_UNKNOWN)
			redis_session_refuse_received(m->session);
	}
}

/* --- Reactions to the store.  Each returns BACKEND_OK if the round is to run again. --- */

static enum backend_outcome split(struct attempt *a)
{
	a->round->commands_max = a->commands / 2;
	a->conflicts = 0;
	view_clear(&a->round->view);
	return BACKEND_OK;
}

/* No transaction verifies the values that have caused a failure, so the next run must not use stale ones. */
static enum backend_outcome restart(struct attempt *a)
{
	a->transaction.expects_changes = a->transaction.is_fetch_stale = false;
	view_clear(&a->round->view);
	return BACKEND_OK;
}

static enum backend_outcome handle_changed_key(struct attempt *a)
{
	struct round *r = a->round;
	bool is_late = r->turn.held && monotonic_ns() - r->turn.acquired_ns > r->backend->timeout_ns;

	a->conflicts++;
	if (a->conflicts >= CONFLICTS_BEFORE_SPLIT && a->store_commands > 1)
		return split(a);
	if (a->conflicts >= CONFLICTS_BEFORE_FAILURE || (is_late && a->conflicts >= CONFLICTS_BEFORE_SPLIT))
		return backend_fail(r->backend, BACKEND_UNAVAILABLE, "other clients changed its keys %u times in a row",
				    a->conflicts);
	if (a->conflicts >= CONFLICTS_BEFORE_TURN && !r->turn.held)
		return turn_acquire(&r->turn, r->backend);
	return BACKEND_OK;
}

/* The turn does not stop keys from expiring.  If this process dies, the pause ends with its key's timer. */
static enum backend_outcome handle_expired_key(struct attempt *a)
{
	struct backend *b = a->round->backend;

	if (++a->expiries >= EXPIRIES_BEFORE_PAUSE) {
		struct request *pause = backend_begin(b, "write");

		request_json(pause, "key", wire_text_of(WIRE_EXPIRY_PAUSE_KEY));
		request_flag(pause, "value", true);
		request_number(pause, "ttl", PAUSE_TTL_MS);
		if (backend_query(b) == BACKEND_UNAVAILABLE)
			return BACKEND_UNAVAILABLE;
	}
	return handle_changed_key(a);
}

static void resume_expiry(struct backend *b)
{
	request_json(backend_begin(b, "delete"), "key", wire_text_of(WIRE_EXPIRY_PAUSE_KEY));
	backend_send(b);
}

static enum backend_outcome handle_conflict(struct attempt *a)
{
	struct round *r = a->round;

	view_forget(&r->view);
	if (a->transaction.conflict == CONFLICT_WATCH)
		return BACKEND_OK;
	if (a->transaction.conflict == CONFLICT_READ)
		return handle_changed_key(a);
	if (a->transaction.conflict == CONFLICT_EXPIRY)
		return handle_expired_key(a);
	if (!a->blocked_ns)
		a->blocked_ns = monotonic_ns();
	return turn_await(&r->turn, r->backend, a->blocked_ns);
}

/* Lets reads and deletions continue.  A second refusal comes from a command such as HDEL, which only sometimes stores. */
static enum backend_outcome handle_full(struct attempt *a)
{
	if (a->is_full)
		return a->store_commands > 1 ? split(a) : BACKEND_FULL;
	a->is_full = true;
	backend_describe(a->round->backend, BACKEND_FULL, a->error);
	view_clear(&a->round->view);
	return BACKEND_OK;
}

static enum backend_outcome react(struct attempt *a, enum backend_outcome outcome)
{
	switch (outcome) {
	case BACKEND_CONFLICT:
		return handle_conflict(a);
	case BACKEND_REJECTED:
	case BACKEND_FORBIDDEN:
	case BACKEND_OUTDATED:
		if (a->transaction.is_fetch_stale)
			return restart(a);
		/* Smaller rounds isolate the command at fault. */
		return a->store_commands > 1 ? split(a) : outcome;
	case BACKEND_FULL:
		return handle_full(a);
	default:
		return outcome;
	}
}

/* --- The round --- */

static enum backend_outcome run_until_committed(struct attempt *a)
{
	struct round *r = a->round;
	enum backend_outcome outcome;

	do {
		/* Any wait for the store invalidates the run's values, so none may come between a run and its commit. */
		turn_renew(&r->turn, r->backend);
		run_members(a);
		if (r->scripts->progress.abort) {
			outcome = restart(a);
		} else if (r->view.misses) {
			outcome = transaction_fetch(&a->transaction, a->store_commands <= 1);
		} else if (!a->has_awaited_turn && transaction_omits_turn(&a->transaction)) {
			a->has_awaited_turn = true;
			outcome = turn_await(&r->turn, r->backend, monotonic_ns());
		} else {
			outcome = transaction_commit(&a->transaction);
			if (r->view.changes && (outcome == BACKEND_OK || outcome == BACKEND_UNKNOWN))
				watch_sets_notice_commit(r->watch_sets, &r->view);
			if (r->view.changes && outcome == BACKEND_OK)
				r->changed_ns = monotonic_ns();
			if (outcome == BACKEND_OK)
				return outcome;
		}
		outcome = react(a, outcome);
	} while (outcome == BACKEND_OK);
	return outcome;
}

/* A direct round that has failed continues as a general one, but only if it has certainly had no effect. */
static enum backend_outcome run_round(struct attempt *a)
{
	enum backend_outcome outcome;

	allowance_reset();
	a->commands = a->store_commands = direct_run(a->round, &outcome);
	if (a->commands) {
		if (outcome == BACKEND_OK)
			return outcome;
		a->transaction.conflict = CONFLICT_TURN;
		outcome = react(a, outcome);
		if (outcome != BACKEND_OK)
			return outcome;
	}
	outcome = run_until_committed(a);
	if (outcome == BACKEND_OK)
		scripts_accept(a->round->scripts);
	return outcome;
}

void round_execute(struct round *r)
{
	struct attempt a = { .round = r, .transaction = { .backend = r->backend, .turn = &r->turn, .view = &r->view } };
	enum backend_outcome outcome;

	assign_shares(r);
	a.transaction.expects_changes = monotonic_ns() - r->changed_ns < BUSY_NS;
	r->turn.run_ns = 0;
	progress_begin_round(&r->scripts->progress);
	outcome = run_round(&a);
	if (outcome != BACKEND_OK)
		fail_members(&a, outcome);
	for (size_t i = 0; i < r->count; i++)
		redis_session_accept(r->members[i].session);
	if (a.expiries >= EXPIRIES_BEFORE_PAUSE)
		resume_expiry(r->backend);
	turn_release(&r->turn, r->backend);
	view_clear(&r->view);
	r->commands_max = earlier(2 * r->commands_max, ROUND_COMMANDS_MAX);
}
