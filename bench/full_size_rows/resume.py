"""Seconds from the start of a process to its first new step, for a large run and a tiny one.

resume: `steel train --resume` after an orderly stop. failover: that process and its worker are killed, and a new
control node takes the run over from its journal and files. The time to detect a lost node is not included.

12,000 shards have 100 GB, a million synthetic steps and a checkpoint every 20,000. The first call hashes them once.
"""

import functools
import json
import os
import shutil
import signal
import subprocess
import time
from pathlib import Path

from . import TINY_MODEL, Bench, Figures, Row, linear, sparse_shards

SHARDS = 12_000
SHARD_TOKENS = 65 * 32_052
STEPS = 1_000_000
KEEP_EVERY = 20_000
BATCH = 4
RECIPE = {
    "kind": "pretrain",
    "model": {"config": "config.json"},
    "data": {"train": [{"path": "shards"}], "sequence_length": 64},
    "train": {"steps": 50 * STEPS, "global_batch": BATCH, "micro_batch": 2, "precision": "fp32", "ignore_index": 511},
    "checkpoint": {"every_steps": KEEP_EVERY, "keep_every": KEEP_EVERY},
}
TRAIN = ["train", "recipe.yaml"]
RESUME = [*TRAIN, "--resume"]


def size_of(file: Path) -> int:
    return file.stat().st_size if file.exists() else 0


def run_until(
    bench: Bench, folder: Path, command: list[str], grows: str = "ledger.jsonl", kill: bool = False
) -> tuple[Figures, list[str]]:
    """Runs a node until a file of the run grows. Returns what that cost, and the node's Java command."""
    file = folder / "run" / grows
    before, began = size_of(file), time.monotonic()
    words = [str(bench.steel), *command, "--dir=run", "--workers=1", "--port=0"]
    with (
        (folder / "log").open("w") as log,
        subprocess.Popen(words, cwd=folder, stdout=log, stderr=log, start_new_session=True) as node,
    ):
        try:
            while size_of(file) <= before:
                if node.poll() is not None:
                    raise RuntimeError(f"steel ended early: see {log.name}")
                time.sleep(0.02)
            process = Path(f"/proc/{node.pid}")
            ticks = sum(map(int, (process / "stat").read_text().split()[13:15]))
            cost = {
                "seconds": time.monotonic() - began,
                "node_cpu_seconds": ticks / os.sysconf("SC_CLK_TCK"),
                "node_read_mb": int((process / "io").read_text().split()[1]) / 1e6,
            }
            java = (process / "cmdline").read_text().split("\0")
            if kill:
                os.killpg(node.pid, signal.SIGKILL)
            return cost, java
        finally:
            node.terminate()


def lengthen(file: Path, steps: int) -> None:
    """Repeats the first line for each step."""
    line = json.loads(file.read_text().partition("\n")[0])
    del line["step"]
    rest = json.dumps(line, separators=(",", ":"))[1:]
    with file.open("w") as out:
        out.writelines(f'{{"step":{step},{rest}\n' for step in range(1, steps + 1))


def prepare(bench: Bench, shards: int, folder: Path) -> None:
    sparse_shards(folder / "shards", shards, SHARD_TOKENS)
    (folder / "config.json").write_text(json.dumps(TINY_MODEL))
    (folder / "recipe.yaml").write_text(json.dumps(RECIPE))
    _, java = run_until(bench, folder, TRAIN)
    steps = STEPS * shards // SHARDS
    if steps < 5000:  # the real steps may be as many
        return
    run = folder / "run"
    for name in ("ledger.jsonl", "metrics.jsonl"):
        lengthen(run / name, steps)
    source = Path(__file__).with_name("LaterCheckpoints.java")
    saved = [*range(KEEP_EVERY, steps, KEEP_EVERY), steps]
    arguments = ["-cp", java[java.index("-cp") + 1], source, run / "checkpoints", *saved]
    opens = "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED"
    subprocess.run([java[0], opens, *map(str, arguments)], check=True)
    # a real run writes its bookmarks, TensorBoard events and plots on the way; the plots come last
    shutil.rmtree(run / "plots")
    run_until(bench, folder, RESUME, grows="plots/loss.svg")


@functools.cache
def restarts(bench: Bench, shards: int) -> Figures:
    folder = bench.kept(f"shards-{shards}", functools.partial(prepare, bench, shards))
    costs = {
        "resume": run_until(bench, folder, RESUME, kill=True)[0],
        "failover": run_until(bench, folder, ["up", "--no-save"])[0],
    }
    return {f"{name}_{key}": value for name, cost in costs.items() for key, value in cost.items()}


def measure(bench: Bench, shards: int) -> Figures:
    tiny = {f"tiny_{key}": value for key, value in restarts(bench, 1).items()}
    return restarts(bench, shards) | tiny


def compute(small: Figures, large: Figures) -> Figures:
    return {
        f"{name}_ratio": linear(small, large, f"{name}_seconds", SHARDS) / large[f"tiny_{name}_seconds"]
        for name in ("resume", "failover")
    }


ROW = Row("at most 1.5 times the time for a tiny run", "shards", SHARDS // 10, SHARDS, measure, compute)
