#!/usr/bin/env python3
"""Runs the benchmarks of a group in bench/floors.tsv, and checks each ratio against its floor.

Each benchmark runs once. If it misses a floor, that figure is measured twice more, and the median of the three counts.
Run this as root on an idle machine. Exit status 1 means a missed floor or a failed benchmark.
"""
import argparse
import csv
import json
import os
import shlex
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from dataclasses import asdict, dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent.parent
REPETITIONS = 2


@dataclass
class Floor:
    group: str
    benchmark: str
    figure: str
    floor: float
    is_upper_bound: bool
    values: list = field(default_factory=list)
    failed: bool = False

    def holds(self):
        if self.failed:
            return False
        median = statistics.median(self.values)
        return median <= self.floor if self.is_upper_bound else median >= self.floor

    def describe(self):
        if self.failed:
            return f"FAILED  {self.benchmark}: {self.figure} was not measured"
        runs = "" if len(self.values) == 1 else ", median of " + ", ".join(f"{value:.3f}" for value in self.values)
        return (f"{'ok' if self.holds() else 'MISSED':6}  {self.benchmark}: {self.figure}"
                f" {statistics.median(self.values):.3f} ({'at most' if self.is_upper_bound else 'floor'} {self.floor}{runs})")


def read_floors(path):
    lines = [line for line in path.read_text().splitlines() if line.strip() and not line.startswith("#")]
    return [Floor(row["group"], row["benchmark"], row["figure"], float(row["floor"].removeprefix("<=")),
                  row["floor"].startswith("<="))
            for row in csv.DictReader(lines, delimiter="\t")]


def measure(benchmark, floors, arguments):
    """Runs the benchmark once, and adds a value to each floor."""
    with tempfile.TemporaryDirectory() as directory:
        output = Path(directory) / "results.json"
        command = [ROOT / "bin" / "bench", *shlex.split(benchmark), *arguments, "--json", output]
        process = subprocess.Popen(command, start_new_session=True)
        try:
            process.wait()
        except KeyboardInterrupt:
            # The benchmark has its own session, so it gets exactly one signal, and can then clean up undisturbed.
            os.killpg(process.pid, signal.SIGTERM)
            process.wait()
            raise
        ratios = json.loads(output.read_text()).get("ratios", {}) if process.returncode == 0 else {}
    for floor in floors:
        if floor.figure in ratios:
            floor.values.append(ratios[floor.figure])
        else:
            floor.failed = True


def check(benchmark, floors, arguments):
    print(f"bench floors: running {benchmark}", file=sys.stderr)
    measure(benchmark, floors, arguments)
    missed = [floor for floor in floors if not floor.failed and not floor.holds()]
    for _ in range(REPETITIONS):
        if missed:
            print(f"bench floors: repeating {benchmark} for " + ", ".join(f.figure for f in missed), file=sys.stderr)
            measure(benchmark, missed, arguments + [f"--only={floor.figure}" for floor in missed])
            missed = [floor for floor in missed if not floor.failed]


def main():
    parser = argparse.ArgumentParser(prog="bin/bench floors", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("groups", metavar="GROUP", nargs="*", default=["default"], help='the groups to check, or "all" (default: default)')
    add("--file", type=Path, default=ROOT / "bench" / "floors.tsv", help="another file of floors")
    add("--dir", help="passed on to each benchmark")
    add("--json", metavar="FILE", type=argparse.FileType("w"), help="also write the results to this file")
    options = parser.parse_args()
    try:
        floors = read_floors(options.file)
    except OSError as error:
        parser.error(f"cannot read {options.file}: {error.strerror}")
    except (AttributeError, KeyError, ValueError):
        parser.error(f"{options.file} needs the tab-separated columns group, benchmark, figure and floor (N or <=N)")
    known = sorted({floor.group for floor in floors})
    for group in options.groups:
        if group not in known and not (group == "all" and known):
            parser.error(f"{options.file} has no group {group}; its groups are: {', '.join(known)}")
    floors = [floor for floor in floors if floor.group in options.groups or "all" in options.groups]

    signal.signal(signal.SIGTERM, signal.default_int_handler)
    started = time.monotonic()
    for benchmark in dict.fromkeys(floor.benchmark for floor in floors):
        check(benchmark, [floor for floor in floors if floor.benchmark == benchmark],
              ["--dir", options.dir] if options.dir else [])
    print("", *(floor.describe() for floor in floors), sep="\n")
    held = sum(floor.holds() for floor in floors)
    print(f"{held} of {len(floors)} floors hold ({(time.monotonic() - started) / 60:.0f} min)")
    if options.json:
        with options.json:
            json.dump([asdict(floor) | {"holds": floor.holds()} for floor in floors], options.json, indent=1)
    return 0 if held == len(floors) else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
