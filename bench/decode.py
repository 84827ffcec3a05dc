#!/usr/bin/env python3
"""Measures steel serve beside llama.cpp's server, with the same weights and the same requests.

    python bench/decode.py --model FOLDER [--int8] [--threads 1 2] [--decode 8x16 1x1024] [--pairs 3] [--steel ./steel]

--config FILE replaces --model. It measures a model with that config.json, random bf16 weights and the quickstart's
tokenizer.

llama.cpp gets a GGUF export of FOLDER: bf16 if config.json says so, f32 otherwise, and q8_0 with --int8.
--gguf FILE gives it an existing export.
Both servers stay loaded and take turns. Whole answers are also timed beside transformers in fp32, as one batch.
--skip leaves out the prefill or the whole answers. The latter load the model a third time.
Prints one line of JSON for each case, with median tokens per second and the median of the pairs' ratios.
"""

import argparse
import json
import random
import re
import shutil
import statistics
import subprocess
import tempfile
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

CHECKOUT = Path(__file__).resolve().parent.parent
TOKENIZER = CHECKOUT / "data-actors/src/main/resources/quickstart/tokenizer"
TOKENIZER_ENDS = (4093, 4095)
NEW_TOKENS = 24
PREFILL = 512
SEQUENCES = 8
POSITIONS = (16, 1024)
DECODE = [f"{count}x{positions}" for positions in POSITIONS for count in (SEQUENCES, 1)]
Ask = Callable[[dict[str, Any]], dict[str, Any]]


def steel_server(url: str) -> Ask:
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))

    def ask(request: dict[str, Any]) -> dict[str, Any]:
        try:
            with direct.open(url + "/v1/completions", json.dumps(request).encode()) as response:
                answer: dict[str, Any] = json.load(response)
                return answer
        except urllib.error.HTTPError as error:
            raise RuntimeError(f"steel serve answered {error.code}: {error.read().decode()}") from error

    return ask


def llama_server(gguf: str, threads: int) -> Ask:
    import xllamacpp

    params = xllamacpp.CommonParams()
    params.model.path = gguf
    params.port = 0
    params.verbosity = 0
    params.n_parallel = SEQUENCES
    params.n_ctx = SEQUENCES * (max(POSITIONS) + 256)
    params.cpuparams.n_threads = params.cpuparams_batch.n_threads = threads
    server = xllamacpp.Server(params)
    return lambda request: dict(server.handle_completions(request))


def seconds(ask: Ask, prompts: list[list[int]], tokens: int, ends: list[int]) -> float:
    def one(prompt: list[int]) -> None:
        bias = {str(end): -100 for end in ends}
        answer = ask({"prompt": prompt, "max_tokens": tokens, "temperature": 0, "logit_bias": bias})
        assert answer["usage"]["completion_tokens"] == tokens, answer

    with ThreadPoolExecutor(len(prompts)) as clients:
        began = time.perf_counter()
        list(clients.map(one, prompts))
        return time.perf_counter() - began


def transformers_seconds(folder: str, threads: int) -> Callable[[list[list[int]]], float]:
    import torch
    import transformers

    torch.set_num_threads(threads)
    model = transformers.AutoModelForCausalLM.from_pretrained(folder, torch_dtype=torch.float32)
    model.generation_config = transformers.GenerationConfig(max_new_tokens=NEW_TOKENS, pad_token_id=0)

    def answer(prompts: list[list[int]]) -> float:
        ids, began = torch.tensor(prompts), time.perf_counter()
        written = model.generate(ids, attention_mask=torch.ones_like(ids))
        assert written.shape[1] == ids.shape[1] + NEW_TOKENS
        return time.perf_counter() - began

    answer([[1]])
    return answer


def report(case: dict[str, Any], pairs: list[list[float]], baseline: str = "llama.cpp") -> None:
    ours, theirs = (round(statistics.median(side), 1) for side in zip(*pairs, strict=True))
    ratio = round(statistics.median(one / other for one, other in pairs), 2)
    print(json.dumps(case | {"steel": ours, baseline: theirs, "ratio": ratio}), flush=True)


