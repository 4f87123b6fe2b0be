#!/usr/bin/env python3
"""Draws docs/images/against-moosefs.svg from the table of ratios in docs/performance.md."""
from pathlib import Path

DOCS = Path(__file__).resolve().parent.parent / "docs"
LEFT, TOP, BAR_WIDTH, ROW_HEIGHT = 170, 44, 420, 48
COLOURS = ("#1f6fb2", "#e08a1e")


def text(x, y, words, anchor="start"):
    return f'<text x="{x:.0f}" y="{y}" text-anchor="{anchor}">{words}</text>'


def bar(x, y, width, colour):
    return f'<rect x="{x}" y="{y}" width="{width:.0f}" height="16" fill="{colour}"/>'


page = (DOCS / "performance.md").read_text(encoding="utf-8")
table = page[page.index("| group |"):].split("\n\n")[0]
header, _, *rows = [[cell.strip() for cell in line.split("|")[1:-1]] for line in table.splitlines()]
scale = BAR_WIDTH / max(float(ratio) for row in rows for ratio in row[1:])
bottom = TOP + ROW_HEIGHT * len(rows)

svg = [
    f'<svg xmlns="http://www.w3.org/2000/svg" width="640" height="{bottom + 28}"'
    ' font-family="sans-serif" font-size="13">',
    '<rect width="100%" height="100%" fill="white"/>',
]
for i, layout in enumerate(header[1:]):
    svg += [bar(LEFT + 130 * i, 10, 16, COLOURS[i]), text(LEFT + 130 * i + 22, 23, layout)]
for n, (group, *ratios) in enumerate(rows):
    y = TOP + ROW_HEIGHT * n
    svg.append(text(LEFT - 8, y + 21, group.split(":")[0].split(",")[0], "end"))
    for i, ratio in enumerate(ratios):
        width = float(ratio) * scale
        svg += [bar(LEFT, y + 18 * i, width, COLOURS[i]), text(LEFT + width + 4, y + 18 * i + 13, ratio)]
svg += [
    f'<path d="M{LEFT + scale:.0f} {TOP - 6}V{bottom}" stroke="black" stroke-dasharray="4"/>',
    text(LEFT + scale, bottom + 16, "MooseFS = 1 (longer is faster)", "middle"),
    "</svg>\n",
]
(DOCS / "images/against-moosefs.svg").write_text("\n".join(svg), encoding="utf-8")
