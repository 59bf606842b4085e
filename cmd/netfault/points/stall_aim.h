/*
 * stall_aim: chooses the calls at which threads stall, for the nemesis or for one lasting stall of a plan.
 *
 * A kind is a type of call with the pattern of its file (kinds.h).  Each seed has its own style: a subset of the kinds, a length
 * and a rate.  As in aim.h, the first calls of a kind have a high chance, and all kinds get the same number of stalls per second.
 * So frequent calls do not hide a rare one.
 *
 * In about half of the time, no thread stalls.  So a program still makes progress if each stall blocks all its threads.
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
