"""The final loss with bf16 sums against fp32's. The text is Python's language reference, with a token for each byte.

Training amplifies any change of rounding. The control shows by how much: it is fp32 with another order of summation.
"""

import json
import statistics
import struct
from pydoc_data.topics import topics

from . import TINY_MODEL, Bench, Figures, Row

LENGTH = 64
RUNS = {"fp32": "train.reduce_dtype=fp32", "bf16": "train.reduce_dtype=bf16", "control": "train.micro_batch=2"}
RECIPE = """kind: pretrain
model: {{config: config.json}}
data: {{train: [{{path: shards}}], sequence_length: {length}}}
train:
  steps: {steps}
  global_batch: 8
  micro_batch: 1
  optimizer: {{lr: 3.0e-4}}
  schedule: {{warmup_steps: {warmup}, micro_steps: 1}}
  precision: fp32
  ignore_index: 511
  validate_every: 0
"""


def measure(bench: Bench, steps: int) -> Figures:
    work = bench.empty("runs")
    text = "".join(topics.values()).encode()
    text = text[: len(text) - len(text) % (LENGTH + 1)]
    (work / "shards").mkdir()
    shard = b"LITPKDS" + struct.pack(f"<QBQ{len(text)}i", 1, 4, len(text), *text)
    (work / "shards/text_0000000000.bin").write_bytes(shard)
    (work / "config.json").write_text(json.dumps(TINY_MODEL), encoding="utf-8")
    recipe = work / "recipe.yaml"
    recipe.write_text(RECIPE.format(length=LENGTH, steps=steps, warmup=steps // 10), encoding="utf-8")
    losses = {}
    for name, setting in RUNS.items():
        bench.run("train", recipe, "--dir", work / name, "--workers=1", f"--set={setting}")
        lines = (work / name / "metrics.jsonl").read_text(encoding="utf-8").splitlines()
        last_tenth = lines[-max(1, steps // 10) :]
        losses[f"{name}_loss"] = statistics.mean(json.loads(line)["loss"] for line in last_tenth)
    return losses | {
        f"{name}_percent": 100 * (losses[f"{name}_loss"] / losses["fp32_loss"] - 1) for name in ("bf16", "control")
    }


def compute(_small: Figures, _large: Figures) -> Figures:
    """A loss cannot be extrapolated to a longer run."""
    return {}


ROW = Row(
    target="The final loss with bf16 sums is within 0.5 % of fp32's",
    unit="steps",
    small=60,
    full=1_070_000,
    measure=measure,
    compute=compute,
)
