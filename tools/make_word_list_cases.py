"""Records the statistics and decisions of Data-Juicer's flagged_words_filter and stopwords_filter on invented texts.

    python tools/make_word_list_cases.py DATA_JUICER

DATA_JUICER is a checkout of Data-Juicer 1.0.3. Its two filters run as they are, without the rest of the library. Needs
the packages sentencepiece 0.2.3, regex and emoji 2.2.0.
"""

import importlib
import json
import random
import sys
from pathlib import Path
from types import ModuleType
from typing import Any
from unittest.mock import MagicMock

MODULE = Path(__file__).resolve().parent.parent / "data-actors"
OUT = MODULE / "src/test/resources/clean"
MODEL = MODULE / "text/src/test/resources/perplexity/unigram.model"
WORDS = "the The THE, of (of) a and mud MUD! Mud-pie pie pies rot r0t 42 ... Nettle nettle".split()
WORDS += "İ ΟΔΟΣ 的 一 烂 泥 是 烂泥 का और 😀".split()
SETTINGS: list[dict[str, Any]] = [
    {},
    {"lang": "zh"},
    {"lang": "all"},
    {"lang": "hi"},
    {"lang": "zh", "use_words_aug": True},
    {"use_words_aug": True, "words_aug_group_sizes": [1, 2, 3], "words_aug_join_char": " "},
    {"tokenization": True},
    {"lang": "all", "tokenization": True, "use_words_aug": True},
]


def load(data_juicer: Path) -> tuple[Any, Any, Any]:
    """The two filter classes and the field names."""
    for name in ("data_juicer", "data_juicer.ops", "data_juicer.ops.filter", "data_juicer.utils"):
        package = ModuleType(name)
        package.__path__ = [str(data_juicer.joinpath(*name.split(".")))]
        sys.modules[name] = package
    for name in (
        "pydantic",
        "requests",
        "loguru",
        "zstandard",
        "data_juicer.utils.cache_utils",
        "data_juicer.utils.file_utils",
    ):
        sys.modules[name] = MagicMock(PositiveInt=int)
    registry = MagicMock(register_module=lambda name: lambda operator: operator)
    pieces = importlib.import_module("sentencepiece").SentencePieceProcessor(model_file=str(MODEL))
    sys.modules["data_juicer.ops.base_op"] = MagicMock(
        OPERATORS=registry, Filter=type("Filter", (), {"text_key": "text"})
    )
    sys.modules["data_juicer.ops.op_fusion"] = MagicMock(INTER_WORDS=registry)
    sys.modules["data_juicer.utils.model_utils"] = MagicMock(get_model=lambda key: pieces if key else None)
    return (
        importlib.import_module("data_juicer.ops.filter.flagged_words_filter").FlaggedWordFilter,
        importlib.import_module("data_juicer.ops.filter.stopwords_filter").StopWordsFilter,
        importlib.import_module("data_juicer.utils.constant").Fields,
    )


def main(data_juicer: Path) -> None:
    flagged_filter, stop_filter, fields = load(data_juicer)
    lists = str(OUT / "word-lists")
    draw = random.Random(5)
    texts = ["", "... 42", "mud", "mud pie"]
    for _ in range(16):
        texts.append(
            "".join(word + draw.choice("     \n\t\u00a0") for word in draw.choices(WORDS, k=draw.randint(3, 24)))
        )
    lines = []
    for settings in SETTINGS:
        flagged = flagged_filter(flagged_words_dir=lists, **settings)
        stop = stop_filter(stopwords_dir=lists, **settings)
        for text in texts:
            batch = flagged.compute_stats_batched({"text": [text], fields.stats: [{}]})
            sample = stop.compute_stats_single({"text": text, fields.stats: {}})
            case = {
                "parameters": settings,
                "text": text,
                "flagged_words": [batch[fields.stats][0]["flagged_words_ratio"], flagged.process_batched(batch)[0]],
                "stopwords": [sample[fields.stats]["stopwords_ratio"], stop.process_single(sample)],
            }
            lines.append(json.dumps(case, ensure_ascii=False))
    (OUT / "word-list-cases.jsonl").write_text("\n".join(lines) + "\n", encoding="utf-8")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
