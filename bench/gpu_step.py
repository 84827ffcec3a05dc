#!/usr/bin/env python3
"""Counts one step of Steel-LLM's recipe on the stand-in for a GPU, and computes its time on H800s from assumed rates.

    python bench/gpu_step.py [--json] [--set KEY=VALUE]...

One worker opens the full-size run and computes its leaves. The stand-in counts their FLOPs, launches, device memory
traffic and PCIe copies. All workers of the machine then train a small model, and report their host memory traffic.
Those bytes per element are multiplied by the full model's elements, for each kind of vector.

The script builds the checkout, and installs PyTorch for CUDA and transformers into .steel, if they are missing.
"""

import argparse
import json
import os
import re
import subprocess
import sys
import tempfile
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

from full_size_rows.largest_share import class_path

BENCH = Path(__file__).resolve().parent
HOME = BENCH.parent
RECIPE = HOME / "docs/examples/steel-pretrain.yaml"
TRANSFORMERS = "4.57.6"
GB = 1e9

# Every assumption of the computed times. None was measured with Steelworks.
ASSUMPTIONS = {
    "matmul_flops_per_second": 650e12,
    # Deterministic FlashAttention 2 on Hopper
    "attention_forward_flops_per_second": 306e12,
    "attention_backward_flops_per_second": 166e12,
    "gpu_bytes_per_second": 2.7e12,
    # The share of that rate which the element-wise kernels of a micro-batch reach. Leaf sums reach all of it.
    "elementwise_efficiency": 0.7,
    # For all workers of the machine together, and for PCIe copies too
    "host_bytes_per_second": 200e9,
    # The share of a micro-batch that is its forward pass. The step's first one hides a part of the update.
    "forward_share": 1 / 3,
}

# The shape of Llama 3.2 1B
LLAMA = {
    "model_type": "llama",
    "architectures": ["LlamaForCausalLM"],
    "vocab_size": 128256,
    "hidden_size": 2048,
    "intermediate_size": 8192,
    "num_hidden_layers": 16,
    "num_attention_heads": 32,
    "num_key_value_heads": 8,
    "max_position_embeddings": 131072,
    "tie_word_embeddings": True,
}
SMALL = LLAMA | {
    "vocab_size": 256,
    "hidden_size": 64,
    "intermediate_size": 64,
    "num_hidden_layers": 4,
    "num_attention_heads": 2,
    "num_key_value_heads": 2,
    "tie_word_embeddings": False,
}

# The traffic of these operators is part of their FLOP rates.
PRODUCTS = re.compile(r"aten::(mm|bmm|addmm_?|baddbmm_?|\w*attention\w*)$")


class Report:
    """The stand-in's counters, from lines of "VALUE NAME"."""

    def __init__(self, text: str) -> None:
        lines = (line.split(" ", 1) for line in text.splitlines() if line)
        self.values = {name: float(value) for value, name in lines}

    def total(self, pattern: str) -> float:
        return sum(value for name, value in self.values.items() if re.search(pattern, name))

    def elementwise_bytes(self) -> dict[str, float]:
        """By operator, the largest first."""
        traffic = {name: value for name, value in self.values.items() if name.startswith("traffic of ")}
        names = sorted((name for name in traffic if not PRODUCTS.search(name)), key=lambda name: -traffic[name])
        return {name.removeprefix("traffic of "): traffic[name] for name in names}

    def attention_products(self, kernel: str) -> float:
        """Sums the head sizes of a flash attention kernel's launches. Its name has the size that it pads heads to."""
        pattern = re.compile(rf"launches of .*{kernel}.*?kernel_traitsILi(\d+)E")
        return sum(int(match[1]) * count for name, count in self.values.items() if (match := pattern.match(name)))


@dataclass
class MicroBatch:
    elementwise_gb: float
    matmul_tflop: float
    attention_forward_tflop: float
    attention_backward_tflop: float
    launches: int
    peak_gpu_gib: float
    elementwise_gb_by_operator: dict[str, float]

    def seconds(self) -> dict[str, float]:
        rate = ASSUMPTIONS
        forward = self.attention_forward_tflop * 1e12 / rate["attention_forward_flops_per_second"]
        backward = self.attention_backward_tflop * 1e12 / rate["attention_backward_flops_per_second"]
        return {
            "matmul": self.matmul_tflop * 1e12 / rate["matmul_flops_per_second"],
            "attention": forward + backward,
            "elementwise": self.elementwise_gb * GB / (rate["gpu_bytes_per_second"] * rate["elementwise_efficiency"]),
        }


