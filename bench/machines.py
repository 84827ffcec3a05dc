#!/usr/bin/env python3
"""Trains 30 M parameters on one, two and three lab machines, and compares the step times with steel plan. Needs root.

    python bench/machines.py --work FOLDER [--steps 16] [--reduce-dtype bf16] [--steel ./steel]

Each worker has one thread and 384 tokens per step, so the exchange of 120 MB of gradients is a large part of a step.
One machine has two workers; otherwise each machine has one. The lab encrypts what crosses its network. Several
machines first train without a rate limit, and then at 100 Mbit/s. Prints a line of JSON for each case, with the median
seconds of its later steps.
"""

import argparse
import json
import os
import random
import socket
import statistics
import struct
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path

SEQUENCE = 128
MICRO_BATCH = 3
SLOW_STEPS = 3
SLOW = "100Mbit"
UNLIMITED = "400Gbit"
CONFIG = {
    "FFN_type": "raw", "mlp_type": "raw", "vocab_size": 16000, "hidden_size": 512, "intermediate_size": 1536,
    "num_hidden_layers": 4, "num_attention_heads": 8, "num_key_value_heads": 8, "max_position_embeddings": SEQUENCE,
    "rope_theta": 1000000.0, "rms_norm_eps": 1e-6, "tie_word_embeddings": False, "initializer_range": 0.02,
    "hidden_act": "silu", "mlp_div_ratio": 1, "n_experts": 1, "slots_per_expert": 1,
}  # fmt: skip
RECIPE = """kind: pretrain
model: {{config: config.json}}
data: {{train: [{{path: shards}}], sequence_length: {sequence}}}
train:
  steps: 1000000
  global_batch: {batch}
  micro_batch: {micro_batch}
  precision: fp32
  reduce_dtype: {reduce_dtype}
  ignore_index: 15999
  validate_every: 0
checkpoint: {{every_steps: 1000000}}
cluster: {{workers: {{min: {workers}, max: {workers}}}}}
"""


@dataclass(frozen=True)
class Case:
    """`config` is the model. With `slow`, several machines also train at the limited rate."""

    machines: int
    workers: int
    reduce_dtype: str
    config: dict[str, object]
    slow: bool


def write_job(folder: Path, case: Case) -> Path:
    (folder / "shards").mkdir(parents=True)
    draw = random.Random(1)
    tokens = [draw.randrange(15999) for _ in range((SEQUENCE + 1) * 1000)]
    header = b"LITPKDS" + struct.pack("<QBQ", 1, 4, len(tokens))
    (folder / "shards/bench_process0_0000000000.bin").write_bytes(header + struct.pack(f"<{len(tokens)}i", *tokens))
    (folder / "config.json").write_text(json.dumps(case.config), encoding="utf-8")
    recipe = RECIPE.format(
        sequence=SEQUENCE,
        batch=MICRO_BATCH * case.workers,
        micro_batch=MICRO_BATCH,
        workers=case.workers,
        reduce_dtype=case.reduce_dtype,
    )
    (folder / "recipe.yaml").write_text(recipe, encoding="utf-8")
    return folder / "recipe.yaml"


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


def first_steps(run: Path, steps: int) -> list[dict[str, float]]:
    """Waits for at least this many steps, for as long as new ones are recorded."""
    metrics = run / "metrics.jsonl"
    lines: list[str] = []
    grown = time.monotonic()
    while len(lines) < steps:
        time.sleep(0.5)
        now = metrics.read_text(encoding="utf-8").split("\n")[:-1] if metrics.exists() else []
        grown = time.monotonic() if len(now) > len(lines) else grown
        lines = now
        if time.monotonic() - grown > 300:
            sys.exit(f"no step was recorded for 300 s: see {run}/events.jsonl")
    return [json.loads(line) for line in lines]


def planned(steel: str, recipe: Path, machines: int, workers: int, link: str) -> float:
    command = [steel, "plan", str(recipe), f"--workers={workers}", f"--machines={machines}", f"--link={link}"]
    plan = subprocess.run([*command, "--lab", "--json"], stdout=subprocess.PIPE, check=True).stdout
    return float(json.loads(plan)["pace"]["step_seconds"])


def train(steel: str, work: Path, case: Case, steps: int) -> dict[str, list[dict[str, float]]]:
    """The steps that count, by the link's rate."""
    machines, workers = case.machines, case.workers
    folder = work / f"lab-{machines}"
    port = free_port()
    flags = os.environ.get("STEEL_JVM_FLAGS", "") + " -Dsteel.worker.threads=1"
    environment = {**os.environ, "XDG_CONFIG_HOME": str(work / "config"), "STEEL_JVM_FLAGS": flags}
    up = [steel, "lab", "up", f"--machines={machines}", f"--workers={workers // machines}"]
    up += [f"--port={port}", f"--dir={folder}"]
    with subprocess.Popen(up, env=environment, stdout=subprocess.PIPE, text=True) as lab:
        try:
            tokens = (line.removeprefix("Token").strip() for line in lab.stdout or [] if line.startswith("Token"))
            token = next(tokens, "")
            if not token:
                sys.exit("steel lab up failed")
            disk = folder / "machines/machine-1"
            submit = [steel, "submit", str(write_job(disk / "job", case)), "--no-upload", f"--dir={disk}/run"]
            access = [f"--cluster=http://127.0.0.1:{port}", f"--token-file={token}"]
            subprocess.run(submit + access, env=environment, stdout=sys.stderr, check=True)
            fast = {UNLIMITED: first_steps(disk / "run", steps)[steps // 2 : steps]}
            if machines == 1 or not case.slow:
                return fast
            for machine in range(2, machines + 1):  # the lab never limits its first machine
                slow = [steel, "lab", "slow", str(machine), f"--rate={SLOW}", f"--dir={folder}"]
                subprocess.run(slow, env=environment, stdout=sys.stderr, check=True)
            # the next step to be recorded began before the limit
            done = len(first_steps(disk / "run", steps))
            recorded = first_steps(disk / "run", done + SLOW_STEPS + 1)
            if recorded[-1]["generation"] != recorded[0]["generation"]:
                # the sudden limit cost a worker, whose optimizer state now shares the link for a few steps
                recorded = first_steps(disk / "run", len(recorded) + SLOW_STEPS)
            return fast | {SLOW: recorded[-SLOW_STEPS:]}
        finally:
            lab.terminate()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--steel", default=str(Path(__file__).resolve().parent.parent / "steel"))
    parser.add_argument("--work", type=Path, required=True)
    parser.add_argument("--steps", type=int, default=16)
    parser.add_argument("--reduce-dtype", choices=("fp32", "bf16"), default="fp32")
    a = parser.parse_args()
    work = a.work.resolve()
    for machines, workers in ((1, 2), (2, 2), (3, 3)):
        recipe = work / f"lab-{machines}/machines/machine-1/job/recipe.yaml"
        trained = train(a.steel, work, Case(machines, workers, a.reduce_dtype, CONFIG, slow=True), a.steps)
        for link, steps in trained.items():
            seconds = statistics.median(step["seconds"] for step in steps)
            plan = planned(a.steel, recipe, machines, workers, link)
            case = {"machines": machines, "link": link, "last_step": steps[-1]["step"], "last_loss": steps[-1]["loss"]}
            print(json.dumps(case | {"seconds": round(seconds, 2), "planned": round(plan, 2)}), flush=True)


if __name__ == "__main__":
    main()
