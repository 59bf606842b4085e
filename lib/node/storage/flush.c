/*
 * flush: the worker thread's jobs, one at a time: flushes, and between them small steps of preallocation.
 *
 * A second worker frees the blocks of deleted files meanwhile.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/kit/fatal.h"
#include "lib/node/kit/repair.h"
#include "lib/node/storage/state.h"

#include <assert.h>

static const uint64_t VERIFY_EVERY_NS = 250 * UINT64_C(1000000);
static const uint64_t HUNG_LEAST_NS = 3 * UINT64_C(1000000000), USUAL_MOST_NS = 2 * UINT64_C(1000000000);
enum { HUNG_TIMEOUTS = 10, HUNG_FLUSHES = 5 };

/* A restart would not notice that its directory was replaced, so nothing more may be acknowledged then. */
static void verify_directory(struct storage *s)
{
	struct store_damage damage;
	int rc;

	if (s->env->now_ns < s->verify_due_ns)
		return;
	s->verify_due_ns = s->env->now_ns + VERIFY_EVERY_NS;
	rc = store_verify_directory(s->store, &damage.report);
	if (rc)
		repair_die_displaced(rc == STORE_ESYSTEM ? EXIT_SYSTEM : EXIT_DATA, s->env->id, damage.report.text);
	if (!store_verify_segments(s->store, &damage))
		storage_report_damage(s, &damage);
	while (store_take_foreign_report(s->store, &damage.report))
		warn("%s", damage.report.text);
	s->hooks->directory_verified(s->env->node);
}

/* --- Jobs --- */

static void count_flush(struct counters *counters, uint64_t ns)
{
	counters->flushes++;
	counters->flush_ns += ns;
	counters->flush_max_ns = later(counters->flush_max_ns, ns);
	metrics_observe(&counters->latency.flush, ns);
}

static void finish_flush(struct storage *s)
{
	store_flush_end(s->store);
	verify_directory(s);
	s->last_flush_ns = s->env->now_ns - s->job_started_ns;
	count_flush(s->env->counters, s->last_flush_ns);
	s->durable = s->flushing;
	assert(s->durable.index <= s->appended.index);
	assert(s->durable.records <= s->appended.records);
	s->hooks->flush_finished(s->env->node, s->durable.index);
}

/* Runs in the worker thread. */
static void run_job(void *arg)
{
	struct storage *s = arg;

	if (s->job == JOB_FLUSH)
		s->job_result = store_flush(s->store, &s->job_report);
	else
		s->job_result = store_prepare(s->store, &s->job_report);
}

static void finish_job(void *arg)
{
	struct storage *s = arg;

	assert(s->job != JOB_NONE);
	node_check(s->job_result, &s->job_report);
	s->last_job = s->job;
	s->job = JOB_NONE;
	if (s->last_job == JOB_FLUSH)
		finish_flush(s);
}

static void start_job(struct storage *s, enum job job)
{
	assert(s->job == JOB_NONE);
	s->job = job;
	env_run_in_worker(s->env, run_job, finish_job, s);
}

static void start_flush(struct storage *s)
{
	assert(s->appended.index <= s->log.last);
	s->flushing = s->appended;
	s->hooks->flush_starting(s->env->node);
	assert(s->appended.records == s->flushing.records);
	s->env->counters->flushed_bytes += store_pending(s->store);
	store_flush_begin(s->store);
	start_job(s, JOB_FLUSH);
}

/* Runs in the second worker thread. */
static void run_deletion(void *arg)
{
	struct storage *s = arg;

	store_delete_step(s->store);
}

static void finish_deletion(void *arg)
{
	struct storage *s = arg;

	s->deleting = false;
}

void storage_turn(struct storage *s)
{
	if (!s->deleting && store_wants_deletion(s->store)) {
		s->deleting = true;
		s->deletion_started_ns = s->env->now_ns;
		env_run_in_worker(s->env, run_deletion, finish_deletion, s);
	}
	scrubber_turn(s);
	if (s->segment_started) {
		s->segment_started = false;
		storage_append_state(s);
	}
	if (s->job != JOB_NONE)
		return;
	verify_directory(s);
	s->job_started_ns = s->env->now_ns;
	/* Under load the two jobs alternate, so a flush waits for at most one small step of preallocation. */
	if (store_wants_spare(s->store) && (s->last_job == JOB_FLUSH || !store_pending(s->store)))
		start_job(s, JOB_PREPARE);
	else if (store_pending(s->store))
		start_flush(s);
}

void storage_flush_blocking(struct storage *s)
{
	struct store_report report;

	assert(s->job == JOB_NONE);
	if (!store_flush_begin(s->store))
		return;
	node_check(store_flush(s->store, &report), &report);
	store_flush_end(s->store);
	s->durable = s->appended;
}

bool storage_is_flushing(const struct storage *s)
{
	return s->job == JOB_FLUSH;
}

bool storage_is_busy(const struct storage *s)
{
	return s->job != JOB_NONE;
}

bool storage_is_deleting(const struct storage *s)
{
	return s->deleting;
}

uint64_t storage_deleting_since_ns(const struct storage *s)
{
	return s->deletion_started_ns;
}

uint64_t storage_busy_since_ns(const struct storage *s)
{
	return s->job_started_ns;
}

/* --- Slow disks --- */

uint64_t storage_flush_time_ns(const struct storage *s)
{
	return later(s->last_flush_ns, s->job == JOB_NONE ? 0 : s->env->now_ns - s->job_started_ns);
}

bool storage_is_hung(const struct storage *s)
{
	uint64_t busy_ns = s->env->now_ns - s->job_started_ns;
	uint64_t usual_ns = earlier(s->last_flush_ns, USUAL_MOST_NS);

	return s->job != JOB_NONE && busy_ns >= HUNG_LEAST_NS && busy_ns >= HUNG_FLUSHES * usual_ns &&
	       busy_ns >= HUNG_TIMEOUTS * s->env->options->election_max_ns;
}

/* A hung leader holds writes back at any backlog: the successor must catch up, and its disk may be slow. */
bool storage_is_backlogged(const struct storage *s, size_t batch_bytes)
{
	return store_pending(s->store) + batch_bytes >= storage_backlog_limit(s) || storage_is_hung(s);
}

/* Twice the backlog, so that a leader that has stopped proposing can still hand over and learn of its successor. */
bool storage_is_overrun(const struct storage *s)
{
	return store_pending(s->store) / 2 >= NODE_BACKLOG_BYTES;
}

bool storage_is_stuck(const struct storage *s)
{
	return storage_is_hung(s) || storage_is_overrun(s);
}
