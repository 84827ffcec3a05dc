"""The serial share of steel pack: the CPU time of its ordered writer over that of the whole process."""

import contextlib
import json
import os
import random
import subprocess
import time
from pathlib import Path

from . import Bench, Figures, Row, linear

FULL_MB = 2_000_000


def write_text(folder: Path, megabytes: int) -> None:
    """Writes documents of about 3 kB, made of random words."""
    draw = random.Random(1)
    words = ["".join(draw.choices("etaoinshrdlucmfw", k=draw.randint(2, 9))) for _ in range(200_000)]
    sentences = [" ".join(draw.choices(words, k=50)) + "." for _ in range(20_000)]
    with (folder / "text.jsonl").open("w") as text:
        written = 0
        while written < megabytes * 1_000_000:
            written += text.write(json.dumps({"text": " ".join(draw.choices(sentences, k=9))}) + "\n")


def cpu_seconds(command: list[str]) -> Figures:
    """Runs the launcher, which becomes the JVM. The writer is Java's main thread, which Linux names "java"."""
    ticks: dict[Path, int] = {}
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
        while not (ended := os.wait4(process.pid, os.WNOHANG))[0]:
            # A thread may end while it is read.
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                for stat in Path(f"/proc/{process.pid}/task").glob("*/stat"):
                    name, fields = stat.read_text().rsplit(")", 1)
                    if name.endswith("(java"):
                        ticks[stat] = sum(map(int, fields.split()[11:13]))
            time.sleep(0.02)
    _, status, used = ended
    if status:
        raise subprocess.CalledProcessError(os.waitstatus_to_exitcode(status), command)
    return {"cpu_s": used.ru_utime + used.ru_stime, "serial_s": max(ticks.values()) / os.sysconf("SC_CLK_TCK")}


def measure(bench: Bench, size: int) -> Figures:
    sample = bench.kept("sample", lambda folder: write_text(folder, 1))
    trained = bench.kept(
        "trained",
        lambda folder: bench.run("tokenizer", "train", "--in", sample, "--vocab-size", 4096, "--out", folder / "bpe"),
    )
    text = bench.kept(f"text-{size}", lambda folder: write_text(folder, size))
    command = [bench.steel, "pack", "--in", text, "--tokenizer", trained / "bpe", "--out", bench.empty("shards")]
    return cpu_seconds([str(word) for word in command])


def compute(small: Figures, large: Figures) -> Figures:
    cpu, serial = (linear(small, large, key, FULL_MB) for key in ("cpu_s", "serial_s"))
    return {"cpu_hours": cpu / 3600, "serial_hours": serial / 3600, "serial_percent": 100 * serial / cpu}


ROW = Row(target="serial share under 5 %", unit="MB of text", small=50, full=FULL_MB, measure=measure, compute=compute)
