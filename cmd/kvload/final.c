/*
 * final: the final reads, which show that the system has recovered and which changes each replica has kept.
 *
 * A target is one object of a key, such as a list.  A run of --exec fails unless some client reads each target, which "covers" it.
 * Each client may have its own replica, so all clients read all targets.  They start at different targets, so that a
 * busy server covers the targets as early as with one client.  After that, a failing client gets only a short grace
 * period, because the caller's time limit may have no room for a replica that stays down.  --recovery extends it.
 *
 * In a strict run every client gets the full time, and then a last attempt.  Without --exec, the clients of one node
 * share the targets.
 *
 * A queue is read by dequeues, and a lock by an attempt to acquire and release it.  These reads change the target, so
 * adapters take turns until all targets are covered.
 *
 * A stream is read by polls, until the client has reached its end or that end is overdue: see cursors.h.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "cmd/kvload/inside.h"

#include <assert.h>
#include <stdlib.h>

enum {
	UNLOCK_MS = 5000,
	LAST_ATTEMPT_MS = 2000,
	GRACE_MS = 500,
	REPLICAS_MS = 14000,            /* after the load, for the clients that still succeed */
	LAG_MS = 10000,                 /* for a known event to reach a reader */
	STREAM_MS = 20000,              /* without progress and beyond that lag, for a client whose polls succeed */
	FULL_READERS = 16,              /* the clients after these read only a sample of the targets */
	SAMPLE_TARGETS = 100,
};

struct target {
	uint32_t key, object;
	uint64_t dequeued;
	bool covered;
};

/* The progress of one client. */
struct reader {
	bool *has_read;                 /* by target */
	size_t count;                   /* of the targets that it has read */
	size_t target;                  /* that it reads now, or considers next */
	bool reading;
	uint64_t last_attempt_ns;       /* when its last attempt started; or 0 */
	uint64_t started_ns, retry_ns, succeeded_ns;
	size_t awaited;                 /* a stream whose end the client lacks */
	uint64_t overdue_ns;            /* when it returns to that stream, however many others it lacks; or 0 */
};

struct final {
	struct load *load;
	struct target *target;
	size_t targets, covered;
	struct reader *reader;          /* by client */
	uint32_t turn;                  /* the client that may read, while the clients take turns */
	uint64_t start_ns;              /* the end of the load */
	uint64_t progress_ns;           /* the last successful read of a target that was not covered, or poll that advanced */
	uint64_t fastest_ns, slowest_ns;        /* the latencies of successful reads */
};

static void wait_until(struct load *l, uint64_t due_ns, const sigset_t *signals)
{
	while (l->now < due_ns && !load_stopped)
		adapter_await(l, due_ns, signals);
}

void final_await(struct load *l, uint64_t until_ns, const sigset_t *signals)
{
	load_await(l, earlier(until_ns, operation_due(l)), signals);
	operation_turn(l);
}

/* Repeats the unlocks that had no result when the load ended.  Each runs to its end, so that its client can read afterwards. */
static void finish_unlocks(struct load *l, const sigset_t *signals)
{
	const uint64_t until_ns = l->now + UNLOCK_MS * LOAD_MS;

	for (struct client *c = l->client; c < l->finder; c++) {
		while (c->op.stage == LOCK_IN_DOUBT && l->now < until_ns && !load_stopped) {
			operation_start_unmeasured(l, c);
			while (c->state == CLIENT_ASKING && !load_stopped)
				final_await(l, LOAD_NEVER, signals);
			if (c->failing)
				wait_until(l, l->now + FINAL_RETRY_MS * LOAD_MS, signals);
		}
	}
}

/* --- Which client reads which target --- */

static bool takes_turns(const struct final *f)
{
	const struct workload_options *w = &f->load->options->workload;

	return w->adapter && f->covered < f->targets && (workload_has_queues(w) || w->weight[WORKLOAD_LOCK]);
}

static bool has_read_enough(const struct final *f, uint32_t client)
{
	size_t count = f->reader[client].count;

	return count == f->targets || (!f->load->lanes && client >= FULL_READERS && count >= SAMPLE_TARGETS);
}

static bool has_work(const struct final *f, uint32_t client)
{
	if (takes_turns(f))
		return client == f->turn;
	return (f->covered < f->targets && !f->load->lanes) || !has_read_enough(f, client);
}

