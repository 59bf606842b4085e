"""The cases of stalled-log.bats.  Usage: log_cases.py CASE [ARGUMENT...]"""
import os
import re
import signal
import socket
import subprocess
import sys
import time

from streams import KINDS, PATIENCE, Stream, eventually, running

QUEUE_BYTES = 4 << 20
LINE_BYTES = 100
LATE_SECONDS = 0.5      # on a slow machine, a late reader only seems to be early


def stalled(kind: str = 'pipe') -> Stream:
    log = Stream(kind)
    log.stall()
    return log


def flood(lines: int) -> str:
    """A command that logs numbered lines, and then creates the file `logged`."""
    if os.path.exists('logged'):
        os.remove('logged')
    return f'seq -f %0{LINE_BYTES - 1}.0f {lines} >&2; touch logged'


def flooding_node(lines: int) -> 'list[str]':
    return ['-n', f'n1={flood(lines)}; exec cat >/dev/null']


def await_flood() -> None:
    eventually(lambda: os.path.exists('logged'), 'the end of the flood')


def check_lines(text: bytes, lines: int) -> int:
    """Checks for whole lines in order, with a report in each gap.  Returns how many lines were dropped."""
    seen = dropped = 0
    for line in text.splitlines():
        report = re.fullmatch(rb'netfault: dropped (\d+) log lines, because standard error was not read in time', line)
        if report:
            seen += int(report[1])
            dropped += int(report[1])
        elif not line.startswith(b'netfault: '):
            seen += 1
            assert line.removeprefix(b'n1: ') == b'%0*d' % (LINE_BYTES - 1, seen), (seen, line)
    assert seen == lines, seen
    return dropped


def kv(*words: str) -> bytes:
    return subprocess.check_output(['kv', '-s', 'unix:net', '-t', f'{PATIENCE}s', *words], timeout=2 * PATIENCE)


def connect(path: str) -> socket.socket:
    client = socket.socket(socket.AF_UNIX)
    eventually(lambda: not client.connect_ex(path), f'a connection to {path}')
    client.settimeout(PATIENCE)
    return client


def cluster_serves(node: str) -> None:
    log = stalled()
    command = ['netfault', '-n', '3', '--listen', 'unix:net', '--', node, '--volatile', '--election-timeout', '1s']
    with running(command, stderr=log.theirs) as process:
        kv('put', 'k', '1')
        assert kv('get', 'k') == b'1\n'
        process.terminate()
        assert process.wait(PATIENCE) == -signal.SIGTERM


def drops_and_counts() -> None:
    lines = 3 * QUEUE_BYTES // 2 // LINE_BYTES
    for kind in KINDS:
        log = stalled(kind)
        with running(['netfault', '--listen', 'unix:net', *flooding_node(lines)], stderr=log.theirs) as process:
            await_flood()
            log.await_text(b'dropped')
            process.terminate()
            kept_bytes = (lines - check_lines(log.await_exit(process), lines)) * LINE_BYTES
            assert 0.9 * QUEUE_BYTES < kept_bytes < 1.1 * QUEUE_BYTES, (kind, kept_bytes)


def delivers_at_end(how: str) -> None:
    for lines in QUEUE_BYTES // 2 // LINE_BYTES, 2 * QUEUE_BYTES // LINE_BYTES:
        stdin, log = Stream('pipe', is_input=True), stalled()
        with running(['netfault', *flooding_node(lines)], stdin.theirs, stderr=log.theirs) as process:
            await_flood()
            if how == 'signal':
                process.terminate()
            else:
                os.close(stdin.ours)
            time.sleep(LATE_SECONDS)
            dropped = check_lines(log.await_exit(process), lines)
            assert bool(dropped) == (lines * LINE_BYTES > QUEUE_BYTES), dropped
            assert process.returncode == (-signal.SIGTERM if how == 'signal' else 0)


