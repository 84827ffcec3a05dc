"""Rewrites a byte-level BPE tokenizer in the form of Gemma 3's, for encoding.py. Gemma's own files are gated.

    python3 bench/gemma_form.py TOKENIZER OUT

Both arguments are folders. The result is SentencePiece-like BPE with byte fallback, which splits no words. It keeps the
tokens that are whole characters. As in transformers' conversion of a SentencePiece model, every two tokens that spell a
third are a merge. Runs of line breaks, spaces and tabs are added tokens.
"""

import json
import sys
from pathlib import Path
from typing import Any

SPACE = "\u2581"
SPECIAL_TOKENS = ["<pad>", "<eos>", "<bos>", "<unk>"]
LONGEST_RUN = 31


def byte_alphabet() -> dict[str, int]:
    printable = [*range(0x21, 0x7F), *range(0xA1, 0xAD), *range(0xAE, 0x100)]
    others = [byte for byte in range(256) if byte not in printable]
    return {chr(byte): byte for byte in printable} | {chr(256 + i): byte for i, byte in enumerate(others)}


def whole_texts(vocabulary: dict[str, int]) -> list[str]:
    """Returns the texts of the tokens that are valid UTF-8 and hold no line break or tab, in the order of their ids."""
    alphabet = byte_alphabet()
    spelled = sorted(vocabulary, key=vocabulary.__getitem__)
    texts = (bytes(alphabet[letter] for letter in token).decode(errors="replace") for token in spelled)
    return [text.replace(" ", SPACE) for text in texts if not set(text) & set("\ufffd\n\t")]


def definition(texts: list[str]) -> dict[str, Any]:
    runs = [letter * length for letter in ("\n", "\t", SPACE) for length in range(1, LONGEST_RUN + 1)]
    added = SPECIAL_TOKENS + [run for run in runs if run != SPACE]
    pieces = dict.fromkeys([*texts, *"".join(texts)])
    tokens = dict.fromkeys([*added, *(f"<0x{byte:02X}>" for byte in range(256)), *pieces])
    ids = {token: number for number, token in enumerate(tokens)}
    halves = ((piece[:cut], piece[cut:]) for piece in pieces for cut in range(1, len(piece)))
    flags = dict.fromkeys(["single_word", "lstrip", "rstrip", "normalized"], False)
    added_tokens = [{"id": ids[text], "content": text, "special": text in SPECIAL_TOKENS} | flags for text in added]
    split = {"type": "Split", "pattern": {"String": " "}, "behavior": "MergedWithPrevious", "invert": False}
    restore_spaces = {"type": "Replace", "pattern": {"String": SPACE}, "content": " "}
    return {
        "version": "1.0",
        "added_tokens": added_tokens,
        "normalizer": {"type": "Replace", "pattern": {"String": " "}, "content": SPACE},
        "pre_tokenizer": split,
        "post_processor": None,
        "decoder": {"type": "Sequence", "decoders": [restore_spaces, {"type": "ByteFallback"}, {"type": "Fuse"}]},
        "model": {
            "type": "BPE",
            "unk_token": "<unk>",
            "fuse_unk": True,
            "byte_fallback": True,
            "vocab": ids,
            "merges": [[left, right] for left, right in halves if left in pieces and right in pieces],
        },
    }


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    source, out = map(Path, sys.argv[1:])
    result = definition(whole_texts(json.loads((source / "tokenizer.json").read_bytes())["model"]["vocab"]))
    out.mkdir(parents=True, exist_ok=True)
    (out / "tokenizer.json").write_text(json.dumps(result, ensure_ascii=False), encoding="utf-8")
    (out / "tokenizer_config.json").write_text(json.dumps({"eos_token": "<eos>", "pad_token": "<pad>"}))
    print(f"{out}: {len(result['model']['vocab']):,} tokens and {len(result['model']['merges']):,} merges")


if __name__ == "__main__":
    main()
