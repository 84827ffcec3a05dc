#!/usr/bin/env python3
"""Writes the files that GgufExportTest expects, with the gguf package (0.19).

    python tools/make_gguf_cases.py

The test builds the same two models and the same weights.
"""

import math
import zlib
from pathlib import Path
from typing import Any

import gguf
import numpy as np

FOLDER = Path(__file__).resolve().parent.parent / "checkpoint/src/test/resources/gguf"
HIDDEN, INNER, HEADS, KV_HEADS, HEAD, VOCABULARY = 32, 6, 2, 1, 8, 6
Type = gguf.GGMLQuantizationType


def weights(name: str, shape: tuple[int, ...]) -> Any:
    """Twelve-bit numbers at scales from 2^-8 to 2^-35, which include ties and subnormal numbers of f16."""
    at = np.arange(math.prod(shape), dtype=np.int64)
    whole = (zlib.crc32(name.encode()) + at * at * 7919) % 8191 - 4095
    return np.ldexp(whole, -8 - at // 32 % 10 * 3).astype(np.float32).reshape(shape)


def parameters(llama: bool) -> dict[str, tuple[int, ...]]:
    shapes: dict[str, tuple[int, ...]] = {"model.embed_tokens.weight": (VOCABULARY, HIDDEN)}
    shapes["model.norm.weight"] = (HIDDEN,)
    layer = "model.layers.0."
    for name, shape in {
        "self_attn.q_proj": (HEADS * HEAD, HIDDEN),
        "self_attn.k_proj": (KV_HEADS * HEAD, HIDDEN),
        "self_attn.v_proj": (KV_HEADS * HEAD, HIDDEN),
        "self_attn.o_proj": (HIDDEN, HEADS * HEAD),
        "mlp.gate_proj": (INNER, HIDDEN),
        "mlp.up_proj": (INNER, HIDDEN),
        "mlp.down_proj": (HIDDEN, INNER),
    }.items():
        shapes[f"{layer}{name}.weight"] = shape
        if llama:
            shapes[f"{layer}{name}.bias"] = shape[:1]
    shapes |= {f"{layer}{name}_layernorm.weight": (HIDDEN,) for name in ("input", "post_attention")}
    if llama:
        return shapes | {"lm_head.weight": (VOCABULARY, HIDDEN)}
    return shapes | {f"{layer}self_attn.{name}_norm.weight": (HEAD,) for name in "qk"}


def llama3_divisor(pair: int) -> float:
    """Factor 8, 256 original positions, and frequency factors 1 and 4."""
    wavelength = 2 * math.pi * 10000 ** (2 * pair / HEAD)
    smooth = float(np.interp(256 / wavelength, [1, 4], [0, 1]))
    return 1 / ((1 - smooth) / 8 + smooth)


def tensors(llama: bool) -> dict[str, Any]:
    names = gguf.get_tensor_name_map(gguf.MODEL_ARCH.LLAMA if llama else gguf.MODEL_ARCH.QWEN3, 1)
    found = {"rope_freqs.weight": np.float32([llama3_divisor(pair) for pair in range(HEAD // 2)])} if llama else {}
    for name, shape in parameters(llama).items():
        values = weights(name, shape)
        if llama and ("q_proj" in name or "k_proj" in name):
            values = values[np.arange(shape[0]).reshape(-1, 2, HEAD // 2).transpose(0, 2, 1).ravel()]
        found[names.get_name(name, try_suffixes=(".weight", ".bias"))] = values
    return found


def write(architecture: str, dtype: str) -> None:
    llama = architecture == "llama"
    writer = gguf.GGUFWriter(FOLDER / f"{architecture}-{dtype.lower()}.gguf", architecture)
    writer.add_name("tiny")
    writer.add_file_type(gguf.LlamaFileType["ALL_F32" if dtype == "F32" else f"MOSTLY_{dtype}"])
    writer.add_quantization_version(gguf.GGML_QUANT_VERSION)
    writer.add_vocab_size(VOCABULARY)
    writer.add_block_count(1)
    writer.add_context_length(512 if llama else 1024)
    writer.add_embedding_length(HIDDEN)
    writer.add_feed_forward_length(INNER)
    writer.add_head_count(HEADS)
    writer.add_head_count_kv(KV_HEADS)
    writer.add_key_length(HEAD)
    writer.add_value_length(HEAD)
    writer.add_layer_norm_rms_eps(1e-6)
    writer.add_rope_dimension_count(HEAD)
    writer.add_rope_freq_base(10000)
    if not llama:
        writer.add_rope_scaling_type(gguf.RopeScalingType.YARN)
        writer.add_rope_scaling_factor(4)
        writer.add_rope_scaling_orig_ctx_len(256)
        writer.add_rope_scaling_attn_factors(1.5 / (1 + 0.1 * math.log(4)))
    writer.add_tokenizer_model("gpt2")
    writer.add_tokenizer_pre("qwen2")
    writer.add_token_list(["a", "Ġ", "Ġa", "<end>", "<think>", "[PAD5]"])
    writer.add_token_types([gguf.TokenType[kind] for kind in ["NORMAL"] * 3 + ["CONTROL", "USER_DEFINED", "UNUSED"]])
    writer.add_token_merges(["Ġ a"])
    writer.add_bos_token_id(0)
    writer.add_eos_token_id(3)
    writer.add_eot_token_id(4)
    writer.add_eom_token_id(1)
    writer.add_add_bos_token(True)
    writer.add_chat_template("{{ messages }}")
    for name, values in sorted(tensors(llama).items()):
        stored = Type.F32 if values.ndim == 1 else Type.F16 if dtype == "Q8_0" and values.shape[1] % 32 else Type[dtype]
        if stored == Type.F16 and "ffn_down" in name:
            stored = Type.BF16
        writer.add_tensor(name, gguf.quantize(values, stored), raw_dtype=stored)
    writer.write_header_to_file()
    writer.write_kv_data_to_file()
    writer.write_tensors_to_file()
    writer.close()


if __name__ == "__main__":
    FOLDER.mkdir(exist_ok=True)
    for each in ("F32", "F16", "BF16", "Q8_0"):
        write("llama", each)
    write("qwen3", "Q8_0")
