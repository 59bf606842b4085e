"""The output of a run: one line for each suite as it ends, and a summary."""
import re
import shutil
import sys
import time

from runner.cache import FLAKY

SLOWEST_SHOWN = 10
FAILURE_LINES = 16
LINE_CHARACTERS = 300


def counted(number, noun):
    return f"{number} {noun}" if number == 1 else f"{number} {noun}s"


def describe(result):
    parts = [f"{result.failed} failed" if result.failed else counted(result.passed, "test")]
    if result.skipped:
        parts.append(f"{result.skipped} skipped")
    parts.append("cached" if result.reused else f"{result.seconds:.1f} s, CPU {result.cpu_seconds:.1f} s")
    if result.stressed:
        parts.append(f"under stress: {result.suspicion}" if result.suspicion else "under stress")
    return ", ".join(parts)


def failure_excerpt(output):
    """Returns the first failed test with the start of its diagnostics, and the runner's own reasons."""
    first = re.search(r"^not ok .*(\n(?!(not )?ok ).*)*", output, re.MULTILINE)
    lines = first[0].rstrip().split("\n")[:FAILURE_LINES]
    return lines + re.findall(r"^not ok - .*", output[first.end():], re.MULTILINE)[-2:]


class Report:
    def __init__(self, total, verbose):
        self.total = total
        self.verbose = verbose
        self.terminal = sys.stdout.isatty()
        self.start = time.monotonic()
        self.results = []
        sys.stdout.reconfigure(errors="replace")
        self.print(f"# checking {counted(total, 'suite')}")

    def print(self, text):
        erase_status = "\r\033[K" if self.terminal else ""
        print(erase_status + text, flush=True)

    def progress(self):
        return f"[{len(self.results):{len(str(self.total))}}/{self.total}] " if self.terminal else ""

    def show_running(self, suites):
        """On a terminal, writes a status line, which the next output replaces."""
        if self.terminal and suites:
            names = ", ".join(suite.name.rpartition("/")[2] for suite in suites)
            line = f"{self.progress()}{time.monotonic() - self.start:.0f} s, running {names}"
            print(f"\r\033[K{line[:shutil.get_terminal_size().columns - 1]}", end="", flush=True)

    def add(self, suite, result):
        self.results.append((suite.name, result))
        self.print(f"{self.progress()}{'FAIL' if result.failed else 'ok  '} {suite.name} ({describe(result)})")
        if result.failed or self.verbose:
            self.print(result.output.strip("\n"))

    def print_slowest(self, ran):
        self.print("# The slowest suites:")
        for name, result in sorted(ran, key=lambda item: -item[1].seconds)[:SLOWEST_SHOWN]:
            self.print(f"# {result.seconds:5.0f} s, CPU {result.cpu_seconds:5.1f} s  {name}")
        cpu_seconds = sum(result.cpu_seconds for _, result in ran)
        self.print(f"# {time.monotonic() - self.start:5.0f} s, CPU {cpu_seconds:5.1f} s  in total")

    def finish(self):
        """Prints the summary, and returns the exit status."""
        ran = [(name, result) for name, result in self.results if not result.reused]
        passed = sum(result.passed for _, result in self.results)
        failed = sum(result.failed for _, result in self.results)
        skipped = sum(result.skipped for _, result in self.results)
        if ran:
            self.print_slowest(ran)
        for name, result in ran:
            if result.failed:
                for line in failure_excerpt(result.output):
                    self.print(f"# failed: {name}: {line[:LINE_CHARACTERS]}")
            elif result.suspicion == FLAKY:
                self.print(f"# flaky: {name} {FLAKY}")
        if skipped:
            self.print(f"# {skipped} skipped")
        self.print(f"# reused {self.total - len(ran)} of {counted(self.total, 'suite')} from the cache")
        self.print(f"{passed} passed, {failed} failed")
        return 1 if failed or not passed else 0
