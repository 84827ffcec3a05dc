#!/usr/bin/env python3
"""Writes the merges that Hugging Face's trainer learns, for the tests of `steel tokenizer train`.

    make_merge_cases.py --vocabulary 1500 data-actors/text/src/test/resources/merges/*.jsonl

For each NAME.jsonl of {"text": ...} lines NAME.merges is written beside it, one merge a line. Needs the Python package
`tokenizers` (0.21 or later).
"""

import argparse
import json
import pathlib

from tokenizers import Regex, Tokenizer, models, normalizers, pre_tokenizers, trainers

QWEN = r"(?i:'s|'t|'re|'ve|'m|'ll|'d)|[^\r\n\p{L}\p{N}]?\p{L}+|\p{N}| ?[^\s\p{L}\p{N}]+[\r\n]*|\s*[\r\n]+|\s+(?!\S)|\s+"


def merges(texts, vocabulary):
    tokenizer = Tokenizer(models.BPE())
    tokenizer.normalizer = normalizers.NFC()
    split = pre_tokenizers.Split(Regex(QWEN), behavior="isolated")
    as_bytes = pre_tokenizers.ByteLevel(add_prefix_space=False, use_regex=False)
    tokenizer.pre_tokenizer = pre_tokenizers.Sequence([split, as_bytes])
    alphabet = pre_tokenizers.ByteLevel.alphabet()
    trainer = trainers.BpeTrainer(vocab_size=vocabulary, initial_alphabet=alphabet, show_progress=False)
    tokenizer.train_from_iterator(texts, trainer)
    learned = json.loads(tokenizer.to_str())["model"]["merges"]
    return [merge if isinstance(merge, str) else " ".join(merge) for merge in learned]


def main():
    arguments = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    arguments.add_argument("files", nargs="+", type=pathlib.Path)
    arguments.add_argument("--vocabulary", type=int, default=1500, help="tokens, without special ones")
    options = arguments.parse_args()
    for path in options.files:
        texts = [json.loads(line)["text"] for line in path.read_text(encoding="utf-8").splitlines()]
        lines = merges(texts, options.vocabulary)
        path.with_suffix(".merges").write_text("\n".join(lines) + "\n", encoding="utf-8")
        print(f"{path}: {len(lines)} merges")


if __name__ == "__main__":
    main()
