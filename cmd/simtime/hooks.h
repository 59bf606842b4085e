/* hooks: connects the tracer and the scheduler to the modules above them. */
#ifndef SIMTIME_HOOKS_H
#define SIMTIME_HOOKS_H

#include "cmd/simtime/scheduler/scheduler.h"

extern const struct tracer_hooks simtime_tracer_hooks;
extern const struct scheduler_hooks simtime_scheduler_hooks;

#endif
