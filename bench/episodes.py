#!/usr/bin/env python3
"""Measures GRPO steps with three turns in steel train beside TRL's GRPOTrainer, and the cost of the record in them.

    python bench/episodes.py [--model ibm-granite/granite-4.0-350m] [--steps 2] [--precision fp32] [--steel ./steel]

Needs trl 1.21, peft and openenv 0.10. A step has eight episodes of one prompt, and trains an adapter of rank 8 on all
linear layers, on all cores. The tool's first reply asks for a second call, so nearly every episode has three turns.
Rewards are random, so that no group is skipped. Steelworks calls the tool in an OpenEnv server on loopback, and TRL in
its own process. Both compute in bf16 if the CPU has instructions for it, and neither recomputes activations.
The model must write its calls as JSON in <tool_call> tags. The first step is not timed.

Prints one line of JSON. Both sides sample their own episodes, so compare their tokens and calls as well as their
seconds. `record` has the time to look up, append and flush a step's entry, which RecordCost.java repeats in the
temporary folder, and its share of the step. It leaves out the two round trips to the coordinator.
"""

import argparse
import json
import multiprocessing
import os
import random
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ProcessPoolExecutor
from contextlib import redirect_stdout
from itertools import pairwise
from pathlib import Path
from typing import Any

from distance import OPENS, class_path

CHECKOUT = Path(__file__).resolve().parent.parent
GROUP, TURNS, NEW_TOKENS, RANK = 8, 3, 128, 8
# The model keeps its behaviour at this rate.
RATE = 1e-6
NAMES = ["Ada", "Ben", "Dan", "Eva"]
REWARD_PROGRAM = "import random, sys\nfor line in sys.stdin: print(random.random(), flush=True)"
Json = dict[str, Any]


def lookup(name: str) -> str:
    """Get a person's room.

    Args:
        name: The person.
    """
    return "Wrong name. Call lookup again with the name Jo." if name in NAMES else '{"room": 21}'


def questions(a: argparse.Namespace) -> list[str]:
    names = (NAMES[step % len(NAMES)] for step in range(a.steps + 1))
    return [f"Find {name}'s room number. Keep calling lookup until you get a number." for name in names]


def start_environment() -> str:
    """Serves the tool until this process ends, and returns the address."""
    import uvicorn
    from fastmcp import FastMCP
    from openenv.core.env_server import create_app
    from openenv.core.env_server.mcp_environment import MCPEnvironment
    from openenv.core.env_server.mcp_types import CallToolAction, CallToolObservation
    from openenv.core.env_server.types import Observation, State

    class Rooms(MCPEnvironment):
        SUPPORTS_CONCURRENT_SESSIONS = True

        def __init__(self) -> None:
            tools = FastMCP("rooms")
            tools.tool(lookup)
            super().__init__(tools)

        def reset(self, **_: Any) -> Any:
            return Observation()

        def _step_impl(self, *_: Any, **__: Any) -> Any:
            raise ValueError("this environment has only tools")

        @property
        def state(self) -> Any:
            return State()

    app = create_app(Rooms, CallToolAction, CallToolObservation, max_concurrent_envs=4 * GROUP)
    listener = socket.create_server(("127.0.0.1", 0))
    server = uvicorn.Server(uvicorn.Config(app, log_level="warning"))
    threading.Thread(target=server.run, args=([listener],), daemon=True).start()
    return f"http://127.0.0.1:{listener.getsockname()[1]}"


def steel(a: argparse.Namespace) -> Json:
    recipe = {
        "kind": "grpo",
        "model": {"init": a.model},
        "lora": {"rank": RANK, "alpha": 2 * RANK},
        "data": {"train": [{"path": "questions.jsonl"}], "order": "sequential"},
        "grpo": {
            "completions": GROUP,
            "new_tokens": NEW_TOKENS,
            "temperature": 1,
            "kl": 0,
            "environment": {"url": start_environment(), "turns": TURNS},
            "reward": {"command": [sys.executable, "-c", REWARD_PROGRAM]},
        },
        "train": {
            "steps": a.steps + 1,
            "global_batch": 1,
            "micro_batch": 1,
            "precision": a.precision,
            "optimizer": {"lr": RATE},
            "schedule": {"name": "constant", "warmup_steps": 0},
        },
    }
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        rows = (json.dumps({"prompt": question}) + "\n" for question in questions(a))
        (folder / "questions.jsonl").write_text("".join(rows), encoding="utf-8")
        (folder / "recipe.yaml").write_text(json.dumps(recipe), encoding="utf-8")
        command = [a.steel, "train", "recipe.yaml", "--dir=run", "--workers=1", f"--threads={os.cpu_count()}"]
        subprocess.run(command, cwd=folder, stdout=sys.stderr, check=True)
        lines = (folder / "run/metrics.jsonl").read_text(encoding="utf-8").splitlines()
        java = ["java", *OPENS, "-cp", class_path(Path(a.steel)), str(CHECKOUT / "bench/RecordCost.java")]
        output = subprocess.check_output([*java, "run", "again"], cwd=folder, text=True)
    steps = [json.loads(line) for line in lines[1:]]
    entries = [json.loads(line) for line in output.splitlines()[1:]]
    seconds = mean(steps, "seconds")
    return {
        "seconds": seconds,
        "sampled_tokens": GROUP * mean(steps, "completion_tokens"),
        "calls_per_episode": mean(steps, "tool_calls"),
        "record": {
            "bytes": mean(entries, "bytes"),
            "seconds": mean(entries, "seconds"),
            "share": mean(entries, "seconds") / seconds,
        },
    }


