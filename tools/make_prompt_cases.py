#!/usr/bin/env python3
"""Writes the ids that transformers gives a plain prompt, with small tokenizers of Llama 2's and Llama 3's kind.

    python tools/make_prompt_cases.py data-actors/text/src/test/resources/prompt-ids.json

Needs transformers 4.57. PromptIdsTest reads the file.
"""

import json
import sys
import tempfile
from pathlib import Path
from typing import Any

from tokenizers import Regex, Tokenizer, decoders, models, normalizers, pre_tokenizers, processors
from transformers import AutoTokenizer

TEXTS = ["the cat", " the  cat\n", "a 中文 cat 😀", "the</s> cat", "", "12345 cats"]
SPECIAL = ["<unk>", "<s>", "</s>"]
LLAMA3_SPLIT = (
    r"(?i:'s|'t|'re|'ve|'m|'ll|'d)|[^\r\n\p{L}\p{N}]?\p{L}+|\p{N}{1,3}"
    r"| ?[^\s\p{L}\p{N}]+[\r\n]*|\s*[\r\n]+|\s+(?!\S)|\s+"
)


def bpe(alphabet: list[str], space: str, **options: Any) -> Any:
    merges = [("t", "h"), ("th", "e"), ("a", "t"), ("c", "at"), (space, "the"), (space, "cat")]
    tokens = SPECIAL + alphabet + [left + right for left, right in merges]
    tokenizer = Tokenizer(models.BPE({token: i for i, token in enumerate(tokens)}, merges, **options))
    tokenizer.add_special_tokens(SPECIAL)
    return tokenizer


def sentencepiece(metaspace: bool) -> Any:
    """Llama 2 and TinyLlama mark spaces in the normalizer, and Mistral in the pre-tokenizer."""
    alphabet = [f"<0x{byte:02X}>" for byte in range(256)] + list("▁thecas")
    tokenizer = bpe(alphabet, "▁", unk_token="<unk>", fuse_unk=True, byte_fallback=True)
    if metaspace:
        tokenizer.pre_tokenizer = pre_tokenizers.Metaspace(prepend_scheme="first", split=False)
    else:
        tokenizer.normalizer = normalizers.Sequence([normalizers.Prepend("▁"), normalizers.Replace(" ", "▁")])
    tokenizer.decoder = decoders.Sequence(
        [decoders.Replace("▁", " "), decoders.ByteFallback(), decoders.Fuse(), decoders.Strip(" ", 1, 0)]
    )
    return tokenizer


def byte_level() -> Any:
    tokenizer = bpe(sorted(pre_tokenizers.ByteLevel.alphabet()), "Ġ", ignore_merges=True)
    tokenizer.pre_tokenizer = pre_tokenizers.Sequence(
        [pre_tokenizers.Split(Regex(LLAMA3_SPLIT), "isolated"), pre_tokenizers.ByteLevel(False, use_regex=False)]
    )
    tokenizer.decoder = decoders.ByteLevel()
    return tokenizer


def main() -> None:
    bos = processors.TemplateProcessing(single="<s> $A", pair="<s> $A <s> $B", special_tokens=[("<s>", 1)])
    llama: dict[str, Any] = {"tokenizer_class": "LlamaTokenizer"}
    generic: dict[str, Any] = {"tokenizer_class": "PreTrainedTokenizerFast", "bos_token": "<s>"}
    kinds = {"llama2": sentencepiece(metaspace=False), "mistral": sentencepiece(metaspace=True), "llama3": byte_level()}
    definitions = {name: json.loads(tokenizer.to_str()) for name, tokenizer in kinds.items()}
    cases = []
    for kind, processor, config in [
        ("llama2", bos, llama | {"add_bos_token": True, "bos_token": {"__type": "AddedToken", "content": "<s>"}}),
        ("llama2", bos, llama | {"add_bos_token": False}),
        ("llama2", None, llama | {"add_bos_token": True}),
        ("mistral", bos, llama | {"legacy": False, "bos_token": "<s>"}),
        ("llama3", processors.Sequence([processors.ByteLevel(trim_offsets=False), bos]), generic),
        ("llama3", None, generic | {"add_bos_token": True}),
    ]:
        kinds[kind].post_processor = processor or processors.ByteLevel()
        with tempfile.TemporaryDirectory() as folder:
            kinds[kind].save(f"{folder}/tokenizer.json")
            Path(folder, "tokenizer_config.json").write_text(json.dumps(config))
            tokenizer: Any = AutoTokenizer.from_pretrained(folder)
        texts = []
        for text in TEXTS:
            plain = tokenizer(text, add_special_tokens=False).input_ids
            texts.append(
                {"text": text, "prompt": tokenizer(text).input_ids, "ids": plain, "decoded": tokenizer.decode(plain)}
            )
        post_processor = json.loads(kinds[kind].to_str())["post_processor"]
        cases.append({"kind": kind, "post_processor": post_processor, "config": config, "texts": texts})
    Path(sys.argv[1]).write_text(json.dumps({"definitions": definitions, "cases": cases}, ensure_ascii=False) + "\n")


if __name__ == "__main__":
    main()
