"""Peak disk and open files of `steel prepare` with a deduplicator, on synthetic Chinese pages of 2.7 KB."""

import os
import random
import subprocess
import time
from contextlib import suppress
from pathlib import Path

from . import Bench, Figures, Row, linear

FULL = 740_000_000
THREADS = 16
# A search task has at most 9 files open. The task that writes the 64 partitions runs alone.
SEARCH_FILES = 9 * THREADS
OPERATORS = {
    "jaccard": "document_jaccard_deduplicator: {jaccard_threshold: 0.75}",
    "simhash": "document_simhash_deduplicator: {tokenization: punctuation, window_size: 4}",
}


def write_pages(folder: Path, count: int) -> None:
    """Every fifth page repeats the one before it, except for its last sentence."""
    rng = random.Random(1)
    letters = [chr(0x4E00 + i) for i in range(3000)]
    sentences = ["".join(rng.choices(letters, k=29)) + "。" for _ in range(100_000)]
    page: list[str] = []
    with (folder / "pages.jsonl").open("w", encoding="utf-8") as out:
        for number in range(count):
            page = [*page[:-1], rng.choice(sentences)] if number % 5 == 4 else rng.choices(sentences, k=30)
            out.write('{"text": "' + "".join(page) + '"}\n')


def disk_bytes(folder: Path) -> int:
    """Counts by inode, because files are renamed during the walk."""
    blocks = {}
    for parent, _, names in os.walk(folder):
        for name in names:
            with suppress(FileNotFoundError):
                stat = Path(parent, name).stat()
                blocks[stat.st_ino] = stat.st_blocks
    return 512 * sum(blocks.values())


def open_files(pid: int, folder: Path) -> tuple[int, int]:
    """The numbers of open files inside and outside a folder."""
    inside = []
    # The descriptors of a process that is exiting belong to root.
    with suppress(FileNotFoundError, PermissionError):
        for descriptor in Path(f"/proc/{pid}/fd").iterdir():
            with suppress(FileNotFoundError):
                inside.append(str(descriptor.readlink()).startswith(str(folder)))
    return inside.count(True), inside.count(False)


def measure(bench: Bench, size: int) -> Figures:
    pages = bench.kept(f"pages-{size}", lambda folder: write_pages(folder, size)) / "pages.jsonl"
    figures: Figures = {"input_bytes": pages.stat().st_size, "other_open_files": 0}
    for name, operator in OPERATORS.items():
        recipe = bench.work / f"{name}.yaml"
        recipe.write_text(f"process:\n  - {operator}\n")
        out = bench.empty("clean").resolve()
        command = [bench.steel, "prepare", "--in", pages, "--recipe", recipe, "--out", out, "--threads", THREADS]
        disk = files = 0
        with subprocess.Popen([str(word) for word in command], stdout=subprocess.DEVNULL) as process:
            while process.poll() is None:
                inside, outside = open_files(process.pid, out)
                disk, files = max(disk, disk_bytes(out)), max(files, inside)
                figures["other_open_files"] = max(figures["other_open_files"], outside)
                time.sleep(0.02)
        if process.returncode:
            raise subprocess.CalledProcessError(process.returncode, process.args)
        figures |= {f"{name}_peak_bytes": disk, f"{name}_open_files": files}
    return figures | {"peak_over_input": figures["jaccard_peak_bytes"] / figures["input_bytes"]}


def compute(small: Figures, large: Figures) -> Figures:
    """At the measured sizes, sorts fit in memory. At full size, each thread also spills 16 bytes per document."""
    text = linear(small, large, "input_bytes", FULL)
    peak = linear(small, large, "jaccard_peak_bytes", FULL) + 16 * THREADS * FULL
    files = max(SEARCH_FILES, *(large[f"{name}_open_files"] for name in OPERATORS)) + large["other_open_files"]
    return {"input_bytes": text, "peak_bytes": peak, "peak_over_input": peak / text, "open_files_at_most": files}


ROW = Row(
    target="peak disk at most 2.6 times the input; fewer than 1,000 open files",
    unit="documents",
    small=10_000,
    full=FULL,
    measure=measure,
    compute=compute,
)
