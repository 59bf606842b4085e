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

from runner import processes, stress
from runner.tree import Inputs, Tree

# A suite inherits only the variables of these two lists. The settings are part of the cache's key.
SETTINGS = """SAN PATIENCE BATS_LIB_PATH ASAN_OPTIONS UBSAN_OPTIONS LSAN_OPTIONS
    CPATH CPPFLAGS LDFLAGS LIBRARY_PATH LD_LIBRARY_PATH PKG_CONFIG_PATH LUA_LIBS""".split()
# These locate files and programs. The key has the programs instead.
LOCATIONS = "PATH HOME USER LOGNAME TMPDIR XDG_CACHE_HOME CC".split()
# After this time, the processes of a hung suite are killed.
TEARDOWN_SECONDS = 5
# If the runner is killed, timeout(1) ends a suite after this many time limits of a test.
LIMITS_PER_SUITE = 20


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
    stressed: bool = False
    suspicion: str = None  # why the suite also had to pass under stress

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

    def check_ending(self):
        ran = self.passed + self.skipped
        if not self.failed and (self.status or ran != self.planned):
            plan = "no" if self.planned is None else self.planned
            self.fail(f"the suite ended with status {self.status} after {ran} of {plan} tests")


@dataclass
class Hang:
    number: int
    name: str  # None unless bats was running a test
    processes: str

    def as_failure(self, time_limit, last_output):
        """`last_output` is what the suite printed while it was being stopped."""
        reported = re.search(r"^not ok \d+ - (.*)", last_output, re.MULTILINE)
        name = self.name or (reported and reported[1]) or "the suite, outside a named test"
        details = "".join(f"# {line}\n" for line in (self.processes + last_output).splitlines())
        return f"\nnot ok {self.number} {name}: no result within {time_limit:g} s (CHECK_TIMEOUT)\n{details}"


def base_environment(work):
    environment = {name: os.environ[name] for name in SETTINGS + LOCATIONS if os.environ.get(name)}
    environment.update(BUILD="build", LC_CTYPE="C.UTF-8", CMOCKA_MESSAGE_OUTPUT="TAP")
    # The suites start Python hundreds of times. A version manager's wrapper makes each start eight times as expensive.
    probe = "/usr/bin/python3 -c 'import sys; sys.exit(sys.version_info < (3, 11))' 2>/dev/null"
    if subprocess.run(probe, shell=True).returncode == 0:
        (work / "bin").mkdir()
        (work / "bin/python3").symlink_to("/usr/bin/python3")
        environment["PATH"] = f"{work}/bin:{environment['PATH']}"
    return environment


class Execution:
    """A running suite. Its first process is timeout(1), which passes a signal on to the suite's process group."""

    def __init__(self, suite, root, environment, time_limit):
        self.suite = suite
        self.time_limit = time_limit
        self.log = root.with_suffix(".log")
        self.marker = f"FAULTLINE_BIN={environment['FAULTLINE_BIN']}"
        self.results = 0
        self.result_time = time.monotonic()
        self.cut_at = None  # the length of the log when the runner began to stop the suite
        self.hang = None
        # A suite gets the default signal actions, whichever signals the caller ignores.
        argv = ["env", "--default-signal", "timeout", "-k", "30", str(60 + LIMITS_PER_SUITE * time_limit)]
        argv += shlex.split(suite.command)
        with self.log.open("wb") as out:
            self.process = subprocess.Popen(argv, cwd=root, env=environment, stdin=DEVNULL, stdout=out, stderr=out)

    def pids(self):
        return list(dict.fromkeys(processes.descendants(self.process.pid) + processes.with_variable(self.marker)))

    def interrupt(self):
        """SIGINT lets bats run its teardown."""
        if self.cut_at is None:
            self.cut_at = self.log.stat().st_size
        os.kill(self.process.pid, signal.SIGINT)

    def stop_if_hung(self):
        """Stops the suite if no test has ended within the time limit."""
        results = len(re.findall(rb"^(not )?ok ", self.log.read_bytes(), re.MULTILINE))
        if results > self.results and not self.hang:
            self.results, self.result_time = results, time.monotonic()
        overdue = time.monotonic() - self.result_time - self.time_limit
        if self.hang and overdue > TEARDOWN_SECONDS:
            processes.kill(self.pids())
        elif not self.hang and overdue > 0:
            pids = self.pids()
            self.hang = Hang(results + 1, processes.running_bats_test(pids), processes.describe(pids))
            self.cut_at = self.log.stat().st_size
            if self.suite.source.endswith(".bats"):
                self.interrupt()
            else:
                # cmocka catches this signal, and fails the current test by its name.
                processes.send(processes.children(self.process.pid), signal.SIGILL)

    def reap(self):
        """Returns the exit status and the processor time. Kills what the suite has left behind."""
        with contextlib.suppress(OSError):
            os.killpg(self.process.pid, signal.SIGKILL)
        processes.kill(self.pids())
        _, status, usage = os.wait4(self.process.pid, 0)
        self.process.returncode = 128 + os.WTERMSIG(status) if os.WIFSIGNALED(status) else os.WEXITSTATUS(status)
        return self.process.returncode, usage.ru_utime + usage.ru_stime

    def output(self):
        """A result counts only if the suite reported it before the runner began to stop it."""
        log = self.log.read_bytes()
        text = log[:self.cut_at].decode(errors="replace")
        if self.hang:
            text += self.hang.as_failure(self.time_limit, log[self.cut_at:].decode(errors="replace"))
        return text


