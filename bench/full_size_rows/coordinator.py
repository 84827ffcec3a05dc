"""The real coordinator of a run of 8 B parameters, with stand-ins for its workers. See CoordinatorLoad.java."""

import json

from . import Bench, Figures, Row, linear
from ._program import figures_of

FULL = 1024
EIGHT_BILLION = {
    "model_type": "llama", "vocab_size": 128256, "hidden_size": 4096, "intermediate_size": 14336,
    "num_hidden_layers": 32, "num_attention_heads": 32, "num_key_value_heads": 8, "max_position_embeddings": 8192,
}  # fmt: skip


def measure(bench: Bench, size: int) -> Figures:
    (bench.work / "config.json").write_text(json.dumps(EIGHT_BILLION))
    return figures_of(bench, "CoordinatorLoad.java", bench.work, size)


def compute(small: Figures, large: Figures) -> Figures:
    return {key: linear(small, large, key, FULL) for key in ("cores", "planning_seconds", "frozen_worker_seconds")}


ROW = Row(
    target="With 1,024 workers, the coordinator takes 0.2 cores, plans in 1 s, and finds a frozen worker in 20 s",
    unit="workers",
    small=103,
    full=FULL,
    measure=measure,
    compute=compute,
)
