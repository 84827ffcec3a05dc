"""The configurations of the small models of check_gguf.py and make_gguf_cases.py."""

from typing import Any

Config = dict[str, Any]

FULL, SLIDING, LINEAR, CONV = "full_attention", "sliding_attention", "linear_attention", "conv"
SMALL: Config = {
    "hidden_size": 64,
    "intermediate_size": 96,
    "num_attention_heads": 4,
    "num_key_value_heads": 2,
    "num_hidden_layers": 2,
    "max_position_embeddings": 1024,
    "rms_norm_eps": 1e-6,
    "pad_token_id": None,
}
TIED: Config = {"tie_word_embeddings": True}
BIASES: Config = {"attention_bias": True, "mlp_bias": True}
ORIGINAL: Config = {"factor": 4.0, "original_max_position_embeddings": 256}
LLAMA3 = ORIGINAL | {"rope_type": "llama3", "low_freq_factor": 1.0, "high_freq_factor": 4.0}
YARN = ORIGINAL | {"rope_type": "yarn"}
DELTA: Config = {
    "head_dim": 32,
    "linear_num_key_heads": 2,
    "linear_num_value_heads": 6,
    "linear_key_head_dim": 16,
    "linear_value_head_dim": 16,
    "linear_conv_kernel_dim": 4,
}
GEMMA: Config = {"head_dim": 32, "sliding_window": 7, "query_pre_attn_scalar": 32}
# Two layers of each type read the keys and values of earlier ones.
GEMMA4: Config = {
    "num_hidden_layers": 7,
    "layer_types": [FULL, SLIDING, FULL, SLIDING, FULL, SLIDING, FULL],
    "num_kv_shared_layers": 4,
    "head_dim": 16,
    "global_head_dim": 32,
    "sliding_window": 7,
    "hidden_size_per_layer_input": 32,
    "vocab_size_per_layer_input": 700,
}
GRANITE: Config = {
    "embedding_multiplier": 3.0,
    "residual_multiplier": 0.4,
    "attention_multiplier": 0.1,
    "logits_scaling": 2.5,
}
GRANITE4: Config = GRANITE | {
    "layer_types": ["attention"] * 2,
    "num_local_experts": 0,
    "num_experts_per_tok": 0,
    "shared_intermediate_size": 96,
    "mamba_n_heads": 2,
}
LONGROPE: Config = {
    "rope_type": "longrope",
    "short_factor": [1.1, 1.5, 2.0, 2.5, 3.0, 3.5],
    "long_factor": [2.0, 3.0, 5.0, 7.0, 9.0, 11.0],
}
QUERY_SCALE: Config = {"rope_theta": 500.0, "original_max_position_embeddings": 16, "llama_4_scaling_beta": 0.3}
LFM: Config = {"norm_eps": 1e-6, "conv_L_cache": 3}

