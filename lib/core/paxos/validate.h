/* validate: rejects messages that no correct server sends, so that the rules need not guard against them. */
#ifndef PAXOS_VALIDATE_H
#define PAXOS_VALIDATE_H

#include "lib/core/paxos/state/server.h"

/* The sender is another server, a required ballot is present, and no sum of the numbers can overflow. */
bool paxos_message_is_valid(const struct paxos_server *, const struct paxos_message *);
/* The proposals of a promise for the log are in order of their slots, and none is above the promised ballot. */
bool paxos_promise_is_valid(const struct paxos_message *);
/* For `accept`, `chosen` and `prepare_now` of the log. */
bool paxos_leader_message_is_valid(const struct paxos_message *);

#endif
