#!/usr/bin/env python3
"""Times the conversion of Megatron tokens beside sha256sum and cp on the same files.

    python bench/convert_tokens.py [--steel ./steel] [--work FOLDER] [--mb 200 2000] [--heap 256m] [--repeats 3]

Writes random 16-bit ids in documents of 1 to 1,600 tokens, of which half lack the end token. The baseline and
`steel pack` take turns, with the input in the page cache. `steel pack` syncs its output, and the baseline does not.
Prints one JSON object for each size, with the median seconds. Needs numpy, and three times the largest size on disk.
"""

import argparse
import json
import os
import shutil
import statistics
import struct
import subprocess
import tempfile
import time
from pathlib import Path

import numpy as np

DOCUMENTS_PER_WRITE = 10_000


def write_tokenizer(steel: str, work: Path) -> tuple[Path, int]:
    """Returns the folder of a tokenizer with about 32,000 tokens, and its end token, which is its last."""
    letters = np.random.default_rng(1).choice(list("abcdefghijklmnopqrstuvwxyz"), (60_000, 7))
    (work / "words.txt").write_text(" ".join("".join(word) for word in letters))
    command = [steel, "tokenizer", "train", "--in", str(work / "words.txt"), "--vocab-size", "32000", "--json"]
    trained = subprocess.run([*command, "--out", str(work / "tokenizer")], check=True, capture_output=True)
    return work / "tokenizer", json.loads(trained.stdout)["tokens"] - 1


def write_tokens(data: Path, megabytes: int, end: int) -> int:
    """Writes the .bin file and its .idx file, and returns the number of tokens that the shards must have."""
    random = np.random.default_rng(megabytes)
    lengths = random.integers(1, 1601, megabytes * 10**6 // 2 // 800, dtype=np.int32)
    with data.open("wb") as file:
        for first in range(0, len(lengths), DOCUMENTS_PER_WRITE):
            ends = np.cumsum(lengths[first : first + DOCUMENTS_PER_WRITE])
            ids = random.integers(0, end, ends[-1], dtype=np.uint16)
            ids[ends[::2] - 1] = end
            ids.tofile(file)
    with data.with_suffix(".idx").open("wb") as file:
        file.write(b"MMIDIDX\0\0" + struct.pack("<QBQQ", 1, 8, len(lengths), len(lengths) + 1))
        lengths.tofile(file)
        (2 * (np.cumsum(lengths, dtype=np.int64) - lengths)).tofile(file)
        np.arange(len(lengths) + 1, dtype=np.int64).tofile(file)
    return int(lengths.sum(dtype=np.int64)) + len(lengths) // 2


def timed(command: list[str], heap: str) -> tuple[float, int]:
    """Returns the command's seconds and its peak resident bytes."""
    os.sync()
    start = time.monotonic()
    environment = os.environ | {"STEEL_JVM_FLAGS": f"-Xmx{heap}"}
    with tempfile.TemporaryFile() as log:
        process = subprocess.Popen(command, env=environment, stdout=log, stderr=log)
        _, status, usage = os.wait4(process.pid, 0)
        seconds = time.monotonic() - start
        if status != 0:
            log.seek(0)
            raise SystemExit(f"{command[0]} failed: {log.read().decode()}")
    return seconds, usage.ru_maxrss * 1024


def measure(options: argparse.Namespace, work: Path, megabytes: int, tokenizer: Path, end: int) -> dict[str, float]:
    data, out = work / "corpus.bin", work / "out"
    expected = write_tokens(data, megabytes, end)
    files = [str(data), str(data.with_suffix(".idx"))]
    pack = [options.steel, "pack", "--in", str(data), "--tokenizer", str(tokenizer), "--out", str(out)]
    hashing, copying, packing = [], [], []
    for _ in range(options.repeats):
        out.mkdir()
        hashing.append(timed(["sha256sum", *files], options.heap)[0])
        copying.append(timed(["cp", "--reflink=never", *files, str(out)], options.heap)[0])
        shutil.rmtree(out)
        packing.append(timed(pack, options.heap))
        tokens = json.loads((out / "index.json").read_text())["tokens"]
        if tokens != expected:
            raise SystemExit(f"the shards have {tokens} tokens instead of {expected}")
        shutil.rmtree(out)
    baseline = statistics.median(hashing) + statistics.median(copying)
    seconds = statistics.median(run[0] for run in packing)
    return {
        "mb": round(data.stat().st_size / 1e6),
        "sha256sum_seconds": round(statistics.median(hashing), 2),
        "cp_seconds": round(statistics.median(copying), 2),
        "pack_seconds": round(seconds, 2),
        "rate_over_baseline": round(baseline / seconds, 2),
        "pack_peak_resident_mb": round(max(run[1] for run in packing) / 1e6),
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--steel", default=str(Path(__file__).resolve().parents[1] / "steel"))
    parser.add_argument("--work", type=Path, help="the folder for temporary files")
    parser.add_argument("--mb", type=int, nargs="+", default=[200, 2000])
    parser.add_argument("--heap", default="256m")
    parser.add_argument("--repeats", type=int, default=3)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(dir=options.work) as folder:
        tokenizer, end = write_tokenizer(options.steel, Path(folder))
        for megabytes in options.mb:
            print(json.dumps(measure(options, Path(folder), megabytes, tokenizer, end)), flush=True)


if __name__ == "__main__":
    main()
