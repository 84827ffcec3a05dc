#!/usr/bin/env python3
"""Measures what pruning, distillation and QLoRA cost in held-out loss.

    python bench/small_models.py prune --data ALPACA_JSON --work DIR [--minutes 10]
    python bench/small_models.py speed --work DIR
    python bench/small_models.py qlora --data E2E_FOLDER --work DIR [--steps 40]

prune: follows the distillation guide. It keeps two thirds of SmolLM2-135M-Instruct's layers, and trains the result with
and without a teacher, side by side on one thread each. transformers then measures the loss of the four models on
held-out answers. --data is LLaMA-Factory's data/alpaca_en_demo.json.

speed: tokens per second of one client of `steel serve`, for the four models of `prune` with bf16 weights.

qlora: trains SmolLM2-360M-Instruct with LoRA and with QLoRA, side by side on one thread each. --data is the folder e2e
that `real_tasks.py --only e2e --minutes 0` writes.

Needs torch and transformers. Prints one JSON object for each model.
"""

import argparse
import json
import socket
import statistics
import subprocess
import sys
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from distill import CHECKOUT, Json, children_peak_kib

STEEL = CHECKOUT / "steel"
ORIGINAL = "HuggingFaceTB/SmolLM2-135M-Instruct"
MODELS = ("original", "pruned", "distilled/model", "alone/model")
ONE_THREAD = ("--workers", 1, "--threads", 1)
HELD_OUT = 40
# Longer examples would leave a CPU time for very few steps.
MAX_CHARACTERS = 900


def steel(work: Path, *words: object) -> int:
    """Runs a command in `work`. Returns the peak memory of its workers, in MiB."""
    peak = 0
    with subprocess.Popen([str(word) for word in (STEEL, *words)], cwd=work, stdout=sys.stderr) as process:
        while process.poll() is None:
            peak = max(peak, children_peak_kib(process.pid))
            time.sleep(1)
    if process.returncode:
        sys.exit(f"steel {words[0]} ended with exit code {process.returncode}")
    return peak >> 10


def lines(file: Path) -> list[Json]:
    return [json.loads(line) for line in file.read_text(encoding="utf-8").splitlines()]


def write_lines(file: Path, rows: list[Json]) -> None:
    file.write_text("".join(json.dumps(row) + "\n" for row in rows), encoding="utf-8")


def answer_loss(model: Path, chats: list[Json]) -> float:
    """The mean cross-entropy of the answers' tokens, with the model's own chat template."""
    import torch
    from transformers import AutoModelForCausalLM, AutoTokenizer

    tokenizer: Any = AutoTokenizer.from_pretrained(model)
    network = AutoModelForCausalLM.from_pretrained(model, dtype=torch.float32)
    total, count = 0.0, 0
    for chat in chats:
        question, answer = chat["messages"]
        text = tokenizer.apply_chat_template([question], add_generation_prompt=True, tokenize=False)
        prompt = tokenizer.encode(text, add_special_tokens=False)
        targets = tokenizer.encode(answer["content"] + tokenizer.eos_token, add_special_tokens=False)
        with torch.no_grad():
            logits = network(torch.tensor([prompt + targets[:-1]]), logits_to_keep=len(targets)).logits[0]
        total += torch.nn.functional.cross_entropy(logits, torch.tensor(targets), reduction="sum").item()
        count += len(targets)
    return total / count


def prune(data: Path, work: Path, minutes: float) -> None:
    chats = [
        {
            "messages": [
                {"role": "user", "content": f"{row['instruction']}\n{row['input']}".strip()},
                {"role": "assistant", "content": row["output"]},
            ]
        }
        for row in json.loads(data.read_text(encoding="utf-8"))
        if sum(map(len, row.values())) < MAX_CHARACTERS
    ]
    write_lines(work / "held-out.jsonl", chats[:HELD_OUT])
    write_lines(work / "examples.jsonl", chats[HELD_OUT:])
    steel(work, "export", ORIGINAL, "--out", "original")
    steel(work, "export", ORIGINAL, "--layers", "0-9,20-29", "--out", "pruned")
    tune = ("finetune", "pruned", "--data", "examples.jsonl", "--validation", "held-out.jsonl", "--minutes", minutes)
    with ThreadPoolExecutor() as pool:
        distilled = pool.submit(steel, work, *tune, *ONE_THREAD, "--teacher", ORIGINAL, "--out", "distilled")
        steel(work, *tune, *ONE_THREAD, "--out", "alone")
        distilled.result()
    for model in MODELS:
        metrics = work / model / "../run/metrics.jsonl"
        steps = len(lines(metrics)) if metrics.exists() else 0
        loss = round(answer_loss(work / model, chats[:HELD_OUT]), 3)
        print(json.dumps({"model": model, "examples": len(chats) - HELD_OUT, "steps": steps, "loss": loss}), flush=True)


