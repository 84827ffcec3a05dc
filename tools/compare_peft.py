#!/usr/bin/env python3
"""Trains a LoRA adapter with steel train and with peft on the same instruction set, and compares the held-out losses.

    python tools/compare_peft.py MODEL_FOLDER DATA.json [--steps 40] [--held-out 48] [--threads 2]

DATA.json is an array of examples in a format that Steelworks reads, such as Alpaca's. Both sides get the same token ids
and labels in the same order, and the same settings. Each draws its own initial adapter. The exit code is 1 if the final
losses differ by more than 2 %.
"""

import argparse
import json
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

import peft
import torch
from transformers import AutoModelForCausalLM

STEEL = str(Path(__file__).resolve().parent.parent / "steel")
BATCH = 4
RANK = 16
ALPHA = 32
RATE = 3e-4
TOLERANCE = 0.02
Row = dict[str, Any]


def write_recipe(options: argparse.Namespace, work: Path) -> Path:
    examples = json.loads(options.data.read_text(encoding="utf-8"))
    if len(examples) < options.held_out + options.steps * BATCH:
        sys.exit(f"{options.data} has only {len(examples)} examples: lower --steps or --held-out")
    (work / "train.json").write_text(json.dumps(examples[: options.steps * BATCH]))
    (work / "held-out.json").write_text(json.dumps(examples[-options.held_out :]))
    recipe = {
        "kind": "sft",
        "model": {"init": str(options.model.resolve())},
        "lora": {"rank": RANK, "alpha": ALPHA},
        "data": {
            "train": [{"path": "train.json"}],
            "validation": [{"path": "held-out.json"}],
            "sequence_length": 512,
            "order": "sequential",
        },
        "train": {
            "steps": options.steps,
            "global_batch": BATCH,
            "micro_batch": BATCH,
            "precision": "fp32",
            "optimizer": {"lr": RATE, "betas": [0.9, 0.95], "weight_decay": 0.0, "grad_clip": 1.0},
            "schedule": {"name": "constant", "warmup_steps": 0},
        },
    }
    (work / "sft.yaml").write_text(json.dumps(recipe))
    return work / "sft.yaml"


def run_steel(recipe: Path, threads: int) -> tuple[float, float]:
    """The held-out loss before and after."""
    run = recipe.parent / "run"
    subprocess.run([STEEL, "train", str(recipe), f"--dir={run}", "--workers=1", f"--threads={threads}"], check=True)
    steps = [json.loads(line) for line in (run / "metrics.jsonl").read_text().splitlines()]
    return steps[0]["validation_loss_before"], steps[-1]["validation_loss"]


def batches(rows: list[Row]) -> list[dict[str, torch.Tensor]]:
    """Padding follows the tokens, so causal attention needs no mask."""

    def padded(batch: list[Row], key: str, value: int) -> torch.Tensor:
        tensors = [torch.tensor(row[key]) for row in batch]
        return torch.nn.utils.rnn.pad_sequence(tensors, batch_first=True, padding_value=value)

    groups = [rows[first : first + BATCH] for first in range(0, len(rows) - BATCH + 1, BATCH)]
    return [{"input_ids": padded(group, "ids", 0), "labels": padded(group, "labels", -100)} for group in groups]


def run_peft(model_folder: Path, rows: list[Row]) -> float:
    torch.manual_seed(1)
    config = peft.LoraConfig(r=RANK, lora_alpha=ALPHA, target_modules="all-linear")
    model = peft.get_peft_model(AutoModelForCausalLM.from_pretrained(model_folder, torch_dtype=torch.float32), config)
    trained = [parameter for parameter in model.parameters() if parameter.requires_grad]
    optimizer = torch.optim.AdamW(trained, lr=RATE, betas=(0.9, 0.95), weight_decay=0.0)
    for batch in batches([row for row in rows if not row["held_out"]]):
        model(**batch).loss.backward()
        torch.nn.utils.clip_grad_norm_(trained, 1.0)
        optimizer.step()
        optimizer.zero_grad()
    with torch.no_grad():
        losses = [float(model(**batch).loss) for batch in batches([row for row in rows if row["held_out"]])]
    return sum(losses) / len(losses)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("model", type=Path)
    parser.add_argument("data", type=Path)
    parser.add_argument("--steps", type=int, default=40)
    parser.add_argument("--held-out", type=int, default=48)
    parser.add_argument("--threads", type=int, default=2)
    options = parser.parse_args()
    torch.set_num_threads(options.threads)
    with tempfile.TemporaryDirectory() as work:
        recipe = write_recipe(options, Path(work))
        shown = subprocess.run([STEEL, "data", "show", str(recipe), "--json"], check=True, stdout=subprocess.PIPE)
        before, ours = run_steel(recipe, options.threads)
    theirs = run_peft(options.model, [json.loads(line) for line in shown.stdout.splitlines()])
    print(f"held-out loss: {before:.4f} before, {ours:.4f} with Steelworks, {theirs:.4f} with peft")
    return 0 if abs(ours / theirs - 1) <= TOLERANCE else 1


if __name__ == "__main__":
    sys.exit(main())
