#!/usr/bin/env python3
"""Compares the final state in a player's page with the nodes' data directories.

    compare_logs.py PAGE DIRECTORY [--settled]

DIRECTORY has one data directory per node. Every proven cell and register must be on the node's disk, and every cell up
to the commit point must be proven. With --settled, each row must reach the commit point on the disk.
Prints the number of compared cells, overwritten cells and registers.
"""
import collections
import json
import pathlib
import sys

CELL, COMMIT, REGISTER, ACTIVE_REGISTER = 2, 3, 4, 8
Fact = collections.namedtuple("Fact", "number is_unproven text")


def ballot_name(ballot):
    return "%d.%s" % tuple(ballot)


def compact(value):
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False)


class Disk:
    """A data directory, read as faultline-log(5) describes it."""

    def __init__(self, directory):
        self.log = {}  # index: (term or ballot, command)
        self.registers = {}
        self.commit = 0
        self.ever = collections.defaultdict(set)
        self.snapshot = max((int(file.stem) for file in directory.glob("[0-9]*.snapshot")), default=0)
        for segment in sorted(directory.glob("*.log")):
            for line in filter(None, segment.read_text().rstrip("\n").split("\n")):
                self.replay(json.loads(line[9:]))

    def store(self, index, epoch, command):
        self.log[index] = (epoch, compact(command))
        self.ever[index].add(compact(command))

    def replay(self, record):
        if "command" in record or record.get("truncate"):
            first = record.get("index") or record["truncate"]
            self.log = {index: entry for index, entry in self.log.items() if index < first}
        if "command" in record:
            self.store(record["index"], str(record["term"]), record["command"])
        elif "slot" in record:
            self.store(record["slot"], ballot_name(record["ballot"]), record["value"])
        elif "upto" in record:
            for slot in range(record["from"], record["upto"] + 1):
                self.log[slot] = (ballot_name(record["ballot"]), self.log[slot][1])
        elif "commit" in record:
            self.commit = record["commit"]
        elif "instance" in record:
            self.registers[record["instance"]] = record


class Page:
    def __init__(self, path):
        scene = json.loads(next(line for line in open(path, encoding="utf-8") if line.startswith('{"settings"')))
        names = [process["name"] for process in scene["settings"]["processes"]]
        self.nodes = [names[node] for node in scene["settings"]["nodes"]]
        self.facts = collections.defaultdict(dict)
        self.register_names = {}
        self.overwritten = 0
        for kind, process, key, _, number, _, is_unproven, text in scene["facts"]:
            facts = self.facts[kind, names[process]]
            self.overwritten += kind == CELL and key in facts and facts[key].text[0] not in (None, text[0])
            facts[key] = Fact(number, is_unproven, text)
            if kind == ACTIVE_REGISTER:
                self.register_names[number] = text[0]

    def proven(self, kind, node):
        return {key: fact.text for key, fact in self.facts[kind, node].items() if fact.text[0] and not fact.is_unproven}

    def commit(self, node):
        return self.facts[COMMIT, node].get(0, Fact(0, False, None)).number


def is_excerpt(excerpt, text):
    return excerpt == text or (excerpt.endswith("…") and text.startswith(excerpt[:-1]))


def check_log(page, node, disks, is_settled):
    disk, cells, commit = disks[node], page.proven(CELL, node), page.commit(node)
    for index in range(1, commit + 1):
        assert index in cells and cells[index][2], f"{node}: committed entry {index} is unknown"
        holders = sum(any(is_excerpt(cells[index][2], text) for text in other.ever[index]) for other in disks.values())
        assert 2 * holders > len(disks), f"{node}: no majority has stored committed entry {index}"
    for index, (epoch, _, command) in cells.items():
        if index <= disk.snapshot:
            continue
        difference = f"{node}: entry {index} is {disk.log.get(index)}, but is shown as {epoch} {command}"
        assert index in disk.log, difference
        assert not command or is_excerpt(command, disk.log[index][1]), difference
        # A Paxos node can learn a chosen value under any later ballot, and does not report which.
        assert epoch == disk.log[index][0] or ("." in epoch and index <= commit), difference
    if is_settled:
        assert commit == max(disk.snapshot, disk.commit), f"{node}: the row ends at {commit}"
    return len(cells)


def check_registers(page, node, disk):
    registers = page.proven(REGISTER, node)
    for number, (promised, accepted, chosen) in registers.items():
        record = disk.registers[page.register_names[number]]
        difference = f"{node}: {record} is shown as {promised}, {accepted}, {chosen}"
        assert promised == ballot_name(record["promised"]), difference
        if record.get("chosen"):
            assert chosen in (None, str(record["value"])), difference
        elif record["accepted"]:
            assert accepted in (None, f"{record['value']} in {ballot_name(record['accepted'])}"), difference
        else:
            assert accepted in (None, "nothing"), difference
    return len(registers)


def main():
    page = Page(sys.argv[1])
    disks = {node: Disk(pathlib.Path(sys.argv[2], node)) for node in page.nodes}
    cells = sum(check_log(page, node, disks, "--settled" in sys.argv) for node in page.nodes)
    registers = sum(check_registers(page, node, disks[node]) for node in page.nodes)
    print(cells, page.overwritten, registers)


main()
