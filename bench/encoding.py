"""Measures how fast `steel data show` encodes conversations, optionally beside another checkout.

    python3 bench/encoding.py MODEL [--baseline OTHER/steel]

MODEL is a model folder with a chat template. Every file has the same number of turns, in conversations of 1, 10 or 100
turns. A figure is the command's CPU time, less that for a file with one row.
"""

import argparse
import json
import random
import resource
import subprocess
import tempfile
from pathlib import Path

HOME = Path(__file__).resolve().parent.parent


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


def cpu_seconds(steel: Path, recipe: Path) -> float:
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    subprocess.run([str(steel), "data", "show", str(recipe)], check=True, stdout=subprocess.DEVNULL)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("model", type=Path)
    parser.add_argument("--baseline", type=Path, help="the launcher of another checkout")
    parser.add_argument("--total", type=int, default=100_000, help="turns in each file")
    parser.add_argument("--turns", type=int, nargs="+", default=[1, 10, 100], help="turns in a conversation")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as temporary:
        folder, model = Path(temporary), options.model.resolve()
        for steel in filter(None, [HOME / "steel", options.baseline]):
            start = min(cpu_seconds(steel, write_recipe(folder, model, 1, 1)) for _ in range(2))
            for turns in options.turns:
                rows = options.total // turns
                seconds = cpu_seconds(steel, write_recipe(folder, model, rows, turns)) - start
                print(f"{steel}: {turns} turns, {1000 * seconds / rows:.3f} CPU ms per row", flush=True)


if __name__ == "__main__":
    main()
