"""Measures how fast documents and conversations are encoded.

    pip install gigatoken==0.10.0 tokenizers==1.0.1
    python3 bench/encoding.py pack CORPORA [--gigatoken TOKENIZER ...] [--tokenizers TOKENIZER ...]
    python3 bench/encoding.py conversations MODEL [--baseline OTHER/steel]

`pack` measures `steel pack` on one core, beside gigatoken or Hugging Face's tokenizers, and fails unless the ids are
equal. It builds an English and a Chinese corpus in the folder CORPORA if they are missing. Each TOKENIZER is a folder.
The baseline only reads, parses and encodes, while `steel pack` also writes, hashes and syncs its shards.

`conversations` measures `steel data show`. MODEL is a model folder with a chat template. Every file has the same number
of turns, in conversations of 1, 10 or 100 turns.

A figure of Steelworks is the command's time, less that for a file with one row. It includes the JIT compiler's work.
"""

import argparse
import json
import os
import random
import resource
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import NamedTuple

from debian_corpora import build_corpora

HOME = Path(__file__).resolve().parent.parent


class Seconds(NamedTuple):
    cpu: float
    elapsed: float


def timed(*command: str | Path) -> Seconds:
    before, start = resource.getrusage(resource.RUSAGE_CHILDREN), time.perf_counter()
    result = subprocess.run(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
    after, end = resource.getrusage(resource.RUSAGE_CHILDREN), time.perf_counter()
    if result.returncode != 0:
        sys.exit(f"{command[0]} failed:\n{result.stderr}")
    return Seconds(after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime, end - start)


def median(times: list[Seconds]) -> Seconds:
    return Seconds(*map(statistics.median, zip(*times, strict=True)))


def compare(steel: Path, library: str, tokenizer: Path, corpus: Path, rounds: int) -> None:
    """Alternates a pack of one row, a pack of the corpus and the baseline, each in a new process."""
    starts, packs, baselines = [], [], []
    for _ in range(rounds):
        with tempfile.TemporaryDirectory() as temporary:
            folder = Path(temporary)
            (folder / "row.jsonl").write_text('{"text": "One row."}\n')
            pack = (steel, "pack", "--tokenizer", tokenizer)
            starts.append(timed(*pack, "--in", folder / "row.jsonl", "--out", folder / "row"))
            packs.append(timed(*pack, "--in", corpus, "--out", folder / "shards"))
            script = HOME / "bench" / "encoding_baseline.py"
            command = (sys.executable, script, library, tokenizer, corpus, folder / "shards")
            result = subprocess.run(command, stdout=subprocess.PIPE)
            if result.returncode != 0:
                sys.exit(result.returncode)
            baselines.append(Seconds(**json.loads(result.stdout)))
    megabytes = corpus.stat().st_size / 1e6
    print(f"{tokenizer.name}, {corpus.name}, {megabytes:.1f} MB: the ids equal those of {library}")
    for clock, start, whole, baseline in zip(Seconds._fields, *map(median, (starts, packs, baselines)), strict=True):
        ours = whole - start
        print(
            f"  {clock} time: pack {megabytes / ours:.1f} MB/s after a start-up of {start:.2f} s,"
            f" {library} {megabytes / baseline:.1f} MB/s, speed ratio {baseline / ours:.2f}",
            flush=True,
        )


def measure_pack(options: argparse.Namespace) -> None:
    if not options.gigatoken and not options.tokenizers:
        sys.exit("name a tokenizer's folder with --gigatoken or --tokenizers")
    corpora = build_corpora(options.corpora)
    # The launcher builds what has changed, which must not be timed.
    subprocess.run([options.steel, "--version"], check=True)
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    for library in ("gigatoken", "tokenizers"):
        for tokenizer in getattr(options, library):
            for corpus in corpora:
                compare(options.steel, library, tokenizer.resolve(), corpus, options.rounds)


def write_recipe(folder: Path, model: Path, rows: int, turns: int) -> Path:
    words = (HOME / "LICENSE").read_text().split()
    choose = random.Random(1).choices
    with open(folder / "rows.jsonl", "w") as file:
        for _ in range(rows):
            roles = ["user", "assistant"] * turns
            messages = [{"role": role, "content": " ".join(choose(words, k=20))} for role in roles]
            print(json.dumps({"messages": messages}), file=file)
    data = {"train": [{"path": "rows.jsonl"}], "sequence_length": 8192, "template": "model"}
    train = {"steps": 1, "global_batch": 1, "micro_batch": 1}
    recipe = folder / "recipe.yaml"
    recipe.write_text(json.dumps({"kind": "sft", "model": {"init": str(model)}, "data": data, "train": train}))
    return recipe


def measure_conversations(options: argparse.Namespace) -> None:
    with tempfile.TemporaryDirectory() as temporary:
        folder, model = Path(temporary), options.model.resolve()
        for steel in filter(None, [HOME / "steel", options.baseline]):
            start = min(timed(steel, "data", "show", write_recipe(folder, model, 1, 1)).cpu for _ in range(2))
            for turns in options.turns:
                rows = options.total // turns
                seconds = timed(steel, "data", "show", write_recipe(folder, model, rows, turns)).cpu - start
                print(f"{steel}: {turns} turns, {1000 * seconds / rows:.3f} CPU ms per row", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    commands = parser.add_subparsers(required=True, metavar="pack|conversations")
    pack = commands.add_parser("pack")
    pack.set_defaults(measure=measure_pack)
    pack.add_argument("corpora", type=Path)
    pack.add_argument("--gigatoken", type=Path, nargs="+", default=[], help="tokenizers to run beside gigatoken")
    pack.add_argument("--tokenizers", type=Path, nargs="+", default=[], help="tokenizers to run beside Hugging Face's")
    pack.add_argument("--rounds", type=int, default=5, help="runs for each median")
    pack.add_argument("--steel", type=Path, default=HOME / "steel", help="the launcher to measure")
    conversations = commands.add_parser("conversations")
    conversations.set_defaults(measure=measure_conversations)
    conversations.add_argument("model", type=Path)
    conversations.add_argument("--baseline", type=Path, help="the launcher of another checkout")
    conversations.add_argument("--total", type=int, default=100_000, help="turns in each file")
    conversations.add_argument("--turns", type=int, nargs="+", default=[1, 10, 100], help="turns in a conversation")
    options = parser.parse_args()
    options.measure(options)


if __name__ == "__main__":
    main()
