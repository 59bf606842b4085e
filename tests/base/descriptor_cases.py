"""The cases of descriptors.bats.  Usage: descriptor_cases.py CASE INPUT COMMAND..."""
import os
import subprocess
import sys

from streams import KINDS, PATIENCE, Stream, await_rest, running


def keeps_flags(line: bytes, command: 'list[str]') -> None:
    """The caller's descriptors block while the tool runs, and after SIGKILL."""
    for kind in KINDS:
        stdin, stdout, stderr = Stream(kind, is_input=True), Stream(kind), Stream(kind)
        inherited = [stdin.theirs, stdout.theirs, stderr.theirs]
        with running(command, *inherited):
            os.write(stdin.ours, line)
            stdout.await_text(b'\n')
            assert all(map(os.get_blocking, inherited)), f'a {kind} is non-blocking while the tool runs'
        assert all(map(os.get_blocking, inherited)), f'a {kind} is left non-blocking'


def reads_on(line: bytes, command: 'list[str]') -> None:
    """The tool keeps reading while its output is full, and delivers that output later."""
    for kind in KINDS:
        stdin, stdout = Stream(kind, is_input=True), Stream(kind)
        stdout.stall()
        with running(command, stdin.theirs, stdout.theirs) as process:
            for _ in range(3):
                stdin.feed(line)
                await_rest(process)
            stdout.await_text(b'\n')


def times_out(_: bytes, command: 'list[str]') -> None:
    """The tool's timeout works if its input is silent, and if its output is full too."""
    for kind in KINDS:
        for is_full in False, True:
            stdin, stdout = Stream(kind, is_input=True), Stream(kind)
            if is_full:
                stdout.stall()
            with running(command, stdin.theirs, stdout.theirs) as process:
                assert process.wait(PATIENCE) == 4


def accepts_nonblocking(data: bytes, command: 'list[str]') -> None:
    """The result is the usual one if the input is late, the output is full, and both are non-blocking."""
    usual = subprocess.run(command, input=data, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    assert usual.stdout
    for kind in 'socket', 'pipe', 'sealed':
        stdin, output = Stream(kind, is_input=True), Stream(kind)
        output.stall()
        os.set_blocking(stdin.theirs, False)
        os.set_blocking(output.theirs, False)
        with running(command, stdin.theirs, output.theirs, output.theirs) as process:
            await_rest(process)
            os.write(stdin.ours, data)
            os.close(stdin.ours)
            await_rest(process)
            received = output.await_exit(process)
            assert sorted(received.splitlines()) == sorted(usual.stdout.splitlines()), (kind, received)
            assert process.returncode == usual.returncode, kind
        assert not os.get_blocking(stdin.theirs) and not os.get_blocking(output.theirs), kind


globals()[sys.argv[1]](sys.argv[2].encode() + b'\n', sys.argv[3:])