static void start_read(struct final *f, uint32_t client)
{
	struct load *l = f->load;
	struct reader *r = &f->reader[client];
	struct client *c = &l->client[client];
	bool skips_covered = takes_turns(f) || has_read_enough(f, client);

	if (takes_turns(f))
		r->target = f->covered;
	if (r->overdue_ns && l->now >= r->overdue_ns) {
		r->target = r->awaited;
		r->overdue_ns = 0;
	}
	while (r->has_read[r->target] || (skips_covered && f->target[r->target].covered))
		r->target = (r->target + 1) % f->targets;
	r->reading = true;
	r->started_ns = l->now;
	workload_read(l->workload, &c->op, f->target[r->target].key, f->target[r->target].object);
	if (l->cursors)
		cursors_aim_final(l->cursors, &c->op, l->now);
	operation_start_unmeasured(l, c);
}

/* A dequeue of unknown outcome can hide a lost element, so a failing client gets a turn only after a failure. */
static void pass_turn(struct final *f)
{
	const struct load *l = f->load;
	bool failed = l->client[f->turn].failing;

	do
		f->turn = (f->turn + 1) % l->options->clients;
	while (!failed && l->client[f->turn].failing);
	if (failed)
		f->reader[f->turn].retry_ns = l->now + FINAL_RETRY_MS * LOAD_MS;
}

/* --- Results --- */

static void record_success(struct final *f, struct reader *r, const struct client *c)
{
	const struct load *l = f->load;
	struct target *t = &f->target[r->target];

	r->succeeded_ns = l->now;
	f->fastest_ns = earlier(f->fastest_ns, l->now - r->started_ns);
	f->slowest_ns = latest(f->slowest_ns, l->now - r->started_ns);
	if (!t->covered)
		f->progress_ns = l->now;
	/* A broken queue may never become empty.  Runs that share a queue still drain it together. */
	if (c->op.kind == WORKLOAD_DEQUEUE && c->occupied && ++t->dequeued <= l->enqueues)
		return;
	/* A strict run waits for the lease to expire.  Its last attempt follows. */
	if (c->op.kind == WORKLOAD_LOCK && c->occupied && !t->covered && l->options->strict &&
	    l->now + LAST_ATTEMPT_MS * LOAD_MS < f->start_ns + latest(FINAL_MS * LOAD_MS, l->options->recovery_ns)) {
		for (struct reader *other = f->reader; other < f->reader + l->options->clients; other++)
			other->retry_ns = l->now + FINAL_RETRY_MS * LOAD_MS;
		return;
	}
	if (c->op.kind == WORKLOAD_LOCK && c->occupied && !t->covered)
		warn("'%s': lock %ju is still held after the load", l->options->exec, (uintmax_t)t->key);
	r->has_read[r->target] = true;
	r->count++;
	f->covered += !t->covered;
	t->covered = true;
}

static uint64_t lag_max_ns(const struct load *l)
{
	return latest(LAG_MS * LOAD_MS, l->options->recovery_ns);
}

static enum cursors_progress end_poll(struct final *f, struct reader *r, const struct client *c)
{
	const struct load *l = f->load;
	const uint64_t overdue_ns = l->now + lag_max_ns(l);
	enum cursors_progress progress = cursors_end_final(l->cursors, &c->op, !c->failing, overdue_ns);

	if (progress == CURSORS_WAITING && !c->failing && !r->overdue_ns) {
		r->awaited = r->target;
		r->overdue_ns = overdue_ns;
	}
	for (uint32_t i = 0; i < l->options->clients; i++) {
		if (f->reader[i].has_read[r->target] && cursors_resume(l->cursors, c->op.key, i)) {
			f->reader[i].has_read[r->target] = false;
			f->reader[i].count--;
		}
	}
	return progress;
}

static void end_read(struct final *f, uint32_t client)
{
	struct reader *r = &f->reader[client];
	const struct client *c = &f->load->client[client];
	enum cursors_progress progress = c->failing ? CURSORS_WAITING : CURSORS_DONE;

	r->reading = false;
	if (f->load->cursors)
		progress = end_poll(f, r, c);
	if (progress == CURSORS_MOVED) {
		f->progress_ns = f->load->now;
	} else if (progress == CURSORS_WAITING) {
		r->retry_ns = f->load->now + FINAL_RETRY_MS * LOAD_MS;
		r->target = (r->target + 1) % f->targets;
	} else {
		record_success(f, r, c);
	}
	if (takes_turns(f))
		pass_turn(f);
}

