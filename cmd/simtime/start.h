/* start: prepares the process in which the program starts. */
#ifndef SIMTIME_START_H
#define SIMTIME_START_H

/* Runs `program`, which must not return, in a new process that is traced and filtered.  Returns the pid. */
int start_traced(void (*program)(void *), void *with);
/* A `program` that executes argv. */
void exec_argv(void *argv);

#endif
