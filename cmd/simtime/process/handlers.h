/* handlers: the entry points for the calls on processes, threads and signals.  syscall_table.c leads to them. */
#ifndef SIMTIME_PROCESS_HANDLERS_H
#define SIMTIME_PROCESS_HANDLERS_H

#include "cmd/simtime/tracer/tracer.h"

/* children.c */
syscall_handler sys_wait;

/* futex.c */
syscall_handler sys_futex;

/* ids.c */
syscall_handler sys_gettid;
syscall_handler sys_getpid;
syscall_handler sys_getppid;
syscall_handler sys_getpgrp;
syscall_handler sys_getpgid;
syscall_handler sys_getsid;
syscall_handler sys_setsid;
syscall_handler sys_setpgid;
syscall_handler sys_capabilities;
syscall_handler sys_getsockopt;
syscall_handler sys_shmctl;
syscall_handler sys_msgctl;
syscall_handler sys_semctl;
syscall_handler sys_with_pid;

/* lifecycle.c */
syscall_handler sys_clone;
syscall_handler sys_set_tid_address;
syscall_handler sys_exit;

/* machine.c */
syscall_handler sys_getrandom;
syscall_handler sys_sched_getaffinity;
syscall_handler sys_sched_setaffinity;
syscall_handler sys_getcpu;
syscall_handler sys_sysinfo;
syscall_handler sys_restart_syscall;
syscall_handler sys_rseq;
syscall_handler sys_prctl;
syscall_handler sys_ptrace;
syscall_handler sys_unrepeatable;

/* priority.c */
syscall_handler sys_getpriority;
syscall_handler sys_setpriority;
syscall_handler sys_ioprio_get;
syscall_handler sys_ioprio_set;
syscall_handler sys_sched_getscheduler;
syscall_handler sys_sched_getattr;
syscall_handler sys_sched_rr_get_interval;
syscall_handler sys_sched_setparam;
syscall_handler sys_sched_setscheduler;
syscall_handler sys_sched_setattr;

/* signals.c */
syscall_handler sys_kill;
syscall_handler sys_tgkill;
syscall_handler sys_pidfd_send_signal;
syscall_handler sys_rt_sigsuspend;
syscall_handler sys_rt_sigtimedwait;
syscall_handler sys_pause;
syscall_handler sys_signalfd;

#endif
