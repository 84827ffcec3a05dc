#!/usr/bin/env python3
"""Counts the kernel launches of generation in Steelworks and in transformers, on the stand-in for a GPU.

    .ci/cuda --count .steel/cuda/venv/bin/python bench/gpu_launches.py

The model has the shape of Llama 3.1 8B, in bf16. Build the checkout first, and install transformers into that
virtual environment.
"""

import ctypes
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import torch
import transformers
from full_size_rows.largest_share import class_path
from transformers import LlamaForCausalLM

BENCH = Path(__file__).resolve().parent
PROMPT = 2048
POSITION = 512
ROWS = (1, 8, 32)
CONFIG = transformers.LlamaConfig(
    architectures=["LlamaForCausalLM"],
    vocab_size=128256,
    hidden_size=4096,
    intermediate_size=14336,
    num_hidden_layers=32,
    num_attention_heads=32,
    num_key_value_heads=8,
    max_position_embeddings=131072,
)


def count_steelworks() -> list[int]:
    opens = [f"--add-opens=java.base/{name}=ALL-UNNAMED" for name in ("jdk.internal.misc", "java.nio", "sun.nio.ch")]
    java = ["java", "-XX:TieredStopAtLevel=1", *opens, "-cp", class_path(BENCH.parent)]
    with tempfile.TemporaryDirectory() as folder:
        CONFIG.save_pretrained(folder)
        output = subprocess.check_output(
            [*java, str(BENCH / "GpuLaunches.java"), folder, *map(str, (PROMPT, POSITION, *ROWS))],
            env={**os.environ, "DJL_OFFLINE": "true", "OPT_OUT_TRACKING": "true"},
        )
    return json.loads(output.splitlines()[-1])


def count_transformers() -> list[int]:
    stand_in = ctypes.CDLL("libcuda.so.1")
    stand_in.stand_in_report.restype = ctypes.c_char_p
    torch.set_default_dtype(torch.bfloat16)
    with torch.device("cuda"):
        model = LlamaForCausalLM(CONFIG).eval()

    def launches(rows: int, tokens: int, cache: transformers.DynamicCache) -> int:
        stand_in.stand_in_reset_counters()
        with torch.no_grad():
            ids = torch.ones(rows, tokens, dtype=torch.long).cuda()
            model(ids, past_key_values=cache, logits_to_keep=1).logits.float().cpu()
        lines = (line.split(" ", 1) for line in stand_in.stand_in_report().decode().splitlines())
        return sum(int(float(value)) for value, name in lines if name.startswith("launches of "))

    counts = [launches(1, PROMPT, transformers.DynamicCache())]
    for rows in ROWS:
        cache = transformers.DynamicCache()
        launches(rows, POSITION, cache)
        counts.append(launches(rows, 1, cache))
    return counts


def main() -> None:
    if os.environ.get("STAND_IN_MODE") != "count":
        sys.exit("This script needs the counting stand-in: put .ci/cuda --count before the command.")
    names = [f"A prompt of {PROMPT:,} tokens", *(f"A step at position {POSITION}, batch of {rows}" for rows in ROWS)]
    counts = zip(names, count_steelworks(), count_transformers(), strict=True)
    print(f"| Kernel launches | Steelworks | transformers {transformers.__version__} |\n|---|--:|--:|")
    for name, ours, theirs in counts:
        print(f"| {name} | {ours:,} | {theirs:,} |")


if __name__ == "__main__":
    main()
