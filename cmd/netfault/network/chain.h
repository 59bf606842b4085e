/*
 * chain: the nemesis of --fault-chain, which times its faults by the traffic and starts each as the last one ends.
 *
 * Bugs in replication hide in the moments after a change of roles, which faults at random times rarely hit. The chain
 * knows no protocol. It watches who sends which type of message, and uses three notions:
 *
 *     hub       Before the first fault, one node sends one type of message more often than any other node sends any
 *               type. The hub is the node that last sent that type, except for nodes that a fault has cut off.
 *     takeover  Another node becomes the hub.
 *     reaction  A node other than the hub switches to another type of message. Routine types, which flowed while
 *               clients were served before the first fault, do not count. Nor do forwarded requests.
 *
 * Time is divided into steps. A step starts at most one fault, usually at the hub. It ends after some successful
 * replies to clients, some messages after a takeover, or after some reactions. Its time limit follows from how long the
 * nodes took to react before, so the chain adapts to any timeouts. A step without faults precedes and follows a chain.
 *
 * Nodes that exchange no messages can agree only by their clocks. For them, half of the faults are rewinds. A step
 * without a fault waits until a request is sent. Its node's clock is then set back to the time of an earlier request.
 *
 * The module has no clock and no I/O. Faults start and end between two events, so a plan can repeat them exactly.
 */
#ifndef NETWORK_CHAIN_H
#define NETWORK_CHAIN_H

#include "lib/core/fault/fault.h"

enum { CHAIN_FAULTS_MAX = 1000 };

struct chain;

/* Applies an order immediately.  Returns the id of its fault, or 0 if the order has none or has failed. */
typedef uint64_t chain_apply(void *owner, const struct fault_order *);

/* Uses the seed, local nodes, `nemesis` and `every_ns`. Each chain has `length` faults. The caller frees it. */
struct chain *chain_new(const struct fault_options *, uint64_t length);

/* Call for each line that is sent. `from` and `to` are indexes of nodes, or -1. */
void chain_observe(struct chain *, uint64_t now_ns, int from, int to, const char *line, size_t len);

/* Returns the time at which the current step ends. */
uint64_t chain_due(const struct chain *);

/* Ends the current step and starts the next one. Returns true if the nodes have just recovered from a chain. */
bool chain_step(struct chain *, uint64_t now_ns, chain_apply *, void *owner);

#endif