# name: model_type, the kind of tokenizer, and the keys that replace those of SMALL
CASES: dict[str, tuple[str, str, Config]] = {
    "qwen3": ("qwen3", "qwen2", TIED | {"head_dim": 32}),
    "qwen3-yarn": ("qwen3", "smaug-bpe", {"head_dim": 16, "rope_scaling": YARN | {"attention_factor": 1.4}}),
    "qwen2-yarn": ("qwen2", "gpt-2", {"rope_scaling": YARN}),
    "qwen2-as-llama": ("qwen2", "qwen2", {"head_dim": 32, "rope_scaling": LLAMA3}),
    "llama3-biases": ("llama", "llama-bpe", BIASES | {"rope_scaling": LLAMA3}),
    "mistral": ("mistral", "gpt-2", {"sliding_window": 512, "rope_scaling": {"rope_type": "linear", "factor": 2.0}}),
    "qwen3.5": ("qwen3_5_text", "qwen35", DELTA | TIED | {"num_hidden_layers": 4}),
    "qwen3.5-irregular": (
        "qwen3_5_text",
        "qwen35",
        DELTA
        | {
            "num_hidden_layers": 3,
            "layer_types": [FULL, LINEAR, FULL],
            "linear_num_value_heads": 2,
            "rope_parameters": YARN | {"rope_theta": 100.0, "partial_rotary_factor": 0.5},
        },
    ),
    "gemma3": (
        "gemma3_text",
        "gemma",
        GEMMA | {"num_hidden_layers": 6, "rope_scaling": {"rope_type": "linear", "factor": 8.0}},
    ),
    "gemma3-irregular": (
        "gemma3_text",
        "gemma",
        GEMMA
        | {
            "layer_types": [FULL, SLIDING],
            "query_pre_attn_scalar": 12,
            "tie_word_embeddings": False,
            "rope_parameters": {FULL: YARN | {"rope_theta": 300.0}, SLIDING: {"rope_theta": 20.0}},
        },
    ),
    "gemma3-only-windows": ("gemma3_text", "gemma", GEMMA),
    "gemma4": ("gemma4_text", "gemma", GEMMA4 | {"use_double_wide_mlp": True, "final_logit_softcapping": 3.0}),
    "gemma4-plain": (
        "gemma4_text",
        "gemma",
        GEMMA4
        | {
            "num_kv_shared_layers": 0,
            "hidden_size_per_layer_input": 0,
            "tie_word_embeddings": False,
            "rope_parameters": {
                FULL: YARN | {"rope_theta": 300.0},
                SLIDING: {"rope_type": "default", "rope_theta": 20.0},
            },
        },
    ),
    "olmo2": ("olmo2", "dbrx", {}),
    "olmo2-tied": ("olmo2", "dbrx", TIED),
    "olmo3": ("olmo3", "dbrx", {"num_hidden_layers": 4, "sliding_window": 7, "rope_scaling": YARN}),
    "olmo3-irregular": ("olmo3", "dbrx", {"layer_types": [FULL, SLIDING], "sliding_window": 7}),
    "exaone4": (
        "exaone4",
        "gpt-2",
        TIED | {"layer_types": [FULL] * 2, "sliding_window": None, "rope_scaling": LLAMA3},
    ),
    # llama.cpp gives windows only to a model of this depth.
    "exaone4-windows": ("exaone4", "gpt-2", {"num_hidden_layers": 64, "sliding_window": 7, "rope_scaling": LLAMA3}),
    "exaone4-irregular": (
        "exaone4",
        "gpt-2",
        {
            "num_hidden_layers": 64,
            "layer_types": [FULL, SLIDING] * 32,
            "sliding_window": 7,
            "rope_scaling": YARN | {"attention_factor": 1.4},
        },
    ),
    "phi3": ("phi3", "phi3", {"sliding_window": 200}),
    "phi4-mini": (
        "phi3",
        "gpt-4o",
        TIED | {"partial_rotary_factor": 0.75, "original_max_position_embeddings": 256, "rope_scaling": LONGROPE},
    ),
    "phi4-short": (
        "phi3",
        "gpt-4o",
        {"partial_rotary_factor": 0.75, "original_max_position_embeddings": 160, "rope_scaling": LONGROPE},
    ),
    "ministral3": (
        "ministral3",
        "tekken",
        {
            "head_dim": 32,
            "rope_parameters": YARN | QUERY_SCALE | {"factor": 64.0, "mscale": 1.0, "mscale_all_dim": 1.0},
        },
    ),
    "ministral3-unscaled": ("ministral3", "tekken", TIED | {"head_dim": 16, "rope_parameters": QUERY_SCALE}),
    "granite": ("granite", "dbrx", GRANITE | BIASES),
    "granite4": ("granitemoehybrid", "dbrx", GRANITE4 | TIED | {"position_embedding_type": "rope"}),
    "granite4-without-rope": ("granitemoehybrid", "dbrx", GRANITE4),
    "smollm3": ("smollm3", "llama-bpe", {"num_hidden_layers": 5}),
    "lfm2": (
        "lfm2",
        "lfm2",
        LFM | {"num_hidden_layers": 3, "layer_types": [CONV, FULL, CONV], "block_multiple_of": 32},
    ),
    "lfm3": ("lfm3", "lfm2", LFM | {"num_hidden_layers": 5, "head_dim": 32, "sliding_window": 7}),
}


def config_of(case: str) -> Config:
    model_type, _, options = CASES[case]
    return {"model_type": model_type} | SMALL | options
