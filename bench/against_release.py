#!/usr/bin/env python3
"""Compares this checkout with another one, such as the last release, on the same machine.

    python3 bench/against_release.py --work FOLDER --other OTHER/steel [--pairs 3] [hashes] [start]

hashes  compares every kind of run, in both precisions, with both optimizers and one to three threads.
        The runs use libtorch's update, as stored runs do.
start   measures the CPU time of `steel train` for three tiny steps with two workers.

Timed cases alternate between the two checkouts. Prints one JSON object per case.
"""

import argparse
import itertools
import json
import resource
import shutil
import statistics
import struct
import sys
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path
from typing import Any

from control_node import node, run

HOME = Path(__file__).resolve().parent.parent
TOKENIZER = HOME / "data-actors/src/main/resources/quickstart/tokenizer"
# No size is a multiple of a vector's length, and the embedding is large enough for several threads.
ODD_MODEL = {
    "model_type": "qwen2", "vocab_size": 4099, "hidden_size": 66, "intermediate_size": 173, "num_hidden_layers": 2,
    "num_attention_heads": 3, "num_key_value_heads": 1, "max_position_embeddings": 128,
}  # fmt: skip
SEQUENCE_LENGTH = 37
CLIP = 1e-6


def write_json(path: Path, value: object) -> Path:
    path.write_text(json.dumps(value))
    return path


def pretraining(inputs: Path, name: str, model: dict[str, Any], **train: object) -> Path:
    """Writes a recipe with its model and shard. A step has two leaves."""
    ids = [i * i % 4093 for i in range(1000 * (SEQUENCE_LENGTH + 1))]
    (inputs / "shards").mkdir(parents=True, exist_ok=True)
    (inputs / "shards/a_0000000000.bin").write_bytes(b"LITPKDS" + struct.pack(f"<QBQ{len(ids)}H", 1, 8, len(ids), *ids))
    keys = {
        "kind": "pretrain",
        "model": {"config": write_json(inputs / f"{name}-config.json", model).name},
        "data": {"train": [{"path": "shards"}], "sequence_length": SEQUENCE_LENGTH},
        "train": {"steps": 3, "global_batch": 2, "micro_batch": 1, "schedule": {"warmup_steps": 0}} | train,
    }
    return write_json(inputs / f"{name}.yaml", keys)


def tuning(inputs: Path, kind: str, row: Callable[[int], object], **more: object) -> Path:
    (inputs / f"{kind}.jsonl").write_text("".join(json.dumps(row(number)) + "\n" for number in range(12)))
    keys = {
        "kind": kind,
        "model": {"init": "model"},
        "data": {"train": [{"path": f"{kind}.jsonl"}]} | ({} if kind == "grpo" else {"sequence_length": 96}),
        "train": {"steps": 3, "global_batch": 2, "micro_batch": 1, "schedule": {"warmup_steps": 0}},
    }
    return write_json(inputs / f"{kind}.yaml", keys | more)


def metrics(folder: Path) -> list[dict[str, float]]:
    path = folder / "metrics.jsonl"
    return [json.loads(line) for line in path.read_text().split("\n")[:-1]] if path.exists() else []


def all_hashes(steel: str, recipes: list[Path], work: Path) -> dict[str, str]:
    found = {}
    # Since 0.3.0, a new run has the update of stored runs only on request.
    is_early = json.loads(run(steel, "version", "--json"))["steel"].startswith(("0.1.", "0.2."))
    stored_update = [] if is_early else ["--set=train.kernels=libtorch"]
    for threads in (1, 2, 3):
        with node(steel, recipes[0].parent, work / f"cluster-{threads}", 1, threads):
            for recipe, precision, optimizer in itertools.product(recipes, ("fp32", "bf16-mixed"), ("adamw", "muon")):
                folder = work / f"{recipe.stem}-{precision}-{optimizer}-{threads}"
                keys = {"precision": precision, "optimizer.name": optimizer, "optimizer.grad_clip": CLIP}
                overrides = [f"--set=train.{key}={value}" for key, value in keys.items()]
                run(steel, "submit", recipe, "--dir", folder, "--follow", "-q", *overrides, *stored_update)
                if not all(step["grad_norm"] > CLIP for step in metrics(folder)):
                    sys.exit(f"{folder} has a step without clipping")
                if any(step.get("reward_std") == 0 for step in metrics(folder)):
                    sys.exit(f"{folder} has a step whose rewards are all equal")
                found[folder.name] = run(steel, "checkpoint", "hash", folder)
    return found