def trl(a: argparse.Namespace) -> Json:
    import torch
    from datasets import Dataset
    from peft import LoraConfig
    from transformers import AutoModelForCausalLM, AutoTokenizer, TrainerCallback
    from trl import GRPOConfig, GRPOTrainer

    torch.set_num_threads(os.cpu_count() or 1)
    tokenizer = AutoTokenizer.from_pretrained(a.model)
    teach_calls(tokenizer)
    marks: list[float] = []
    clock: Any = TrainerCallback()
    clock.on_step_end = lambda *_, **__: marks.append(time.perf_counter())
    with tempfile.TemporaryDirectory() as folder:
        config = GRPOConfig(
            folder,
            max_steps=a.steps + 1,
            per_device_train_batch_size=GROUP,
            num_generations=GROUP,
            max_completion_length=NEW_TOKENS,
            max_tool_calling_iterations=TURNS - 1,
            shuffle_dataset=False,
            learning_rate=RATE,
            # Weights in bf16 need no autocast.
            bf16=False,
            gradient_checkpointing=False,
            use_cpu=True,
            logging_steps=1,
            save_strategy="no",
            report_to="none",
            disable_tqdm=True,
        )
        dtype = torch.float32 if a.precision == "fp32" else torch.bfloat16
        trainer = GRPOTrainer(
            AutoModelForCausalLM.from_pretrained(a.model, dtype=dtype),
            lambda completions, **_: [random.random() for _ in completions],
            config,
            Dataset.from_list([{"prompt": [{"role": "user", "content": question}]} for question in questions(a)]),
            processing_class=tokenizer,
            callbacks=[clock],
            peft_config=LoraConfig(r=RANK, lora_alpha=2 * RANK, target_modules="all-linear"),
            tools=[lookup],
        )
        with redirect_stdout(sys.stderr):
            trainer.train()
    steps = trainer.state.log_history[1 : a.steps + 1]
    return {
        "seconds": statistics.mean(end - start for start, end in pairwise(marks)),
        "sampled_tokens": GROUP * mean(steps, "completions/mean_length"),
        "calls_per_episode": mean(steps, "tools/call_frequency"),
    }


def teach_calls(tokenizer: Any) -> None:
    """TRL has no parser for Granite's calls, whose arguments are an object or a JSON string."""

    def parse(ids: list[int], **_: Any) -> Json:
        content, *calls = tokenizer.decode(ids).removesuffix(tokenizer.eos_token).split("<tool_call>")
        functions = [json.loads(call.split("</tool_call>")[0]) for call in calls]
        for function in functions:
            if isinstance(function.get("arguments"), str):
                function["arguments"] = json.loads(function["arguments"])
        tool_calls = [{"type": "function", "function": function} for function in functions]
        return {"role": "assistant", "content": content, "tool_calls": tool_calls}

    tokenizer.response_template = {}
    tokenizer.parse_response = parse


def mean(steps: list[Json], field: str) -> float:
    return statistics.mean(step[field] for step in steps)


def main() -> None:
    has_bf16 = any(flag in Path("/proc/cpuinfo").read_text() for flag in ("avx512_bf16", "amx_bf16"))
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--steel", default=str(CHECKOUT / "steel"), type=os.path.abspath)
    parser.add_argument("--model", default="ibm-granite/granite-4.0-350m")
    parser.add_argument("--steps", type=int, default=2)
    parser.add_argument("--precision", choices=["fp32", "bf16-mixed"], default="bf16-mixed" if has_bf16 else "fp32")
    a = parser.parse_args()
    results = {}
    for side in (steel, trl):
        # A side's threads and memory end with its process.
        with ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as process:
            results[side.__name__] = process.submit(side, a).result()
    speed = results["trl"]["seconds"] / results["steel"]["seconds"]
    print(json.dumps({"precision": a.precision} | results | {"speed": speed}))


if __name__ == "__main__":
    main()