def micro_batch(report: Report, shape: dict[str, Any], count: int) -> MicroBatch:
    """Averages a report on `count` micro-batches."""
    forward, backward = report.attention_products("flash_fwd"), report.attention_products("flash_bwd_dq_dk_dv")
    if not (forward and backward):
        sys.exit("The rates are those of bf16 products and flash attention, which these settings do not use.")
    # The causal mask halves each product. Attention has two of them forward, and five backward.
    product_tflop = shape["rows"] * shape["heads"] * shape["length"] ** 2 / count / 1e12
    operators = {name: value / count / GB for name, value in report.elementwise_bytes().items()}
    return MicroBatch(
        elementwise_gb=sum(operators.values()),
        matmul_tflop=report.total(" flops$") / count / 1e12,
        attention_forward_tflop=2 * forward * product_tflop,
        attention_backward_tflop=5 * backward * product_tflop,
        launches=round(report.total("^launches of ") / count),
        peak_gpu_gib=report.values["peak device bytes"] / 2**30,
        elementwise_gb_by_operator=operators,
    )


def step(counts: dict[str, Any], host: dict[str, dict[str, float]]) -> dict[str, Any]:
    """Computes a step's time from one worker's counts, and from the host's bytes per element."""

    def host_gb(*passes: str) -> float:
        by_kind = (item for name in passes for item in host.get(name, {}).items())
        return sum(per_element * counts["elements"].get(kind, 0) for kind, per_element in by_kind) / GB

    batch = micro_batch(Report(counts["leaf"]["report"]), counts, counts["accumulate"])
    batches = counts["leaves"] * counts["accumulate"]
    whole = Report(counts["step"]["report"])
    gb = {
        "leaf_sums": sum(whole.elementwise_bytes().values()) / GB - batches * batch.elementwise_gb,
        "pcie": counts["workers"] * whole.total(" bytes (up|down)$") / GB,
        "host_sums": host_gb("SUM", "GRADIENT_COPY"),
        "update": host_gb("UPDATE"),
        "replica_update": host_gb("REPLICA_UPDATE"),
        "weight_copies": host_gb("WEIGHT_COPY"),
    }
    busy = {name: batches * seconds for name, seconds in batch.seconds().items()}
    busy["leaf_sums"] = gb["leaf_sums"] * GB / ASSUMPTIONS["gpu_bytes_per_second"]
    idle = {name: size * GB / ASSUMPTIONS["host_bytes_per_second"] for name, size in gb.items() if name not in busy}
    batch_seconds = sum(batch.seconds().values())
    overlaps = {"update": ASSUMPTIONS["forward_share"], "replica_update": counts["step"]["micro_batches_beside_update"]}
    hidden = {name: min(idle[name], share * batch_seconds) for name, share in overlaps.items()}
    idle |= {name: idle[name] - seconds for name, seconds in hidden.items()}
    seconds = sum(busy.values()) + sum(idle.values())
    return asdict(batch) | {
        "idle_seconds": sum(idle.values()),
        "step_seconds": seconds,
        "days": counts["steps"] * seconds / 86400,
        "kernels": counts["step"]["kernels"],
        "workers": counts["workers"],
        "micro_batches_per_worker": batches,
        "step_peak_gpu_gib": whole.values["peak device bytes"] / 2**30,
        "hidden_seconds": hidden,
        "part_gb": gb,
        "part_seconds": busy | idle,
    }


def count_steelworks(folder: Path, classes: str, settings: list[str]) -> dict[str, Any]:
    sources = [str(BENCH / name) for name in ("GpuStep.java", "HostPasses.java")]
    run(["javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", classes, "-d", str(folder), *sources])
    opens = [f"--add-opens=java.base/{name}=ALL-UNNAMED" for name in ("jdk.internal.misc", "java.nio", "sun.nio.ch")]
    java = ["java", "-XX:TieredStopAtLevel=1", "-Xmx1g", "-XX:MaxDirectMemorySize=1t", *opens]
    run([*java, "-cp", f"{folder}:{classes}", "GpuStep", str(folder), str(RECIPE), *settings])
    return json.loads((folder / "counts.json").read_text())


def count_transformers(config: Path, shape: dict[str, Any]) -> MicroBatch:
    """transformers gets a folder of its own, because the virtual environment may be shared or read-only."""
    python = str(Path(os.environ.get("STEEL_CUDA_VENV") or HOME / ".steel/cuda/venv", "bin/python"))
    packages = HOME / f".steel/cuda/transformers-{TRANSFORMERS}"
    if not packages.exists():
        print(f"Installing transformers {TRANSFORMERS} into {packages}", file=sys.stderr)
        with tempfile.TemporaryDirectory(dir=packages.parent) as partial:
            pip = [python, "-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--no-compile"]
            run([*pip, "--target", f"{partial}/packages", f"transformers=={TRANSFORMERS}"])
            Path(partial, "packages").rename(packages)
    script = [str(BENCH / "gpu_step_baseline.py"), str(config), str(shape["rows"]), str(shape["length"])]
    return micro_batch(Report(run([python, *script], PYTHONPATH=str(packages))), shape, 1)


