"""Records how transformers merges the tokens of tokenizer_config.json into tokenizer.json, for ListedTokensTest.

python tools/make_listed_token_cases.py data-actors/text/src/test/resources/listed-tokens.json
"""

import json
import sys
import tempfile
from pathlib import Path
from typing import Any

from tokenizers import AddedToken, Tokenizer, decoders, models, normalizers, pre_tokenizers
from transformers import AutoTokenizer

TEXT = "ab <e> <n> <a><b> <c>x"


def token(content: str, **flags: bool) -> dict[str, Any]:
    return {"content": content, **flags}


KNOWN = {"257": token("<e>", special=True), "258": token("<n>", normalized=False)}
LISTS: dict[str, dict[str, Any]] = {
    "next ids": {**KNOWN, "259": token("<a>", special=True), "260": token("<b>")},
    "gaps": {**KNOWN, "1000": token("<b>"), "270": token("<a>")},
    "ids of other tokens": {"257": KNOWN["257"], "258": token("<b>"), "5": token("<a>")},
    "known, empty and repeated texts": {
        "259": token("ab", special=True),
        "260": token("<a>"),
        "261": token(""),
        "262": token("<a>", special=True),
    },
    "other flags": {"258": token("<n>", special=True, lstrip=True)},
}
CASES: dict[str, dict[str, Any]] = {
    **{name: {"tokenizer_config.json": {"added_tokens_decoder": listed}} for name, listed in LISTS.items()},
    "a listed end token": {
        "tokenizer_config.json": {"eos_token": "<a>", "added_tokens_decoder": {"259": token("<a>", normalized=False)}}
    },
    "added_tokens.json": {
        "tokenizer_config.json": {"pad_token": "<b>"},
        "added_tokens.json": {"<b>": 260, "<a>": 259, "<n>": 258},
    },
}


def definition() -> Any:
    vocabulary = {text: number for number, text in enumerate([*sorted(pre_tokenizers.ByteLevel.alphabet()), "ab"])}
    tokenizer = Tokenizer(models.BPE(vocabulary, [("a", "b")]))
    tokenizer.normalizer = normalizers.NFC()
    tokenizer.pre_tokenizer = pre_tokenizers.ByteLevel(add_prefix_space=False)
    tokenizer.decoder = decoders.ByteLevel()
    tokenizer.add_special_tokens(["<e>"])
    tokenizer.add_tokens([AddedToken("<n>", normalized=False)])
    return json.loads(tokenizer.to_str())


def record(name: str, files: dict[str, Any]) -> dict[str, Any]:
    files["tokenizer_config.json"]["tokenizer_class"] = "PreTrainedTokenizerFast"
    with tempfile.TemporaryDirectory() as folder:
        for file, content in {**files, "tokenizer.json": definition()}.items():
            Path(folder, file).write_text(json.dumps(content))
        tokenizer = AutoTokenizer.from_pretrained(folder)
        saved = Path(folder, "saved")
        tokenizer.save_pretrained(saved)
        ids = tokenizer.encode(TEXT, add_special_tokens=False)
        return {
            "name": name,
            "files": files,
            "ids": ids,
            "without_special": tokenizer.decode(ids, skip_special_tokens=True),
            "size": len(tokenizer),
            "saved_tokens": json.loads((saved / "tokenizer.json").read_text())["added_tokens"],
            "saved_config": json.loads((saved / "tokenizer_config.json").read_text()),
        }


if __name__ == "__main__":
    cases = [record(name, files) for name, files in CASES.items()]
    Path(sys.argv[1]).write_text(json.dumps({"text": TEXT, "definition": definition(), "cases": cases}) + "\n")
