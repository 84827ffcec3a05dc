#!/usr/bin/env python3
"""Draws the README's picture: the loss of a run whose workers are killed, on top of that of an undisturbed run.

    python3 tools/draw_kills.py [--steel ./steel] [--out docs/images/kills.svg] [--work DIR]

Both runs train the tutorial's model on the text of docs/guides, so the hashes depend on that text and on the CPU model.
One run has a single worker. The other has two, which get SIGKILL in turn. The exit code is 1, and nothing is drawn,
if the losses or the weights differ. --work keeps the runs, and a later call with the same folder only draws them again.
"""

import argparse
import json
import math
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parent.parent
STEPS = 600
STEPS_BETWEEN_KILLS = 30  # with both workers, so that the one that was killed has its state again
LAST_KILL = STEPS - 40
TIMEOUT_SECONDS = 900

WIDTH, HEIGHT = 840, 330
LEFT, RIGHT, TOP, BOTTOM = 48, 820, 96, 288
# These colours are legible on a light and on a dark page.
TEXT, UNDISTURBED, KILLED = "#768390", "#4493f8", "#e5530f"


@dataclass(frozen=True)
class Run:
    losses: list[float]
    kills: list[int]  # the first step that lacked each killed worker
    weights: str


def records(file: Path) -> list[dict[str, Any]]:
    """Reads the whole lines of a file that a run may still be writing."""
    return [json.loads(line) for line in file.read_text().split("\n")[:-1]] if file.exists() else []


def run_steel(steel: Path, work: Path, command: str) -> str:
    return subprocess.run(
        [steel, *command.split()], cwd=work, check=True, stdout=subprocess.PIPE, text=True, timeout=TIMEOUT_SECONDS
    ).stdout


def prepare(steel: Path, work: Path) -> None:
    for name in ("tutorial.yaml", "tutorial.json"):
        shutil.copy(ROOT / "docs/examples" / name, work)
    (work / "text.txt").write_bytes(b"".join(page.read_bytes() for page in sorted(ROOT.glob("docs/guides/*.md"))))
    run_steel(steel, work, "tokenizer train --in text.txt --vocab-size 512 --out tokenizer")
    run_steel(steel, work, "pack --in text.txt --tokenizer tokenizer --block 65 --out shards")


def kill_worker(node: int, slot: int) -> None:
    """Kills a worker among the children of the node's process."""
    found = subprocess.check_output(["pgrep", "-P", str(node), "-f", f"WorkerMain .*--worker [^ ]*/w{slot} "])
    os.kill(int(found), signal.SIGKILL)


def kill_repeatedly(node: subprocess.Popen[bytes], metrics: Path) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    kills = 0
    last_generation = 0
    while node.poll() is None and time.monotonic() < deadline:
        whole = [step for step in records(metrics) if step["generation"] > last_generation and step["workers"] == 2]
        if len(whole) >= STEPS_BETWEEN_KILLS and whole[-1]["step"] <= LAST_KILL:
            kill_worker(node.pid, kills % 2)
            kills += 1
            last_generation = whole[-1]["generation"]
        time.sleep(0.2)


def train(steel: Path, work: Path, name: str, kill: bool) -> None:
    command = f"train tutorial.yaml --dir {name} --workers {2 if kill else 1} --set train.steps={STEPS}"
    with subprocess.Popen([steel, *command.split()], cwd=work) as node:
        try:
            if kill:
                kill_repeatedly(node, work / name / "metrics.jsonl")
            if node.wait(TIMEOUT_SECONDS) != 0:
                sys.exit(f"steel {command} failed")
        finally:
            node.terminate()


def read_run(steel: Path, work: Path, name: str) -> Run:
    steps = records(work / name / "metrics.jsonl")
    if len(steps) != STEPS:
        sys.exit(f"{work / name} has {len(steps)} of {STEPS} steps. Delete it, and run this script again")
    kills = [step["step"] for before, step in pairwise(steps) if step["workers"] < before["workers"]]
    digest = re.findall("[0-9a-f]{64}", run_steel(steel, work, f"checkpoint hash --weights {name}"))[0]
    return Run([step["loss"] for step in steps], kills, digest)