static uint64_t default_deadline_ns(const struct final *f, uint32_t client)
{
	const struct load *l = f->load;
	uint64_t grace_ns = GRACE_MS * LOAD_MS + f->slowest_ns;
	uint64_t limit_ns = latest(f->start_ns + REPLICAS_MS * LOAD_MS, f->progress_ns + grace_ns);

	if (l->cursors && !l->client[client].failing)
		return f->progress_ns + latest(lag_max_ns(l) + STREAM_MS * LOAD_MS, l->options->timeout_ns);
	if (f->covered < f->targets)
		return f->progress_ns + latest(FINAL_MS * LOAD_MS, l->options->timeout_ns);
	if (l->cursors)
		return limit_ns;
	if (l->client[client].failing)
		return earlier(limit_ns, latest(f->progress_ns, f->reader[client].succeeded_ns) + grace_ns);
	/* Many targets take longer than the limit even at the fastest replica. */
	return latest(limit_ns, f->start_ns + 2 * f->targets * f->fastest_ns + grace_ns);
}

/* Returns the time until which the run waits for this client. */
static uint64_t deadline_ns(const struct final *f, uint32_t client)
{
	const struct reader *r = &f->reader[client];
	uint64_t limit_ns = latest(default_deadline_ns(f, client), f->start_ns + f->load->options->recovery_ns);
	uint64_t attempt_ns = LAST_ATTEMPT_MS * LOAD_MS + f->slowest_ns;

	if (!f->load->options->strict)
		return limit_ns;
	limit_ns = latest(limit_ns, f->start_ns + FINAL_MS * LOAD_MS);
	return latest(limit_ns, latest(r->succeeded_ns, r->last_attempt_ns) + attempt_ns);
}

/* A request that was sent while the node was down may never get a reply, so only a new one shows that it is still down. */
static void start_last_attempt(struct final *f, uint32_t client)
{
	struct load *l = f->load;
	struct reader *r = &f->reader[client];

	operation_give_up(l, &l->client[client]);
	if (r->reading)
		end_read(f, client);
	r->last_attempt_ns = r->retry_ns = l->now;
}

/* Starts the reads that are due.  Returns the time of the next step, or LOAD_NEVER if no client is worth waiting for. */
static uint64_t step(struct final *f)
{
	const struct load *l = f->load;
	uint64_t due_ns = LOAD_NEVER;

	for (uint32_t i = 0; i < l->options->clients; i++)
		if (f->reader[i].reading && !client_is_busy(&l->client[i]))
			end_read(f, i);
	for (uint32_t i = 0; i < l->options->clients && l->options->strict; i++)
		if (has_work(f, i) && l->now >= deadline_ns(f, i) && !f->reader[i].last_attempt_ns)
			start_last_attempt(f, i);
	for (uint32_t i = 0; i < l->options->clients; i++) {
		const struct reader *r = &f->reader[i];

		if (!has_work(f, i) || l->now >= deadline_ns(f, i))
			continue;
		if (!r->reading && l->now >= r->retry_ns)
			start_read(f, i);
		if (!r->reading)
			due_ns = earlier(due_ns, r->retry_ns);
		due_ns = earlier(due_ns, deadline_ns(f, i));
	}
	return due_ns;
}

/* --- The whole --- */

static void list_targets(struct final *f)
{
	const struct load *l = f->load;
	size_t room = 0, keys = 0;

	for (uint32_t key = 0; key < l->options->workload.keys; key++) {
		/* Key 0 is always read, so that there is a target. */
		if (l->used_keys && key && (keys == FINAL_KEYS_MAX || !(l->used_keys[key / 8] >> key % 8 & 1)))
			continue;
		keys++;
		for (uint32_t object = 0; object < workload_objects(l->workload, key); object++) {
			MUST_RESERVE(f->target, room, f->targets + 1);
			f->target[f->targets++] = (struct target){ .key = key, .object = object };
		}
	}
	assert(f->targets);
}

