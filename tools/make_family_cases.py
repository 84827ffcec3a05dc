#!/usr/bin/env python3
"""Writes what transformers computes with small random models of each family, for ModelFamiliesGoldenTest.

    python tools/make_family_cases.py gpu-actors/src/test/resources/goldens/families
    python tools/make_family_cases.py /some/folder --random 100    # then test with -Dsteel.families=/some/folder

Needs PyTorch and transformers 4.57.
No weights are stored: `weights` computes them from a parameter's name, and so does the test.
Of each gradient, its norm and up to SAMPLES evenly spaced elements are stored.
"""

import argparse
import copy
import json
import random
import zlib
from pathlib import Path
from typing import Any

import torch
import transformers
from safetensors.torch import save_file

Config = dict[str, Any]

ROWS, LENGTH, SAMPLES = 2, 12, 24
SMALL: Config = {
    "vocab_size": 19,
    "hidden_size": 24,
    "intermediate_size": 20,
    "num_hidden_layers": 2,
    "num_attention_heads": 4,
    "num_key_value_heads": 2,
    "max_position_embeddings": 128,
}
TIED: Config = {"tie_word_embeddings": True}
ORIGINAL: Config = {"original_max_position_embeddings": 32}
LLAMA3: Config = {"rope_type": "llama3", "factor": 8.0, "low_freq_factor": 1.0, "high_freq_factor": 4.0} | ORIGINAL
YARN: Config = {"rope_type": "yarn", "factor": 4.0} | ORIGINAL
WIDE: Config = {"head_dim": 16, "rope_theta": 100.0}
CASES: dict[str, tuple[str, Config]] = {
    "llama": ("llama", {"num_key_value_heads": None, "pretraining_tp": 2}),
    "llama_tied": ("llama", TIED | {"num_key_value_heads": 1, "rms_norm_eps": 1e-5, "rope_theta": 100000}),
    "llama_attention_bias": ("llama", {"attention_bias": True, "head_dim": 4}),
    "llama_mlp_bias": ("llama", TIED | {"mlp_bias": True}),
    "llama_linear": (
        "llama",
        {"attention_bias": True, "mlp_bias": True, "rope_scaling": {"type": "linear", "factor": 3}},
    ),
    "llama_llama3": ("llama", TIED | WIDE | {"rope_scaling": LLAMA3}),
    "llama_yarn_betas": (
        "llama",
        WIDE | {"rope_scaling": YARN | {"beta_fast": 3, "beta_slow": 0.5, "truncate": False}},
    ),
    "llama_yarn_mscale": ("llama", WIDE | {"rope_scaling": YARN | {"mscale": 1.5, "mscale_all_dim": 0.5}}),
    "mistral": ("mistral", {"sliding_window": None, "head_dim": 8}),
    "mistral_tied_window": ("mistral", TIED | {"sliding_window": ROWS * LENGTH}),
    "qwen2_yarn": ("qwen2", WIDE | {"rope_scaling": {"type": "yarn", "factor": 2.0} | ORIGINAL}),
    "qwen2_tied": ("qwen2", TIED),
    "qwen3": ("qwen3", {"head_dim": 10, "num_attention_heads": 5, "num_key_value_heads": 5}),
    "qwen3_tied_defaults": ("qwen3", TIED | {"num_attention_heads": 2, "num_key_value_heads": 1}),
    "qwen3_bias_yarn": (
        "qwen3",
        WIDE | {"attention_bias": True, "rope_scaling": {"rope_type": "yarn", "factor": 4.0, "attention_factor": 1.3}},
    ),
}


def random_case(rng: random.Random) -> tuple[str, Config]:
    kv_heads = rng.randint(1, 3)
    heads = kv_heads * rng.randint(1, 3)
    family = rng.choice(["llama", "mistral", "qwen2", "qwen3"])
    config: Config = {
        "vocab_size": rng.randint(5, 90),
        "hidden_size": heads * 2 * rng.randint(1, 6),
        "intermediate_size": rng.randint(1, 70),
        "num_hidden_layers": rng.randint(1, 3),
        "num_attention_heads": heads,
        "num_key_value_heads": kv_heads,
        "tie_word_embeddings": rng.random() < 0.5,
        "attention_bias": rng.random() < 0.5,
        "mlp_bias": rng.random() < 0.5,
        "rms_norm_eps": rng.choice([1e-6, 1e-5, 1e-2]),
        "rope_theta": rng.choice([50.0, 1e4, 5e5]),
        "rope_scaling": rng.choice([None, {"rope_type": "linear", "factor": 2.5}, LLAMA3, YARN]),
    }
    if rng.random() < 0.6:
        config["head_dim"] = 2 * rng.randint(1, 20)
    return family, config


