#!/usr/bin/env python3
"""Compares Spark on troupe:// with Spark on a mount of the same volume, with three replicas. This needs root.

One local Spark writes a Parquet table and reads it back, on both in turn. The first round is a warm-up. Maven fetches
Spark, and builds the jar for Hadoop. Exit status 1 means that a step has failed.
"""
import argparse
import json
import os
import signal
import statistics
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True
import compare

CHECKOUT = compare.HERE.parent.parent
JOB = CHECKOUT / "bench" / "spark"
LIMIT_SECONDS = 1800
OPENED = ["java.lang", "java.lang.invoke", "java.nio", "java.util", "sun.nio.ch", "jdk.internal.ref", "jdk.internal.misc"]


def maven(*arguments: str | Path) -> None:
    subprocess.run(["mvn", "-q", "-B", *arguments], cwd=CHECKOUT, check=True, timeout=LIMIT_SECONDS)


def build(scratch: Path) -> tuple[str, Path]:
    """Returns Spark's class path, and Troupe's jar."""
    maven("-f", JOB, "dependency:build-classpath", f"-Dmdep.outputFile={scratch / 'spark'}")
    # Another classifier keeps the node's jar, and with it the startup caches.
    maven("-Pquick", "-Dtroupe.jar.classifier=unused", "-pl", "integrations/hadoop", "-am", "package")
    for unused in CHECKOUT.glob("node/target/*-unused.jar"):
        unused.unlink()
    jar = max(CHECKOUT.glob("integrations/hadoop/target/*-all.jar"), key=os.path.getmtime)
    return (scratch / "spark").read_text(), jar


def run_job(options: argparse.Namespace, peer: compare.Peer, spark: str, jar: Path) -> str:
    """Runs Spark with the network, the JDK and the keys of the cluster's processes."""
    node = next(process for process in (Path("/proc", pid) for pid in peer.call("pids").split())
                if b"io.troupe.node.Main" in (process / "cmdline").read_bytes())
    environment = dict(item.split("=", 1) for item in (node / "environ").read_text().split("\0") if item)
    java = (node / "exe").readlink()
    scratch = peer.mount.parent
    subprocess.run([java.with_name("javac"), "-proc:none", "-cp", spark, "-d", scratch, JOB / "ParquetJob.java"], check=True)
    subprocess.run([java.with_name("jar"), "cf", "job.jar", "ParquetJob.class"], cwd=scratch, check=True)
    return subprocess.run(
        ["nsenter", f"--net={node}/ns/net", java, "-Xmx2g", "--enable-native-access=ALL-UNNAMED",
         *(f"--add-opens=java.base/{package}=ALL-UNNAMED" for package in OPENED), "-cp", spark,
         "org.apache.spark.deploy.SparkSubmit", "--jars", jar, "--conf", "spark.ui.enabled=false",
         "--conf", "spark.log.level=ERROR",
         "--conf", "spark.hadoop.fs.troupe.impl=io.troupe.hadoop.TroupeFileSystem", "--class", "ParquetJob", "job.jar",
         str(options.rows), str(1 + options.rounds), f"file://{peer.mount}/mount", "troupe://bench/hadoop"],
        cwd=scratch, env=environment | {"SPARK_LOCAL_IP": "127.0.0.1"}, stdout=subprocess.PIPE, text=True,
        check=True, timeout=LIMIT_SECONDS).stdout


def measure(options: argparse.Namespace, scratch: Path) -> dict[str, list[float]]:
    """Returns the seconds of each step, on the mount and on troupe://."""
    spark, jar = build(scratch)
    peer = compare.Peer("troupe-r3", CHECKOUT, scratch)
    print(peer.install())
    try:
        peer.call("start", peer.mount)
        rows = [line.split()[1:] for line in run_job(options, peer, spark, jar).splitlines() if line.startswith("nanos ")]
    finally:
        peer.call("stop")
    return {step: [statistics.median(int(row[column]) / 1e9 for row in rows[2:] if row[0] == system) for system in "01"]
            for column, step in enumerate(["write", "read"], 1)}


def main() -> int:
    parser = argparse.ArgumentParser(prog="bin/bench spark", description=__doc__)
    add = parser.add_argument
    add("--rounds", metavar="N", type=compare.positive(int), default=5, help="measured rounds (default: 5)")
    add("--rows", metavar="N", type=compare.positive(int), default=10_000_000, help="rows (default: %(default)s)")
    add("--only", action="append", help=argparse.SUPPRESS)  # bin/bench floors passes it; all steps run anyway
    add("--dir", default=os.environ.get("TMPDIR") or "/var/tmp", help="holds all data (default: %(default)s)")
    add("--json", metavar="FILE", type=argparse.FileType("w"), help="also write the results to this file")
    options = parser.parse_args()
    if os.geteuid() != 0:
        parser.error("starting the cluster needs root")
    if not os.path.isdir(options.dir):
        parser.error(f"{options.dir} is not a directory; choose another with --dir")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with compare.scratch_directory(options.dir) as scratch:
        try:
            seconds = measure(options, scratch)
        except subprocess.SubprocessError as failure:
            print(f"bench spark: {failure.cmd[0]} has failed or timed out", file=sys.stderr)
            return 1
        except (compare.Failure, OSError) as failure:
            print(f"bench spark: {failure}", file=sys.stderr)
            return 1
        except KeyboardInterrupt:
            return 130
    ratios = {f"Parquet {step}": mount / hadoop for step, (mount, hadoop) in seconds.items()}
    for step, (mount, hadoop) in seconds.items():
        print(f"{step:6} mount {mount:6.2f} s   troupe:// {hadoop:6.2f} s   speed {mount / hadoop:5.2f}")
    if options.json:
        with options.json:
            json.dump({"benchmark": "spark", "seconds": seconds, "ratios": ratios}, options.json, indent=1)
    return 0


if __name__ == "__main__":
    sys.exit(main())
