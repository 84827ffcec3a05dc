#!/usr/bin/env python3
"""Shows where the time of a pretraining step goes, with 50 M parameters in fp32 on one and two threads.

    python bench/step_account.py [--seq 128] [--micro 1] [--steps 30] [--rounds 3]

Each round runs the bare kernels (BareStep.java), `steel train` with one worker, and PyTorch with our allocator
settings. Prints the median milliseconds of a step as one JSON object per thread count. Needs torch.
"""

import argparse
import json
import os
import statistics
import sys
from collections import defaultdict
from pathlib import Path

from control_node import run
from full_size_rows.largest_share import class_path

BENCH = Path(__file__).resolve().parent
PHASES = ("passes", "norm_and_digest", "update")
# The settings of WorkerJvm.environment that affect speed.
WORKER_ENVIRONMENT = {
    "MALLOC_ARENA_MAX": "1",
    "MALLOC_MMAP_MAX_": "0",
    "MALLOC_TRIM_THRESHOLD_": "34359738368",
    "MALLOC_TOP_PAD_": "268435456",
    "GLIBC_TUNABLES": "glibc.malloc.mxfast=0:glibc.malloc.tcache_count=0",
    "GOMP_SPINCOUNT": "10000",
}


def bare_kernels(options: argparse.Namespace, threads: int) -> dict[str, float]:
    environment = WORKER_ENVIRONMENT | {"OMP_NUM_THREADS": threads, "MKL_NUM_THREADS": threads}
    # Without jdk.internal.module, the update uses scalar loops instead of a worker's vector loops.
    packages = ("jdk.internal.misc", "jdk.internal.module", "java.nio", "sun.nio.ch")
    opens = [f"--add-opens=java.base/{name}=ALL-UNNAMED" for name in packages]
    java = ["java", "-XX:+UseSerialGC", *opens, "-cp", class_path(options.steel.parent), BENCH / "BareStep.java"]
    sizes = [threads, options.seq, options.micro, options.steps + 1]
    output = run("env", *(f"{name}={value}" for name, value in environment.items()), *java, *sizes)
    steps = json.loads(output.splitlines()[-1])[1:]
    phases = {name: statistics.median(step[i] for step in steps) for i, name in enumerate(PHASES)}
    return phases | {"bare_kernels": statistics.median(map(sum, steps))}


def worker_and_pytorch(options: argparse.Namespace, threads: int) -> dict[str, float]:
    sizes = ["--seq", options.seq, "--micro", options.micro, "--accumulate", 1, "--steps", options.steps]
    baseline = ["--baseline", "--against", "eager-malloc", "--python", sys.executable]
    command = [options.steel, "bench", "train", "--json", "-q", "--pairs", 1, "--threads", threads]
    report = json.loads(run(*command, *sizes, *baseline))
    sides = {"one_worker": report["steel"], "pytorch": report["baselines"]["eager-malloc"]}
    return {name: report["tokens_per_step"] / side["tokens_per_second"] for name, side in sides.items()}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--steel", type=Path, default=BENCH.parent / "steel")
    parser.add_argument("--seq", type=int, default=128, help="the length of a sequence")
    parser.add_argument("--micro", type=int, default=1, help="the sequences of a step")
    parser.add_argument("--steps", type=int, default=30, help="the timed steps of a run")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--threads", type=int, nargs="+", default=[1, 2])
    options = parser.parse_args()
    os.environ.update(DJL_OFFLINE="true", OPT_OUT_TRACKING="true")
    run(options.steel, "--version")  # builds it, if necessary
    for threads in options.threads:
        rounds: dict[str, list[int]] = defaultdict(list)
        for _ in range(options.rounds):
            for name, seconds in (bare_kernels(options, threads) | worker_and_pytorch(options, threads)).items():
                rounds[name].append(round(seconds * 1000))
        medians = {name: statistics.median(values) for name, values in rounds.items()}
        print(json.dumps({"threads": threads, "milliseconds": medians, "rounds": rounds}), flush=True)


if __name__ == "__main__":
    main()
