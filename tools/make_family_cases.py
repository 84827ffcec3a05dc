#!/usr/bin/env python3
"""Writes what transformers computes with small random models of each family, for ModelFamiliesGoldenTest.

    python tools/make_family_cases.py gpu-actors/src/test/resources/goldens/families
    python tools/make_family_cases.py /some/folder --random 100    # then test with -Dsteel.families=/some/folder

Needs PyTorch and transformers 5.27.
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
from safetensors.torch import load_file, save_file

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
FULL, SLIDING, LINEAR, CONV = "full_attention", "sliding_attention", "linear_attention", "conv"
PAD: Config = {"pad_token_id": 3}
UNTIED: Config = {"tie_word_embeddings": False}
# The rows of a case whose name ends with "_long" have several chunks of the delta rule, and repeat their few tokens.
LONG_LENGTH = 140
LONG: Config = {"vocab_size": 5, "max_position_embeddings": 512}
DELTA: Config = {
    "head_dim": 16,
    "linear_num_key_heads": 2,
    "linear_num_value_heads": 4,
    "linear_key_head_dim": 6,
    "linear_value_head_dim": 5,
    # The rule's output is tiny here. With the usual epsilon, its norm would amplify the rounding errors of bf16.
    "rms_norm_eps": 1e-3,
}
GEMMA: Config = PAD | {"head_dim": 8, "sliding_window": 5, "query_pre_attn_scalar": 12}
# Two layers of each type read the keys and values of earlier ones.
GEMMA4: Config = PAD | {
    "num_hidden_layers": 7,
    "layer_types": [SLIDING, FULL, SLIDING, SLIDING, FULL, SLIDING, FULL],
    "num_kv_shared_layers": 4,
    "head_dim": 8,
    "global_head_dim": 16,
    "sliding_window": 5,
    "hidden_size_per_layer_input": 6,
    "vocab_size_per_layer_input": SMALL["vocab_size"],
}
LAYER_EMBEDDING = "embed_tokens_per_layer.weight"
GRANITE: Config = PAD | {
    "embedding_multiplier": 3,
    "residual_multiplier": 0.4,
    "attention_multiplier": 0.7,
    "logits_scaling": 2.5,
}
DENSE: Config = {"num_local_experts": 0, "shared_intermediate_size": 14, "mamba_n_heads": 1}
LONGROPE: Config = {"type": "longrope", "short_factor": [1.1, 1.5, 2.5], "long_factor": [2.0, 5.0, 9.0]}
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
    "mistral_beyond_window": ("mistral", {"sliding_window": 4}),
    "qwen3_5": (
        "qwen3_5_text",
        DELTA | PAD | {"full_attention_interval": 2, "attention_bias": True, "rms_norm_eps": 1e-2},
    ),
    "qwen3_5_tied": (
        "qwen3_5_text",
        DELTA
        | TIED
        | {
            "layer_types": [FULL, LINEAR],
            "linear_num_value_heads": 2,
            "linear_conv_kernel_dim": 2,
            "rope_parameters": YARN | {"rope_theta": 100.0, "partial_rotary_factor": 0.5, "mrope_section": [2, 1, 1]},
        },
    ),
    "qwen3_5_long": ("qwen3_5_text", DELTA | LONG | {"layer_types": [LINEAR, FULL]}),
    "gemma3_tied": (
        "gemma3_text",
        GEMMA
        | {
            "sliding_window_pattern": 2,
            "rope_theta": 300.0,
            "rope_local_base_freq": 20.0,
            "rope_scaling": {"rope_type": "linear", "factor": 8.0},
        },
    ),
    "gemma3_bias": (
        "gemma3_text",
        GEMMA
        | UNTIED
        | {
            "attention_bias": True,
            "layer_types": [FULL, SLIDING],
            "rope_parameters": {FULL: YARN | {"truncate": False}, SLIDING: {"rope_theta": 50.0}},
        },
    ),
    "gemma3_long": ("gemma3_text", GEMMA | LONG | {"sliding_window": 9, "sliding_window_pattern": 2}),
    # The logits before the cap reach several times its value.
    "gemma4_tied": (
        "gemma4_text",
        GEMMA4 | {"use_double_wide_mlp": True, "final_logit_softcapping": 0.7, "rms_norm_eps": 1e-2},
    ),
    "gemma4_bias": (
        "gemma4_text",
        GEMMA4
        | UNTIED
        | {
            "num_hidden_layers": 4,
            "layer_types": [FULL, SLIDING, SLIDING, SLIDING],
            "num_kv_shared_layers": 2,
            "attention_bias": True,
            "vocab_size_per_layer_input": 21,
            "per_layer_config": {"0": {"head_dim": 24}, "3": {"head_dim": 24}},
        },
    ),
    "gemma4_plain": (
        "gemma4_text",
        PAD
        | UNTIED
        | {"head_dim": 8, "global_head_dim": 8, "hidden_size_per_layer_input": 0, "final_logit_softcapping": 2.0},
    ),
    "olmo2": ("olmo2", {"attention_bias": True}),
    "olmo2_tied": ("olmo2", TIED | WIDE | {"pad_token_id": -1, "rope_scaling": LLAMA3}),
    "olmo3": ("olmo3", WIDE | {"num_hidden_layers": 4, "sliding_window": 3, "rope_scaling": YARN}),
    "olmo3_tied": (
        "olmo3",
        TIED
        | {"layer_types": [FULL, SLIDING], "sliding_window": 7, "rope_parameters": {SLIDING: {"rope_theta": 30.0}}},
    ),
    "exaone4_window": ("exaone4", WIDE | {"num_hidden_layers": 5, "sliding_window": 3, "rope_scaling": YARN}),
    # The keys of the 1.2B model. transformers ignores attention_bias.
    "exaone4_tied": (
        "exaone4",
        TIED
        | WIDE
        | {
            "layer_types": [FULL, FULL],
            "sliding_window": None,
            "sliding_window_pattern": None,
            "pad_token_id": 0,
            "attention_bias": True,
            "rope_scaling": LLAMA3,
        },
    ),
    # The list overrides the pattern. No layer uses the window, but it still turns RoPE off.
    "exaone4_without_rope": ("exaone4", {"layer_types": [FULL, FULL], "sliding_window_pattern": "LG"}),
    "phi3_window": ("phi3", PAD | {"sliding_window": 6}),
    "phi3_tied_longrope": (
        "phi3",
        PAD | TIED | ORIGINAL | {"hidden_size": 32, "partial_rotary_factor": 0.75, "rope_scaling": LONGROPE},
    ),
    "ministral3": (
        "ministral3",
        {
            "head_dim": 8,
            "rope_parameters": YARN
            | {"rope_theta": 100.0, "original_max_position_embeddings": 4, "llama_4_scaling_beta": 0.3},
        },
    ),
    "ministral3_tied_window": ("ministral3", TIED | {"head_dim": 8, "sliding_window": 5}),
    "granite": ("granite", GRANITE | {"attention_bias": True, "mlp_bias": True}),
    "granite_tied_defaults": ("granite", TIED),
    "granite4_tied": (
        "granitemoehybrid",
        GRANITE | DENSE | TIED | {"layer_types": ["attention"] * 2, "position_embedding_type": "rope"},
    ),
    "granite4_without_rope": ("granitemoehybrid", GRANITE | DENSE | {"layer_types": [FULL] * 2}),
    "lfm2_tied": (
        "lfm2",
        {"full_attn_idxs": [1], "block_ff_dim": 25, "block_multiple_of": 4, "block_ffn_dim_multiplier": 1.1},
    ),
    "lfm2_bias": (
        "lfm2",
        {
            "layer_types": [FULL, CONV],
            "tie_embedding": False,
            "block_auto_adjust_ff_dim": False,
            "conv_bias": True,
            "conv_L_cache": 4,
            "norm_eps": 0.01,
        },
    ),
    "lfm3_tied": (
        "lfm3",
        PAD | {"num_hidden_layers": 3, "layer_types": [SLIDING, CONV, FULL], "head_dim": 8, "sliding_window": 4},
    ),
    "lfm3_plain": (
        "lfm3",
        PAD
        | UNTIED
        | {
            "layer_types": [CONV, FULL],
            "head_dim": 12,
            "use_sandwich_norm": False,
            "use_attention_gate": False,
            "attention_bias": True,
            "conv_bias": True,
            "rope_parameters": {
                FULL: {"rope_type": "proportional", "rope_theta": 40.0, "partial_rotary_factor": 0.6, "factor": 2.0}
            },
        },
    ),
    "smollm3_tied": ("smollm3", PAD | {"no_rope_layers": [0, 1], "mlp_bias": True}),
    "smollm3_window": (
        "smollm3",
        PAD | UNTIED | {"no_rope_layer_interval": 2, "use_sliding_window": True, "sliding_window": 4},
    ),
}


def random_layers(rng: random.Random, family: str, config: Config) -> Config:
    """The keys of a family that is described by blocks. They replace those of `config`."""

    def types(*choices: str) -> Config:
        return {"layer_types": rng.choices(choices, k=config["num_hidden_layers"])}

    def rope() -> Config:
        return {"rope_theta": rng.choice([30.0, 1e4])} | (rng.choice([{}, LLAMA3, YARN]) or {"rope_type": "default"})

    head_size, readers = 4 * rng.randint(1, 5), rng.randint(0, 4)
    window: Config = {"sliding_window": rng.randint(2, 14)}
    conv: Config = {"conv_L_cache": rng.randint(1, 7), "conv_bias": rng.random() < 0.5}
    by_type: Config = {"rope_scaling": None, "rope_parameters": {FULL: rope(), SLIDING: rope()}}
    multipliers: Config = {key: rng.uniform(0.3, 3) for key in GRANITE if key not in PAD}
    factors = [rng.uniform(1, 3) for _ in range(head_size // 4)]
    keys: dict[str, Config] = {
        "qwen3_5_text": types(LINEAR, FULL)
        | {
            "rms_norm_eps": DELTA["rms_norm_eps"],
            "partial_rotary_factor": rng.choice([0.5, 1.0]),
            "linear_num_key_heads": 2,
            "linear_num_value_heads": 2 * rng.randint(1, 3),
            "linear_key_head_dim": rng.randint(2, 9),
            "linear_value_head_dim": rng.randint(3, 9),
            "linear_conv_kernel_dim": rng.randint(1, 5),
        },
        "gemma3_text": types(FULL, SLIDING) | window | by_type | {"query_pre_attn_scalar": rng.randint(1, 40)},
        "gemma4_text": window
        | by_type
        | {
            "num_hidden_layers": 3 + readers,
            "layer_types": [*rng.sample([FULL, SLIDING], 2), *rng.choices([FULL, SLIDING], k=readers), FULL],
            "num_kv_shared_layers": readers,
            "use_double_wide_mlp": rng.random() < 0.5,
            "global_head_dim": 4 * rng.randint(1, 5),
            "hidden_size_per_layer_input": rng.choice([0, 3, 8]),
            "vocab_size_per_layer_input": config["vocab_size"],
            "final_logit_softcapping": rng.choice([None, 0.5, 30.0]),
        },
        "olmo2": {},
        "olmo3": types(FULL, SLIDING) | window,
        "exaone4": types(FULL, SLIDING) | window if rng.random() < 0.7 else types(FULL) | {"sliding_window": None},
        "phi3": window
        | ORIGINAL
        | {
            "hidden_size": config["num_attention_heads"] * head_size,
            "partial_rotary_factor": 0.5,
            "rope_scaling": rng.choice([None, {"type": "su", "short_factor": factors, "long_factor": factors}]),
        },
        "ministral3": window
        | {
            "rope_scaling": None,
            "rope_parameters": rope()
            | {"llama_4_scaling_beta": rng.random(), "original_max_position_embeddings": rng.randint(2, 9)},
        },
        "granite": multipliers,
        "granitemoehybrid": types("attention") | multipliers | DENSE | {"position_embedding_type": "rope"},
        "lfm2": types(FULL, CONV) | conv | {"block_multiple_of": rng.randint(1, 8), "block_ff_dim": rng.randint(3, 70)},
        "lfm3": types(FULL, SLIDING, CONV) | conv | window | by_type | {"use_sandwich_norm": rng.random() < 0.5},
        "smollm3": types(FULL, SLIDING) | window | {"no_rope_layer_interval": 2, "attention_bias": False},
    }
    return {"head_dim": head_size, "pad_token_id": rng.choice([None, 0, 4])} | keys[family]


def random_case(family: str, rng: random.Random) -> tuple[str, Config]:
    kv_heads = rng.randint(1, 3)
    heads = kv_heads * rng.randint(1, 3)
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
    if family == "mistral":
        config["sliding_window"] = rng.randint(2, 14)
    elif family not in ("llama", "qwen2", "qwen3"):
        config |= random_layers(rng, family, config)
    return family, config


def weights(name: str, count: int, gain: float = 1) -> torch.Tensor:
    """Uniform within 0.25 of a mean, from a linear congruential generator that is seeded by the name.

    The mean is `gain` for norms and layer scalars. It is -4 for the first layer's A_log, so that its memory
    decays slowly.
    """
    mean = gain if name.endswith(("norm.weight", "layer_scalar")) else -4 if name.endswith("0.linear_attn.A_log") else 0
    state = zlib.crc32(name.encode())
    values = []
    for _ in range(count):
        state = (state * 1664525 + 1013904223) % 2**32
        values.append((state >> 16) / 2**17 - 0.25 + mean)
    return torch.tensor(values)


def by_layer(model: Any, tensors: dict[str, torch.Tensor]) -> dict[str, torch.Tensor]:
    """Replaces the matrix with the embeddings of all layers by a view of each layer's columns."""
    if (joined := tensors.pop("model." + LAYER_EMBEDDING, None)) is not None:
        for layer, columns in enumerate(joined.chunk(model.config.num_hidden_layers, dim=1)):
            tensors[f"model.layers.{layer}.{LAYER_EMBEDDING}"] = columns
    return tensors


