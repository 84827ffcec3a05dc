#!/usr/bin/env python3
"""Writes what peft computes with LoRA adapters on small random models of each family, for LoraGoldenTest.

    python tools/make_lora_cases.py gpu-actors/src/test/resources/goldens/lora

Needs PyTorch, transformers 5.27, peft 0.15 or newer, and bitsandbytes 0.51.
No weights are stored: those of the model and of the adapter follow from their names, as in make_family_cases.py.
A case has the logits, samples of each gradient, and the losses and gradient norms of STEPS steps of AdamW from B = 0.
A case whose name ends in nf4 has the values that bitsandbytes gives its linear layers, and records their checksum.
"""

import argparse
import copy
import json
import random
import zlib
from pathlib import Path
from typing import Any

import bitsandbytes.functional as bnb
import peft
import torch
import transformers
from make_family_cases import CASES as FAMILIES
from make_family_cases import LENGTH, ROWS, SMALL, Config, error, sampled, set_weights, weights
from safetensors.torch import save_file

STEPS = 20
ALL = ["q_proj", "k_proj", "v_proj", "o_proj", "gate_proj", "up_proj", "down_proj"]
EVERY = ["all-linear"]
# name: a case of make_family_cases.py, rank, alpha and targets
CASES: dict[str, tuple[str, int, float, list[str]]] = {
    "llama": ("llama_tied", 4, 8, ALL),
    "llama_biases": ("llama_linear", 3, 2, ALL),
    "llama_upper_layer": ("llama", 2, 2, ["layers.1.self_attn.k_proj", "model.layers.1.mlp.up_proj"]),
    "llama_lower_layer": ("llama", 1, 3, ["layers.0.mlp.down_proj"]),
    "mistral": ("mistral", 2, 4, ALL),
    "qwen2": ("qwen2_tied", 5, 5, ALL),
    "qwen2_query_value": ("qwen2_tied", 4, 1, ["q_proj", "self_attn.v_proj"]),
    "qwen3": ("qwen3", 2, 6, ALL),
    "qwen3_5": ("qwen3_5", 2, 4, EVERY),
    "gemma3": ("gemma3_tied", 3, 3, EVERY),
    "olmo2_upper_layer": ("olmo2", 2, 2, ["layers.1.self_attn.v_proj", "layers.1.mlp.gate_proj"]),
    "phi3": ("phi3_tied_longrope", 2, 4, EVERY),
    "granite4": ("granite4_tied", 2, 4, EVERY),
    "lfm3": ("lfm3_tied", 2, 2, EVERY),
    "llama_biases_nf4": ("llama_linear", 3, 2, ALL),
    "mistral_nf4": ("mistral", 2, 4, ALL),
    "qwen3_5_nf4": ("qwen3_5", 2, 4, EVERY),
    "phi3_nf4": ("phi3_tied_longrope", 2, 4, EVERY),
}


def nf4(values: torch.Tensor) -> torch.Tensor:
    codes, state = bnb.quantize_4bit(values, blocksize=64, quant_type="nf4", compress_statistics=False)
    return torch.as_tensor(bnb.dequantize_4bit(codes, state)).reshape(values.shape)


def layer_matrices(model: Any) -> dict[str, torch.Tensor]:
    """The matrices that transformers gives to bitsandbytes."""
    modules = model.named_modules()
    return {name: each.weight for name, each in modules if isinstance(each, torch.nn.Linear) and name != "lm_head"}


def nf4_edges() -> dict[str, torch.Tensor]:
    """A block with each boundary between two levels and its neighbours, special blocks, and an incomplete one."""
    levels = torch.as_tensor(bnb.get_4bit_type("nf4", device="cpu"))
    bounds = (levels[1:] + levels[:-1]) / 2
    edges = torch.cat([levels, bounds, bounds.nextafter(bounds + 1), bounds.nextafter(bounds - 1), torch.zeros(3)])
    noise = torch.randn(20 * 64, generator=torch.Generator().manual_seed(1)).bfloat16().float()
    values = torch.cat([edges, 0.37 * edges, torch.zeros(64), 1e-41 * edges, 3e38 * edges, noise, 0.37 * edges[:61]])
    return {"nf4_original": values, "nf4_rounded": nf4(values.view(1, -1)).flatten()}


def own_name(name: str) -> str:
    """A parameter's name without what peft adds to it."""
    return name.removeprefix("base_model.model.").replace(".base_layer", "").replace(".default", "")


