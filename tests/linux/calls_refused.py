"""Calls that simtime refuses or reports.  They never run natively, and their arguments are invalid anyway."""
import fcntl
import os

from linux import BAD, CLOSED, kernel, pack, show


def case_missing():
    show(kernel.rseq(), kernel.io_uring_setup(), kernel.io_setup(), kernel.perf_event_open(), kernel.userfaultfd(-1))
    show(kernel.fanotify_init(-1), kernel.futex_waitv(), kernel.futex_wake(), kernel.futex_wait(),
         kernel.futex_requeue())
    show(kernel.vmsplice(CLOSED), kernel.preadv2(CLOSED))


def case_setting_the_clock():
    show(kernel.clock_settime(0, BAD), kernel.settimeofday(BAD, 0), kernel.adjtimex(pack("i252x", 0x4000)))


def case_tracing():
    show(kernel.ptrace(0))


def case_reported():
    show(kernel.getdents(CLOSED), kernel.syslog(-1) != 0, kernel.bpf(-1) != 0)
    show(kernel.fcntl(os.open("file", os.O_CREAT), fcntl.F_SETLEASE, fcntl.F_RDLCK))
    show(kernel.msgctl(-1, 2, BAD))