def run(command: list[str], **variables: str) -> str:
    """Returns a command's output. Shows its messages only if it fails."""
    offline = {"DJL_OFFLINE": "true", "OPT_OUT_TRACKING": "true", "HF_HUB_OFFLINE": "1"}
    done = subprocess.run(command, env=os.environ | offline | variables, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"{done.stdout}{done.stderr}{Path(command[0]).name} failed with exit code {done.returncode}.")
    return done.stdout


def print_tables(result: dict[str, Any]) -> None:
    llama = result["llama_1b"]
    columns = [result, llama["steelworks"], llama["transformers"]]
    print(f"| One micro-batch, counted | Steel-LLM | Llama 1B | Llama 1B, transformers {TRANSFORMERS} |")
    print(f"|---|--:|--:|--:|\n| Kernels | {result['kernels']} | {llama['steelworks']['kernels']} | eager |")
    for title, key, form in [
        ("Element-wise traffic, GB", "elementwise_gb", ".0f"),
        ("Matrix products, TFLOP", "matmul_tflop", ".1f"),
        ("Attention forward, TFLOP", "attention_forward_tflop", ".1f"),
        ("Attention backward, TFLOP", "attention_backward_tflop", ".1f"),
        ("Kernel launches", "launches", ","),
        ("Peak GPU memory, GiB", "peak_gpu_gib", ".1f"),
    ]:
        print(f"| {title} | {' | '.join(format(column[key], form) for column in columns)} |")
    columns.pop()
    print(f"\n| A step on {result['workers']} GPUs, computed | Steel-LLM | Llama 1B |\n|---|--:|--:|")
    for title, key in [
        ("Matrix products", "matmul"),
        ("Attention", "attention"),
        ("Element-wise kernels", "elementwise"),
        ("Leaf sums on a GPU", "leaf_sums"),
        ("Idle: PCIe copies", "pcie"),
        ("Idle: sums on the host", "host_sums"),
        ("Idle: the update, less what the forward pass hides", "update"),
        ("Idle: the update of replicas, less what later passes hide", "replica_update"),
        ("Idle: weight copies between workers", "weight_copies"),
    ]:
        cells = (
            f"{column['part_seconds'][key]:.2f} s"
            + (f" ({column['part_gb'][key]:.0f} GB)" if key in column["part_gb"] else "")
            for column in columns
        )
        print(f"| {title} | {' | '.join(cells)} |")
    for title, key, form in [
        ("GPU idle", "idle_seconds", "{:.2f} s"),
        ("Step", "step_seconds", "{:.2f} s"),
        ("All steps of the recipe", "days", "{:.1f} days"),
    ]:
        print(f"| **{title}** | {' | '.join(form.format(column[key]) for column in columns)} |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--json", action="store_true", help="print JSON instead of tables")
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="change a key of the recipe")
    parser.add_argument("--class-path", help="count these classes instead of building the checkout")
    options = parser.parse_args()
    if options.class_path is None:
        if subprocess.call([str(HOME / "steel"), "--version"], stdout=subprocess.DEVNULL) != 0:
            sys.exit("The checkout could not be built.")
        options.class_path = class_path(HOME)
    if os.environ.get("STAND_IN_MODE") != "count":
        cuda = str(HOME / ".ci/cuda")
        os.execv(cuda, [cuda, "--count", sys.executable, *sys.argv, "--class-path", options.class_path])
    with tempfile.TemporaryDirectory(prefix="steel-gpu-step-") as name:
        folder = Path(name)
        (folder / "llama.json").write_text(json.dumps(LLAMA))
        (folder / "small.json").write_text(json.dumps(SMALL))
        counts = count_steelworks(folder, options.class_path, options.set)
        result = step(counts["recipe"], counts["host"])
        result["llama_1b"] = {
            "steelworks": step(counts["llama"], counts["host"]),
            "transformers": asdict(count_transformers(folder / "llama.json", counts["llama"])),
        }
    result["host_bytes_per_element"] = counts["host"]
    result["assumptions"] = ASSUMPTIONS
    if options.json:
        print(json.dumps(result, indent=2))
    else:
        print_tables(result)


if __name__ == "__main__":
    main()
