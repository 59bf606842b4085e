/*
 * stall_aim: chooses the calls at which threads stall, for the nemesis or for one lasting stall of a plan.
 *
 * Each seed has its own style: a focus on some types of call and files, a length, and the fraction of the time that the
 * stalls take.  As in aim.h, the first calls of a kind (kinds.h) have a high chance, and all kinds get the same number of stalls
 * per second.  So a rare call is not hidden by frequent ones.
 *
 * Invariant: the stalls add up to at most half of the elapsed time, plus two stalls.  So a program keeps making progress.
 */
#ifndef POINTS_STALL_AIM_H
#define POINTS_STALL_AIM_H

#include "cmd/netfault/points/kinds.h"

struct stall_aim;

/*
 * `lasting` limits the choice to its trigger's calls, and may set the length.  It must outlive the result.
 * `end_ns` is the planned end of the run's faults, or FAULT_NEVER.
 */
struct stall_aim *stall_aim_new(const struct fault_order *lasting, uint64_t seed, uint64_t end_ns);
void stall_aim_free(struct stall_aim *);
/* Call for each call that matches the trigger.  Returns true, and a single stall without nodes, if the caller is to stall. */
bool stall_aim_choose(struct stall_aim *, const struct file_call *, struct fault_order *);

#endif
