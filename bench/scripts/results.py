"""Computes and prints the medians and ratios of the passes that compare.py has measured."""
import re
import statistics

# The figures of each group, and the parts of workload/run.sh that measure them.
GROUPS = {
    "metadata": ("md_", ["md"]),
    "streaming": ("seq", ["fio"]),
    "random and fsync": ("rand|fsync", ["fio"]),
    "real work": ("work_|sqlite", ["work", "sql"]),
}
RATE = re.compile(r"(_ops_per_s|_iops|_MiB_per_s)$")
ABOUT_THE_MACHINE = re.compile(r"load_|cpu_probe|suite_")


def medians(passes):
    figures = dict.fromkeys(figure for one in passes for figure in one)
    return {figure: statistics.median(one[figure] for one in passes if figure in one) for figure in figures}


def ratios(values, base):
    """Returns the speed relative to the base, for each figure and as the geometric mean of each group."""
    single = {
        figure: value / base[figure] if RATE.search(figure) else base[figure] / value
        for figure, value in values.items()
        if value and base.get(figure) and not ABOUT_THE_MACHINE.match(figure)
    }
    groups = {}
    for group, (prefix, _) in GROUPS.items():
        members = [ratio for figure, ratio in single.items() if re.match(prefix, figure)]
        if members:
            groups[group] = statistics.geometric_mean(members)
    return single | groups


def table(columns):
    """Formats the medians of each system as Markdown. The first system is the base."""
    base = next(iter(columns))
    relative = {label: ratios(values, columns[base]) for label, values in columns.items()}

    def cell(label, figure):
        value, ratio = columns[label].get(figure), relative[label].get(figure)
        if value is None:
            return "-" if ratio is None else f"{ratio:.2f}"
        text = f"{value:,.0f}" if value >= 100 else f"{value:.3g}"
        return text if ratio is None or label == base else f"{text} ({ratio:.2f})"

    def section(title, figures):
        rows = [[title, *columns], ["---"] + ["---:"] * len(columns)]
        rows += [[figure] + [cell(label, figure) for label in columns] for figure in figures]
        return "\n".join("| " + " | ".join(row) + " |" for row in rows)

    return "\n\n".join([
        f"Medians, and in brackets the speed relative to {base}. Above 1 is better.",
        section("figure", dict.fromkeys(figure for values in columns.values() for figure in values)),
        section("group (geometric mean)", [group for group in GROUPS if group in relative[base]]),
    ])