def tokens_per_second(url: str, model: str) -> float:
    body = {"model": model, "prompt": "1, 2, 3, 4, 5, 6, 7, 8,", "max_tokens": 48, "temperature": 0}
    request = urllib.request.Request(url, json.dumps(body).encode(), {"Content-Type": "application/json"})
    began = time.monotonic()
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
        return float(json.load(response)["usage"]["completion_tokens"]) / (time.monotonic() - began)


def speed(work: Path) -> None:
    names = [model.split("/")[0] + "-bf16" for model in MODELS]
    for model, name in zip(MODELS, names, strict=True):
        if not (work / name).exists():
            steel(work, "export", model, "--dtype", "bfloat16", "--out", name)
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    url = f"http://127.0.0.1:{port}/v1/completions"
    command = [str(STEEL), "serve", f"--port={port}", "--threads=2", *(f"--model={name}" for name in names)]
    with subprocess.Popen(command, cwd=work, stdout=sys.stderr) as server:
        try:
            while server.poll() is None:
                with socket.socket() as probe:
                    if probe.connect_ex(("127.0.0.1", port)) == 0:
                        break
                time.sleep(1)
            rounds = [[tokens_per_second(url, name) for name in names] for _ in range(6)]
        finally:
            server.terminate()
    # The first three rounds load the models and compile the decoder.
    for name, rates in zip(names, zip(*rounds[3:], strict=True), strict=True):
        print(json.dumps({"model": name, "tokens_per_second": round(statistics.median(rates), 1)}))


def adapter_run(work: Path, base: str) -> Json:
    peak = steel(work, "train", "adapter.yaml", "--dir", base, *ONE_THREAD, "--set", f"lora.base={base}")
    seconds = statistics.median(row["seconds"] for row in lines(work / base / "metrics.jsonl"))
    loss = lines(work / base / "metrics.jsonl")[-1]["validation_loss"]
    return {"base": base, "loss": round(loss, 3), "step_seconds": round(seconds, 1), "worker_peak_mib": peak}


def qlora(data: Path, work: Path, steps: int) -> None:
    write_lines(work / "held-out.jsonl", lines(data / "test.jsonl")[:64])
    recipe = {
        "kind": "sft",
        "model": {"init": "HuggingFaceTB/SmolLM2-360M-Instruct"},
        "lora": {"rank": 16, "alpha": 32},
        "data": {"train": [{"path": str(data / "train.jsonl")}], "validation": [{"path": "held-out.jsonl"}]},
        "train": {
            "steps": steps,
            "global_batch": 4,
            "micro_batch": 4,
            "precision": "fp32",
            "validate_every": steps,
            "validate_batches": 16,
            "optimizer": {"lr": 0.0005},
            "schedule": {"warmup_steps": 2},
        },
    }
    (work / "adapter.yaml").write_text(json.dumps(recipe))
    with ThreadPoolExecutor() as pool:
        for result in pool.map(adapter_run, (work, work), ("unquantized", "nf4")):
            print(json.dumps(result))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["prune", "speed", "qlora"])
    parser.add_argument("--work", type=Path, required=True)
    parser.add_argument("--data", type=Path)
    parser.add_argument("--minutes", type=int, default=10)
    parser.add_argument("--steps", type=int, default=40)
    options = parser.parse_args()
    work = options.work.resolve()
    work.mkdir(parents=True, exist_ok=True)
    if options.what == "speed":
        speed(work)
    elif options.data is None:
        parser.error(f"{options.what} needs --data")
    elif options.what == "prune":
        prune(options.data, work, options.minutes)
    else:
        qlora(options.data.resolve(), work, options.steps)


if __name__ == "__main__":
    main()
