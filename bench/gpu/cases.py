"""The measured cases. Their models have the published shapes in models.json, and random weights."""

import json
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Literal

SHAPES: dict[str, dict[str, Any]] = json.loads((Path(__file__).parent / "models.json").read_text())

# GRPO's answers to each prompt, and the tokens of each answer and of each reply of the server.
ANSWERS = 8
NEW_TOKENS = 256


@dataclass(frozen=True)
class Case:
    """A step has `rows` rows of `length` tokens. The rows of GRPO are prompts, and those of a server are clients."""

    name: str
    kind: Literal["pretrain", "sft", "grpo", "serve"]
    model: str
    rows: int
    micro_batch: int = 1
    length: int = 1024
    base: Literal["unquantized", "nf4"] | None = None
    """The format of the frozen weights under an adapter of rank 16, or None for full training."""
    train: dict[str, Any] = field(default_factory=dict)

    @property
    def micro_batches(self) -> int:
        return self.rows // self.micro_batch

    @property
    def step_tokens(self) -> int:
        """The positions of a step's rows, or the tokens that it generates."""
        return self.rows * {"grpo": ANSWERS * NEW_TOKENS, "serve": NEW_TOKENS}.get(self.kind, self.length)

    @property
    def has_baseline(self) -> bool:
        return self.kind in ("pretrain", "sft") and self.base != "nf4"


CASES = {
    case.name: case
    for case in [
        # Steel-LLM's recipe has one micro-batch in each leaf, and sums in bf16.
        Case("pretrain-steel", "pretrain", "steel", 64, 8, 2048, train={"accumulate": 1, "reduce_dtype": "bf16"}),
        Case("pretrain-qwen2.5-1.5b", "pretrain", "qwen2.5-1.5b", 64, 8, 2048),
        Case("pretrain-smollm2-135m", "pretrain", "smollm2-135m", 64, 16, 2048),
        Case("full-qwen3-0.6b", "sft", "qwen3-0.6b", 16, 4),
        Case("lora-qwen3-0.6b", "sft", "qwen3-0.6b", 16, 4, base="unquantized"),
        Case("lora-qwen3.5-0.8b", "sft", "qwen3.5-0.8b", 16, 4, base="unquantized"),
        Case("lora-gemma3-1b", "sft", "gemma3-1b", 16, 4, base="unquantized"),
        Case("lora-qwen3-8b", "sft", "qwen3-8b", 16, 4, base="unquantized"),
        Case("qlora-qwen3-8b", "sft", "qwen3-8b", 16, 4, base="nf4"),
        Case("grpo-qwen2.5-1.5b", "grpo", "qwen2.5-1.5b", 8, 8, base="unquantized"),
        Case("grpo-qwen3.5-0.8b", "grpo", "qwen3.5-0.8b", 8, 8, base="unquantized"),
        Case("serve-qwen2.5-1.5b", "serve", "qwen2.5-1.5b", 64),
    ]
}

# These check the scripts in seconds, also on a CPU.
TINY_CASES = {
    case.name: case
    for case in [
        Case("pretrain-tiny", "pretrain", "tiny", 4, 2, 64),
        Case("lora-tiny", "sft", "tiny", 2, 1, base="unquantized"),
        Case("grpo-tiny", "grpo", "tiny", 1, 1, base="unquantized"),
        Case("serve-tiny", "serve", "tiny", 4),
    ]
}
