#!/usr/bin/env python3
"""Pretrains Steel-LLM's 1.12 B model on one GPU twice, and checks that the ledgers are equal.

    python3 bench/gpu_recovery.py --work FOLDER [--steps 30]

One run has one worker. The other has two, and one of them is killed after a third of the steps. Both run at the same
time, which needs 100 GB of memory and a GPU with 80 GB. The text is the source of this Python's standard library.
It needs psutil. It prints one JSON object, and exits with 1 unless the loss falls and the ledgers are equal.
"""

import argparse
import dataclasses
import json
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from gpu.cases import CASES, TINY_CASES
from gpu.inputs import Inputs
from gpu.process import read_lines, training


def train(recipe: Path, folder: Path, workers: int, steps: int) -> tuple[list[dict[str, Any]], list[dict[str, Any]]]:
    """Returns the ledger and the metrics of the first steps."""

    def metrics() -> list[dict[str, Any]]:
        return read_lines(folder / "metrics.jsonl")

    with training(recipe, folder, f"--workers={workers}", "--set=cluster.workers.min=1") as run:
        if workers > 1:
            run.wait_until(lambda: len(metrics()) >= steps // 3 and metrics()[-1]["workers"] == workers)
            run.workers()[-1].kill()
        run.wait_until(lambda: min(len(metrics()), len(read_lines(folder / "ledger.jsonl"))) >= steps)
    return read_lines(folder / "ledger.jsonl")[:steps], metrics()[:steps]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--work", type=Path, required=True)
    parser.add_argument("--steps", type=int, default=30)
    parser.add_argument("--tiny", action="store_true", help="train a tiny model, to check this script")
    arguments = parser.parse_args()
    inputs = Inputs(arguments.work.resolve(), "cuda")
    inputs.work.mkdir(parents=True, exist_ok=True)
    case = TINY_CASES["pretrain-tiny"] if arguments.tiny else CASES["pretrain-steel"]
    # The run fails if a worker cannot use the fused kernels.
    settings = case.train | {"accumulate": 1, "kernels": "fused"}
    recipe = inputs.write_recipe(dataclasses.replace(case, name="recovery", rows=2 * case.micro_batch, train=settings))
    with ThreadPoolExecutor() as pool:
        runs = [pool.submit(train, recipe, inputs.work / f"recovery-{n}", n, arguments.steps) for n in (1, 2)]
        (ledger, metrics), (disturbed_ledger, disturbed_metrics) = (run.result() for run in runs)
    result = {
        "equal_ledgers": ledger == disturbed_ledger,
        "workers_of_each_step": [step["workers"] for step in disturbed_metrics],
        "generation_of_each_step": [step["generation"] for step in disturbed_metrics],
        "losses": [round(step["loss"], 3) for step in metrics],
        "last_ledger_line": ledger[-1],
    }
    print(json.dumps(result))
    lost_a_worker = any(step["workers"] == 1 for step in disturbed_metrics[arguments.steps // 3 :])
    sys.exit(not (ledger == disturbed_ledger and lost_a_worker and metrics[-1]["loss"] < metrics[0]["loss"]))


if __name__ == "__main__":
    main()
