"""Measures a case in Steelworks, with one worker or one server."""

import contextlib
import json
import os
import re
import statistics
import subprocess
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from .cases import NEW_TOKENS, Case
from .inputs import STEEL, Inputs
from .process import PATIENCE_SECONDS, read_lines, steel, training, used_gpu_gib
from .trace import Tracer

# The first step is not timed. At least so many further ones are, for at least so long.
TIMED_STEPS = 2
TIMED_SECONDS = 4
TRACED_SECONDS = 1


def plan(recipe: Path) -> dict[str, Any]:
    """Returns what `steel plan` says without a GPU."""
    command = [str(STEEL), "plan", str(recipe), "--json", "--workers=1", "--gpu-memory=1000", "--set=train.device=cuda"]
    done = subprocess.run(command, env=os.environ | {"CUDA_VISIBLE_DEVICES": ""}, capture_output=True, check=False)
    if not done.stdout:
        raise RuntimeError(f"steel plan failed: {done.stderr.decode()}")
    return json.loads(done.stdout)


def train(case: Case, recipe: Path, tracer: Tracer) -> dict[str, Any]:
    folder = recipe.with_suffix("")

    def seconds(after: int = 0) -> list[float]:
        return [step["seconds"] for step in read_lines(folder / "metrics.jsonl")[after:]]

    with training(recipe, folder, "--workers=1", environment=tracer.environment()) as run:
        # A step is written once the next one has been computed.
        first_step_seconds = run.wait_until(seconds)
        run.wait_until(lambda: len(seconds(1)) >= TIMED_STEPS and sum(seconds(1)) >= TIMED_SECONDS)
        timed = seconds(1)
        tracer.start()
        memory = {"gpu_gib": used_gpu_gib(), "host_gib": round(run.workers()[0].memory_info().rss / 2**30, 1)}
        # The step in progress is traced only in part.
        traced_from = len(seconds()) + 1
        # A machine may forbid tracing. The rate then stands without a trace.
        with contextlib.suppress(RuntimeError):
            run.wait_until(lambda: sum(seconds(traced_from)) >= TRACED_SECONDS, 10 + 10 * max(timed))
        traced = seconds(traced_from)
    return {
        "tokens_per_second": round(case.step_tokens / statistics.median(timed)),
        "step_seconds": [round(value, 3) for value in timed],
        "traced_step_seconds": [round(value, 3) for value in traced],
        "first_step_seconds": round(first_step_seconds, 1),
        **memory,
        **tracer.summary(sum(traced)),
    }


def serve(case: Case, inputs: Inputs, tracer: Tracer) -> dict[str, Any]:
    """Prompts have about 128 tokens. The first client's reply must not depend on the others."""
    options = [f"--device={inputs.device}", "--precision=bf16-mixed", f"--slots={case.rows}", "--port=0"]
    model, log = f"m={inputs.model(case.model)}", inputs.work / f"{case.name}.log"
    with steel(log, "serve", model, *options, environment=tracer.environment()) as server:
        server.wait_until(lambda: re.search(r"API +http\S+\n", log.read_text()))
        url = re.findall(r"API +(http\S+)", log.read_text())[0]
        ask(url, clients=1, tokens=8)
        alone_rate, alone, _ = ask(url, clients=1)
        rate, together, _ = ask(url, case.rows)
        tracer.start()
        _, _, traced_seconds = ask(url, case.rows, NEW_TOKENS // 4, first_seed=case.rows)
        memory = used_gpu_gib()
        tracer.await_records()
    return {
        "tokens_per_second": rate,
        "tokens_per_second_of_one_client": alone_rate,
        "same_reply_alone_and_together": alone == together,
        "gpu_gib": memory,
        **tracer.summary(traced_seconds),
    }


def ask(url: str, clients: int, tokens: int = NEW_TOKENS, first_seed: int = 0) -> tuple[int, Any, float]:
    """Sends one request for each client. Returns the generated tokens per second, the first reply, and the seconds."""

    def complete(seed: int) -> Any:
        prompt = f"{seed} " + "the red apple is in the big city " * 14
        body = {"model": "m", "prompt": prompt, "max_tokens": tokens, "temperature": 0.8, "seed": seed}
        text = json.dumps(body | ({"logprobs": 0} if seed == 0 else {})).encode()
        request = urllib.request.Request(f"{url}/completions", text, {"Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=PATIENCE_SECONDS) as reply:
            return json.load(reply)

    began = time.perf_counter()
    with ThreadPoolExecutor(clients) as pool:
        replies = list(pool.map(complete, range(first_seed, first_seed + clients)))
    seconds = time.perf_counter() - began
    generated = sum(reply["usage"]["completion_tokens"] for reply in replies)
    return round(generated / seconds), replies[0]["choices"][0], seconds
