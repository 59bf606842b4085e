/*
 * proc_machine: the files in /proc and /sys that describe the machine's memory, processor and disks.
 *
 * Each function converts the kernel's text, which it may modify.  It keeps the kernel's fields and replaces their values.
 */
#ifndef SIMTIME_FILES_PROC_MACHINE_H
#define SIMTIME_FILES_PROC_MACHINE_H

#include "lib/base/buf.h"
#include "cmd/simtime/process/process.h"

/* The memory of all processes, and therefore the most that one can have resident. */
#define ANONYMOUS_BYTES (MEMORY_BYTES / 16 * 7)

void proc_machine_meminfo(struct buf *out, char *real);
void proc_machine_vmstat(struct buf *out, char *real);
void proc_machine_cpuinfo(struct buf *out, char *real);
void proc_machine_interrupts(struct buf *out, char *real);
void proc_machine_diskstats(struct buf *out, char *real);
void proc_machine_swaps(struct buf *out, char *real);

#endif