def text(x: float, y: float, content: str, attributes: str = "") -> str:
    return f'<text x="{x:.1f}" y="{y:.1f}" {attributes}>{content}</text>'


def draw(undisturbed: Run, killed: Run) -> str:
    low, high = math.floor(min(killed.losses)), max(killed.losses)

    def x(step: int) -> float:
        return LEFT + (RIGHT - LEFT) * step / STEPS

    def y(loss: float) -> float:
        return BOTTOM - (BOTTOM - TOP) * (loss - low) / (high - low)

    parts = []
    for loss in range(low, math.floor(high) + 1):
        parts.append(f'<path d="M{LEFT} {y(loss):.1f}H{RIGHT}" stroke="{TEXT}" stroke-opacity="0.25"/>')
        parts.append(text(LEFT - 10, y(loss) + 5, str(loss), 'text-anchor="end"'))
    for step in range(0, STEPS + 1, 100):
        parts.append(text(x(step), BOTTOM + 20, str(step), 'text-anchor="middle"'))
    parts.append(text((LEFT + RIGHT) / 2, HEIGHT - 4, "step", 'text-anchor="middle"'))
    parts.append(text(-(TOP + BOTTOM) / 2, 16, "loss", 'text-anchor="middle" transform="rotate(-90)"'))
    for step in killed.kills:
        line = f"M{x(step):.1f} {TOP - 8}V{y(killed.losses[step - 1]):.1f}"
        parts.append(f'<path d="{line}" stroke="{KILLED}" stroke-dasharray="3 4"/>')
        parts.append(text(x(step), TOP - 14, "kill -9", f'text-anchor="middle" fill="{KILLED}" font-size="13"'))
    curves = [
        (undisturbed, "One worker, undisturbed", f'stroke="{UNDISTURBED}" stroke-width="7" stroke-opacity="0.55"'),
        (killed, f"Two workers, {len(killed.kills)} kills", f'stroke="{KILLED}" stroke-width="1.4"'),
    ]
    for row, (run, label, stroke) in enumerate(curves):
        points = " ".join(f"{x(step):.1f},{y(loss):.1f}" for step, loss in enumerate(run.losses, 1))
        parts.append(f'<polyline points="{points}" fill="none" stroke-linejoin="round" {stroke}/>')
        baseline = 22 + 24 * row
        parts.append(f'<path d="M{LEFT} {baseline - 5}h32" {stroke}/>')
        parts.append(text(LEFT + 42, baseline, label, 'font-size="16" font-weight="bold"'))
        digest = f"weights: sha256 {run.weights[:24]}…"
        parts.append(text(RIGHT, baseline, digest, 'font-size="16" font-family="monospace" text-anchor="end"'))
    return "\n".join(
        [
            f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{HEIGHT}" viewBox="0 0 {WIDTH} {HEIGHT}"'
            f' font-family="sans-serif" font-size="14" fill="{TEXT}" role="img">',
            "<title>A run with killed workers has the losses and the weights of an undisturbed run</title>",
            *parts,
            "</svg>\n",
        ]
    )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--steel", type=Path, default=ROOT / "steel")
    parser.add_argument("--out", type=Path, default=ROOT / "docs/images/kills.svg")
    parser.add_argument("--work", type=Path)
    options = parser.parse_args()
    steel = options.steel.absolute()
    with tempfile.TemporaryDirectory() as temporary:
        work = options.work or Path(temporary)
        work.mkdir(parents=True, exist_ok=True)
        if not (work / "shards").exists():
            prepare(steel, work)
        for name, kill in (("undisturbed", False), ("killed", True)):
            if not (work / name).exists():
                train(steel, work, name, kill)
        undisturbed, killed = read_run(steel, work, "undisturbed"), read_run(steel, work, "killed")
    print(f"undisturbed: sha256 {undisturbed.weights}\n{len(killed.kills)} kills:     sha256 {killed.weights}")
    if (killed.losses, killed.weights) != (undisturbed.losses, undisturbed.weights):
        sys.exit("The runs differ")
    if len(killed.kills) < 2:
        sys.exit("The run ended before its second kill. Raise STEPS")
    options.out.write_text(draw(undisturbed, killed), encoding="utf-8")


if __name__ == "__main__":
    main()
