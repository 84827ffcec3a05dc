#!/usr/bin/env python3
"""Measures what a long history costs a failover, and what a live backup costs training.

    python3 bench/control_plane.py failover --work FOLDER [--events 20000 200000] [--jobs 200] [--rounds 4]
        [--databases JDBC_URL JDBC_URL]
    python3 bench/control_plane.py backup --work FOLDER [--seconds 15] [--rounds 4]

failover: the scheduler's own code writes two journals with the same jobs, and takes its snapshots as it does in a node.
Each round then starts a scheduler on each journal, in a new JVM. It is timed until it has stored its first change. The
time to detect a lost node is left out, because no journal affects it. The journals are in H2, unless --databases names
two empty PostgreSQL databases, each as jdbc:postgresql://HOST/NAME?user=USER.

backup: a node with one worker of one thread trains one run, which saves checkpoints. Each round counts its steps for
--seconds without a backup, and then while one `steel backup` follows another for at least that time.

Both take --steel LAUNCHER, and print one JSON object.
"""

import argparse
import json
import os
import statistics
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from control_node import get, node, run
from full_size_rows.largest_share import class_path
from journal_sync import CONFIG, wait_for, write_job

# 4 million parameters, which make a checkpoint of 48 MB
MODEL = CONFIG | {"hidden_size": 256, "intermediate_size": 1024, "num_hidden_layers": 4}
SAVE_EVERY = 50
TRAINING = ("train.steps=1000000000", "train.global_batch=8", "train.micro_batch=8")


def scheduler(database: str | None, *arguments: object) -> Any:
    command = ["java", "-XX:+UseSerialGC", "-Xmx512m"]
    if database:
        command += ["-Dsteel.jobs.database.kind=postgresql", f"-Dsteel.jobs.database.url={database}"]
    return json.loads(run(*command, "org.steelworks.core.job.JournalHistory", *arguments).splitlines()[-1])


def failover(options: argparse.Namespace, work: Path) -> dict[str, Any]:
    recipe = write_job(work / "inputs")
    os.environ["CLASSPATH"] = f"{work / 'classes'}:{class_path(options.steel.parent)}"
    run("javac", "-proc:none", "-d", work / "classes", Path(__file__).with_name("JournalHistory.java"))

    def on_journal(index: int, action: str, *arguments: object) -> Any:
        return scheduler(options.databases[index], action, work / f"node-{index}", *arguments)

    def fill(index: int) -> Any:
        on_journal(index, "submit", recipe, options.jobs)
        on_journal(index, "fill", options.events[index])
        return on_journal(index, "start")  # brings the witness up to date

    with ThreadPoolExecutor() as pool:
        filled = list(pool.map(fill, (0, 1)))
    seconds: list[list[float]] = [[], []]
    for number in range(options.rounds):
        for index in (number % 2, 1 - number % 2):
            seconds[index].append(round(on_journal(index, "start")["seconds"], 3))
    return {
        "jobs": options.jobs,
        "events": [journal["events"] for journal in filled],
        "stored_events": [journal["stored_events"] for journal in filled],
        "seconds": seconds,
        "ratio": round(statistics.median(seconds[1]) / statistics.median(seconds[0]), 3),
    }


def steps(metrics: Path) -> int:
    return metrics.read_bytes().count(b"\n") if metrics.exists() else 0


def backup(options: argparse.Namespace, work: Path) -> dict[str, Any]:
    recipe = write_job(work / "inputs")
    recipe.with_name("config.json").write_text(json.dumps(MODEL), encoding="utf-8")
    sizes = []

    def write_backup() -> None:
        file = work / "node.zip"
        subprocess.run([options.steel, "backup", work / "cluster/node", "--out", file], check=True)
        sizes.append(file.stat().st_size)
        file.unlink()

    rates: dict[str, list[float]] = {"without": [], "during": []}
    with node(str(options.steel), recipe.parent, work / "cluster", 1):
        keys = (*TRAINING, f"checkpoint.every_steps={SAVE_EVERY}")
        job = run(options.steel, "submit", recipe, "--no-upload", *(f"--set={key}" for key in keys))
        metrics = Path(get(f"jobs/{job}")["dir"], "metrics.jsonl")
        wait_for("three checkpoints", lambda: steps(metrics) > 3 * SAVE_EVERY, interval=0.5)
        for phase in list(rates) * options.rounds:
            began, first = time.monotonic(), steps(metrics)
            if phase == "without":
                time.sleep(options.seconds)
            while time.monotonic() < began + options.seconds:
                write_backup()
            rates[phase].append(round((steps(metrics) - first) / (time.monotonic() - began), 3))
    return {
        "steps_per_second": rates,
        "backups": len(sizes),
        "backup_megabytes": round(statistics.median(sizes) / 1e6, 1),
        "ratio": round(statistics.mean(rates["during"]) / statistics.mean(rates["without"]), 3),
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["failover", "backup"])
    parser.add_argument("--work", required=True)
    parser.add_argument("--steel", type=lambda path: Path(path).resolve(), default="./steel")
    parser.add_argument("--rounds", type=int, default=4)
    parser.add_argument("--events", type=int, nargs=2, default=[20_000, 200_000])
    parser.add_argument("--jobs", type=int, default=200)
    parser.add_argument("--databases", nargs=2, default=[None, None], metavar="JDBC_URL")
    parser.add_argument("--seconds", type=float, default=15)
    options = parser.parse_args()
    run(options.steel, "--version")  # builds it, if necessary
    with tempfile.TemporaryDirectory(dir=options.work) as folder:
        measure = failover if options.what == "failover" else backup
        print(json.dumps(measure(options, Path(folder).resolve())))


if __name__ == "__main__":
    main()
