#!/usr/bin/env python3
"""Times GRPO steps in TRL: two prompts per step, each with eight completions of 16 tokens, in fp32.

    python bench/grpo_baseline.py --model FOLDER --prompts FILE [--steps 3]

FILE has a line {"prompt": …} for each prompt. Prints the seconds of each step as JSON.
"""

import argparse
import json
import tempfile
import time
from itertools import pairwise
from pathlib import Path
from typing import Any

from datasets import Dataset
from transformers import TrainerCallback
from trl import GRPOConfig, GRPOTrainer


def length(completions: list[list[dict[str, str]]], **_: Any) -> list[float]:
    return [float(len(completion[0]["content"])) for completion in completions]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--model", required=True)
    parser.add_argument("--prompts", type=Path, required=True)
    parser.add_argument("--steps", type=int, default=3)
    a = parser.parse_args()
    lines = a.prompts.read_text(encoding="utf-8").splitlines()
    rows = [{"prompt": [{"role": "user", "content": json.loads(line)["prompt"]}]} for line in lines]
    marks: list[float] = []
    clock = TrainerCallback()
    clock.on_train_begin = clock.on_step_end = lambda *_, **__: marks.append(time.perf_counter())
    with tempfile.TemporaryDirectory() as folder:
        batch = {"per_device_train_batch_size": 16, "num_generations": 8, "max_completion_length": 16}
        quiet = {"save_strategy": "no", "report_to": "none", "disable_tqdm": True}
        config = GRPOConfig(folder, max_steps=a.steps, beta=0.001, use_cpu=True, **batch, **quiet)
        GRPOTrainer(a.model, length, config, Dataset.from_list(rows), callbacks=[clock]).train()
    print(json.dumps({"seconds": [round(end - start, 2) for start, end in pairwise(marks)]}))


if __name__ == "__main__":
    main()
