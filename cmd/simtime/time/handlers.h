/* handlers: the entry points for the calls on clocks, sleeps and timers.  syscall_table.c leads to them. */
#ifndef SIMTIME_TIME_HANDLERS_H
#define SIMTIME_TIME_HANDLERS_H

#include "cmd/simtime/tracer/tracer.h"

/* clock_calls.c */
syscall_handler sys_clock_gettime;
syscall_handler sys_clock_getres;
syscall_handler sys_gettimeofday;
syscall_handler sys_time;
syscall_handler sys_times;
syscall_handler sys_getrusage;
syscall_handler sys_clock_settime;
syscall_handler sys_adjtimex;
syscall_handler sys_clock_adjtime;
syscall_handler sys_nanosleep;
syscall_handler sys_clock_nanosleep;
syscall_handler sys_sched_yield;

/* timer_calls.c */
syscall_handler sys_timerfd_create;
syscall_handler sys_timerfd_settime;
syscall_handler sys_timerfd_gettime;
syscall_handler sys_timer_create;
syscall_handler sys_timer_settime;
syscall_handler sys_timer_gettime;
syscall_handler sys_timer_getoverrun;
syscall_handler sys_timer_delete;
syscall_handler sys_setitimer;
syscall_handler sys_getitimer;
syscall_handler sys_alarm;

/* tsc.c */
syscall_handler sys_mmap;

#endif