def background_runs() -> None:
    log = stalled()
    command = ['netfault', '--listen', 'unix:net', '--background', f'{flood(5000)}; exec sleep infinity',
               '-n', 'n1=exec cat >/dev/null']
    with running(command, stderr=log.theirs):
        await_flood()
        log.await_text(b'05000\n')
        assert check_lines(log.received, 5000) == 0


def virtual_time_waits(*command: str) -> None:
    """A run that dropped lines would finish its flood unread.  On a slow machine, the case may only miss that."""
    lines = 3 * QUEUE_BYTES // 2 // LINE_BYTES
    log = stalled()
    with running([*command, *flooding_node(lines)], stderr=log.theirs) as process:
        deadline = time.monotonic() + 2
        eventually(lambda: os.path.exists('logged') or time.monotonic() > deadline, 'the deadline')
        assert check_lines(log.await_exit(process), lines) == 0


def node_serves(node: str) -> None:
    for kind in KINDS:
        stdin, stdout, log = Stream('pipe', is_input=True), Stream('pipe'), stalled(kind)
        with running([node, '--id', 'n1', '--nodes', 'n1', '--volatile'], stdin.theirs, stdout.theirs, log.theirs):
            stdin.feed(b'garbage\n{"src":"c1","dest":"n1","body":{"type":"write","msg_id":1,"key":"k","value":1}}\n')
            stdout.await_text(b'write_ok')
            log.await_text(b"'garbage'\n")


def node_delivers_its_error(node: str) -> None:
    log = stalled()
    with running([node, '--id', 'n1', '--nodes', 'n1', '--data', '/dev/null/data'], stderr=log.theirs) as process:
        time.sleep(LATE_SECONDS)
        assert b'/dev/null/data' in log.await_exit(process)


def redis_serves(*options: str) -> None:
    for kind in KINDS:
        log = stalled(kind)
        with running(['kv-redis', '-s', 'unix:absent', '--listen', f'unix:{kind}', *options], stderr=log.theirs):
            with connect(kind) as client:
                client.sendall(b'PING\r\n')
                assert client.recv(100) == b'+PONG\r\n'
            log.await_text(b'cannot connect')


def tls_client_closes(certificate: str) -> None:
    """The port is bound but does not listen, so it refuses connections."""
    log = stalled()
    with socket.socket() as port:
        port.bind(('127.0.0.1', 0))
        peer = f'n1=tls:127.0.0.1:{port.getsockname()[1]}'
        command = ['netfault', '--certificate-name', 'client', '--certificate', certificate, '--listen', 'unix:tls']
        with running([*command, '--peer', peer], stderr=log.theirs), connect('tls') as client:
            assert client.recv(1) == b''
            log.await_text(b'cannot reach')


def host_serves() -> None:
    settings = f'name n1\nhost n1 127.0.0.1\ndata {os.getcwd()}\nrun {os.getcwd()}\n'
    with open('host', 'w', encoding='utf-8') as file:
        file.write(settings)
    os.symlink('clients', 'net')
    log = stalled()
    with running(['faultline-host', '-f', 'host', 'run'], stderr=log.theirs) as process:
        kv('put', 'k', '1')
        with open('host', 'a', encoding='utf-8') as file:
            file.write('bogus 1\n')
        os.mknod('reloading')
        process.send_signal(signal.SIGHUP)
        eventually(lambda: not os.path.exists('reloading'), 'the end of the reload')
        log.await_text(b"unknown setting 'bogus'")
        process.terminate()
        log.await_exit(process)


def works_here(pid: str) -> bool:
    try:
        return os.readlink(f'/proc/{pid}/cwd') == os.getcwd() + '/refused'
    except OSError:
        return False


def host_leaves_no_process() -> None:
    os.mkdir('refused')
    with open('refused/host', 'w', encoding='utf-8') as file:
        file.write('bogus 1\n')
    log = stalled()
    command = ['faultline-host', '-f', 'host', 'run']
    assert subprocess.call(command, cwd='refused', stderr=log.theirs, timeout=PATIENCE) == 2
    eventually(lambda: not any(map(works_here, os.listdir('/proc'))), 'the exit of all processes')


globals()[sys.argv[1]](*sys.argv[2:])
