"""chart: draws the ratios of RESULTS.md as SVG.  A row of the chart is a list with one Ratio per protocol."""
import math
from collections import namedtuple
from html import escape

Ratio = namedtuple("Ratio", "metric peer operator goal subject median lowest highest")

COLOURS = {"raft-node": "#0072b2", "paxos-node": "#d55e00"}
DIRECTIONS = {">=": "Higher is better", "<=": "Lower is better"}
SMALLEST = 0.001  # the tables round a smaller ratio to 0
INK, GREY, GRID = "#1f2328", "#59636e", "#e3e6ea"
WIDTH, PLOT_LEFT, PLOT_RIGHT, MARGIN = 960, 470, 880, 20
PLOT_TOP, HEADING_HEIGHT, ROW_HEIGHT, AXIS_HEIGHT = 64, 30, 42, 34


class Axis:
    """A logarithmic axis that contains 1 and all ranges and goals."""

    def __init__(self, rows):
        numbers = [max(float(number), SMALLEST) for row in rows for ratio in row
                   for number in (ratio.lowest, ratio.highest, ratio.goal or 1)]
        steps = [factor * 10.0 ** power for power in range(-4, 6) for factor in (1, 2, 5)]
        self.low = max(step for step in steps if step < min([1, *numbers]))
        self.high = min(step for step in steps if step > max([1, *numbers]))
        self.ticks = [step for step in steps if self.low <= step <= self.high]

    def x(self, number):
        fraction = math.log(max(float(number), SMALLEST) / self.low) / math.log(self.high / self.low)
        return round(PLOT_LEFT + fraction * (PLOT_RIGHT - PLOT_LEFT), 1)


def text(x, y, content, colour=INK, attributes=""):
    return f'<text x="{x}" y="{y}" fill="{colour}" {attributes}>{escape(content)}</text>'


def line(x1, y1, x2, y2, colour, width=1):
    return f'<line x1="{x1}" y1="{y1}" x2="{x2}" y2="{y2}" stroke="{colour}" stroke-width="{width}"/>'


def marker(x, y, subject):
    """The shapes differ too, for readers who cannot tell the colours apart."""
    if subject == "raft-node":
        return f'<circle cx="{x}" cy="{y}" r="4.5" fill="{COLOURS[subject]}"/>'
    return f'<rect x="{x - 4:.1f}" y="{y - 4}" width="8" height="8" fill="{COLOURS[subject]}"/>'


def goal_marker(x, y):
    return f'<path d="M{x} {y}l-5 -7h10z" fill="{INK}"/>'


def draw_legend():
    yield text(MARGIN, 28, "faultline relative to its peers", attributes='font-size="16" font-weight="bold"')
    yield text(MARGIN, 47, "Median and range of alternating pairs, on a logarithmic scale. 1× is the peer.", GREY)
    for x, subject in zip((670, 766), COLOURS):
        yield marker(x, 24, subject)
        yield text(x + 10, 28, subject)
    yield goal_marker(876, 27)
    yield text(886, 28, "goal")


def draw_grid(axis, bottom):
    for tick in axis.ticks:
        x = axis.x(tick)
        yield line(x, PLOT_TOP, x, bottom, GREY if tick == 1 else GRID)
        yield text(x, bottom + 18, f"{tick:g}×", GREY, 'text-anchor="middle" font-size="12"')


def draw_row(axis, row, top):
    first = row[0]
    yield line(MARGIN, top, WIDTH - MARGIN, top, GRID)
    yield text(MARGIN, top + 18, first.metric.replace("`", ""))
    yield text(MARGIN, top + 34, f"relative to {first.peer}", GREY, 'font-size="12"')
    if first.goal:
        yield goal_marker(axis.x(first.goal), top + 8)
    for ratio in row:
        y = top + 16 + 15 * list(COLOURS).index(ratio.subject)
        colour = COLOURS[ratio.subject]
        yield line(axis.x(ratio.lowest), y, axis.x(ratio.highest), y, colour, 2)
        yield marker(axis.x(ratio.median), y, ratio.subject)
        yield text(WIDTH - MARGIN, y + 4, f"{ratio.median}×", colour, 'text-anchor="end" font-size="12"')


def chart(rows):
    axis = Axis(rows)
    shapes, y = [], PLOT_TOP
    for operator, heading in DIRECTIONS.items():
        group = [row for row in rows if row[0].operator == operator]
        if group:
            shapes.append(text(MARGIN, y + 22, heading, attributes='font-weight="bold"'))
            y += HEADING_HEIGHT
        for row in group:
            shapes += draw_row(axis, row, y)
            y += ROW_HEIGHT
    height = y + AXIS_HEIGHT
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}"'
        ' font-family="sans-serif" font-size="13" role="img">',
        "<title>faultline relative to its peers</title>",
        '<rect width="100%" height="100%" fill="#fff"/>',
        *draw_legend(), *draw_grid(axis, y), *shapes, "</svg>\n"])