def set_weights(model: Any) -> None:
    """Fills a new model. A norm stays around its initial value, which is 0 if it multiplies by 1 + w.

    Gemma 4 does not scale its attention scores. With gains of 1, its layers would amplify the rounding errors of bf16.
    """
    for name, values in by_layer(model, {name: each.data for name, each in model.named_parameters()}).items():
        is_small = model.config.model_type == "gemma4_text" and ("q_norm" in name or "post_" in name)
        values.copy_(weights(name, values.numel(), 0.375 if is_small else float(values.mean())).view_as(values))
    for name, buffer in model.named_buffers():
        if name.endswith("layer_scalar"):
            buffer.copy_(weights(name, 1))


def compute(model: Any, ids: torch.Tensor, bf16: bool) -> dict[str, torch.Tensor]:
    """Logits, and the gradients of the mean loss by parameter name."""
    model.zero_grad()
    with torch.autocast("cpu", torch.bfloat16, enabled=bf16):
        out = model(input_ids=ids, labels=ids, use_cache=False)
    out.loss.backward()
    gradients = by_layer(model, {name: parameter.grad for name, parameter in model.named_parameters()})
    results = {name: gradient.flatten().double() for name, gradient in gradients.items()}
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
    set_weights(model)
    length = LONG_LENGTH if name.endswith("_long") else LENGTH
    ids = torch.tensor(random.Random(name).choices(range(config["vocab_size"]), k=ROWS * length)).view(ROWS, length)
    padding = model.get_input_embeddings().padding_idx
    if padding is not None:
        ids[:, 2] = padding
    if length == LONG_LENGTH:
        ids[0, 40:110] = 1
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
    parser.add_argument("--only", default="", help="computes the cases with this prefix, and keeps the others")
    arguments = parser.parse_args()
    torch.set_num_threads(1)
    families = sorted({family for family, _ in CASES.values()})
    chosen = {
        f"random_{seed}": random_case(families[seed % len(families)], random.Random(seed))
        for seed in range(arguments.random)
    } or CASES
    stored = json.loads((arguments.out / "cases.json").read_text()) if arguments.only else {}
    lines, tensors = [], load_file(arguments.out / "expected.safetensors") if arguments.only else {}
    for name, (family, keys) in chosen.items():
        case = stored.get(name)
        if name.startswith(arguments.only):
            case, tensors[name] = make(name, {"model_type": family} | SMALL | keys)
        lines.append(f"{json.dumps(name)}: {json.dumps(case)}")
    arguments.out.mkdir(parents=True, exist_ok=True)
    (arguments.out / "cases.json").write_text("{\n" + ",\n".join(lines) + "\n}\n")
    save_file(tensors, arguments.out / "expected.safetensors", metadata={"transformers": transformers.__version__})


if __name__ == "__main__":
    main()
