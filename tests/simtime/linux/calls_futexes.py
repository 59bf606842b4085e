"""futex.  The words are in shared memory, so that a child can be the other side."""
import ctypes
import mmap
import os
import time

from linux import (BAD, LONG, NOBODY, SHORT, address, await_sleep, bad_times, interrupt, kernel, show, spawn, timed,
                   timespec)

WAIT, WAKE, REQUEUE, CMP_REQUEUE, WAKE_OP, LOCK_PI, UNLOCK_PI, TRYLOCK_PI, WAIT_BITSET, WAKE_BITSET = 0, 1, *range(3,
                                                                                                                   11)
LOCK_PI2, REALTIME = 13, 256


def words():
    memory = (ctypes.c_int * 2).from_buffer(mmap.mmap(-1, 8))
    return memory, address(memory), address(memory) + 4


def waiter(*arguments):
    pid = spawn(lambda: os._exit(kernel.futex(*arguments) != 0))
    await_sleep(pid)
    return pid


def case_wait():
    memory, word, _ = words()
    show(kernel.futex(word, WAIT, 1), kernel.futex(BAD, WAIT, 0), kernel.futex(word + 1, WAIT, 0),
         kernel.futex(word, 99))
    show([kernel.futex(word, WAIT, 0, bad) for bad in bad_times()], kernel.futex(word, WAIT_BITSET, 0, 0, 0, 0))
    show(timed(lambda: kernel.futex(word, WAIT, 0, timespec(SHORT))))
    for flag, clock in (0, time.monotonic), (REALTIME, time.time):
        show(timed(lambda: kernel.futex(word, WAIT_BITSET | flag, 0, timespec(clock() + SHORT), 0, 1)))
    show(interrupt(lambda: kernel.futex(word, WAIT, 0, timespec(LONG))))

    def wake():
        while not kernel.futex(word, WAKE, 1):
            time.sleep(0.001)
    show(interrupt(lambda: kernel.futex(word, WAIT, 0), wake))


def case_wake():
    memory, word, _ = words()
    children = [waiter(word, WAIT_BITSET, 0, 0, 0, bit) for bit in (1, 1, 2, 1)]
    show(kernel.futex(word, WAKE_BITSET, 9, 0, 0, 0), kernel.futex(word, WAKE_BITSET, 9, 0, 0, 2))
    show(kernel.futex(word, WAKE, 0), kernel.futex(word, WAKE, 9), kernel.futex(word, WAKE, 9))
    show([os.waitpid(pid, 0)[1] for pid in children])


def case_requeue():
    memory, word, other = words()
    children = [waiter(word, WAIT, 0) for _ in range(3)]
    show(kernel.futex(word, CMP_REQUEUE, 1, 1, other, 5), kernel.futex(word, REQUEUE, -1, 1, other))
    show(kernel.futex(word, CMP_REQUEUE, 0, 1, other, 0), kernel.futex(word, REQUEUE, 1, 9, other))
    add_minus_one_if_zero = 1 << 28 | 0xfff << 12
    show(kernel.futex(word, WAKE_OP, 1, 9, other, add_minus_one_if_zero), memory[1])
    show(kernel.futex(word, WAKE_OP, 1, 1, other, 7 << 28), kernel.futex(word, WAKE_OP, 1, 1, BAD, 0))
    show([os.waitpid(pid, 0)[1] for pid in children])


def case_priority_inheritance():
    memory, word, _ = words()
    show(kernel.futex(word, UNLOCK_PI), kernel.futex(word, LOCK_PI), memory[0] == kernel.gettid())
    show(kernel.futex(word, LOCK_PI), kernel.futex(word, TRYLOCK_PI), kernel.futex(BAD, LOCK_PI))
    os.waitpid(spawn(lambda: show(
        kernel.futex(word, TRYLOCK_PI), kernel.futex(word, UNLOCK_PI),
        timed(lambda: kernel.futex(word, LOCK_PI, 0, timespec(time.time() + SHORT))),
        timed(lambda: kernel.futex(word, LOCK_PI2, 0, timespec(time.monotonic() + SHORT))))), 0)
    child = waiter(word, LOCK_PI)
    show(kernel.futex(word, UNLOCK_PI), os.waitpid(child, 0)[1], memory[0] & 0x3fffffff == child)
    memory[0] = NOBODY & 0x3fffffff
    show(kernel.futex(word, LOCK_PI))
