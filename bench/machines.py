#!/usr/bin/env python3
"""Trains 30 M parameters with two workers: on one lab machine, and then on two. Needs root.

    python bench/machines.py --work FOLDER [--steps 30] [--steel ./steel]

A step has 768 tokens, so the exchange of 120 MB of gradients is a large part of it. Each worker has one thread. The lab
encrypts what crosses its network. Prints one JSON object with the median seconds of the second half of the steps.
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
from pathlib import Path

SEQUENCE = 128
BATCH = 6
CONFIG = {
    "FFN_type": "raw", "mlp_type": "raw", "vocab_size": 16000, "hidden_size": 512, "intermediate_size": 1536,
    "num_hidden_layers": 4, "num_attention_heads": 8, "num_key_value_heads": 8, "max_position_embeddings": SEQUENCE,
    "rope_theta": 1000000.0, "rms_norm_eps": 1e-6, "tie_word_embeddings": False, "initializer_range": 0.02,
    "hidden_act": "silu", "mlp_div_ratio": 1, "n_experts": 1, "slots_per_expert": 1,
}  # fmt: skip
RECIPE = f"""kind: pretrain
model: {{config: config.json}}
data: {{train: [{{path: shards}}], sequence_length: {SEQUENCE}}}
train:
  steps: 1000000
  global_batch: {BATCH}
  micro_batch: {BATCH // 2}
  precision: fp32
  ignore_index: 15999
  validate_every: 0
checkpoint: {{every_steps: 1000000}}
cluster: {{workers: {{min: 2, max: 2}}}}
"""


def write_job(folder: Path, steps: int) -> Path:
    (folder / "shards").mkdir(parents=True)
    draw = random.Random(1)
    tokens = [draw.randrange(15999) for _ in range((SEQUENCE + 1) * BATCH * steps)]
    header = b"LITPKDS" + struct.pack("<QBQ", 1, 4, len(tokens))
    (folder / "shards/bench_process0_0000000000.bin").write_bytes(header + struct.pack(f"<{len(tokens)}i", *tokens))
    (folder / "config.json").write_text(json.dumps(CONFIG), encoding="utf-8")
    (folder / "recipe.yaml").write_text(RECIPE, encoding="utf-8")
    return folder / "recipe.yaml"


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


def first_steps(run: Path, steps: int) -> list[dict[str, float]]:
    """Waits for the steps, for as long as new ones are recorded."""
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
    return [json.loads(line) for line in lines[:steps]]


def train(steel: str, work: Path, machines: int, steps: int) -> list[dict[str, float]]:
    folder = work / f"lab-{machines}"
    port = free_port()
    flags = os.environ.get("STEEL_JVM_FLAGS", "") + " -Dsteel.worker.threads=1"
    environment = {**os.environ, "XDG_CONFIG_HOME": str(work / "config"), "STEEL_JVM_FLAGS": flags}
    up = [steel, "lab", "up", f"--machines={machines}", f"--workers={2 // machines}"]
    up += [f"--port={port}", f"--dir={folder}"]
    with subprocess.Popen(up, env=environment, stdout=subprocess.PIPE, text=True) as lab:
        try:
            tokens = (line.removeprefix("Token").strip() for line in lab.stdout or [] if line.startswith("Token"))
            token = next(tokens, "")
            if not token:
                sys.exit("steel lab up failed")
            disk = folder / "machines/machine-1"
            submit = [steel, "submit", str(write_job(disk / "job", steps)), "--no-upload", f"--dir={disk}/run"]
            access = [f"--cluster=http://127.0.0.1:{port}", f"--token-file={token}"]
            subprocess.run(submit + access, env=environment, stdout=sys.stderr, check=True)
            return first_steps(disk / "run", steps)
        finally:
            lab.terminate()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--steel", default=str(Path(__file__).resolve().parent.parent / "steel"))
    parser.add_argument("--work", type=Path, required=True)
    parser.add_argument("--steps", type=int, default=30)
    a = parser.parse_args()
    runs = [train(a.steel, a.work.resolve(), machines, a.steps) for machines in (1, 2)]
    one, two = (statistics.median(step["seconds"] for step in run[a.steps // 2 :]) for run in runs)
    same = [step["loss"] for step in runs[0]] == [step["loss"] for step in runs[1]]
    print(json.dumps({"one_machine": one, "two_machines": two, "ratio": round(one / two, 2), "same_losses": same}))


if __name__ == "__main__":
    main()
