"""Measures the training time to the held-out loss that PyTorch's AdamW reaches in a given time.

    python bench/time_to_loss.py --text FOLDER --work DIR

All trainers use one thread, and the same model, tokenizer, documents, batch size and schedule. Each schedule runs to
its end, and transformers computes every held-out loss. Losses do not depend on the machine's load, so DIR caches them.
Step times are measured again by every call, in alternating short runs.
"""

import argparse
import json
import math
import os
import shutil
import statistics
import subprocess
import sys
from dataclasses import asdict, dataclass, replace
from pathlib import Path

from full_size_rows import Bench

HERE = Path(__file__).resolve().parent
LENGTH = 128
BATCH = 16
WARMUP = 20
DECAY_FRACTION = 0.6
WEIGHT_DECAY = 0.1
LOW_MOMENTUM = 0.8
TIMED_STEPS = 60
MODEL = {
    "model_type": "qwen3", "vocab_size": 2048, "hidden_size": 128, "intermediate_size": 384, "num_hidden_layers": 3,
    "num_attention_heads": 4, "num_key_value_heads": 4, "head_dim": 32, "tie_word_embeddings": True,
    "max_position_embeddings": 512, "bos_token_id": 2045, "eos_token_id": 2047, "use_cache": False,
}  # fmt: skip
ALLOCATOR = {
    "MALLOC_ARENA_MAX": "1", "MALLOC_MMAP_MAX_": "0", "MALLOC_TRIM_THRESHOLD_": "34359738368",
    "MALLOC_TOP_PAD_": "268435456",
}  # fmt: skip


@dataclass(frozen=True)
class Trial:
    """`momentum` is the first beta for AdamW."""

    trainer: str
    optimizer: str
    steps: int
    rate: float
    momentum: float
    seed: int = 1


def prepare(bench: Bench, text: Path, data: Path) -> None:
    """Holds out every 20th document, trains the tokenizer on the others, and packs them."""
    documents = [file.read_text(encoding="utf-8") for file in sorted(text.rglob("*.txt"))]
    if len(documents) < 20:
        sys.exit(f"{text} has {len(documents)} .txt files; give a folder with at least 20")
    splits = {"held-out": [d[:8000] for d in documents[::20]], "train": [d for i, d in enumerate(documents) if i % 20]}
    for name, split in splits.items():
        (data / f"{name}.jsonl").write_text("".join(json.dumps({"text": d}) + "\n" for d in split), encoding="utf-8")
    (data / "config.json").write_text(json.dumps(MODEL), encoding="utf-8")
    source, tokenizer = f"--in={data / 'train.jsonl'}", data / "tokenizer"
    bench.run("tokenizer", "train", "-q", source, "--vocab-size", MODEL["vocab_size"], "--out", tokenizer)
    bench.run("pack", "-q", source, "--tokenizer", tokenizer, "--block", LENGTH + 1, "--out", data / "shards")


def pytorch(bench: Bench, task: str, argument: str) -> dict[str, float]:
    command = [sys.executable, str(HERE / "time_to_loss_baseline.py"), str(bench.work / "data"), task, argument]
    return dict(json.loads(subprocess.check_output(command, env=os.environ | ALLOCATOR)))


def steelworks(bench: Bench, trial: Trial) -> dict[str, float]:
    folder = bench.empty(f"run-{os.getpid()}")
    recipe = {
        "kind": "pretrain",
        "model": {"config": "../data/config.json", "tokenizer": "../data/tokenizer"},
        "data": {"train": [{"path": "../data/shards"}], "sequence_length": LENGTH},
        "train": {
            "steps": trial.steps, "global_batch": BATCH, "micro_batch": BATCH, "precision": "fp32",
            "seed": trial.seed, "ignore_index": MODEL["bos_token_id"], "validate_every": 0,
            "optimizer": {"name": "muon", "lr": trial.rate, "momentum": trial.momentum, "weight_decay": WEIGHT_DECAY},
            "schedule": {
                "name": "wsd", "warmup_steps": WARMUP, "decay_steps": trial.steps, "decay_fraction": DECAY_FRACTION,
                "min_lr": 0, "micro_steps": 1,
            },
        },
    }  # fmt: skip
    (folder / "recipe.yaml").write_text(json.dumps(recipe), encoding="utf-8")
    bench.run("train", "-q", folder / "recipe.yaml", "--dir", folder / "run", "--workers=1", "--threads=1")
    bench.run("export", "-q", folder / "run", "--out", folder / "model")
    steps = map(json.loads, (folder / "run/metrics.jsonl").read_text(encoding="utf-8").splitlines())
    seconds = statistics.median(BATCH * LENGTH / step["tokens_per_second"] for step in steps)
    result = pytorch(bench, "score", str(folder / "model")) | {"step_seconds": seconds}
    shutil.rmtree(folder)
    return result


