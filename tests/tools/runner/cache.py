"""The cache of passes, in $XDG_CACHE_HOME/faultline/passes.

A suite's key is a SHA-256 of its inputs, its command, the runner and the machine. The machine includes the packages
that the tests use. There are three kinds of files:

    KEY.passed      a checksum and the TAP output of a complete pass
    KEY.failed      the output of a failure; while this file exists, no pass with that key is reused
    DIGEST.seen     an empty file for each version of a suite's source that needs no runs under stress;
                    DIGEST.NODE.seen exempts only the runs with that node program

A test may have been skipped for lack of any program or package. So the checksum of a pass with a skip also covers all
installed packages and the programs in PATH.

An unreadable file counts as absent, and errors in writing are ignored. A damaged cache therefore only costs time.
"""
import contextlib
import functools
import glob
import hashlib
import json
import os
import re
import shutil
import subprocess
import tempfile
import time
from pathlib import Path

from runner import packages
from runner.packages import output_of
from runner.suite import SETTINGS, Result

LIFETIME_SECONDS = 14 * 24 * 3600
FLAKY = "failed before with the same inputs"
EDITED = "new or edited"

SOURCES = ["tests/*/*.bats", "tests/*/unit/*.c", "tests/fuzz/*.c"]
RUNNER = ["tests/tools/check", "tests/tools/runner/*.py"]
# These programs often come from somewhere else than the system's packages.
INTERPRETERS = "bash bats jq python3 perl ruby php node go java".split()
DESCRIBE_MACHINE = """
    uname -rm; id -u; id -G; grep -m 1 -E '^(flags|Features)' /proc/cpuinfo
    grep -E '^(CapEff|Seccomp):' /proc/$$/status"""


def digest(value):
    if not isinstance(value, bytes):
        value = json.dumps(value).encode()
    return hashlib.sha256(value).hexdigest()


def version_of(source):
    """A change of tags alone cannot add a race."""
    return digest(re.sub(rb"(?m)^(# bats \w+_|/\* )tags=.*\n", b"", Path(source).read_bytes()))


def programs_in(path):
    patterns = [f"{glob.escape(directory)}/*" for directory in path.split(":")]
    return sorted({os.path.basename(program) for pattern in patterns for program in glob.glob(pattern)})


def identify_program(name, path):
    program = shutil.which(name, path=path)
    if not program:
        return None
    status = os.stat(program)
    return status.st_size, status.st_mtime


def describe_context(environment):
    """Returns everything besides its inputs and its command on which the result of a suite depends."""
    runner = [digest(Path(file).read_bytes()) for pattern in RUNNER for file in sorted(glob.glob(pattern))]
    compiler, *options = environment.get("CC", "cc").split()
    programs = [identify_program(name, environment["PATH"]) for name in [compiler, *INTERPRETERS]]
    return runner, programs, options, [environment.get(name) for name in SETTINGS], output_of(DESCRIBE_MACHINE)


def without_debug_information(program):
    """Returns the bytes of a program without symbols and build id, or all bytes if objcopy fails."""
    # The names of local symbols have serial numbers, which change with the code that the linker drops.
    with tempfile.TemporaryDirectory() as directory:
        stripped = Path(directory, "stripped")
        command = ["objcopy", "--strip-all", "--remove-section=.note.gnu.build-id", program, stripped]
        with contextlib.suppress(OSError, subprocess.CalledProcessError):
            subprocess.run(command, check=True, capture_output=True)
            return stripped.read_bytes()
    return program.read_bytes()


class Cache:
    def __init__(self, snapshot, environment, reuse):
        """Without `reuse`, every suite runs once, and only failures are recorded."""
        home = os.environ.get("XDG_CACHE_HOME") or Path(os.environ.get("HOME") or snapshot.build, ".cache")
        self.directory = Path(home, "faultline/passes")
        self.snapshot = snapshot
        self.reuse = reuse
        used_packages, all_packages = packages.used_and_all()
        self.context = digest([describe_context(environment), used_packages, snapshot.names_in("build/bin")])
        self.installed = digest([all_packages, programs_in(environment["PATH"])])
        self.describe_file = functools.cache(self.describe_file)
        self.sources = {file: version_of(file) for pattern in SOURCES for file in glob.glob(pattern)}
        self.edited = set()
        if reuse:
            self.expire()
            self.find_edited()

    def expire(self):
        with contextlib.suppress(OSError):
            for entry in os.scandir(self.directory):
                with contextlib.suppress(OSError):
                    if abs(time.time() - entry.stat().st_mtime) > LIFETIME_SECONDS:
                        os.unlink(entry)

    def find_edited(self):
        """A cache without any known version cannot show which suites are new, so it accepts them all."""
        versions = set(self.sources.values())
        seen = {os.path.basename(path) for path in glob.glob(f"{glob.escape(str(self.directory))}/*.seen")}
        seen = seen or {f"{version}.seen" for version in versions}
        self.edited = {file for file, version in self.sources.items() if f"{version}.seen" not in seen}
        # The entries of current versions must not expire.
        for name in seen:
            if name.partition(".")[0] in versions:
                self.write(name, "")

    def seen_entry(self, suite):
        node = suite.name.split()[1:]
        return ".".join([self.sources[suite.source], *node, "seen"])

    def describe_file(self, file):
        copy = self.snapshot.root / file
        if file == ".git":
            # Suites read only fixed commits. A shallow clone, which lacks them, has another first commit.
            return output_of("git rev-list --max-parents=0 HEAD")
        if copy.is_symlink():
            return os.readlink(copy)
        contents, mode = copy.read_bytes(), copy.stat().st_mode
        if contents.startswith(b"\x7fELF") and mode & 0o100:
            contents = without_debug_information(copy)
        return mode, digest(contents)

    def key(self, suite):
        files = [(file, self.describe_file(file)) for file in sorted(suite.inputs.files)]
        return digest([self.context, suite.command, files, suite.inputs.missing])

    def checksum(self, key, result):
        return digest([key, result.output, self.installed if result.skipped else None])

    def has(self, name):
        return os.path.isfile(self.directory / name)

    def write(self, name, text):
        with contextlib.suppress(OSError):
            self.directory.mkdir(parents=True, exist_ok=True)
            with tempfile.NamedTemporaryFile("w", encoding="utf-8", dir=self.directory, delete=False) as file:
                file.write(text)
            os.replace(file.name, self.directory / name)

    def lookup(self, suite):
        """Returns the Result of an earlier pass, or None."""
        if not self.reuse:
            return None
        key = self.key(suite)
        if self.has(f"{key}.failed") or not self.has(f"{key}.passed"):
            return None
        with contextlib.suppress(OSError, UnicodeError):
            checksum, _, output = (self.directory / f"{key}.passed").read_bytes().decode().partition("\n")
            result = Result(output, reused=True)
            if checksum == self.checksum(key, result):
                return result
        return None

    def suspicion(self, suite):
        """Returns why the suite must also pass under stress, or None."""
        if self.reuse and self.has(f"{self.key(suite)}.failed"):
            return FLAKY
        return EDITED if suite.source in self.edited and not self.has(self.seen_entry(suite)) else None

    def record(self, suite, result, suspicion):
        if result.failed:
            self.write(f"{self.key(suite)}.failed", result.output)
        elif self.reuse and not result.interrupted:
            key = self.key(suite)
            self.write(f"{key}.passed", self.checksum(key, result) + "\n" + result.output)
            if suite.source in self.edited:
                self.write(self.seen_entry(suite), "")
            if suspicion == FLAKY:
                with contextlib.suppress(OSError):
                    (self.directory / f"{key}.failed").unlink()
