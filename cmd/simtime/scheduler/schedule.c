/*
 * schedule: chooses the next thread, and advances time.
 *
 * The last thread usually continues.  At one stop in switch_every, which depends on the seed, a thread is chosen at
 * random.  When no thread is runnable, time advances to the next deadline, or as far as netfault allows.
 */
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/kit/rng.h"
#include "cmd/simtime/scheduler/scheduler.h"
#include "lib/base/clock.h"

#include <assert.h>

struct scheduler sched;
struct turn turn;
static unsigned switch_every;

void schedule_open(const struct scheduler_hooks *hooks)
{
	sched.hooks = hooks;
	sched.fds_changed = true;
	turn.until_ns = NEVER;
	switch_every = 2U << rng_u64() % 5;
}

/* --- Time --- */

uint64_t deadline_after(uint64_t ns)
{
	if (ns > NEVER - sched.now_ns)
		return NEVER;
	return sched.now_ns + ns;
}

static bool is_runnable(const struct thread *t)
{
	return t->wait.kind == WAIT_NONE || t->wait.ready;
}

static bool is_blocked(const struct thread *t)
{
	return !is_runnable(t) && t->wait.kind != WAIT_EXITED;
}

uint64_t schedule_due(const struct thread *except)
{
	uint64_t due = sched.hooks->next_timer();

	for (const struct thread *t = tasks.threads; t; t = t->next) {
		if (t == except || t->wait.kind == WAIT_EXITED)
			continue;
		if (is_runnable(t))
			return sched.now_ns;
		if (!except && t->wait.latest_ns)
			due = earlier(due, t->wait.latest_ns);
		else
			due = earlier(due, t->wait.deadline_ns);
	}
	return due;
}

static void advance_to(uint64_t due)
{
	if (sim.netfault && (turn.wrote_stdout || due >= turn.until_ns))
		sched.hooks->end_turn(due);
	else if (due > sched.now_ns)
		sched.now_ns = due;
}

/* No thread is runnable. */
static void pass_time(void)
{
	const uint64_t start_ns = sched.now_ns, idle_before_ns = sched.idle_ns;
	const uint64_t due = freeze_limit(sched.hooks->prepare_idle());
	uint64_t passed_ns;

	if (!sched.fds_changed && !sched.hooks->wait_outside(due))
		advance_to(due);
	assert(sched.now_ns >= start_ns);
	passed_ns = sched.now_ns - start_ns;
	sched.idle_ns = idle_before_ns + passed_ns;
	for (struct thread *t = tasks.threads; t; t = t->next)
		if (t->wait.latest_ns)
			t->wait.deadline_ns = earlier(t->wait.deadline_ns + passed_ns, t->wait.latest_ns);
}

void schedule_pass_over(const struct thread *t)
{
	const uint64_t due = freeze_limit(schedule_due(t));

	assert(tracer.interrupted);
	if (due != NEVER && due > sched.now_ns)
		sched.now_ns = due;
	sched.last = nullptr;
}

/* --- The next thread --- */

static void check_waits(void)
{
	sched.fds_changed = false;
	for (struct thread *t = tasks.threads; t; t = t->next)
		if (is_blocked(t))
			t->wait.ready = wait_ready(t);
}

static void expire_waits(void)
{
	for (struct thread *t = tasks.threads; t; t = t->next)
		if (is_blocked(t) && t->wait.deadline_ns <= sched.now_ns)
			wait_time_out(t);
}

static size_t count_runnable(void)
{
	size_t runnable = 0;

	for (const struct thread *t = tasks.threads; t; t = t->next)
		if (is_runnable(t))
			runnable++;
	return runnable;
}

static struct thread *choose(size_t runnable)
{
	struct thread *t = sched.last;
	uint64_t skip;

	if (t && is_runnable(t) && (runnable == 1 || rng_u64() % switch_every))
		return t;
	skip = rng_u64() % runnable;
	for (t = tasks.threads; t; t = t->next) {
		if (!is_runnable(t))
			continue;
		if (!skip)
			break;
		skip--;
	}
	assert(t);
	return t;
}

/* Returns false if the thread has been killed, or has to wait because another one has consumed what was ready. */
static bool prepare_to_run(struct thread *t)
{
	if (t->known_ready && t != sched.last && t->wait.kind == WAIT_NONE) {
		sched.hooks->retry_call(t);
		/* A signal that arrived while the thread was runnable must interrupt the new wait. */
		if (t->wait.kind != WAIT_NONE)
			signals_scan(t->process);
	}
	return wait_end(t) && !t->removed;
}

static void assert_invariants(void)
{
	static uint64_t last_ns;

	assert(sched.now_ns >= last_ns);
	assert(sched.idle_ns <= sched.now_ns);
	assert(!sim.netfault || turn.until_ns <= turn.busy_until_ns);
	assert(!sched.last || thread_find(sched.last->tid) == sched.last);
	last_ns = sched.now_ns;
}

struct thread *schedule_next(void)
{
	/* Untrapped calls may also have made a wait ready, so all waits are checked once more before time advances. */
	bool checked = false, final_check = false;

	tasks_free_exited();
	while (!tasks.root->exited) {
		size_t runnable;

		assert_invariants();
		/* Threads that only move data never wait, but netfault must permit the time that they take. */
		if (sim.host && sim.netfault && sched.now_ns > turn.busy_until_ns)
			sched.hooks->end_turn(sched.now_ns);
		freeze_if_due();
		sched.hooks->run_timers();
		if (sched.fds_changed) {
			if (!final_check)
				sched.epoch++;
			check_waits();
			checked = true;
			final_check = false;
		}
		expire_waits();
		runnable = count_runnable();
		if (runnable) {
			struct thread *t = choose(runnable);

			if (prepare_to_run(t)) {
				assert(t->wait.kind == WAIT_NONE);
				assert(t->process);
				sched.last = t;
				return t;
			}
			checked = false;
		} else if (!checked) {
			sched.fds_changed = true;
			final_check = true;
		} else {
			pass_time();
			checked = sim.host;     /* on a host, only packets and timers change anything meanwhile */
		}
	}
	return nullptr;
}
