/* progress: see progress.h */
#include "cmd/kv-redis/commands/script/progress.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/core/kit/splitmix.h"
#include "lib/client/link.h"
#include "cmd/kv-redis/protocol/limits.h"
#include "cmd/kv-redis/commands/script/sandbox.h"

#include <sodium.h>

enum {
	TICKS_MAX = REDIS_SCRIPT_MS_MAX / SANDBOX_TICK_MS, TICKS_PER_ROUND = 2,
	DISCOVERIES_BEFORE_FREEZE = 2, DISCOVERIES_PER_ROUND = 8,
	LOG_BYTES_MAX = 64 << 10, LOG_LINE_BYTES_MAX = 1024,
};

static const char TOO_MANY_DISCOVERIES[] = SANDBOX_ERROR "it kept reading keys that it has not declared; pass them in KEYS";

/* --- Rounds --- */

void progress_begin_round(struct script_progress *p)
{
	if (!p->seed)
		randombytes_buf(&p->seed, sizeof(p->seed));
	p->seed = splitmix_mix(p->seed + SPLITMIX_GAMMA);
}

void progress_begin_run(struct script_progress *p, struct run_conditions run)
{
	if (run.follows_misses) {
		p->discoveries += p->has_missed;
		p->earlier_ticks += p->ticks;
	} else {
		p->discoveries = p->earlier_ticks = 0;
		p->frozen_us = 0;
		p->first_to_miss.script = 0;
	}
	if (p->discoveries >= DISCOVERIES_BEFORE_FREEZE && !p->frozen_us)
		p->frozen_us = realtime_us();
	p->run = run;
	p->scripts = p->ticks = 0;
	p->has_missed = false;
	p->abort = nullptr;
	p->log.len = 0;
}

bool progress_ends_round(const struct script_progress *p)
{
	return p->abort || p->ticks >= TICKS_PER_ROUND || (p->has_missed && p->discoveries >= DISCOVERIES_PER_ROUND);
}

void progress_accept(struct script_progress *p)
{
	for (size_t offset = 0; offset < p->log.len; offset += strlen(p->log.at + offset) + 1)
		warn("script: %s", p->log.at + offset);
	if (p->log.len >= LOG_BYTES_MAX)
		warn("script: further messages were dropped");
}

/* --- Scripts --- */

uint64_t progress_begin_script(struct script_progress *p)
{
	return splitmix_mix(p->seed + ++p->scripts);
}

/* Earlier commands of the round have used less than TICKS_PER_ROUND. */
unsigned progress_remaining_ticks(const struct script_progress *p)
{
	unsigned limit = p->run.is_stale ? PROGRESS_TENTATIVE_TICKS : TICKS_MAX + TICKS_PER_ROUND;

	return limit - (unsigned)earlier(p->ticks, limit);
}

/* Only the first script to miss is charged, because the later ones have seen its tentative writes. */
void progress_note_miss(struct script_progress *p, bool is_first)
{
	bool has_fetched_too_long;

	p->has_missed = true;
	if (!is_first)
		return;
	if (p->first_to_miss.script != p->scripts) {
		p->first_to_miss.script = p->scripts;
		p->first_to_miss.discoveries = 0;
		p->first_to_miss.since_ns = monotonic_ns();
	}
	p->first_to_miss.discoveries++;
	has_fetched_too_long = p->first_to_miss.discoveries > REDIS_SCRIPT_DISCOVERIES &&
			       monotonic_ns() - p->first_to_miss.since_ns > REDIS_SCRIPT_MS_MAX * MS_NS;
	if (has_fetched_too_long || p->earlier_ticks + p->ticks > TICKS_MAX)
		p->abort = TOO_MANY_DISCOVERIES;
}

uint64_t progress_time_us(const struct script_progress *p)
{
	/* A script that waits for the clock must still end. */
	uint64_t used_us = (uint64_t)(p->ticks + sandbox_ticks()) * SANDBOX_TICK_MS * 1000, now_us = realtime_us();

	return p->frozen_us ? earlier(p->frozen_us + used_us, now_us) : now_us;
}

void progress_log(struct script_progress *p, const char *text)
{
	if (p->log.len >= LOG_BYTES_MAX)
		return;
	buf_excerpt(&p->log, text, strlen(text), LOG_LINE_BYTES_MAX);
	buf_putc(&p->log, '\0');
}
