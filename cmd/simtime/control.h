/* control: the protocol with netfault --virtual, which controls time and stdin (lib/format/virtual.h). */
#ifndef SIMTIME_CONTROL_H
#define SIMTIME_CONTROL_H

#include "lib/format/call_report.h"

/* If netfault has started simtime, sets sim.netfault, the seed and the costs of time. */
void control_open(void);
void control_await_first_turn(void);
/* Reports to netfault that the program is idle until `wake_ns`, and waits for the next turn. */
void control_end_turn(uint64_t wake_ns);
/* Sends the first `bytes` of a report, and waits for its verdict. */
struct call_verdict control_report_call(const struct call_report *, size_t bytes);
/* After a host's program has exited: delivers what its connections still have to send. */
void control_linger(void);

#endif
