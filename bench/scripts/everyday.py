#!/usr/bin/env python3
"""Measures what everyday calls cost beside their plain counterparts on the same mount. This needs root.

It compares "cp -a" and "mv" from another file system with "cp -r", and a write and truncate with a write and fsync.
The steps take turns, as user 1000, and the first round is a warm-up. Exit status 1 means that a step has failed.
"""
import argparse
import json
import os
import signal
import statistics
import subprocess
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
import compare

USER = 1000
STEP_LIMIT_SECONDS = 300
WRITE_LOOP = """
import os
file = os.open("f", os.O_CREAT | os.O_WRONLY)
for _ in range(500):
    os.pwrite(file, bytes(4096), 0)
    os.{}
"""
RATIOS = [("cp -a", "cp -r"), ("mv", "cp -r"), ("write and truncate", "write and fsync")]


def run(directory: Path, *command: str | Path) -> None:
    subprocess.run(command, cwd=directory, user=USER, group=USER, extra_groups=[], check=True,
                   timeout=STEP_LIMIT_SECONDS)


def own_directory(path: Path) -> Path:
    path.mkdir()
    os.chown(path, USER, USER)
    return path


def measure_round(mount: Path, local: Path) -> dict[str, float]:
    """Returns the seconds of each step, including a sync of the mount point."""
    run(local, "cp", "-a", "src", "moved")
    steps: dict[str, list[str | Path]] = {
        "cp -r": ["cp", "-r", local / "src", "tree"],
        "cp -a": ["cp", "-a", local / "src", "tree"],
        "mv": ["mv", local / "moved", "tree"],
        "write and fsync": ["python3", "-c", WRITE_LOOP.format("fsync(file)")],
        "write and truncate": ["python3", "-c", WRITE_LOOP.format("ftruncate(file, 0)")],
    }
    seconds = {}
    for name, command in steps.items():
        # Nothing is deleted before the end, because freeing the data would slow the next step.
        directory = own_directory(mount / str(time.monotonic_ns()))
        started = time.monotonic()
        run(directory, *command)
        run(directory, "sync", mount)
        seconds[name] = time.monotonic() - started
        if command[-1] == "tree":
            run(directory, "diff", "-rq", local / "src", "tree")
    return seconds


def measure(options: argparse.Namespace, scratch: Path) -> dict[str, float]:
    local = own_directory(scratch / "local")
    run(local, "python3", "-c", (compare.HERE / "workload" / "gentree.py").read_text(), "tree.tar", str(options.tree))
    run(local, "tar", "xf", "tree.tar")
    peer = compare.Peer(options.system, compare.HERE.parent.parent, scratch)
    print(peer.install())
    try:
        peer.call("start", peer.mount)
        rounds = [measure_round(peer.mount, local) for _ in range(1 + options.rounds)][1:]
    finally:
        peer.call("stop")
    return {step: statistics.median(one[step] for one in rounds) for step in rounds[0]}


def main() -> int:
    parser = argparse.ArgumentParser(prog="bin/bench everyday", description=__doc__)
    add = parser.add_argument
    add("system", metavar="SYSTEM", nargs="?", choices=compare.PEERS, default="troupe-hosts",
        help="a system of bin/bench compare (default: %(default)s)")
    add("--rounds", metavar="N", type=compare.positive(int), default=3, help="measured rounds (default: 3)")
    add("--tree", metavar="N", type=compare.positive(int), default=3000, help="files to copy (default: 3000)")
    add("--only", action="append", help=argparse.SUPPRESS)  # bin/bench floors passes it; all steps run anyway
    add("--dir", default=os.environ.get("TMPDIR") or "/var/tmp", help="holds all data (default: %(default)s)")
    add("--json", metavar="FILE", type=argparse.FileType("w"), help="also write the results to this file")
    options = parser.parse_args()
    if os.geteuid() != 0:
        parser.error(f"starting {options.system} needs root")
    if not os.path.isdir(options.dir):
        parser.error(f"{options.dir} is not a directory; choose another with --dir")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with compare.scratch_directory(options.dir) as scratch:
        try:
            seconds = measure(options, scratch)
        except (compare.Failure, subprocess.SubprocessError, OSError) as failure:
            print(f"bench everyday: {failure}", file=sys.stderr)
            return 1
        except KeyboardInterrupt:
            return 130
    ratios = {f"{step} / {base}": seconds[base] / seconds[step] for step, base in RATIOS}
    for step, value in seconds.items():
        print(f"{step:45} {value:6.2f} s")
    for figure, value in ratios.items():
        print(f"{'speed of ' + figure:45} {value:6.2f}")
    if options.json:
        with options.json:
            json.dump({"benchmark": "everyday", "seconds": seconds, "ratios": ratios}, options.json, indent=1)
    return 0


if __name__ == "__main__":
    sys.exit(main())
