#!/usr/bin/env python3
"""Runs steel eval and lm-eval 0.4.13 on the same questions, and compares every prompt, log-likelihood and score.

    python tools/compare_lm_eval.py MODEL DATA [--tasks piqa,bpb] [--limit 100] [--few-shot 0] [--threads 2]

DATA/TASK holds the hub's Parquet files, such as validation-00000-of-00001.parquet, directly or in the subfolder of the
task's configuration. DATA/bpb holds test-*.parquet with a column text. lm-eval uses its own task definitions, with
transformers in float32. Both times include loading the model and the data, but not Python's imports.
The exit code is 1 if a prompt differs or a log-likelihood is outside the tolerance.
"""

import argparse
import json
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

import lm_eval
import torch
from lm_eval.tasks import TaskManager

# The definition in lm-eval, and the subfolder on the hub.
TASKS = {
    "hellaswag": ("hellaswag/hellaswag.yaml", "data"),
    "arc_easy": ("arc/arc_easy.yaml", "ARC-Easy"),
    "arc_challenge": ("arc/arc_challenge.yaml", "ARC-Challenge"),
    "piqa": ("piqa/piqa.yaml", "data"),
    "winogrande": ("winogrande/default.yaml", "winogrande_xl"),
    "openbookqa": ("openbookqa/openbookqa.yaml", "main"),
}
BITS_PER_BYTE = {
    "output_type": "loglikelihood_rolling",
    "test_split": "test",
    "doc_to_text": "",
    "doc_to_target": "text",
    "metric_list": [{"metric": "bits_per_byte"}, {"metric": "byte_perplexity"}],
}


def definition(task: str, data: Path) -> dict[str, Any]:
    """lm-eval's task, reading local files."""
    folder = data / task
    config: dict[str, Any] = dict(BITS_PER_BYTE)
    if task != "bpb":
        file, subfolder = TASKS[task]
        config = {"include": str(Path(lm_eval.__file__).parent / "tasks" / file)}
        folder = folder / subfolder if (folder / subfolder).is_dir() else folder
    splits = {
        split: sorted(str(path) for path in folder.glob(f"*{split}*.parquet"))
        for split in ("train", "validation", "test")
    }
    files = {split: paths for split, paths in splits.items() if paths}
    if "train" not in files:
        config["training_split"] = None
    config.update(task=task, dataset_path="parquet", dataset_name=None, dataset_kwargs={"data_files": files})
    return config


def run_lm_eval(options: argparse.Namespace, work: Path) -> Any:
    tasks = options.tasks.split(",")
    for task in tasks:
        (work / f"{task}.yaml").write_text(json.dumps(definition(task, options.data.resolve())))
    torch.set_num_threads(options.threads)
    return lm_eval.simple_evaluate(
        model="hf",
        model_args={"pretrained": options.model, "dtype": "float32"},
        tasks=tasks,
        task_manager=TaskManager(include_path=str(work), include_defaults=False),
        num_fewshot=options.few_shot,
        limit=options.limit or None,
        batch_size=options.batch_size,
        device="cpu",
    )


def run_steel(options: argparse.Namespace, work: Path) -> Path:
    command = [str(Path(__file__).resolve().parent.parent / "steel"), "eval", "--json", "--out", str(work / "out")]
    for name in ("model", "data", "tasks", "few_shot", "threads", "limit"):
        if getattr(options, name):
            command += ["--" + name.replace("_", "-"), str(getattr(options, name))]
    return Path(json.loads(subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout)["results"])


def differences(task: str, ours: list[Any], theirs: list[Any]) -> list[float]:
    """One for each option, or for each window's share of a document. A different prompt counts as infinite."""
    found = []
    if task == "bpb":
        for sample in theirs:
            windows = [line["loglikelihood"] for line in ours if line["doc"]["document"] == sample["doc_id"]]
            found.append(abs(sum(windows) - sample["filtered_resps"][0]) / len(windows))
        return found
    for line, sample in zip(ours, theirs, strict=True):
        options = zip(
            line["arguments"].values(),
            line["filtered_resps"],
            sample["arguments"],
            sample["filtered_resps"],
            strict=True,
        )
        for prompt, score, their_prompt, their_score in options:
            same = tuple(prompt.values()) == tuple(their_prompt)
            found.append(abs(float(score[0]) - their_score[0]) if same else float("inf"))
    return found


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("model")
    parser.add_argument("data", type=Path)
    parser.add_argument("--tasks", default=",".join(TASKS))
    parser.add_argument("--limit", type=int, default=100, help="0 for all questions")
    parser.add_argument("--few-shot", type=int, default=0)
    parser.add_argument("--threads", type=int, default=2)
    parser.add_argument("--batch-size", type=int, default=16, help="of lm-eval")
    parser.add_argument("--tolerance", type=float, default=1e-3)
    options = parser.parse_args()

    agree = True
    with tempfile.TemporaryDirectory() as work:
        began = time.monotonic()
        results = run_steel(options, Path(work))
        between = time.monotonic()
        reference = run_lm_eval(options, Path(work))
        print(f"steel eval {between - began:.1f} s, lm-eval {time.monotonic() - between:.1f} s")
        for task, scores in json.loads(results.read_text())["results"].items():
            with next(results.parent.glob(f"samples_{task}_*.jsonl")).open(encoding="utf-8") as file:
                ours = [json.loads(line) for line in file]
            found = differences(task, ours, sorted(reference["samples"][task], key=lambda sample: sample["doc_id"]))
            agree &= all(difference <= options.tolerance for difference in found)
            metrics = ", ".join(
                f"{name.split(',')[0]} {value:.4f} (lm-eval {reference['results'][task][name]:.4f})"
                for name, value in scores.items()
                if name.endswith(",none") and "stderr" not in name
            )
            print(f"{task}: {len(found)} log-likelihoods differ by at most {max(found):.1e}; {metrics}")
    return 0 if agree else 1


if __name__ == "__main__":
    sys.exit(main())
