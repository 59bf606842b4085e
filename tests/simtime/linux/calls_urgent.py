"""Urgent data of TCP.  simtime supports it only if the kernel's Unix sockets do."""
import os
import select
from socket import MSG_OOB, MSG_TRUNC

from calls_tcp import pair, send_singly
from linux import kernel, room, show
from sockets import await_events, count

SIOCATMARK = 0x8905


def case_mark():
    (a, b), data = pair(), room()
    show(kernel.sendto(a, b"ab!", 3, MSG_OOB), await_events(b, select.POLLPRI), count(b, SIOCATMARK))
    show(kernel.read(b, data, 9), count(b, SIOCATMARK), kernel.recvfrom(b, data, 9, MSG_OOB), data.value)


def case_after_small_segments():
    (a, b), data = pair(), room()
    sent = send_singly(a, b, 1000)
    show(kernel.sendto(a, b"!", 1, MSG_OOB), await_events(b, select.POLLPRI), os.read(b, 4000) == sent)
    show(kernel.recvfrom(b, data, 1, MSG_OOB), data.raw[:1])


def case_discard():
    a, b = pair()
    show(kernel.sendto(a, b"ab!", 3, MSG_OOB), kernel.write(a, b"cd", 2), await_events(b, select.POLLPRI))
    show(kernel.recvfrom(b, 0, 9, MSG_TRUNC), kernel.recvfrom(b, 0, 9, MSG_TRUNC | MSG_OOB))
    show(kernel.recvfrom(b, 0, 9, MSG_TRUNC))
