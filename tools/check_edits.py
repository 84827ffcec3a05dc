#!/usr/bin/env python3
"""Checks steel export --average-with, --layers and --add-tokens against the same changes in PyTorch.

    pip install torch transformers xllamacpp
    python tools/check_edits.py [CASE...] [--steel ./steel]

Each case is a small random model of gguf_models.py. The reference averages two models, skips layers with hooks, and
resizes its embeddings. The export must have its logits in transformers and in `steel logits`, and its log-probabilities
in llama.cpp. All three must give the ids of `add_tokens`. Exit code 0 if every check passes, and 1 otherwise.
"""

import argparse
import copy
import json
import multiprocessing
import os
import shutil
import sys
import tempfile
from pathlib import Path
from typing import Any

import torch
import transformers
from check_gguf import Check, LlamaCpp, has_architecture, random_model, random_tokenizer, run_java
from gguf_models import CASES
from safetensors.torch import load_file, save_file
from tokenizers import AddedToken

# the layers to keep
KEPT = {
    "qwen3": [1],
    "qwen2-yarn": [1],
    "llama3-biases": [1],
    "mistral": [1],
    "qwen3.5": [1, 3],
    "gemma3": [1, 2, 5],
    "gemma4": [1, 2, 3, 6],
    "olmo2": [1],
    "olmo3": [1, 3],
    "exaone4": [1],
    "exaone4-windows": [1, 3, 4],
    "phi3": [1],
    "ministral3": [1],
    "granite": [1],
    "granite4": [1],
    "smollm3": [1, 3, 4],
    "lfm2": [1, 2],
    "lfm3": [1, 2, 4],
}
# llama.cpp leaves out RoPE in every fourth layer of SmolLM3, and gives windows to EXAONE 4 only with 64 layers
WITHOUT_GGUF = {"smollm3", "exaone4-windows"}
# The models have 7 padding rows, so their matrices must also grow.
TOKENS = ["<tide>", "low water", "潮汐", *(f"zq{number}x" for number in range(7))]
TEXTS = ["<tide>", "At low water,潮汐 and azq3xb: <tide><tide> zq6x\n", "No new token, not low."]
# fp32 sums in another order. A wrong layer, window or row changes the logits by more than 0.01.
TOLERANCE = 2e-4


def averaged(model: Any, folder: Path) -> Any:
    """Saves a second model, and returns the mean of both."""
    other = copy.deepcopy(model)
    for parameter in other.parameters():
        parameter.data += 0.05 * torch.randn_like(parameter)
    other.save_pretrained(folder)
    for parameter, second in zip(model.parameters(), other.parameters(), strict=True):
        parameter.data = ((parameter.double() + second.double()) / 2).float()
    return model


def reference(case: str, folder: Path) -> tuple[Any, Any]:
    """Saves the inputs of an export, and returns the model and the tokenizer that it must equal."""
    random_tokenizer(CASES[case][1], folder / "a")
    shutil.copytree(folder / "a", folder / "b")
    model = averaged(random_model(case, folder / "a"), folder / "b")
    for index, layer in enumerate(model.model.layers):
        if index not in KEPT[case]:
            layer.register_forward_hook(lambda _layer, inputs, _output: inputs[0])
    words = transformers.PreTrainedTokenizerFast.from_pretrained(folder / "a")
    pieces = [words.encode(token, add_special_tokens=False) for token in TOKENS]
    words.add_tokens([AddedToken(token, normalized=False) for token in TOKENS])
    model.resize_token_embeddings(len(words), mean_resizing=False)
    for matrix in (each.data for name, each in model.named_parameters() if "embed_tokens" in name or "lm_head" in name):
        for token, ids in zip(TOKENS, pieces, strict=True):
            matrix[words.convert_tokens_to_ids(token)] = matrix[ids].double().mean(0).float()
    save_file({"input_ids": torch.arange(len(words) - 40, len(words))[None]}, folder / "in.safetensors")
    return model, words


def commands(case: str, folder: Path) -> list[list[object]]:
    (folder / "tokens.txt").write_text("\n".join(TOKENS), encoding="utf-8")
    (folder / "texts.jsonl").write_text("".join(json.dumps({"text": text}) + "\n" for text in TEXTS), encoding="utf-8")
    silent: list[object] = [os.devnull, os.devnull]
    export = [*silent, "export", folder / "a", "--average-with", folder / "b", "--add-tokens", folder / "tokens.txt"]
    export += ["--layers", ",".join(map(str, KEPT[case]))]
    return [
        [*export, "--out", folder / "out"],
        [*export, "--format", "gguf", "--out", folder / "out.gguf"],
        [*silent, "logits", folder / "out", "--in", folder / "in.safetensors", "--out", folder / "ours.safetensors"],
        [folder / "texts.jsonl", folder / "ids.jsonl", "tokenize", "--tokenizer", folder / "out"],
    ]


def compare(folder: Path, model: Any, words: Any) -> None:
    check = Check("", folder, folder, words)
    loaded, info = transformers.AutoModelForCausalLM.from_pretrained(folder / "out", output_loading_info=True)
    check.same("weights that do not fit", {key: value for key, value in info.items() if value}, {})
    ids = load_file(folder / "in.safetensors")["input_ids"]
    with torch.no_grad():
        expected = model(ids, use_cache=False).logits
        logits = {"transformers": loaded(ids).logits, "steel": load_file(folder / "ours.safetensors")["logits"]}
    for name, found in logits.items():
        error = (found - expected).abs().max().item()
        check.passed &= error <= TOLERANCE
        print(f"{folder.name}: logits of {name} differ by {error:.1e}, limit {TOLERANCE:.0e}", flush=True)
    token_ids = [words.encode(text, add_special_tokens=False) for text in TEXTS]
    exported = transformers.PreTrainedTokenizerFast.from_pretrained(folder / "out")
    check.same("ids of transformers", [exported.encode(text, add_special_tokens=False) for text in TEXTS], token_ids)
    lines = (folder / "ids.jsonl").read_text(encoding="utf-8").splitlines()
    check.same("ids of steel", [json.loads(line)["ids"] for line in lines], token_ids)
    if folder.name in WITHOUT_GGUF:
        check.same("GGUF is refused", (folder / "out.gguf").exists(), False)
    elif has_architecture(CASES[folder.name][0]):
        llama = LlamaCpp(folder / "out.gguf", 0)
        check.same("ids of llama.cpp", [llama.ask("/tokenize", content=text)["tokens"] for text in TEXTS], token_ids)
        check.log_probabilities(llama, model)
    sys.exit(0 if check.passed else 1)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("cases", nargs="*", metavar="CASE", help=", ".join(KEPT))
    parser.add_argument("--steel", default=str(Path(__file__).resolve().parent.parent / "steel"))
    a = parser.parse_args()
    torch.set_num_threads(1)
    transformers.logging.disable_progress_bar()
    passed = True
    with tempfile.TemporaryDirectory() as name:
        scratch = Path(name)
        references = {case: reference(case, scratch / case) for case in a.cases or KEPT}
        lines = ["\t".join(map(str, command)) for case in references for command in commands(case, scratch / case)]
        (scratch / "commands").write_text("\n".join(lines), encoding="utf-8")
        run_java(a.steel, "RunSteel.java", [scratch / "commands"])
        for case, (model, words) in references.items():
            # llama.cpp aborts its process on some bad files
            child = multiprocessing.get_context("fork").Process(target=compare, args=(scratch / case, model, words))
            child.start()
            child.join()
            if child.exitcode:
                print(f"{case}: FAILED with exit code {child.exitcode}", flush=True)
                passed = False
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
