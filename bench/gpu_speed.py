#!/usr/bin/env python3
"""Measures Steelworks on one GPU, beside the fastest of PyTorch's eager, Liger and compiled variants.

    python3 bench/gpu_speed.py --work FOLDER [CASE ...]

Run `steel gpu install` first, with this Python. It needs transformers, peft and psutil, and uses liger-kernel and
flash-linear-attention if it has them. All cases need 25 GB in FOLDER, and a GPU with 80 GB.

It prints a table, and then the longest kernels of each case. FOLDER/results.jsonl gets every figure as soon as its
case has ended. bench/gpu/cases.py lists the cases. Those that end in -tiny also run with --device cpu.
"""

import argparse
import importlib.metadata
import json
import multiprocessing
import os
import subprocess
import sys
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor
from pathlib import Path
from typing import Any

from gpu import baseline, product, report
from gpu.cases import CASES, TINY_CASES, Case
from gpu.inputs import STEEL, Inputs
from gpu.process import query_gpu
from gpu.trace import Tracer, build_library

# Each process that fills a cache may take a tenth of a large GPU.
PREPARED_AT_ONCE = 8


def attempt(work: Callable[..., Any], *arguments: object) -> Any:
    """A failed case, such as one that does not fit the GPU, must not end the others."""
    try:
        return work(*arguments)
    except Exception as failure:
        return {"failed": f"{type(failure).__name__}: {failure}"[:800]}


def in_new_process(work: Callable[..., Any], *arguments: object) -> Any:
    """The process frees the GPU when it ends. It starts from one that has imported the libraries already."""
    # Otherwise an import that looks for a GPU would initialize CUDA, which does not survive a fork.
    os.environ["PYTORCH_NVML_BASED_CUDA_CHECK"] = "1"
    context = multiprocessing.get_context("forkserver")
    context.set_forkserver_preload(["torch", "torch._dynamo", "transformers.modeling_utils"])
    with ProcessPoolExecutor(1, context) as process:
        return process.submit(attempt, work, *arguments).result()


def prepare(cases: list[Case], inputs: Inputs) -> dict[str, Path]:
    """Does all untimed work at once, and returns the recipes by case."""
    with ThreadPoolExecutor(min(PREPARED_AT_ONCE, os.cpu_count() or 1)) as pool:
        names = sorted({case.model for case in cases if case.kind != "pretrain"}, reverse=True)
        models = [pool.submit(in_new_process, inputs.write_model, name) for name in names]
        for variant in ("compiled", "liger"):
            for case in cases:
                if variant in baseline.variants(case, inputs.device):
                    # The measurement reports a failure.
                    pool.submit(in_new_process, baseline.fill_caches, case, variant, inputs.device)
        recipes = {case.name: inputs.write_recipe(case) for case in cases if case.kind != "serve"}
        for model in models:
            if failure := model.result():
                sys.exit(f"a model cannot be written: {failure['failed']}")
    return recipes


def measure(case: Case, inputs: Inputs, recipes: dict[str, Path], library: Path) -> dict[str, Any]:
    tracer = Tracer(library, inputs.work / f"{case.name}.trace")
    result: dict[str, Any] = {"case": case.name}
    if case.kind == "serve":
        result["steelworks"] = attempt(product.serve, case, inputs, tracer)
    else:
        result["steelworks"] = attempt(product.train, case, recipes[case.name], tracer)
    result["pytorch"] = {
        variant: attempt(in_new_process, baseline.measure, case, variant, inputs.device)
        for variant in baseline.variants(case, inputs.device)
    }
    return result


def planned(case: Case, recipe: Path) -> dict[str, Any]:
    plan = product.plan(recipe)
    memory = {"planned_gpu_gib": round(plan["device_memory_per_worker"]["total"] / 2**30, 1)}
    # GRPO's rate counts generated tokens, and most of its time is no training pass.
    return memory | ({} if case.kind == "grpo" else {"flops_per_token": plan["flops_per_token"]})


def describe_machine() -> dict[str, str]:
    versions = json.loads(subprocess.check_output([STEEL, "version", "--json"]))
    libraries = {name: importlib.metadata.version(name) for name in ("torch", "transformers")}
    return {"card": query_gpu("name"), "driver": query_gpu("driver_version"), "commit": versions["commit"], **libraries}


def main() -> None:
    known = CASES | TINY_CASES
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("cases", nargs="*", metavar="CASE", help=f"default: {', '.join(CASES)}")
    parser.add_argument("--work", type=Path, required=True, help="keeps models and data for the next call")
    parser.add_argument("--device", choices=["cuda", "cpu"], default="cuda")
    parser.add_argument("--peak-tflops", type=float, help="the card's dense bf16 rate, for MFU (default: by its name)")
    arguments = parser.parse_args()
    if unknown := [name for name in arguments.cases if name not in known]:
        parser.error(f"there is no case {unknown[0]}; the cases are {', '.join(known)}")
    cases = [known[name] for name in arguments.cases or CASES]
    inputs = Inputs(arguments.work.resolve(), arguments.device)
    inputs.work.mkdir(parents=True, exist_ok=True)
    os.environ["HF_HUB_DISABLE_PROGRESS_BARS"] = "1"
    machine = describe_machine()
    print(", ".join(f"{name} {value}" for name, value in machine.items() if value), flush=True)
    library = build_library(inputs.work)
    recipes = prepare(cases, inputs)
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        plans = dict(zip(recipes, pool.map(planned, map(known.__getitem__, recipes), recipes.values()), strict=True))
    peak = arguments.peak_tflops * 1e12 if arguments.peak_tflops else report.peak_flops(machine["card"])
    results = []
    for case in cases:
        results.append(measure(case, inputs, recipes, library) | plans.get(case.name, {}) | machine)
        with (inputs.work / "results.jsonl").open("a") as file:
            print(json.dumps(results[-1]), file=file)
        print(report.row(results[-1], peak), file=sys.stderr, flush=True)
    print(report.table(results, peak), *map(report.details, results), sep="\n\n")
    sys.exit(any("failed" in result["steelworks"] for result in results))


if __name__ == "__main__":
    main()