def compare(servers: list[Ask], a: argparse.Namespace, threads: int) -> None:
    config = json.loads(Path(a.model, "config.json").read_text(encoding="utf-8"))
    config |= config.get("text_config", {})
    eos = config.get("eos_token_id") or 0
    ends = sorted({0, *(eos if isinstance(eos, list) else [eos]), *(TOKENIZER_ENDS if a.config else ())})
    draw = random.Random(1)

    def prompt(length: int) -> list[int]:
        return [draw.randrange(100, config["vocab_size"] - 1000) for _ in range(length)]

    def decode(ask: Ask, prompts: list[list[int]]) -> float:
        """The prompts are in the prefix cache, so a request for one token measures everything but decoding."""
        first = seconds(ask, prompts, 1, ends)
        return len(prompts) * NEW_TOKENS / (seconds(ask, prompts, 1 + NEW_TOKENS, ends) - first)

    for count, positions in (map(int, case.split("x")) for case in a.decode):
        prompts = [prompt(positions) for _ in range(count)]
        for ask in servers:
            seconds(ask, prompts, 8, ends)
        pairs = [[decode(ask, prompts) for ask in servers] for _ in range(a.pairs)]
        report({"threads": threads, "case": "decode", "sequences": count, "positions": positions}, pairs)
    if "prefill" not in a.skip:
        pairs = [[PREFILL / seconds(ask, [prompt(PREFILL)], 1, ends) for ask in servers] for _ in range(a.pairs)]
        report({"threads": threads, "case": "prefill", "positions": PREFILL}, pairs)
    if "answer" in a.skip:
        return
    sides = [lambda prompts: seconds(servers[0], prompts, NEW_TOKENS, ends), transformers_seconds(a.model, threads)]
    for count in (1, SEQUENCES):
        batches = [[prompt(min(POSITIONS)) for _ in range(count)] for _ in range(a.pairs)]
        pairs = [[count * NEW_TOKENS / side(batch) for side in sides] for batch in batches]
        report({"threads": threads, "case": "answer", "sequences": count}, pairs, "transformers")


def random_model(config_file: str, folder: Path) -> str:
    import torch
    import transformers

    shutil.copytree(TOKENIZER, folder)
    shutil.copy(config_file, folder / "config.json")
    config = transformers.AutoConfig.from_pretrained(folder).get_text_config()
    torch.manual_seed(1)
    transformers.AutoModelForCausalLM.from_config(config, torch_dtype=torch.bfloat16).save_pretrained(folder)
    return str(folder)


def export(a: argparse.Namespace, folder: str) -> str:
    config = json.loads(Path(a.model, "config.json").read_text(encoding="utf-8"))
    config = config.get("text_config", {}) | config
    stored = "bf16" if config.get("dtype", config.get("torch_dtype")) == "bfloat16" else "f32"
    file = str(Path(folder, "model.gguf"))
    command = [a.steel, "export", a.model, "--format=gguf", "--dtype", "q8_0" if a.int8 else stored, "--out", file]
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
    return file


def measure(a: argparse.Namespace, gguf: str) -> None:
    for threads in a.threads:
        serve = [a.steel, "serve", a.model, "--port=0", f"--slots={SEQUENCES}", f"--threads={threads}"]
        with subprocess.Popen(serve + ["--quantize=int8"] * a.int8, stdout=subprocess.PIPE, text=True) as server:
            try:
                url = next(line.split()[1] for line in server.stdout or [] if line.startswith("Chat"))
                compare([steel_server(url), llama_server(gguf, threads)], a, threads)
                status = Path(f"/proc/{server.pid}/status").read_text(encoding="utf-8")
                peak = int(re.findall(r"VmHWM:\s*(\d+)", status)[0]) >> 10
                print(json.dumps({"threads": threads, "case": "memory", "steel_peak_mib": peak}), flush=True)
            finally:
                server.terminate()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--steel", default=str(CHECKOUT / "steel"))
    source = parser.add_mutually_exclusive_group(required=True)
    source.add_argument("--model")
    source.add_argument("--config")
    parser.add_argument("--gguf")
    parser.add_argument("--skip", nargs="+", default=[], choices=["prefill", "answer"])
    parser.add_argument("--int8", action="store_true")
    parser.add_argument("--threads", type=int, nargs="+", default=[1, 2])
    parser.add_argument("--decode", nargs="+", default=DECODE, choices=DECODE, help="sequences x positions")
    parser.add_argument("--pairs", type=int, default=3)
    a = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        a.model = a.model or random_model(a.config, Path(folder, "model"))
        measure(a, a.gguf or export(a, folder))


if __name__ == "__main__":
    main()
