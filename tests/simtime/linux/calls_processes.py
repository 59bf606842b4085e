"""Creating processes and waiting for them, and the calls that take or return an id."""
import os
import signal
import subprocess
import threading

from linux import BAD, CLOSED, NOBODY, address, interrupt, kernel, pack, room, show, spawn, unpack


def case_create():
    own, stored = os.getpid(), room()
    for create in (kernel.fork, lambda: kernel.clone(0x100000 | signal.SIGCHLD, 0, stored),
                   lambda: kernel.clone3(pack("8q", 0x100000, 0, 0, address(stored), signal.SIGCHLD, 0, 0, 0), 64)):
        if not (child := create()):
            kernel.exit_group(7 if kernel.getppid() == own and kernel.getpid() == kernel.gettid() != own else 1)
        show(unpack("i", stored) == (child,), os.waitpid(child, 0)[1])
    show(kernel.clone(0x10000), kernel.clone3(BAD, 64), kernel.clone3(room(), 1))
    show(os.waitpid(spawn(lambda: kernel.exit(5)), 0)[1], kernel.set_tid_address(stored) == own)
    # Python cannot return twice from kernel.vfork, but subprocess makes that call.
    show(subprocess.call(["sh", "-c", f"exit $((PPID == {own}))"]))


def case_thread():
    ids = []
    thread = threading.Thread(target=lambda: ids.extend([kernel.getpid(), kernel.gettid()]))
    thread.start()
    thread.join()
    show(ids == [os.getpid(), thread.native_id])


def case_wait4():
    status = room()
    show(kernel.wait4(-1, 0, 0))
    child = spawn(lambda: [signal.pause() for _ in range(9)])
    show(kernel.wait4(child, 0, os.WNOHANG), kernel.wait4(NOBODY, 0, 0), kernel.wait4(child, 0, os.WNOWAIT))
    for number, flag in (signal.SIGSTOP, os.WUNTRACED), (signal.SIGCONT, os.WCONTINUED):
        os.kill(child, number)
        show(kernel.wait4(0, status, flag, room()) == child, unpack("i", status))
    show(interrupt(lambda: kernel.wait4(child, status, 0), lambda: os.kill(child, signal.SIGTERM)) == ["EINTR", child])
    show(unpack("i", status), kernel.wait4(spawn(lambda: None), BAD, 0))


def case_waitid():
    info, child = room(), spawn(signal.pause)
    pidfd, nonblocking = kernel.pidfd_open(child, 0), kernel.pidfd_open(child, os.O_NONBLOCK)
    show(kernel.waitid(0, 0, info, 0), kernel.waitid(9, 0, info, os.WEXITED),
         kernel.waitid(3, CLOSED, info, os.WEXITED))
    show(kernel.waitid(3, nonblocking, info, os.WEXITED), kernel.waitid(1, child, info, os.WEXITED | os.WNOHANG))
    show(unpack("iii4xiii", info), kernel.pidfd_open(NOBODY, 0), kernel.poll(pack("ihh", pidfd, 1, 0), 1, 0))
    for number, kind, which, flags in ((signal.SIGSTOP, 1, child, os.WSTOPPED), (signal.SIGCONT, 2, 0, os.WCONTINUED),
                                       (signal.SIGKILL, 0, 0, os.WEXITED | os.WNOWAIT), (0, 3, pidfd, os.WEXITED)):
        os.kill(child, number)
        show(kernel.waitid(kind, which, info, flags), unpack("iii12xi", info),
             unpack("ii", info, 16) == (child, os.getuid()))
    show(kernel.poll(pack("ihh", pidfd, 1, 0), 1, -1), kernel.waitid(3, pidfd, info, os.WEXITED))


def case_groups():
    own, child = os.getpid(), spawn(signal.pause)
    show(kernel.getpgrp() == own, kernel.getpgid(child) == own, kernel.getsid(child) == kernel.getsid(0),
         kernel.setsid())
    show(kernel.setpgid(child, 0), kernel.getpgid(child) == child, kernel.setpgid(child, own),
         kernel.setpgid(child, NOBODY))
    show(kernel.setpgid(NOBODY, 0), kernel.setpgid(0, -1), kernel.getpgid(NOBODY), kernel.getsid(NOBODY))
    os.kill(child, signal.SIGKILL)
    os.waitpid(spawn(lambda: show(kernel.setsid() == kernel.getsid(0) == kernel.getpgrp() == os.getpid())), 0)


def case_ids_as_arguments():
    data, attributes = room(), room()
    vector = pack("qq", address(data), 8)
    for pid in os.getpid(), 0, NOBODY:
        show(kernel.sched_getparam(pid, data), kernel.sched_setparam(pid, data), kernel.sched_getscheduler(pid),
             kernel.sched_setscheduler(pid, 0, data), kernel.sched_getattr(pid, attributes, 48),
             kernel.sched_setattr(pid, attributes), kernel.sched_rr_get_interval(pid, room()))
        show(kernel.setpriority(0, pid, 19), kernel.getpriority(0, pid), kernel.getpriority(1, pid),
             kernel.ioprio_set(1, pid, 2 << 13 | 7), kernel.ioprio_get(1, pid), kernel.ioprio_get(2, pid))
        show(kernel.prlimit64(pid, 7, 0, room()), kernel.get_robust_list(pid, room(), room()),
             kernel.process_vm_readv(pid, vector, 1, vector, 1), kernel.process_vm_writev(pid, vector, 1, vector, 1))
        header, capabilities = pack("Ii", 0x20080522, pid), room()
        show(kernel.capget(header, capabilities), kernel.capset(header, capabilities), unpack("4xi", header) == (pid,))
    show(kernel.getpriority(2, os.getuid()) in range(1, 41), kernel.getpriority(9, 0))


def case_ids_for_optional_calls():
    """A kernel may lack these calls, and then fails in the same way for every id."""
    for pid in os.getpid(), NOBODY:
        show(kernel.kcmp(pid, os.getpid(), 1), kernel.move_pages(pid, 0), kernel.migrate_pages(pid, 0))
