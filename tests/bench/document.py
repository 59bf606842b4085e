"""document: writes RESULTS.md, headline.svg and DETAILS.md from the saved tables of a run.

    document.py PARTS-DIRECTORY OUTPUT-DIRECTORY 'SCRIPT SECTION...'...

The file `summary` is the text of RESULTS.md.  Each of its lines `@SECTION PATTERN` selects the rows of that section
whose first cell matches the shell pattern.  DETAILS.md has the rows that remain, and the texts of the file `methods`.
"""
import re
import sys
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from itertools import groupby
from pathlib import Path
from typing import Iterator

from chart import Ratio, chart

HERE = Path(__file__).parent
PROTOCOLS = ("raft-node", "paxos-node")
WORDS_MAX = 2500
DETAILS_HEAD = """# Benchmarks: methods and further results

[The main results](RESULTS.md) describe the machine and explain the ratios. This document has the method of each
section, and all other rows. The commands install and build what they need on Debian 12."""

Row = list[str]


@dataclass
class Table:
    head: Row
    rule: Row
    rows: list[Row]

    def __str__(self) -> str:
        if not self.rows:
            return ""
        lines = [f"| {' | '.join(row)} |" for row in (self.head, *self.rows)]
        return "\n".join([lines[0], f"|{'|'.join(self.rule)}|", *lines[1:]])


@dataclass
class Section:
    command: str
    title: str
    method: str
    blocks: list[Table | str]
    problem: str
    summarized_in: list[str] = field(default_factory=list)


def warn(message: str) -> None:
    print(f"document: {message}", file=sys.stderr)


def read(path: Path) -> str:
    return path.read_text(encoding="utf-8", errors="replace").strip() if path.exists() else ""


def link(label: str, document: str, title: str) -> str:
    anchor = re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")
    return f"[{label}]({document}#{anchor})"


def parse_row(line: str) -> Row:
    """No benchmark measures a negative quantity, but a difference of two noisy samples can be negative."""
    label, *cells = (cell.strip() for cell in line.strip("|").split("|"))
    for i, cell in enumerate(cells):
        if re.search(r"(^|[,;/] )-\d", cell):
            warn(f"'{label}' is negative: {cell}")
            cells[i] = "invalid sample"
    return [label, *cells]


def parse_block(text: str) -> Table | str:
    if not text.startswith("|") or "\n" not in text:
        return text
    head, rule, *rows = map(parse_row, text.splitlines())
    return Table(head, ["--:" if cell.endswith(":") else "---" for cell in rule], rows)


def read_sections(directory: Path, parts: list[str]) -> dict[str, Section]:
    """In the output of a part, the results of a section stand between its command and the next heading."""
    _, *pieces = re.split(r"^\[(\w+)\]\n", read(HERE / "methods"), flags=re.M)
    methods = dict(zip(pieces[::2], pieces[1::2]))
    sections = {}
    for script, *names in map(str.split, parts):
        output, status = read(directory / f"{names[0]}.md"), read(directory / f"{names[0]}.failed")
        for name in names:
            command = f"`tests/bench/{script} {name}`"
            results = output.partition(f"Command: {command}")[2].partition("\n## ")[0].strip()
            problem = "" if results else f"**{command} has not run.**"
            if status:
                problem = f"**The results are incomplete: {command} failed with status {status}.**"
            title, _, method = methods[name].partition("\n")
            blocks = [parse_block(block) for block in re.split(r"\n\n+", results)]
            sections[name] = Section(command, title, method.strip(), blocks, problem)
    return sections


def take_rows(section: Section, pattern: str) -> list[Table]:
    """Removes the matching rows from the section, so that each figure is published once."""
    taken = []
    for table in section.blocks:
        if isinstance(table, Table) and (rows := [row for row in table.rows if fnmatchcase(row[0], pattern)]):
            table.rows = [row for row in table.rows if row not in rows]
            taken.append(Table(table.head, table.rule, rows))
    if not taken and not section.problem:
        warn(f"{section.command} has no row '{pattern}'")
    return taken


def join_tables(tables: list[Table]) -> Iterator[Table]:
    for (head, rule), group in groupby(tables, lambda table: (table.head, table.rule)):
        yield Table(head, rule, [row for table in group for row in table.rows])


