/*
 * descendants: signals all descendants of this process, whatever their process group or session.
 *
 * The caller must be a child subreaper, so that it adopts orphans.  A pass can miss a process that is forked or adopted
 * meanwhile.  descendants_kill therefore repeats the pass until no child is left.
 *
 * Invariant: no other process is signalled, even if pids are reused.  Each signal goes through a pidfd, and the parent
 * of the process is verified after the pidfd is opened.
 */
#ifndef KV_DESCENDANTS_H
#define KV_DESCENDANTS_H

#include <stdbool.h>
#include <stddef.h>

/* Sends the signal, and SIGCONT so that a stopped process can handle it.  Returns how many live ones it reached. */
size_t descendants_signal(int sig);

/* True if a descendant is alive or not reaped yet. */
bool descendants_exist(void);

/* Kills and reaps all descendants.  It waits for those that it cannot kill, such as the processes of another user. */
void descendants_kill(void);

#endif
