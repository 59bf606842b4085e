/*
 * sandbox: runs Lua code under the limits of CPU time and memory.
 *
 * A Lua error cannot enforce a limit: pcall catches it, and the instruction hook never runs within a slow pattern.  So
 * the sandbox leaves Lua by siglongjmp, also from the handler of a CPU timer.  The Lua state is then unusable until the
 * next heap_reset.
 *
 * Invariant: code that calls malloc, or changes anything but the Lua state, runs between sandbox_defer and
 * sandbox_resume, and raises no Lua error there.
 */
#ifndef KV_REDIS_SCRIPT_SANDBOX_H
#define KV_REDIS_SCRIPT_SANDBOX_H

#include <stddef.h>

#define SANDBOX_ERROR "ERR the script was stopped, and wrote nothing: "

/* CPU time is counted in ticks. */
enum { SANDBOX_TICK_MS = 10 };

/* Returns nullptr if the function has returned, or else the error that stopped it.  Adds the time used to *ticks_used. */
const char *sandbox_run(void (*function)(void *), void *argument, unsigned ticks_max, unsigned *ticks_used);
/* The time that the current run has used, or 0 outside a run. */
unsigned sandbox_ticks(void);

/* --- Within sandbox_run --- */

/* The lua_Alloc of the Lua state. */
void *sandbox_allocate(void *unused, void *block, size_t old_bytes, size_t new_bytes);

/* These calls nest.  If the time ends in between, the last sandbox_resume stops the run. */
void sandbox_defer(void);
void sandbox_resume(void);
/* Stops the run if its time has ended, even while that is deferred. */
void sandbox_check_time(void);

/* Lowers the remaining time to at most this. */
void sandbox_shorten(unsigned ticks);
/* The text is a Redis error, and must outlast the round. */
[[noreturn]]
void sandbox_stop(const char *error);
[[noreturn]]
void sandbox_stop_for_memory(void);

#endif