def train(bench: Bench, trial: Trial) -> dict[str, float]:
    if trial.trainer == "steelworks":
        return steelworks(bench, trial)
    return pytorch(bench, "train", json.dumps(asdict(trial)))


def bits_per_byte(bench: Bench, trial: Trial) -> float:
    cached = bench.work / ("-".join(map(str, asdict(trial).values())) + ".json")
    if not cached.exists():
        cached.write_text(json.dumps(train(bench, trial)), encoding="utf-8")
    bits = float(json.loads(cached.read_text(encoding="utf-8"))["bits_per_byte"])
    print(f"{trial}: {bits:.4f} bits per byte", file=sys.stderr, flush=True)
    return bits


def sweep(bench: Bench, trial: Trial) -> Trial:
    """Halves or doubles the rate until both neighbours are worse."""
    while True:
        candidates = [replace(trial, rate=trial.rate * factor) for factor in (1, 0.5, 2)]
        best = min(candidates, key=lambda candidate: bits_per_byte(bench, candidate))
        if best == trial:
            return best
        trial = best


def better_momentum(bench: Bench, trial: Trial) -> Trial:
    return min(trial, replace(trial, momentum=LOW_MOMENTUM), key=lambda candidate: bits_per_byte(bench, candidate))


def two_seeds(bench: Bench, trial: Trial) -> float:
    return statistics.mean(bits_per_byte(bench, replace(trial, seed=seed)) for seed in (1, 2))


def step_seconds(bench: Bench, trials: list[Trial], rounds: int) -> list[float]:
    timed = [[train(bench, replace(t, steps=TIMED_STEPS))["step_seconds"] for t in trials] for _ in range(rounds)]
    return [statistics.median(times) for times in zip(*timed, strict=True)]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--text", type=Path, required=True, help="a folder of .txt files")
    parser.add_argument("--work", type=Path, required=True)
    parser.add_argument("--steps", type=int, help="AdamW's steps (default: as many as take 5 minutes)")
    parser.add_argument("--muon-steps", type=int, help="the fewest steps to try with Muon (default: half of AdamW's)")
    parser.add_argument("--rounds", type=int, default=3, help="timed runs of each trainer")
    options = parser.parse_args()
    bench = Bench(HERE.parent / "steel", options.work.resolve())
    bench.kept("data", lambda data: prepare(bench, options.text, data))
    adamw = Trial("pytorch", "adamw", TIMED_STEPS, 0.001, 0.9)
    steps = options.steps or math.ceil(3 / step_seconds(bench, [adamw], 1)[0]) * 100
    adamw = better_momentum(bench, sweep(bench, replace(adamw, steps=steps)))
    goal = two_seeds(bench, adamw)
    muon = sweep(bench, Trial("steelworks", "muon", steps // 2, 0.008, 0.95))
    muon = better_momentum(bench, replace(muon, steps=options.muon_steps or muon.steps))
    while two_seeds(bench, muon) > goal and muon.steps < steps:
        muon = replace(muon, steps=muon.steps + steps // 10)
    trials = [adamw, replace(muon, trainer="pytorch"), muon]
    losses = [two_seeds(bench, trial) for trial in trials]
    for trial, bits, seconds in zip(trials, losses, step_seconds(bench, trials, options.rounds), strict=True):
        print(
            f"{trial.trainer} with {trial.optimizer} at rate {trial.rate} and momentum {trial.momentum}:"
            f" {bits:.3f} bits per byte after {trial.steps} steps of {1000 * seconds:.0f} ms,"
            f" {trial.steps * seconds:.0f} s"
        )


if __name__ == "__main__":
    main()
