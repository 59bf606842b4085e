"""One run of one suite: its process, its environment, and the verdict on its TAP output."""
import contextlib
import itertools
import os
import re
import shlex
import signal
import subprocess
import threading
import time
from dataclasses import dataclass
from subprocess import DEVNULL

from runner.tree import Inputs, Tree

# A suite inherits only the variables of these two lists. The settings are part of the cache's key.
SETTINGS = """SAN PATIENCE BATS_LIB_PATH ASAN_OPTIONS UBSAN_OPTIONS LSAN_OPTIONS
    CPATH CPPFLAGS LDFLAGS LIBRARY_PATH LD_LIBRARY_PATH PKG_CONFIG_PATH LUA_LIBS""".split()
# These locate files and programs. The key has the programs instead.
LOCATIONS = "PATH HOME USER LOGNAME TMPDIR XDG_CACHE_HOME CC".split()
TIMED_OUT = 124


@dataclass
class Suite:
    """A line of tests/tools/suites."""

    name: str
    command: str
    source: str
    input_words: str
    inputs: Inputs = None


@dataclass
class Result:
    output: str
    seconds: float = 0
    cpu_seconds: float = 0
    status: int = 0
    interrupted: bool = False
    reused: bool = False
    suspicion: str = None  # why the suite had to pass more than once

    def count(self, pattern):
        return len(re.findall(pattern, self.output, re.MULTILINE))

    @property
    def failed(self):
        return self.count(r"^not ok ")

    @property
    def skipped(self):
        return self.count(r"^ok .*# (skip|SKIP)")

    @property
    def passed(self):
        return self.count(r"^ok ") - self.skipped

    @property
    def planned(self):
        plans = re.findall(r"^1\.\.(\d+)", self.output, re.MULTILINE)
        return int(plans[-1]) if plans else None

    def fail(self, reason):
        self.output += f"\nnot ok - {reason}\n"


def base_environment(work):
    environment = {name: os.environ[name] for name in SETTINGS + LOCATIONS if os.environ.get(name)}
    environment.update(BUILD="build", LC_ALL="C.UTF-8", CMOCKA_MESSAGE_OUTPUT="TAP")
    # The suites start Python hundreds of times. A version manager's wrapper makes each start eight times as expensive.
    probe = "/usr/bin/python3 -c 'import sys; sys.exit(sys.version_info < (3, 11))' 2>/dev/null"
    if subprocess.run(probe, shell=True).returncode == 0:
        (work / "bin").mkdir()
        (work / "bin/python3").symlink_to("/usr/bin/python3")
        environment["PATH"] = f"{work}/bin:{environment['PATH']}"
    return environment


class Launcher:
    """Runs suites from several threads, until it is stopped."""

    def __init__(self, work, snapshot, time_limit):
        self.work = work
        self.snapshot = snapshot
        self.time_limit = time_limit
        self.environment = base_environment(work)
        self.numbers = itertools.count()
        self.lock = threading.Lock()
        self.logs = {}  # of the running suites, by process id
        self.cut_at = {}  # the length of each log when the run was stopped
        self.stopped = False

    def stop(self):
        """timeout(1) passes the signal on to all processes of the suite. SIGINT lets bats run its teardown."""
        with self.lock:
            self.stopped = True
            for pid, log in self.logs.items():
                self.cut_at[log] = log.stat().st_size
                os.kill(pid, signal.SIGINT)

    def run(self, suite):
        if suite.inputs.missing:
            return Result(f"not ok - no file or program matches these inputs: {' '.join(suite.inputs.missing)}\n")
        tree = Tree(self.work / str(next(self.numbers)), self.snapshot, suite.inputs.files)
        result = self.execute(suite, tree.root)
        if not result.interrupted:
            self.check_ending(result)
            if undeclared := tree.undeclared():
                result.fail(f"the suite used inputs that it does not declare: {' '.join(undeclared)}")
            if modified := self.snapshot.modified(suite.inputs.files):
                result.fail(f"this or another suite has modified these inputs: {' '.join(modified)}")
        tree.remove()
        return result

    def check_ending(self, result):
        ran = result.passed + result.skipped
        if result.status == TIMED_OUT and result.seconds >= self.time_limit:
            result.fail(f"the suite was stopped after {self.time_limit:g} s (CHECK_TIMEOUT)")
        elif not result.failed and (result.status or ran != result.planned):
            plan = "no" if result.planned is None else result.planned
            result.fail(f"the suite ended with status {result.status} after {ran} of {plan} tests")

    def environment_in(self, root):
        return dict(
            self.environment,
            PATH=f"{root}/build/bin:{self.environment['PATH']}",
            FAULTLINE_BIN=f"{root}/build/bin",
            BATS_LIB_PATH=f"{root}/tests/tools/bats:{self.environment.get('BATS_LIB_PATH', '/usr/lib/bats')}",
        )

    def execute(self, suite, root):
        # A suite gets the default signal actions, whichever signals the caller ignores.
        argv = ["env", "--default-signal", "timeout", "-k", "30", str(self.time_limit), *shlex.split(suite.command)]
        environment = self.environment_in(root)
        log = root.with_suffix(".log")
        start = time.monotonic()
        with self.lock, log.open("wb") as out:
            if self.stopped:
                return Result("", interrupted=True)
            process = subprocess.Popen(argv, cwd=root, env=environment, stdin=DEVNULL, stdout=out, stderr=out)
            self.logs[process.pid] = log
        status, cpu_seconds = self.wait(process)
        # A failure counts only if the suite reported it before the interrupt.
        text = log.read_bytes()[:self.cut_at.get(log)].decode(errors="replace")
        text = text.replace(f"{root}/build/", f"{self.snapshot.build}/").replace(f"{root}/", f"{os.getcwd()}/")
        return Result(text, time.monotonic() - start, cpu_seconds, status, interrupted=log in self.cut_at)

    def wait(self, process):
        """Returns the exit status and the processor time. Kills what the suite has left in its process group."""
        # The process stays a zombie for now, so that no signal reaches another process with its id.
        os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
        with self.lock:
            del self.logs[process.pid]
        with contextlib.suppress(OSError):
            os.killpg(process.pid, signal.SIGKILL)
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = 128 + os.WTERMSIG(status) if os.WIFSIGNALED(status) else os.WEXITSTATUS(status)
        return process.returncode, usage.ru_utime + usage.ru_stime
