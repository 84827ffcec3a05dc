"""Writes the expected values of the Muon tests. Needs PyTorch 2.9 or newer, and transformers.

Usage: python tools/make_muon_cases.py

Each case runs twice: with torch.optim.Muon as it is ("bf16"), and without its cast to bf16 ("fp32").
"""

import json
import zlib
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any
from unittest import mock

import torch
from safetensors.torch import load_file
from transformers import Qwen2Config, Qwen2ForCausalLM

GOLDENS = Path(__file__).parent.parent / "gpu-actors/src/test/resources/goldens"
STEPS = 20
SAMPLES = 16
RATE = 0.004
LAYER = "model.layers.0."
DEFAULTS = {"adjust_lr_fn": "match_rms_adamw"}
OTHER = {"adjust_lr_fn": "original", "momentum": 0.8, "nesterov": False, "ns_steps": 7}
DENSE = {
    "model.embed_tokens.weight": [61, 16],
    LAYER + "self_attn.q_proj.weight": [16, 16],
    LAYER + "self_attn.v_proj.weight": [8, 16],
    LAYER + "self_attn.v_proj.bias": [8],
    LAYER + "mlp.up_proj.weight": [21, 16],
    LAYER + "input_layernorm.weight": [16],
    "lm_head.weight": [61, 16],
}
LARGE = {LAYER + "mlp.up_proj.weight": [72001, 16], LAYER + "mlp.down_proj.weight": [16, 72001]}
EXPERTS = {LAYER + "mlp.experts.1.up_proj.weight": [12, 16], LAYER + "mlp.gating.weight": [3, 16]}
LORA = {LAYER + "self_attn.v_proj.lora_A.weight": [4, 16], LAYER + "self_attn.v_proj.lora_B.weight": [8, 4]}


def optimizer(name: str, weight: Any, settings: dict[str, Any]) -> Any:
    rate = RATE * (3 if "embed" in name or "up_proj" in name else 1)
    decay = 0 if name.endswith(".bias") else 0.1
    if weight.dim() == 2 and ".layers." in name:
        return torch.optim.Muon([weight], lr=rate, weight_decay=decay, **settings)
    return torch.optim.AdamW([weight], lr=rate, weight_decay=decay, betas=(0.9, 0.95))


def noise(name: str, step: int, shape: list[int]) -> Any:
    """Returns the same pseudo-random numbers as MuonTest.noise."""
    x = torch.arange(torch.Size(shape).numel()) + zlib.crc32(f"{name} {step}".encode())
    for _ in range(2):
        x = ((x >> 16) ^ x) * 0x45D9F3B & 0xFFFFFFFF
    return ((x >> 16) / 65536 - 0.5).view(shape)


def changes(shapes: dict[str, list[int]], settings: dict[str, Any]) -> dict[str, list[float]]:
    """Returns evenly spaced elements of each parameter's change, under random gradients."""
    result = {}
    for name, shape in shapes.items():
        weight = noise(name, 0, shape)
        update = optimizer(name, weight, settings)
        for step in range(1, STEPS + 1):
            weight.grad = noise(name, step, shape) / (1 + step % 2)
            update.step()
        change = (weight - noise(name, 0, shape)).flatten()
        result[name] = [round(change[i * (len(change) - 1) // (SAMPLES - 1)].item(), 8) for i in range(SAMPLES)]
    return result


def losses() -> list[float]:
    """Trains a small Qwen2 on one batch, and returns the loss of each step."""
    config = Qwen2Config.from_json_file(GOLDENS / "raw_raw/config.json")
    config.intermediate_size //= config.mlp_div_ratio
    model = Qwen2ForCausalLM(config)
    model.load_state_dict(load_file(GOLDENS / "raw_raw/model.safetensors"))
    updates = [optimizer(name, weight, DEFAULTS) for name, weight in model.named_parameters()]
    batch = (torch.arange(4 * 49) ** 2 % 499).view(4, 49)
    result = []
    for _ in range(STEPS):
        loss = torch.nn.functional.cross_entropy(model(batch[:, :-1]).logits.flatten(0, 1), batch[:, 1:].flatten())
        loss.backward()
        torch.nn.utils.clip_grad_norm_(model.parameters(), 1)
        for update in updates:
            update.step()
        model.zero_grad()
        result.append(round(loss.item(), 7))
    return result


def main() -> None:
    torch.set_num_threads(1)
    cases: dict[str, Callable[[], object]] = {
        "dense": partial(changes, DENSE, DEFAULTS),
        "other_settings": partial(changes, DENSE, OTHER),
        "large": partial(changes, LARGE, DEFAULTS),
        "experts": partial(changes, EXPERTS, DEFAULTS),
        "lora": partial(changes, LORA, DEFAULTS),
        "losses": losses,
    }
    lines = [f'"torch": "{torch.__version__}"']
    for name, case in cases.items():
        with mock.patch.object(torch.Tensor, "bfloat16", torch.Tensor.clone):
            fp32 = case()
        lines.append(f'"{name}": {json.dumps({"bf16": case(), "fp32": fp32})}')
    (GOLDENS / "trajectory/muon.json").write_text("{" + ",\n".join(lines) + "}\n")


if __name__ == "__main__":
    main()