def hashes(steels: dict[str, str], work: Path, _pairs: int) -> dict[str, object]:
    inputs = work / "inputs"
    base = pretraining(inputs, "pretrain", ODD_MODEL)
    run(steels["other"], "train", base, "--dir", work / "base", "--workers", 1)
    run(steels["other"], "export", work / "base", "--tokenizer", TOKENIZER, "--out", inputs / "model")
    # A random model never answers correctly, so a built-in reward would leave all advantages at zero.
    (inputs / "reward.py").write_text(
        'import json, sys\nfor line in sys.stdin:\n    print(len(json.dumps(json.loads(line)["completion"])))\n'
    )
    reward = {"command": [sys.executable, str(inputs / "reward.py")]}
    rollouts = {"completions": 3, "prompt_tokens": 64, "new_tokens": 7, "reward": reward}
    recipes = [
        base,
        tuning(inputs, "sft", lambda n: {"question": f"What follows {n}?", "answer": f"It is {n + 1}."}),
        tuning(inputs, "dpo", lambda n: {"prompt": f"What follows {n}?", "chosen": f"{n + 1}", "rejected": "Nothing"}),
        tuning(inputs, "grpo", lambda n: {"prompt": f"What follows {n}?", "answer": f"{n + 1}"}, grpo=rollouts),
    ]
    # Each side needs its own process, because the environment points commands at a node.
    with ProcessPoolExecutor(len(steels)) as pool:
        ours, others = pool.map(all_hashes, steels.values(), itertools.repeat(recipes), map(work.joinpath, steels))
    if different := [name for name in ours if ours[name] != others[name]]:
        sys.exit(f"these runs have different hashes: {', '.join(different)}")
    return {"equal_runs": len(ours), "distinct_hashes": len(set(ours.values()))}


def alternate(
    steels: dict[str, str], work: Path, pairs: int, measure: Callable[[str, Path], float]
) -> dict[str, object]:
    seconds: dict[str, list[float]] = {side: [] for side in steels}
    for _, (side, steel) in itertools.product(range(pairs), steels.items()):
        seconds[side].append(round(measure(steel, work / "run"), 3))
        shutil.rmtree(work / "run")
    ratios = [ours / other for ours, other in zip(*seconds.values(), strict=True)]
    return {"seconds": seconds, "ratio": round(statistics.median(ratios), 2)}


def start(steels: dict[str, str], work: Path, pairs: int) -> dict[str, object]:
    recipe = pretraining(work / "inputs", "tiny", ODD_MODEL)

    def children_cpu_seconds() -> float:
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return usage.ru_utime + usage.ru_stime

    def measure(steel: str, folder: Path) -> float:
        before = children_cpu_seconds()
        run(steel, "train", recipe, "--dir", folder, "--workers", 2, "-q")
        return children_cpu_seconds() - before

    return alternate(steels, work, pairs, measure)


def main() -> None:
    cases = {"hashes": hashes, "start": start}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--work", type=Path, required=True)
    parser.add_argument("--steel", type=Path, default=HOME / "steel")
    parser.add_argument("--other", type=Path, required=True, help="the launcher of the other checkout")
    parser.add_argument("--pairs", type=int, default=3)
    parser.add_argument("cases", nargs="*", metavar="CASE", help=f"{', '.join(cases)} (default: all)")
    options = parser.parse_args()
    if unknown := set(options.cases) - set(cases):
        parser.error(f"unknown cases: {', '.join(sorted(unknown))}")
    steels = {"this": str(options.steel.resolve()), "other": str(options.other.resolve())}
    for steel in steels.values():
        run(steel, "--version")  # builds it, if necessary
    for name in options.cases or cases:
        work = options.work.resolve() / name
        if work.exists():
            shutil.rmtree(work)
        print(json.dumps({"case": name} | cases[name](steels, work, options.pairs)), flush=True)


if __name__ == "__main__":
    main()