def build_base(config: Config, lora: Config) -> Any:
    base: Any = transformers.AutoModelForCausalLM.from_config(
        transformers.AutoConfig.for_model(**copy.deepcopy(config))
    )
    set_weights(base)
    if lora.get("base") == "nf4":
        for matrix in layer_matrices(base).values():
            matrix.data.copy_(nf4(matrix.data))
    return base


def build(config: Config, lora: Config) -> Any:
    base = build_base(config, lora)
    targets = EVERY[0] if lora["targets"] == EVERY else lora["targets"]
    model = peft.get_peft_model(base, peft.LoraConfig(r=lora["rank"], lora_alpha=lora["alpha"], target_modules=targets))
    for name, parameter in trained(model).items():
        parameter.data.copy_(weights(name, parameter.numel()).view_as(parameter))
    return model


def trained(model: Any) -> dict[str, torch.Tensor]:
    return {own_name(name): parameter for name, parameter in model.named_parameters() if parameter.requires_grad}


def compute(model: Any, ids: torch.Tensor, bf16: bool) -> dict[str, torch.Tensor]:
    """Logits, the mean loss, and its gradients by parameter name."""
    model.zero_grad()
    with torch.autocast("cpu", torch.bfloat16, enabled=bf16):
        out = model(input_ids=ids, labels=ids, use_cache=False)
    out.loss.backward()
    results = {name: torch.as_tensor(parameter.grad).flatten().double() for name, parameter in trained(model).items()}
    return results | {"logits": out.logits.detach().flatten().double(), "loss": out.loss.detach().double()}


def trajectory(model: Any, ids: torch.Tensor, bf16: bool) -> dict[str, torch.Tensor]:
    """Trains on the same rows in every step."""
    for name, parameter in trained(model).items():
        if "lora_B" in name:
            parameter.data.zero_()
    parameters = list(trained(model).values())
    optimizer = torch.optim.AdamW(parameters, lr=1e-2, betas=(0.9, 0.95), eps=1e-8, weight_decay=0.05)
    losses, norms = [], []
    for _ in range(STEPS):
        losses.append(compute(model, ids, bf16)["loss"])
        norms.append(torch.nn.utils.clip_grad_norm_(parameters, 1.0).double())
        optimizer.step()
    return {"losses": torch.stack(losses), "norms": torch.stack(norms)}


def make(name: str, config: Config, lora: Config) -> tuple[Config, torch.Tensor]:
    """The description of a case, and its numbers: logits, loss, samples of the gradients, losses and norms."""
    ids = torch.tensor(random.Random(name).choices(range(config["vocab_size"]), k=ROWS * LENGTH)).view(ROWS, LENGTH)
    errors, results = {}, []
    for key, function in (("error", compute), ("trajectory_error", trajectory)):
        fp32, bf16 = function(build(config, lora), ids, False), function(build(config, lora), ids, True)
        fp64 = function(build(config, lora).double(), ids, False)
        errors[key] = {"fp32": float(f"{error(fp32, fp64):.2g}"), "bf16-mixed": float(f"{error(bf16, fp64):.2g}")}
        results.append(fp32)
    one, steps = results
    names = sorted(set(one) - {"logits", "loss"})
    case = {
        "config": config,
        "lora": lora,
        "ids": ids.flatten().tolist(),
        "parameters": zlib.crc32(" ".join(names).encode()),
    }
    if "base" in lora:
        matrices = sorted(layer_matrices(build_base(config, lora)).items())
        case["matrices"] = zlib.crc32(b"".join(matrix.detach().numpy().tobytes() for _, matrix in matrices))
    numbers = [one["logits"], one["loss"].reshape(1), *(sampled(one[name]) for name in names), *steps.values()]
    return case | errors, torch.cat([part.float() for part in numbers])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("out", type=Path)
    arguments = parser.parse_args()
    torch.set_num_threads(1)
    lines, tensors = [], nf4_edges()
    for name, (model, rank, alpha, targets) in CASES.items():
        family, keys = FAMILIES[model]
        lora = {"rank": rank, "alpha": alpha, "targets": targets} | ({"base": "nf4"} if name.endswith("nf4") else {})
        case, tensors[name] = make(name, {"model_type": family} | SMALL | keys, lora)
        lines.append(f"{json.dumps(name)}: {json.dumps(case)}")
    arguments.out.mkdir(parents=True, exist_ok=True)
    (arguments.out / "cases.json").write_text("{\n" + ",\n".join(lines) + "\n}\n")
    versions = {"transformers": transformers.__version__, "peft": peft.__version__}
    save_file(tensors, arguments.out / "expected.safetensors", metadata=versions)


if __name__ == "__main__":
    main()
