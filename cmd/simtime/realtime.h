/*
 * realtime: runs a program in real time and traps only the calls that change files, for netfault --lose-unsynced
 * without --virtual.  Threads run concurrently, and each stop is handled on its own.
 */
#ifndef SIMTIME_REALTIME_H
#define SIMTIME_REALTIME_H

/*
 * Runs `program`, which must not return, in a new process until that exits.  Returns the waitpid status.
 * journal_begin must have opened the journal.
 */
int realtime_run(void (*program)(void *), void *with);

#endif