def weights(name: str, count: int) -> torch.Tensor:
    """Uniform in (-0.25, 0.25), around 1 for the gains of norms: a linear congruential generator seeded by the name."""
    state = zlib.crc32(name.encode())
    values = []
    for _ in range(count):
        state = (state * 1664525 + 1013904223) % 2**32
        values.append((state >> 16) / 2**17 - 0.25 + (1 if name.endswith("norm.weight") else 0))
    return torch.tensor(values)


def compute(model: Any, ids: torch.Tensor, bf16: bool) -> dict[str, torch.Tensor]:
    """Logits, and the gradients of the mean loss by parameter name."""
    model.zero_grad()
    with torch.autocast("cpu", torch.bfloat16, enabled=bf16):
        out = model(input_ids=ids, labels=ids, use_cache=False)
    out.loss.backward()
    results = {name: parameter.grad.flatten().double() for name, parameter in model.named_parameters()}
    return results | {"logits": out.logits.detach().flatten().double()}


def error(found: dict[str, torch.Tensor], exact: dict[str, torch.Tensor]) -> float:
    """The largest difference in any tensor, relative to that tensor's largest element."""
    return max(float((found[name] - exact[name]).abs().max() / exact[name].abs().max()) for name in exact)


def sampled(gradient: torch.Tensor) -> torch.Tensor:
    count = min(SAMPLES, len(gradient))
    index = [i * (len(gradient) - 1) // max(1, count - 1) for i in range(count)]
    return torch.cat([gradient.norm().reshape(1), gradient.abs().max().reshape(1), gradient[index]]).float()


def make(name: str, config: Config) -> tuple[Config, torch.Tensor]:
    """The description of a case, and its logits followed by the samples of its gradients."""
    model: Any = transformers.AutoModelForCausalLM.from_config(
        transformers.AutoConfig.for_model(**copy.deepcopy(config))
    )
    for parameter_name, parameter in model.named_parameters():
        parameter.data.copy_(weights(parameter_name, parameter.numel()).view_as(parameter))
    ids = torch.tensor(random.Random(name).choices(range(config["vocab_size"]), k=ROWS * LENGTH)).view(ROWS, LENGTH)
    fp32, bf16 = compute(model, ids, bf16=False), compute(model, ids, bf16=True)
    fp64 = compute(model.double(), ids, bf16=False)
    names = sorted(set(fp32) - {"logits"})
    case = {
        "config": config,
        "ids": ids.flatten().tolist(),
        "parameters": zlib.crc32(" ".join(names).encode()),
        "error": {"fp32": float(f"{error(fp32, fp64):.2g}"), "bf16-mixed": float(f"{error(bf16, fp64):.2g}")},
    }
    return case, torch.cat([fp32["logits"].float()] + [sampled(fp32[parameter]) for parameter in names])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("out", type=Path)
    parser.add_argument("--random", type=int, default=0, help="this many random shapes instead of the fixed cases")
    arguments = parser.parse_args()
    torch.set_num_threads(1)
    chosen = {f"random_{seed}": random_case(random.Random(seed)) for seed in range(arguments.random)} or CASES
    lines, tensors = [], {}
    for name, (family, keys) in chosen.items():
        case, tensors[name] = make(name, {"model_type": family} | SMALL | keys)
        lines.append(f"{json.dumps(name)}: {json.dumps(case)}")
    arguments.out.mkdir(parents=True, exist_ok=True)
    (arguments.out / "cases.json").write_text("{\n" + ",\n".join(lines) + "\n}\n")
    save_file(tensors, arguments.out / "expected.safetensors", metadata={"transformers": transformers.__version__})


if __name__ == "__main__":
    main()
