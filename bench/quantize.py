#!/usr/bin/env python3
"""Measures steel export --dtype q4_k_m beside llama-quantize.

    python bench/quantize.py --model FOLDER --llama-cpp "$(.ci/llama-cpp)" [--pairs 3] [--source bf16] [--steel ./steel]

Steelworks starts from the model. llama-quantize starts from a GGUF export of it, whose time is not counted.
Give --source f32 unless the model's weights are bf16, so that both programs quantize the same numbers.
Both use all cores, and take turns. Prints JSON with the median times, the ratio of the squared errors, and whether the
tensors' types and bytes agree. The gguf package decodes the blocks.
"""

import argparse
import json
import os
import resource
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any, NamedTuple

import gguf
import numpy as np

CHECKOUT = Path(__file__).resolve().parent.parent
ROWS_AT_ONCE = 4096


class Timing(NamedTuple):
    seconds: float
    cpu_seconds: float


def children_cpu_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def timed(command: list[str]) -> Timing:
    cpu_start, start = children_cpu_seconds(), time.perf_counter()
    result = subprocess.run(command, capture_output=True, text=True, errors="replace", check=False)
    if result.returncode:
        sys.exit(f"{command[0]} failed:\n{result.stderr[-2000:]}")
    return Timing(time.perf_counter() - start, children_cpu_seconds() - cpu_start)


def tensors(file: Path) -> dict[str, Any]:
    return {tensor.name: tensor for tensor in gguf.GGUFReader(file).tensors}


def squared_error(exact: Any, quantized: Any) -> float:
    total = 0.0
    for first in range(0, len(exact.data), ROWS_AT_ONCE):
        rows = slice(first, first + ROWS_AT_ONCE)
        expected = gguf.dequantize(exact.data[rows], exact.tensor_type)
        actual = gguf.dequantize(quantized.data[rows], quantized.tensor_type)
        total += float(np.square(actual - expected).sum(dtype=np.float64))
    return total


def compare(source: Path, our_file: Path, their_file: Path) -> dict[str, float | bool]:
    exact, ours, theirs = tensors(source), tensors(our_file), tensors(their_file)
    our_error, their_error = (sum(squared_error(exact[name], file[name]) for name in exact) for file in (ours, theirs))
    bits = 8 * sum(int(tensor.n_bytes) for tensor in ours.values())
    return {
        "squared_error_ratio": round(our_error / their_error, 6),
        "same_types": all(ours[name].tensor_type == theirs[name].tensor_type for name in exact),
        "same_bytes": all(np.array_equal(ours[name].data, theirs[name].data) for name in exact),
        "bits_per_weight": round(bits / sum(int(tensor.n_elements) for tensor in ours.values()), 2),
    }


def summarize(name: str, pairs: list[tuple[float, float]]) -> dict[str, float]:
    return {
        f"steel_{name}": round(statistics.median(ours for ours, _ in pairs), 2),
        f"llama_quantize_{name}": round(statistics.median(theirs for _, theirs in pairs), 2),
        f"{name}_ratio": round(statistics.median(ours / theirs for ours, theirs in pairs), 2),
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--model", required=True, help="a model folder, a run or a name on the Hugging Face Hub")
    parser.add_argument("--llama-cpp", required=True, type=Path, help="the folder with llama-quantize")
    parser.add_argument("--pairs", type=int, default=3)
    parser.add_argument("--source", choices=["bf16", "f32"], default="bf16")
    parser.add_argument("--steel", default=str(CHECKOUT / "steel"))
    args = parser.parse_args()
    if args.pairs < 1:
        parser.error("--pairs must be at least 1")
    cores = len(os.sched_getaffinity(0))
    export = [args.steel, "export", args.model, "--format", "gguf", "--dtype"]
    with tempfile.TemporaryDirectory() as scratch:
        source, ours, theirs = (Path(scratch) / f"{name}.gguf" for name in ("source", "ours", "theirs"))
        timed([*export, args.source, "--out", str(source)])
        quantize = [str(args.llama_cpp / "llama-quantize"), str(source), str(theirs), "Q4_K_M", str(cores)]
        pairs = []
        for _ in range(args.pairs):
            ours.unlink(missing_ok=True)
            theirs.unlink(missing_ok=True)
            pairs.append((timed([*export, "q4_k_m", "--out", str(ours)]), timed(quantize)))
        seconds = summarize("seconds", [(a.seconds, b.seconds) for a, b in pairs])
        cpu_seconds = summarize("cpu_seconds", [(a.cpu_seconds, b.cpu_seconds) for a, b in pairs])
        print(json.dumps({"cores": cores, **seconds, **cpu_seconds, **compare(source, ours, theirs)}, indent=2))


if __name__ == "__main__":
    main()
