#!/usr/bin/env python3
"""Runs one workload on several file systems in turn, and prints their speed relative to the first one.

A SYSTEM is one of:
  NAME           a system that is started, measured and stopped; this needs root
  NAME@CHECKOUT  a layout of Troupe, with the build of another checkout or of an unpacked release
  LABEL=DIR      a directory that is already mounted

Name a system twice to see the noise. Exit status 1 means that a system or a step has failed.
"""
import argparse
import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.dont_write_bytecode = True
import results

HERE = Path(__file__).resolve().parent
PEERS = sorted(script.stem for script in (HERE / "peers").glob("*.sh") if script.stem != "common")
FIRST_PASS_FIGURES = ["seqwrite_1m_fsync_MiB_per_s", "seqread_1m_cold_MiB_per_s", "fsync_4k_iops",
                      "osync_1000_appends_seconds", "work_untar_seconds", "sqlite_500_inserts_seconds"]


class Failure(Exception):
    pass


class MountedDirectory:
    def __init__(self, directory):
        self.directory = directory

    def install(self):
        return str(self.directory)

    def measure(self, workload):
        return workload(self.directory)


class Peer:
    """A system that a script in peers/ starts and stops."""

    def __init__(self, name, checkout, scratch):
        self.name = name
        self.mount = scratch / "mount"
        launcher = Path(checkout).resolve() / "bin" / "troupe"
        self.environment = os.environ | {"BENCH_DIR": str(scratch), "TROUPE": str(launcher)}

    def call(self, *arguments):
        done = subprocess.run([HERE / "peers" / f"{self.name}.sh", *arguments],
                              env=self.environment, stdout=subprocess.PIPE, text=True)
        if done.returncode != 0:
            raise Failure(f"{arguments[0]} failed")
        return done.stdout.strip()

    def install(self):
        """Installs what is missing, and returns a description of the system."""
        self.call("install")
        return self.call("info")

    def memory_mib(self):
        """Sums the proportional set sizes, so that a shared page counts once."""
        kib = 0
        for pid in self.call("pids").split():
            try:
                lines = Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines()
            except OSError:
                continue  # the process has exited
            kib += sum(int(line.split()[1]) for line in lines if line.startswith("Pss:"))
        return kib / 1024

    def measure(self, workload):
        try:
            started = time.monotonic()
            self.call("start", self.mount)
            seconds = time.monotonic() - started
            idle = self.memory_mib()
            return workload(self.mount) | {
                "start_to_usable_seconds": seconds, "memory_idle_MiB": idle, "memory_after_MiB": self.memory_mib()}
        finally:
            self.call("stop")


def run_pass(directory, scratch, options, parts=()):
    settings = {"BENCH_DIR": scratch, "BENCH_PARTS": ",".join(parts), "BENCH_FILES": options.tree,
                "BENCH_FIO_MIB": options.size, "BENCH_MD_FILES": options.files, "BENCH_SECONDS": options.seconds or "",
                "BENCH_UID": options.user or "", "BENCH_KEEP_CACHES": "1" if options.keep_caches else ""}
    output = scratch / "pass.json"
    done = subprocess.run([HERE / "workload" / "run.sh", directory, output], stderr=subprocess.PIPE, text=True,
                          errors="replace", env=os.environ | {name: str(value) for name, value in settings.items()})
    if done.returncode != 0:
        raise Failure("the workload failed: " + done.stderr.strip()[-300:])
    figures = json.loads(output.read_text())
    failed = figures.pop("failed")
    if failed:
        raise Failure("; ".join(failed))
    return figures


def run_workload(directory, scratch, options):
    first = {} if options.no_warm_up else run_pass(directory, scratch, options)
    groups = [results.GROUPS.get(figure) for figure in options.only]
    parts = [part for _, of_group in groups for part in of_group] if all(groups) else []
    figures = run_pass(directory, scratch, options, parts)
    if first:
        figures["first_creates_ops_per_s"] = first["md_dir_1t_create_ops_per_s"]
        figures |= {f"first_{figure}": first[figure] for figure in FIRST_PASS_FIGURES}
    return figures


def positive(kind):
    def number(text):
        if kind(text) <= 0:
            raise argparse.ArgumentTypeError(f"{text} is not positive")
        return kind(text)
    return number


