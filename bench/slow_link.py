#!/usr/bin/env python3
"""Slows one of three lab machines to a tenth of the rate that its exchange needs. Needs root.

    python bench/slow_link.py --work FOLDER [--steps 60] [--hidden 128] [--udp] [--steel ./steel]

One run trains 5 M parameters on two machines, then on three, and then with the third machine's link limited. The
needed rate is the traffic on that link before the limit. Prints a line of JSON with the median seconds of a step in
each phase, and the number of steps until the alert link_slow. Each worker has one thread.
"""

import argparse
import json
import os
import statistics
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path

from machines import CONFIG, Case, first_steps, free_port, write_job

LEAVES = 6
PATIENCE_STEPS = 100


def median_seconds(steps: list[dict[str, float]]) -> float:
    return round(statistics.median(step["seconds"] for step in steps if step["seconds"]), 3)


def steps_until(run: Path, condition: Callable[[], bool], what: str) -> list[dict[str, float]]:
    """The steps that are recorded while the condition is false."""
    steps = first_steps(run, 1)
    before = len(steps)
    while not condition():
        steps = first_steps(run, len(steps) + 1)
        if len(steps) > before + PATIENCE_STEPS:
            sys.exit(f"{what} after {PATIENCE_STEPS} steps, of {median_seconds(steps[before:])} s each")
    return steps[before:]


def settled(run: Path, workers: int, count: int) -> list[dict[str, float]]:
    """Waits for `count` steps of one generation with so many workers, and returns the later half."""
    steps = first_steps(run, count)
    while steps[-1]["workers"] != workers or steps[-count]["generation"] != steps[-1]["generation"]:
        steps = first_steps(run, len(steps) + 1)
    return steps[-count // 2 :]


def traffic(namespace: str, run: Path, count: int) -> float:
    """The bits per second in the busier direction of a machine's link, over so many steps."""

    def counters() -> list[int]:
        shown = subprocess.run(
            ["ip", "-n", namespace, "-j", "-s", "link", "show", "wire"], capture_output=True, check=True
        )
        return [json.loads(shown.stdout)[0]["stats64"][direction]["bytes"] for direction in ("rx", "tx")]

    before, start = counters(), time.monotonic()
    first_steps(run, len(first_steps(run, 1)) + count)
    return 8 * max(now - then for now, then in zip(counters(), before, strict=True)) / (time.monotonic() - start)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--steel", default=str(Path(__file__).resolve().parent.parent / "steel"))
    parser.add_argument("--work", type=Path, required=True)
    parser.add_argument("--steps", type=int, default=60)
    parser.add_argument("--hidden", type=int, default=128, help="the model's hidden size")
    parser.add_argument("--udp", action="store_true", help="send gradients with Aeron instead of TCP")
    a = parser.parse_args()
    folder, port = a.work.resolve() / "lab", free_port()
    flags = os.environ.get("STEEL_JVM_FLAGS", "") + " -Dsteel.worker.threads=1"
    flags += " -Dsteel.aeron.tcp=false" if a.udp else ""
    environment = {**os.environ, "XDG_CONFIG_HOME": str(a.work.resolve() / "config"), "STEEL_JVM_FLAGS": flags}
    cluster = f"http://127.0.0.1:{port}"

    def steel(*arguments: str) -> None:
        subprocess.run([a.steel, *arguments], env=environment, stdout=sys.stderr, check=True)

    up = [a.steel, "lab", "up", "--machines=2", f"--port={port}", f"--dir={folder}"]
    with subprocess.Popen(up, env=environment, stdout=subprocess.PIPE, text=True) as lab:
        try:
            tokens = (line.removeprefix("Token").strip() for line in lab.stdout or [] if line.startswith("Token"))
            token = next(tokens, "") or sys.exit("steel lab up failed")
            access = [f"--cluster={cluster}", f"--token-file={token}"]
            run = folder / "machines/machine-1/run"
            model = CONFIG | {"hidden_size": a.hidden, "intermediate_size": 4 * a.hidden}
            recipe = write_job(run.parent / "job", Case(3, LEAVES, "fp32", model, slow=True))
            recipe.write_text(recipe.read_text(encoding="utf-8").replace(f"min: {LEAVES}", "min: 2"), encoding="utf-8")
            steel("submit", str(recipe), "--no-upload", f"--dir={run}", *access)
            alone = median_seconds(settled(run, 2, a.steps))
            steel("lab", "add", f"--dir={folder}")
            three = median_seconds(settled(run, 3, a.steps // 2))
            needed = traffic(f"steel-lab-{lab.pid}-3", run, a.steps // 2)
            steel("lab", "slow", "3", f"--rate={round(needed / 1e4)}kbit", f"--dir={folder}")

            def is_named() -> bool:
                header = {"Authorization": "Bearer " + Path(token).read_text(encoding="utf-8").strip()}
                with urllib.request.urlopen(
                    urllib.request.Request(f"{cluster}/api/v1/status", headers=header)
                ) as answer:
                    return b"link_slow" in answer.read()

            slow = steps_until(run, is_named, "there is no alert")
            steel("status", *access)
            leaving = steps_until(
                run, lambda: first_steps(run, 1)[-1]["workers"] == 2, "the machine is still in the run"
            )
            after = median_seconds(settled(run, 2, a.steps))
            result = {
                "two_alone": alone,
                "three": three,
                "needed_mbit": round(needed / 1e6),
                "slow": median_seconds(slow),
            }
            result |= {"steps_to_alert": len(slow), "steps_to_removal": len(slow) + len(leaving), "after": after}
            print(json.dumps(result | {"after_to_two_alone": round(after / alone, 2)}), flush=True)
        finally:
            lab.terminate()


if __name__ == "__main__":
    main()