def with_commas(number: str) -> str:
    return f"{int(number):,}" if number.isdigit() else number


def merge_protocols(rows: list[Row]) -> Row:
    """Merges the rows that `ratio_row` of tests/bench/pairs has printed for one metric."""
    pairs, missed = dict.fromkeys(PROTOCOLS, ["", "", ""]), []
    for metric, subject, value, peer_value, ratio, extremes, goal in rows:
        ratio = f"**{ratio}**<br>({extremes})" if extremes else f"**{ratio}**"
        pairs[subject] = [with_commas(value), with_commas(peer_value), ratio]
        if goal.endswith("missed"):
            missed.append(subject)
    if 0 < len(missed) < len(rows):
        goal = f"{goal.partition(':')[0]}: missed by {missed[0]}"
    return [metric, *(cell for pair in pairs.values() for cell in pair), goal]


def chart_ratio(row: Row, peer: str) -> Ratio:
    metric, subject, _, _, median, extremes, goal = row
    limits = (extremes or median).rstrip("×").split("–")
    target = re.search(r"([\d.]+)×", goal)
    without_unit = re.sub(r"(,| in) ms\b", "", metric)
    return Ratio(without_unit, peer, ">=" if "per second" in metric else "<=", target[1] if target else "", subject,
                 median.rstrip("×"), limits[0], limits[-1])


class Summary:
    def __init__(self, sections: dict[str, Section]):
        self.sections = sections
        self.chart_rows: list[list[Ratio]] = []

    def comparison(self, table: Table) -> Table:
        peer = table.head[3]
        metrics = [list(rows) for _, rows in groupby(table.rows, lambda row: row[0])]
        self.chart_rows += [[chart_ratio(row, peer) for row in rows] for rows in metrics]
        return Table(["what", *(cell for protocol in PROTOCOLS for cell in (protocol, peer, "ratio")), "goal"],
                     ["---", *["--:"] * 6, "---"], [merge_protocols(rows) for rows in metrics])

    def selection(self, lines: list[str], title: str) -> Iterator[str]:
        tables, sources = [], {}
        for line in lines:
            name, pattern = line[1:].split(" ", 1)
            sources[name] = self.sections[name]
            tables += take_rows(sources[name], pattern)
        for table in join_tables(tables):
            yield str(self.comparison(table) if table.head[1] == "of" else table)
        for section in sources.values():
            section.summarized_in.append(title)
            yield section.problem
        links = [link(section.command, "DETAILS.md", section.title) for section in sources.values()]
        yield "Commands and full methods:\n" + ",\n".join(links) + "."

    def blocks(self, template: str) -> Iterator[str]:
        title = ""
        for block in template.split("\n\n"):
            if block.startswith("## "):
                title = block[3:]
            yield from self.selection(block.splitlines(), title) if block.startswith("@") else [block]


def details(sections: dict[str, Section]) -> Iterator[str]:
    yield DETAILS_HEAD
    for section in sections.values():
        yield from (f"## {section.title}", section.method, f"Command: {section.command}")
        if section.summarized_in:
            yield f"Main results: {', '.join(link(title, 'RESULTS.md', title) for title in section.summarized_in)}."
        yield from map(str, section.blocks)
        yield section.problem


def write(path: Path, blocks: Iterator[str]) -> None:
    path.write_text("\n\n".join(filter(None, blocks)) + "\n", encoding="utf-8")


def main() -> None:
    directory, out = map(Path, sys.argv[1:3])
    sections = read_sections(directory, sys.argv[3:])
    summary = Summary(sections)
    machine = f"{read(directory / 'machine')}\n{read(directory / 'versions')}"
    write(out / "RESULTS.md", summary.blocks(read(HERE / "summary").replace("{machine}", machine)))
    write(out / "DETAILS.md", details(sections))
    (out / "headline.svg").write_text(chart(summary.chart_rows), encoding="utf-8")
    if len(read(out / "RESULTS.md").split()) > WORDS_MAX:
        warn(f"RESULTS.md has more than {WORDS_MAX} words: select fewer rows in 'summary', and use --render")


if __name__ == "__main__":
    main()
