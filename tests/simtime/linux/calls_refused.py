"""Calls that simtime refuses or reports.  They never run natively, and their arguments are invalid anyway."""
import fcntl
import os
import time

import aio
from linux import BAD, CLOSED, kernel, pack, show, spawn


def case_missing():
    show(kernel.rseq(), kernel.io_uring_setup(), kernel.perf_event_open(), kernel.userfaultfd(-1))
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


def case_aio():
    ctx, (source, sink) = aio.context(), os.pipe()
    requests = aio.iocb(aio.POLL, source, 1), aio.iocb(aio.PREAD, source, BAD, 1), aio.write(sink, b"x")
    show(*[aio.submit(ctx, request) for request in requests])


def case_aio_limit():
    """The limit of 65536 events applies to the run, and exit and exec free a process's share."""
    def hold_and_exec():
        aio.context(65536)
        os.execvp("sleep", ["sleep", "9"])
    os.waitpid(spawn(lambda: show(aio.context(65536) > 0, kernel.io_setup(1, pack("Q", 0)))), 0)
    child = spawn(hold_and_exec)
    time.sleep(1)
    show(kernel.io_setup(65536, pack("Q", 0)), os.waitpid(child, 0)[1])
