#!/usr/bin/env python3
"""Trains the tokenizer of the quickstart: byte-level BPE with Qwen's pre-tokenisation, 3,072 entries.

    train_quickstart_tokenizer.py --in CLEANED.jsonl... --out data-actors/src/main/resources/quickstart/words

The input is the cleaned quickstart corpus ({"text": ...} lines), as `steel prepare` writes it. Needs the Python package
`tokenizers` (0.21 or later); the result is a function of the input alone.

The pre-tokenisation glues one punctuation mark to the letters that follow it, so an exercise's `答案是：A` would earn a merge
`：A`, and a prompt that ends in `答案是：` could never be continued by the token the model was trained on. Lone letters A to D are
therefore cut out of the training text, which keeps such merges from being learned: wherever they stand, the same four tokens
stand for them. The end of this script checks it.

A tiny model learns a fact only about a name that is one token, and the same token wherever it stands. Chinese names are
therefore cut out of the text too. English names are too rare to earn their merges, so those are learned first.
"""

import argparse
import collections
import itertools
import json
import pathlib
import re
from collections.abc import Callable, Iterator, Mapping

from tokenizers import AddedToken, Regex, Tokenizer, decoders, models, normalizers, pre_tokenizers, processors

Pair = tuple[str, str]

SPECIALS = ["<|endoftext|>", "<|im_start|>", "<|im_end|>"]
LETTERS = ("A", "B", "C", "D")
PRE_TOKENS = (
    r"(?i:'s|'t|'re|'ve|'m|'ll|'d)|[^\r\n\p{L}\p{N}]?\p{L}+|\p{N}| ?[^\s\p{L}\p{N}]+[\r\n]*|\s*[\r\n]+|\s+(?!\S)|\s+"
)
WORLD = pathlib.Path(__file__).parent.parent / "data-actors/src/main/resources/quickstart/world.json"
CHAT_TEMPLATE = (
    "{% for message in messages %}"
    "{% if loop.first and message['role'] != 'system' %}"
    "{{ '<|im_start|>system\\nYou are a helpful assistant.<|im_end|>\\n' }}"
    "{% endif %}"
    "{{ '<|im_start|>' + message['role'] + '\\n' + message['content'] + '<|im_end|>\\n' }}"
    "{% endfor %}"
    "{% if add_generation_prompt %}{{ '<|im_start|>assistant\\n' }}{% endif %}"
)


def names():
    """The Chinese words of the world, the longest first."""
    found = set(re.findall(r"[\u4e00-\u9fff]+", WORLD.read_text(encoding="utf-8")))
    return sorted(found, key=lambda name: (-len(name), name))


def english_names() -> set[str]:
    """The English names of the world's things: in lower case, capitalized and in upper case."""
    world = json.loads(WORLD.read_text(encoding="utf-8"))
    lower = [member.split()[1] for category in world["categories"] for member in category["members"]]
    return {spelling for name in lower for spelling in (name, name.capitalize(), name.upper())}


def texts(paths):
    english = "|".join(sorted(english_names()))
    apart = re.compile(rf"((?<![A-Za-z])(?:[A-D](?![A-Za-z])|(?:{english})(?=[sS]?(?![A-Za-z])))|{'|'.join(names())})")
    for path in sorted(paths):
        with open(path, encoding="utf-8") as lines:
            for line in lines:
                for text in re.split("|".join(map(re.escape, SPECIALS)), json.loads(line)["text"]):
                    yield from apart.split(text)


def merged(word: tuple[str, ...], pair: Pair) -> tuple[str, ...]:
    pieces: list[str] = []
    for piece in word:
        if pieces and (pieces[-1], piece) == pair:
            pieces[-1] += piece
        else:
            pieces.append(piece)
    return tuple(pieces)


def learn(counts: Mapping[str, int], merges: list[Pair], rank: Callable[[Pair, int], int]) -> Iterator[Pair]:
    """Appends to `merges` the pair of the highest rank, and yields it, until the words have no pair left.

    The trainer of `tokenizers` cannot continue from given merges.
    """
    pairs: collections.Counter[Pair] = collections.Counter()
    holders: dict[Pair, set[str]] = collections.defaultdict(set)
    pieces: dict[str, tuple[str, ...]] = {}

    def store(word: str, split: tuple[str, ...]) -> None:
        for sign, parts in ((-1, pieces.get(word, ())), (1, split)):
            for pair in itertools.pairwise(parts):
                pairs[pair] += sign * counts[word]
                holders[pair].add(word)
                if not pairs[pair]:
                    del pairs[pair]
        pieces[word] = split

    def apply(pair: Pair) -> None:
        for word in holders.pop(pair, ()):
            store(word, merged(pieces[word], pair))

    for word in counts:
        store(word, tuple(word))
    for pair in merges:
        apply(pair)
    while pairs:
        best = max(pairs, key=lambda pair: (rank(pair, pairs[pair]), pair))
        merges.append(best)
        apply(best)
        yield best


