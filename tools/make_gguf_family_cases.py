#!/usr/bin/env python3
"""Records what llama.cpp's converter makes of a small model of each family, for GgufFamiliesTest.

    python tools/make_gguf_family_cases.py LLAMA_CPP_CHECKOUT

Needs PyTorch, transformers 5.27, and the llama.cpp of commit f5e6915c2. The test computes the same weights from their
names. Of each tensor, the script stores its type in a q8_0 file, its shape, and a sum that depends on its order.
"""

import copy
import importlib
import json
import sys
import tempfile
import zlib
from pathlib import Path
from typing import Any

import numpy as np
import torch
import transformers
from gguf_models import Config, config_of

TARGET = Path(__file__).resolve().parent.parent / "checkpoint/src/test/resources/gguf/families.jsonl"
NAMES = "qwen3.5 gemma3 olmo2 olmo3 exaone4 phi3 phi4-mini ministral3 granite granite4 smollm3 lfm2 lfm3".split()
VOCABULARY = 6


def weights(name: str, count: int) -> Any:
    at = np.arange(count, dtype=np.int64)
    return torch.tensor(((zlib.crc32(name.encode()) + at * at * 7919) % 8191 - 4095) / 4096)


def checksum(values: Any) -> float:
    at = np.arange(values.size, dtype=np.int64)
    return round(float(values.ravel().astype(np.float64) @ (at * at % 251 + 1)), 4)


def convert(config: Config, folder: Path) -> Config:
    gguf, conversion = importlib.import_module("gguf"), importlib.import_module("conversion")
    model = transformers.AutoModelForCausalLM.from_config(transformers.AutoConfig.for_model(**copy.deepcopy(config)))
    for name, parameter in model.named_parameters():
        parameter.data.copy_(weights(name, parameter.numel()).view_as(parameter))
    model.save_pretrained(folder)
    # Gemma's converter counts the tokens
    (folder / "tokenizer.json").write_text(json.dumps({"model": {"vocab": [""] * VOCABULARY}, "added_tokens": []}))
    writers = []
    for file_type in (gguf.LlamaFileType.ALL_F32, gguf.LlamaFileType.MOSTLY_Q8_0):
        # transformers renames Granite's layer types, and the converter knows only the published names
        saved = json.loads((folder / "config.json").read_text())
        saved |= {key: config[key] for key in ["layer_types"] if key in config}
        converter = conversion.get_model_class(type(model).__name__)
        converter.no_mtp = True
        # llama.cpp also reads Qwen3.5's input projections unmerged, and earlier versions read only that form
        converter._SHARED_INPUT_MERGES = ()
        instance = converter(folder, file_type, folder / "unused.gguf", eager=True, hparams=saved)
        instance.prepare_tensors()
        instance.set_gguf_parameters()
        # Ministral's converter delegates to another one
        writers.append(getattr(instance, "impl", instance).gguf_writer)
    exact, quantized = writers
    return {
        "metadata": {key: entry.value for key, entry in exact.kv_data[0].items() if key != "general.file_type"},
        "tensors": {
            name: [quantized.tensors[0][name].dtype.name, list(tensor.shape), checksum(tensor.tensor)]
            for name, tensor in sorted(exact.tensors[0].items())
        },
    }


def main() -> None:
    sys.path[:0] = [sys.argv[1], str(Path(sys.argv[1], "gguf-py"))]
    lines = []
    for name in NAMES:
        config = config_of(name) | {"vocab_size": VOCABULARY, "bos_token_id": 0, "eos_token_id": 1}
        with tempfile.TemporaryDirectory() as folder:
            lines.append(json.dumps({"name": name, "config": config} | convert(config, Path(folder))) + "\n")
    TARGET.write_text("".join(lines))


if __name__ == "__main__":
    main()
