#!/usr/bin/env python3
"""Measures steps of distillation in steel train beside TRL, in fp32 on all cores.

    python bench/distill.py --student FOLDER --teacher FOLDER [--cases given on-policy] [--steps 2] [--steel ./steel]

Needs trl 1.9. A step has 8 generated chats. On given text, the baseline is GKDTrainer with the forward KL, in
micro-batches of 4. On-policy, it is DistillationTrainer with the reverse KL, and the student writes 8 answers of up
to 64 tokens together. Neither side recomputes activations. The first step is not timed.
Prints one line of JSON for each case, with the seconds of a step and the peak memory of the process that computes.
"""

import argparse
import json
import multiprocessing
import os
import random
import re
import resource
import statistics
import subprocess
import tempfile
import time
from concurrent.futures import ProcessPoolExecutor
from contextlib import suppress
from itertools import pairwise
from pathlib import Path
from typing import Any

CHECKOUT = Path(__file__).resolve().parent.parent
BATCH = 8
NEW_TOKENS = 64
LENGTH = 512
WORDS = ["water", "time", "people", "year", "day", "way", "house", "work", "the", "of", "and", "to", "in", "is"]
Json = dict[str, Any]


def chats(count: int) -> list[list[Json]]:
    draw = random.Random(1)

    def text(words: int) -> str:
        return " ".join(draw.choices(WORDS, k=words))

    return [
        [
            {"role": "user", "content": f"Write a long story with these words: {text(words // 4)}"},
            {"role": "assistant", "content": text(words - words // 4)},
        ]
        for words in (draw.randrange(40, 200) for _ in range(count))
    ]


def children_peak_kib(pid: int) -> int:
    """The largest peak among a process's children. getrusage misses a worker that its node does not wait for."""
    peaks = [0]
    # A thread or a child may end while it is read.
    with suppress(OSError):
        for task in Path(f"/proc/{pid}/task").iterdir():
            for child in (task / "children").read_text().split():
                peaks += map(int, re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{child}/status").read_text()))
    return max(peaks)


def steel(a: argparse.Namespace, on_policy: bool) -> Json:
    micro_batch = BATCH if on_policy else BATCH // 2
    sampling = {"on_policy": 1, "beta": 1, "new_tokens": NEW_TOKENS} if on_policy else {}
    recipe = {
        "kind": "sft",
        "model": {"init": a.student},
        "distill": {"teacher": a.teacher} | sampling,
        "data": {"train": [{"path": "chats.jsonl"}], "sequence_length": LENGTH, "order": "sequential"},
        "train": {
            "steps": a.steps + 1,
            "global_batch": BATCH,
            "micro_batch": micro_batch,
            "accumulate": BATCH // micro_batch,
            "precision": "fp32",
            "optimizer": {"lr": 1e-6},
            # A first step without an update would leave the student in bf16 values, which decode faster.
            "schedule": {"warmup_steps": 0},
        },
    }
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        rows = (json.dumps({"messages": chat}) + "\n" for chat in chats(BATCH * (a.steps + 1)))
        (folder / "chats.jsonl").write_text("".join(rows), encoding="utf-8")
        (folder / "recipe.yaml").write_text(json.dumps(recipe), encoding="utf-8")
        command = [a.steel, "train", "recipe.yaml", "--dir=run", "--workers=1", f"--threads={os.cpu_count()}"]
        peak_kib = 0
        with subprocess.Popen(command, cwd=folder, stdout=subprocess.DEVNULL) as node:
            while node.poll() is None:
                peak_kib = max(peak_kib, children_peak_kib(node.pid))
                time.sleep(0.5)
        if node.returncode != 0:
            raise subprocess.CalledProcessError(node.returncode, command)
        steps = [json.loads(line) for line in (folder / "run/metrics.jsonl").read_text(encoding="utf-8").splitlines()]
    return {
        "seconds": statistics.mean(step["seconds"] for step in steps[1:]),
        "peak_mib": peak_kib >> 10,
        "trained_tokens": statistics.mean(step["learnt_tokens"] for step in steps[1:]),
    }


def trl(a: argparse.Namespace, on_policy: bool) -> Json:
    import torch
    from datasets import Dataset
    from transformers import AutoModelForCausalLM, AutoTokenizer, TrainerCallback
    from trl.experimental.distillation import DistillationConfig, DistillationTrainer
    from trl.experimental.gkd import GKDConfig, GKDTrainer

    marks: list[float] = []
    clock: Any = TrainerCallback()
    clock.on_step_end = lambda *_, **__: marks.append(time.perf_counter())
    student = AutoModelForCausalLM.from_pretrained(a.student, dtype=torch.float32)
    teacher = AutoModelForCausalLM.from_pretrained(a.teacher, dtype=torch.float32)
    rows = [{"prompt": chat[:1]} if on_policy else {"messages": chat} for chat in chats(BATCH * (a.steps + 1))]
    micro_batch = BATCH if on_policy else BATCH // 2
    with tempfile.TemporaryDirectory() as folder:
        common: Json = {
            "output_dir": folder,
            "max_steps": a.steps + 1,
            "per_device_train_batch_size": micro_batch,
            "gradient_accumulation_steps": BATCH // micro_batch,
            "train_sampling_strategy": "sequential",
            "learning_rate": 1e-6,
            "temperature": 1.0,
            "max_length": LENGTH,
            "bf16": False,
            "gradient_checkpointing": False,
            "use_cpu": True,
            "save_strategy": "no",
            "report_to": "none",
            "disable_tqdm": True,
        }
        trainer: Any = DistillationTrainer if on_policy else GKDTrainer
        trainer(
            model=student,
            teacher_model=teacher,
            args=DistillationConfig(beta=1.0, top_p=1.0, max_completion_length=NEW_TOKENS, **common)
            if on_policy
            else GKDConfig(beta=0.0, lmbda=0.0, **common),
            train_dataset=Dataset.from_list(rows),
            processing_class=AutoTokenizer.from_pretrained(a.student),
            callbacks=[clock],
        ).train()
    return {
        "seconds": statistics.mean(end - start for start, end in pairwise(marks)),
        "peak_mib": resource.getrusage(resource.RUSAGE_SELF).ru_maxrss >> 10,
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--steel", default=str(CHECKOUT / "steel"), type=os.path.abspath)
    parser.add_argument("--student", required=True, type=os.path.abspath)
    parser.add_argument("--teacher", required=True, type=os.path.abspath)
    parser.add_argument("--cases", nargs="+", choices=["given", "on-policy"], default=["given", "on-policy"])
    parser.add_argument("--steps", type=int, default=2)
    a = parser.parse_args()
    for case in a.cases:
        results = {}
        for side in (steel, trl):
            # A new process has its own peak memory.
            with ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as process:
                results[side.__name__] = process.submit(side, a, case == "on-policy").result()
        ours, theirs = results["steel"], results["trl"]
        ratios = {"speed": theirs["seconds"] / ours["seconds"], "memory": ours["peak_mib"] / theirs["peak_mib"]}
        print(json.dumps({"case": case} | results | {"ratios": ratios}), flush=True)


if __name__ == "__main__":
    main()