def parse_arguments():
    parser = argparse.ArgumentParser(prog="bin/bench compare", description=__doc__, epilog="NAME: " + ", ".join(PEERS),
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("systems", metavar="SYSTEM", nargs="+")
    add("--rounds", metavar="N", type=positive(int), default=1, help="start and measure each system N times (default: 1)")
    add("--no-warm-up", action="store_true", help="measure the first pass instead of the second")
    add("--only", metavar="GROUP", action="append", default=[],
        help="after the warm-up, run only the parts with this group: " + ", ".join(results.GROUPS))
    add("--size", metavar="MIB", type=positive(int), default=1024, help="size of the large file (default: 1024)")
    add("--files", metavar="N", type=positive(int), default=10000, help="empty files to create (default: 10000)")
    add("--tree", metavar="N", type=positive(int), default=3000, help="files in the archive (default: 3000)")
    add("--seconds", metavar="S", type=positive(float), help="time limit of the metadata phases and 4 KiB jobs (default: 2 to 8)")
    add("--user", metavar="UID", type=int, default=1000 if os.geteuid() == 0 else 0,
        help="as root, do the work as this user (default: 1000)")
    add("--keep-caches", action="store_true", help="do not drop the caches of the whole machine before cold measurements")
    add("--dir", default=os.environ.get("TMPDIR") or "/var/tmp",
        help="holds the data of all systems; the user must be able to reach it (default: %(default)s)")
    add("--json", metavar="FILE", type=argparse.FileType("w"), help="also write the results to this file")
    options = parser.parse_intermixed_args()
    if not os.access(options.dir, os.W_OK) or not os.path.isdir(options.dir):
        parser.error(f"{options.dir} is not a writable directory; choose another with --dir")
    return options


def system_of(word, scratch):
    """Returns the label and the system that a command-line word names."""
    label, is_directory, directory = word.partition("=")
    if is_directory and "@" not in label:
        if not os.path.isdir(directory):
            raise Failure(f"{directory} is not a directory")
        return label, MountedDirectory(Path(directory).resolve())
    name, _, checkout = word.partition("@")
    if name not in PEERS or (checkout and not name.startswith("troupe")):
        raise Failure(f"{word} is not a known system; see --help")
    if os.geteuid() != 0:
        raise Failure(f"starting {name} needs root")
    return word, Peer(name, checkout or HERE.parent.parent, scratch)


def compare(options, scratch):
    systems = {}
    try:
        for word in options.systems:
            label, system = system_of(word, scratch)
            systems[label if label not in systems else f"{label} #{len(systems) + 1}"] = system
    except Failure as failure:
        print(f"bench compare: {failure}", file=sys.stderr)
        return 2
    passes = {label: [] for label in systems}
    descriptions = {}
    try:
        for label, system in systems.items():
            descriptions[label] = system.install()
        for number in range(1, options.rounds + 1):
            for label, system in systems.items():
                print(f"bench compare: measuring {label}, round {number} of {options.rounds}", file=sys.stderr)
                passes[label].append(system.measure(lambda directory: run_workload(directory, scratch, options)))
    except Failure as failure:
        print(f"bench compare: {label}: {failure}", file=sys.stderr)
        return 1
    columns = [results.medians(of_system) for of_system in passes.values()]
    print(results.table(dict(zip(passes, columns))), end="\n\n")
    print("\n".join(f"- {label}: {description}" for label, description in descriptions.items()))
    if options.json:
        with options.json:
            json.dump({"benchmark": "compare", "systems": descriptions, "rounds": passes,
                       "ratios": results.ratios(columns[-1], columns[0])}, options.json, indent=1)
    return 0


@contextlib.contextmanager
def scratch_directory(parent):
    """Yields a new directory that all users can enter, and removes it unless a mount is left in it."""
    scratch = Path(tempfile.mkdtemp(prefix="troupe-compare.", dir=parent)).resolve()
    scratch.chmod(0o755)
    try:
        yield scratch
    finally:
        if not os.path.ismount(scratch / "mount"):
            shutil.rmtree(scratch, ignore_errors=True)


def main():
    options = parse_arguments()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with scratch_directory(options.dir) as scratch:
        try:
            return compare(options, scratch)
        except KeyboardInterrupt:
            return 130


if __name__ == "__main__":
    sys.exit(main())
