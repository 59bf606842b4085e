/* host: under netfault --hosts, the program and its descendants are one host of a network. */
#ifndef SIMTIME_HOST_H
#define SIMTIME_HOST_H

#include "cmd/simtime/tracer/tracer.h"

/* Reads netfault's list of hosts, if there is one, and sets sim.host.  The program has not started yet. */
void host_open(void);
/* Prepares the new process in which the program starts. */
void host_enter(void);

syscall_handler host_sys_open;
syscall_handler host_sys_prlimit64;
syscall_handler host_sys_uname;

#endif
