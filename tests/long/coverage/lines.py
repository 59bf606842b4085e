"""Translates the files that record.c writes into lines of the sources."""
import bisect
import functools
import os
import re
import struct
import subprocess
from pathlib import Path


def block_addresses(program):
    """Returns the address of each block, in the order of the flags. The list is empty for any other file."""
    sections = subprocess.run(["readelf", "-SW", program], capture_output=True, text=True).stdout
    match = re.search(r"__sancov_pcs +\w+ +\w+ +(\w+) +(\w+)", sections)
    if not match:
        return []
    offset, size = int(match[1], 16), int(match[2], 16)
    return [address for address, _ in struct.iter_unpack("QQ", program.read_bytes()[offset:offset + size])]


def line_table(program):
    """Yields the address of each instruction that starts a line of cmd or lib, and that line."""
    file = ""
    for row in subprocess.run(["objdump", "-WL", "-w", program], capture_output=True, text=True).stdout.splitlines():
        if row.endswith(":"):
            file = os.path.normpath(row.removeprefix("CU: ")[:-1])
        elif file.startswith(("cmd/", "lib/")) and (match := re.match(r"\S+ +([1-9]\d*) +0x(\w+)", row)):
            yield int(match[2], 16), f"{file}:{match[1]}"


class Programs:
    def __init__(self, build):
        self.by_record_name = {}
        self.lines_of_blocks = functools.cache(self.lines_of_blocks)
        for program in Path(build).rglob("*"):
            if program.is_file() and os.access(program, os.X_OK) and (addresses := block_addresses(program)):
                self.by_record_name[f"{len(addresses)}-{addresses[-1]:x}"] = program, addresses

    def lines_of_blocks(self, record_name):
        program, addresses = self.by_record_name[record_name]
        starts = sorted(addresses)
        lines = {start: set() for start in starts}
        # The code that the linker has dropped has addresses near 0.
        for address, line in line_table(program):
            if address >= starts[0]:
                lines[starts[bisect.bisect_right(starts, address) - 1]].add(line)
        return [lines[address] for address in addresses]

    def executed(self, directory):
        """Returns the lines that the records in a directory show as executed."""
        lines = set()
        for record in Path(directory).iterdir():
            for block, flag in zip(self.lines_of_blocks(record.name), record.read_bytes()):
                if flag:
                    lines |= block
        return lines