def train(paths, vocabulary):
    normalizer = normalizers.NFC()
    pre_tokenizer = pre_tokenizers.Sequence(
        [
            pre_tokenizers.Split(Regex(PRE_TOKENS), behavior="isolated"),
            pre_tokenizers.ByteLevel(add_prefix_space=False, use_regex=False),
        ]
    )
    words = collections.Counter()
    for text, count in collections.Counter(texts(paths)).items():
        for word, _ in pre_tokenizer.pre_tokenize_str(normalizer.normalize_str(text)):
            words[word] += count
    english = english_names()

    def plural_last(pair: Pair, count: int) -> int:
        """An early merge such as `e` + `s` would break up the name in `bicycles`."""
        return count if pair[1][0] in "sS" else count + len(english)

    def names_apart(pair: Pair, count: int) -> int:
        left, right = pair
        follows_mark = (right in english or right in LETTERS) and not re.search("[A-Za-z]$", left)
        return 0 if follows_mark or (left in english and right in ("s", "S")) else count

    merges = []
    ids = {piece: index for index, piece in enumerate(sorted(pre_tokenizers.ByteLevel.alphabet()))}
    names_first = learn(dict.fromkeys(english, 1), merges, plural_last)
    for pair in itertools.chain(names_first, learn(words, merges, names_apart)):
        ids.setdefault("".join(pair), len(ids))
        if len(ids) == vocabulary - len(SPECIALS):
            break
    tokenizer = Tokenizer(models.BPE(ids, merges))
    tokenizer.normalizer = normalizer
    tokenizer.pre_tokenizer = pre_tokenizer
    tokenizer.post_processor = processors.ByteLevel(trim_offsets=False)
    tokenizer.decoder = decoders.ByteLevel()
    tokenizer.add_special_tokens([AddedToken(special, special=True, normalized=False) for special in SPECIALS])
    return tokenizer


def check(tokenizer):
    for letter in LETTERS:
        alone = tokenizer.encode(letter).ids
        prompt = tokenizer.encode("答案是：").ids
        assert len(alone) == 1, f"{letter} is {len(alone)} tokens, expected 1"
        assert tokenizer.encode("答案是：" + letter).ids == prompt + alone, f"答案是：{letter} does not end in {letter} alone"
    assert tokenizer.encode("属于水果的是A，").tokens.count("A") == 1 and tokenizer.encode("is A.").tokens.count("A") == 1
    for question in ("请问苹果属于哪一类？", "苹果属于水果", "香蕉和苹果"):
        assert tokenizer.encode("苹果").ids[0] in tokenizer.encode(question).ids, f"苹果 is glued to others in {question}"
    for name in english_names():
        plural = name if name[-1] in "sS" else name + "s"
        for text in (name, f"What is a {name}?", f"Tell me about {plural}.", f"({name})"):
            assert name in tokenizer.encode(text).tokens, f"{name} is not one token in {text}"
    sample = "苹果 apple, 12 345\n\n x <|im_end|>"
    assert tokenizer.decode(tokenizer.encode(sample).ids, skip_special_tokens=False) == sample


def main():
    arguments = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    arguments.add_argument("--in", dest="inputs", nargs="+", required=True, help="cleaned jsonl files")
    arguments.add_argument("--out", required=True, help="folder for tokenizer.json and tokenizer_config.json")
    arguments.add_argument("--vocabulary", type=int, default=3072, help="entries, special tokens included")
    options = arguments.parse_args()

    tokenizer = train(options.inputs, options.vocabulary)
    check(tokenizer)
    out = pathlib.Path(options.out)
    out.mkdir(parents=True, exist_ok=True)
    tokenizer.save(str(out / "tokenizer.json"))
    config = {
        "add_prefix_space": False,
        "additional_special_tokens": SPECIALS[1:],
        "bos_token": None,
        "chat_template": CHAT_TEMPLATE,
        "clean_up_tokenization_spaces": False,
        "eos_token": "<|im_end|>",
        "errors": "replace",
        "model_max_length": 32768,
        "pad_token": "<|endoftext|>",
        "split_special_tokens": False,
        "tokenizer_class": "Qwen2Tokenizer",
        "unk_token": None,
    }
    (out / "tokenizer_config.json").write_text(json.dumps(config, ensure_ascii=False, indent=2) + "\n", encoding="utf-8")
    print(f"{tokenizer.get_vocab_size()} entries written to {out}")


if __name__ == "__main__":
    main()
