#!/usr/bin/env python3
"""Measures how soon a small job starts, and how quickly a busy control node answers.

    python3 bench/control_node.py start --work FOLDER --model TINY_MODEL [--steel ./steel --steel OTHER] [--rounds 3]
    python3 bench/control_node.py busy --work FOLDER --model SMOLLM2_INSTRUCT [--rows 100000] [--steps 20]

start: seconds from the command to the first recorded step, for `steel train`, for the first `steel submit` to a new
node, and for the second. The rounds alternate between the given launchers.

busy: a node with a heap of 256 MiB trains a run of --steps steps. A submitter then forks it before its last step, which
its workers replay, and submits --rows rows. GET /api/v1/status is timed until the replay and the encoding have ended.

--model is a folder. Prints one JSON object per launcher.
"""

import argparse
import contextlib
import json
import os
import shutil
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any


def run(*command: object) -> str:
    return subprocess.run([str(word) for word in command], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def get(route: str) -> Any:
    headers = {"Authorization": f"Bearer {os.environ['STEEL_TOKEN']}"}
    request = urllib.request.Request(f"{os.environ['STEEL_CLUSTER']}/api/v1/{route}", headers=headers)
    with urllib.request.urlopen(request, timeout=120) as response:
        return json.load(response)


def recipe(inputs: Path, rows: int, steps: int, sentences: int = 1) -> Path:
    with (inputs / f"{rows}-{steps}.jsonl").open("w") as out:
        for row in range(rows):
            answer = " ".join(f"Then comes {row + i + 1}." for i in range(sentences))
            print(json.dumps({"question": f"Count from {row}.", "answer": answer}), file=out)
    keys = {
        "kind": "sft",
        "model": {"init": "model"},
        "data": {"train": [{"path": out.name}], "sequence_length": 256},
        "train": {"steps": steps, "global_batch": 1, "micro_batch": 1, "schedule": {"warmup_steps": 0}},
    }
    path = Path(out.name).with_suffix(".yaml")
    path.write_text(json.dumps(keys))
    return path


@contextlib.contextmanager
def node(steel: str, inputs: Path, work: Path, workers: int, threads: int = 1) -> Iterator[int]:
    """Starts a node, points this process's commands at it, and yields its process ID."""
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    flags = f"-Xmx256m -XX:+ExitOnOutOfMemoryError -Dsteel.access.read-roots.0={inputs}"
    command = [steel, "up", "--no-save", "--dir", str(work), "--port", str(port), "--workers", str(workers)]
    command += ["--threads", str(threads)]
    os.environ["STEEL_CLUSTER"] = f"http://127.0.0.1:{port}"
    with subprocess.Popen(command, stdout=sys.stderr, env=os.environ | {"STEEL_JVM_FLAGS": flags}) as process:
        try:
            while True:
                if process.poll() is not None:
                    sys.exit("the node did not start")
                with contextlib.suppress(OSError):
                    os.environ["STEEL_TOKEN"] = (work / "node/token").read_text().strip()
                    get("jobs")
                    break
                time.sleep(0.2)
            time.sleep(5)  # for its workers to start
            yield process.pid
        finally:
            process.terminate()


def first_step(folder: Path, *command: object) -> float:
    metrics = folder / "metrics.jsonl"
    began = time.monotonic()
    with ThreadPoolExecutor() as pool:
        job = pool.submit(run, *command, "--dir", folder)
        while not job.done() and not (metrics.exists() and metrics.stat().st_size):
            time.sleep(0.02)
        seconds = time.monotonic() - began
        job.result()
    return seconds


def start(steel: str, inputs: Path, work: Path) -> dict[str, float]:
    small = recipe(inputs, 8, 1)
    seconds = {"train": first_step(work / "train", steel, "train", small, "--workers", 1)}
    with node(steel, inputs, work / "cluster", 1):
        for name in ("first_submit", "second_submit"):
            seconds[name] = first_step(work / name, steel, "submit", small, "--follow")
    return seconds


def prepare(evidence: str, *command: object) -> tuple[float, float]:
    """Submits a job. Returns when it was accepted, and when its folder got the file `evidence`."""
    job = run(*command)
    accepted = time.monotonic()
    while not Path((view := get(f"jobs/{job}"))["dir"], evidence).exists():
        if view["state"].lower() == "failed":
            sys.exit(f"{job} failed: {view['reason']}")
        time.sleep(0.5)
    return accepted, time.monotonic()


def busy(steel: str, inputs: Path, work: Path, rows: int, steps: int) -> dict[str, float]:
    large = recipe(inputs, rows, 1, sentences=10)
    with node(steel, inputs, work, 2) as pid, ThreadPoolExecutor() as pool:
        os.environ["STEEL_TOKEN"] = run(steel, "token", "create", "--role", "submitter", "--name", "bench")
        parent = run(steel, "submit", recipe(inputs, 200, steps), "--follow")
        jobs = [
            pool.submit(prepare, f"checkpoints/step-{steps - 1:08d}", steel, "fork", parent, "--at", steps - 1),
            pool.submit(prepare, "examples/rows.json", steel, "submit", large),
        ]
        answers = []
        while not all(job.done() for job in jobs):
            began = time.monotonic()
            get("status")
            answers.append(time.monotonic() - began)
            time.sleep(0.1)
        replay, encoding = (job.result() for job in jobs)
        return {
            "replay_seconds": replay[1] - replay[0],
            "encoding_seconds": encoding[1] - encoding[0],
            "overlap_seconds": max(0, min(replay[1], encoding[1]) - max(replay[0], encoding[0])),
            "status_requests": len(answers),
            "status_median_seconds": statistics.median(answers),
            "status_max_seconds": max(answers),
            "libtorch_mappings": Path(f"/proc/{pid}/maps").read_text().count("libtorch"),
        }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["start", "busy"])
    parser.add_argument("--work", required=True)
    parser.add_argument("--model", required=True)
    parser.add_argument("--steel", action="append", help="a launcher; may be repeated (default: ./steel)")
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--rows", type=int, default=100_000)
    parser.add_argument("--steps", type=int, default=20)
    options = parser.parse_args()
    results: dict[str, list[dict[str, float]]] = {steel: [] for steel in options.steel or ["./steel"]}
    for steel in list(results) * options.rounds:
        run(steel, "--version")  # builds it, if necessary
        with tempfile.TemporaryDirectory(dir=options.work) as folder:
            inputs, work = Path(folder, "inputs").resolve(), Path(folder, "work").resolve()
            shutil.copytree(options.model, inputs / "model")
            if options.what == "start":
                results[steel].append(start(steel, inputs, work))
            else:
                results[steel].append(busy(steel, inputs, work, options.rows, options.steps))
    for steel, rounds in results.items():
        print(json.dumps({"steel": steel, **{key: [round(each[key], 3) for each in rounds] for key in rounds[0]}}))


if __name__ == "__main__":
    main()