/* Leaves the targets outside this client's lane to the other clients of its node. */
static void keep_lane(struct final *f, uint32_t client)
{
	struct reader *r = &f->reader[client];

	for (size_t i = 0; i < f->targets; i++) {
		r->has_read[i] = i % f->load->lanes != client % f->load->lanes;
		r->count += r->has_read[i];
	}
}

static void final_init(struct final *f, struct load *l, uint64_t start_ns)
{
	const struct load_options *o = l->options;

	*f = (struct final){ .load = l, .start_ns = start_ns, .progress_ns = start_ns, .fastest_ns = LOAD_NEVER };
	/* However late the load's last operation has ended, the first read gets its whole timeout. */
	if (l->now + o->timeout_ns > start_ns + FINAL_MS * LOAD_MS)
		f->progress_ns = earlier(l->now, l->now + o->timeout_ns - FINAL_MS * LOAD_MS);
	list_targets(f);
	f->reader = must_calloc(o->clients, sizeof(*f->reader));
	for (uint32_t i = 0; i < o->clients; i++) {
		f->reader[i].has_read = must_calloc(f->targets, sizeof(bool));
		f->reader[i].target = i * f->targets / o->clients;
		if (l->lanes)
			keep_lane(f, i);
	}
}

static void final_release(struct final *f)
{
	for (uint32_t i = 0; i < f->load->options->clients; i++)
		free(f->reader[i].has_read);
	free(f->reader);
	free(f->target);
}

static void warn_unserved(const struct final *f)
{
	const struct load *l = f->load;

	for (size_t node = 0; node < l->dests; node++) {
		size_t unread = 0;

		for (uint32_t lane = 0; lane < l->lanes; lane++)
			unread += f->targets - f->reader[node * l->lanes + lane].count;
		if (unread)
			warn("node '%s' served %zu of %zu final reads, so it is not fully checked; read its log, or wait "
			     "longer with --recovery", l->dest[node].node, f->targets - unread, f->targets);
	}
}

static void warn_unchecked(const struct final *f)
{
	const struct load *l = f->load;

	for (uint32_t i = 0; i < l->options->clients; i++) {
		uintmax_t number = client_number(l, &l->client[i]);

		if (!has_read_enough(f, i))
			warn("'%s': client %ju completed %zu of %zu final reads, so its server is not fully checked; "
			     "--recovery waits longer", l->options->exec, number, f->reader[i].count, f->targets);
		else if (l->has_events && !l->options->workload.weight[WORKLOAD_ADMIN] && cursors_skipped_end(l->cursors, i))
			warn("'%s': client %ju never received the newest event: its polls reported compacted, "
			     "without any operator action", l->options->exec, number);
	}
}

/* The runs that share the history publish to the same streams, so their events are due at this run's replicas too. */
static void learn_shared_ends(struct load *l)
{
	struct transcript_reader reader;
	uint64_t key, position;

	if (!l->cursors || !l->options->transcript || !transcript_reader_open(&reader, l->options->transcript))
		return;
	while (transcript_next_publish(&reader, &key, &position))
		if (key < l->options->workload.keys)
			cursors_record_known(l->cursors, key, position);
	transcript_reader_close(&reader);
}

bool final_reads(struct load *l, const sigset_t *signals)
{
	const bool is_timed = l->options->exec && !l->options->ops;
	struct final f;
	bool covered;

	if (is_timed)
		wait_until(l, l->end_ns, signals);
	finish_unlocks(l, signals);
	learn_shared_ends(l);
	final_init(&f, l, is_timed ? l->end_ns : l->now);
	for (uint64_t due_ns; !load_is_broken_off(l) && (due_ns = step(&f)) != LOAD_NEVER;)
		final_await(l, due_ns, signals);
	covered = f.covered == f.targets;
	if (l->lanes && !load_is_broken_off(l))
		warn_unserved(&f);
	else if (covered && !load_is_broken_off(l))
		warn_unchecked(&f);
	for (uint32_t i = 0; i < l->options->clients && l->options->strict; i++) {
		operation_give_up(l, &l->client[i]);
		l->client[i].failing = !has_read_enough(&f, i);
		l->result->has_gap |= l->client[i].failing;
	}
	final_release(&f);
	return covered;
}