class Launcher:
    """Runs suites from several threads, until it is stopped."""

    def __init__(self, work, snapshot, time_limit):
        self.work = work
        self.snapshot = snapshot
        self.time_limit = time_limit
        self.environment = base_environment(work)
        self.numbers = itertools.count()
        self.stress = stress.Stress()
        self.lock = threading.Lock()
        self.running = set()
        self.stopped = False

    def stop(self):
        with self.lock:
            self.stopped = True
            for execution in self.running:
                execution.interrupt()

    def stop_hung_suites(self):
        """Call this every second."""
        with self.lock:
            for execution in self.running:
                execution.stop_if_hung()

    def run(self, suite, stressed):
        if suite.inputs.missing:
            return Result(f"not ok - no file or program matches these inputs: {' '.join(suite.inputs.missing)}\n")
        tree = Tree(self.work / str(next(self.numbers)), self.snapshot, suite.inputs.files)
        result = self.execute(suite, tree.root, stressed)
        if not result.interrupted:
            result.check_ending()
            if undeclared := tree.undeclared():
                result.fail(f"the suite used inputs that it does not declare: {' '.join(undeclared)}")
            if modified := self.snapshot.modified(suite.inputs.files):
                result.fail(f"this or another suite has modified these inputs: {' '.join(modified)}")
        tree.remove()
        return result

    def environment_in(self, root, stressed):
        return dict(
            self.environment,
            PATH=f"{root}/build/bin:{self.environment['PATH']}",
            FAULTLINE_BIN=f"{root}/build/bin",
            BATS_LIB_PATH=f"{root}/tests/tools/bats:{self.environment.get('BATS_LIB_PATH', '/usr/lib/bats')}",
            **(stress.VARIABLES if stressed else {}),
        )

    def execute(self, suite, root, stressed):
        start = time.monotonic()
        with self.lock:
            if self.stopped:
                return Result("", interrupted=True)
            execution = Execution(suite, root, self.environment_in(root, stressed), self.time_limit)
            self.running.add(execution)
        with self.stress.applied_to(execution.process.pid) if stressed else contextlib.nullcontext():
            # The process stays a zombie for now, so that no signal reaches another process with its id.
            os.waitid(os.P_PID, execution.process.pid, os.WEXITED | os.WNOWAIT)
        with self.lock:
            self.running.remove(execution)
        status, cpu_seconds = execution.reap()
        text = execution.output()
        text = text.replace(f"{root}/build/", f"{self.snapshot.build}/").replace(f"{root}/", f"{os.getcwd()}/")
        interrupted = execution.cut_at is not None and not execution.hang
        return Result(text, time.monotonic() - start, cpu_seconds, status, interrupted, stressed=stressed)
