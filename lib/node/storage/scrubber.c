/*
 * scrubber: decides when the second worker reads the next slice of the directory back.
 *
 * A pass reads four slices of 1 MiB per second.  The pause after it is a multiple of its duration, so a small store is checked
 * every minute, and a large one every hour.  A requested pass starts from the beginning, and does not pause.
 */
#include "lib/base/clock.h"
#include "lib/node/kit/fatal.h"
#include "lib/node/storage/state.h"

#define SECOND_NS UINT64_C(1000000000)
#define PAUSE_LEAST_NS (KNOB(SCRUB_PAUSE_MS, 60000) * (SECOND_NS / 1000))
static const uint64_t PAUSE_MOST_NS = 3600 * SECOND_NS, SLICE_EVERY_NS = SECOND_NS / 4;
enum { PAUSE_PER_PASS = 60 };

uint64_t storage_request_scrub(struct storage *s)
{
	s->scrubber.restarts = s->scrubber.hurries = true;
	env_repeat_turn(s->env);
	return s->env->counters->scrubs + 1;
}

bool storage_has_requested_scrub(const struct storage *s)
{
	return s->scrubber.hurries;
}

uint64_t storage_scrub_deadline(const struct storage *s)
{
	return s->scrubber.is_reading || s->env->options->is_volatile ? UINT64_MAX : s->scrubber.due_ns;
}

bool storage_is_scrubbing(const struct storage *s)
{
	return s->scrubber.is_reading;
}

static void read_slice(void *arg)
{
	struct storage *s = arg;

	store_scrub(s->store);
}

static void finish_slice(void *arg)
{
	struct storage *s = arg;
	struct store_damage damage;
	int rc = store_scrub_end(s->store, &damage);

	s->scrubber.is_reading = false;
	s->scrubber.due_ns = s->env->now_ns + SLICE_EVERY_NS;
	if (rc == STORE_ECORRUPT)
		storage_report_damage(s, &damage);
	else
		node_check(rc, &damage.report);
}

static void finish_pass(struct storage *s)
{
	struct scrubber *scrubber = &s->scrubber;
	uint64_t pause_ns = PAUSE_PER_PASS * (s->env->now_ns - scrubber->started_ns);

	s->env->counters->scrubs++;
	scrubber->is_running = scrubber->hurries = false;
	scrubber->due_ns = s->env->now_ns + later(PAUSE_LEAST_NS, earlier(pause_ns, PAUSE_MOST_NS));
}

void scrubber_turn(struct storage *s)
{
	struct scrubber *scrubber = &s->scrubber;

	/* In lockstep, the time comes with the first line. */
	if (!scrubber->due_ns)
		scrubber->due_ns = s->env->now_ns + PAUSE_LEAST_NS;
	if (scrubber->is_reading || (!scrubber->hurries && s->env->now_ns < storage_scrub_deadline(s)))
		return;
	if (scrubber->restarts || !scrubber->is_running) {
		store_scrub_stop(s->store);
		scrubber->restarts = false;
		scrubber->is_running = true;
		scrubber->started_ns = s->env->now_ns;
	}
	if (!store_scrub_begin(s->store)) {
		finish_pass(s);
		return;
	}
	scrubber->is_reading = true;
	env_run_in_worker(s->env, read_slice, finish_slice, s);
}
