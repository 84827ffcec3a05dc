"""The rows of full_size.py. Each module whose name has no leading underscore defines one, as ROW."""

import shutil
import struct
import subprocess
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

Figures = dict[str, float]

TINY_MODEL = {
    "model_type": "qwen2", "vocab_size": 512, "hidden_size": 64, "intermediate_size": 192, "num_hidden_layers": 2,
    "num_attention_heads": 4, "num_key_value_heads": 2, "max_position_embeddings": 2048, "tie_word_embeddings": True,
}  # fmt: skip


@dataclass(frozen=True)
class Bench:
    """The launcher to measure, and the row's own folder."""

    steel: Path
    work: Path

    def run(self, *arguments: object) -> str:
        """Runs a command of steel and returns its standard output."""
        command = [str(word) for word in (self.steel, *arguments)]
        return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()

    def empty(self, name: str) -> Path:
        """Returns an empty folder."""
        folder = self.work / name
        if folder.exists():
            shutil.rmtree(folder)
        folder.mkdir(parents=True)
        return folder

    def kept(self, name: str, fill: Callable[[Path], object]) -> Path:
        """Returns a folder of inputs. Calls `fill` unless an earlier call has completed the folder."""
        complete = self.work / f"{name}.complete"
        if not complete.exists():
            fill(self.empty(name))
            complete.touch()
        return self.work / name


@dataclass(frozen=True)
class Row:
    """`measure` gets the size `small`, then ten times that. `compute` gets both results, each with the key "size"."""

    target: str
    unit: str
    small: int
    full: int
    measure: Callable[[Bench, int], Figures]
    compute: Callable[[Figures, Figures], Figures]


def linear(small: Figures, large: Figures, key: str, size: float) -> float:
    """A cost at another size, on the line through both measurements. A falling line counts as level."""
    slope = max(0, (large[key] - small[key]) / (large["size"] - small["size"]))
    return large[key] + slope * (size - large["size"])


def sparse_shards(folder: Path, count: int, tokens: int) -> None:
    """Writes shards that take almost no disk space. They differ in their first tokens, which are below 256."""
    folder.mkdir(parents=True, exist_ok=True)
    for number in range(count):
        with (folder / f"bench_{number:010d}.bin").open("wb") as shard:
            shard.write(b"LITPKDS" + struct.pack("<QBQ4i", 1, 4, tokens, *number.to_bytes(4, "little")))
            shard.truncate(24 + 4 * tokens)
