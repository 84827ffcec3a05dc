"""Compares the ids and labels of `steel data show` with the rule for what is learnt, as computed with transformers.

    python tools/compare_loss_masks.py FOLDER [--strict]

FOLDER holds *.jinja files, and tokenizer folders that have a chat template. A *.jinja file gets the quickstart's
tokenizer, plus the special tokens that it spells. The conversations are generated from a seed. The exit code is 1 if
a row differs silently. With --strict, it is also 1 if only one side refuses a row.
Needs transformers and jinja2, but not PyTorch.
"""

import argparse
import itertools
import json
import random
import re
import subprocess
import sys
import tempfile
from collections import Counter
from datetime import date
from pathlib import Path
from typing import Any

import numpy
from jinja2 import TemplateError
from safetensors.numpy import save_file
from transformers import AutoTokenizer

Json = dict[str, Any]
Learnt = list[tuple[list[int], list[int]]]

HOME = Path(__file__).resolve().parent.parent
NO_LOSS = -100
OPEN, CLOSE = "<think>", "</think>"
SPECIAL = re.compile(
    r"<[|\uff5c][^<>\s'\"]+>|<\w+\|>|\[/?[A-Z_]{4,}\]|</?s>|<(?:start|end)_of_\w+>|<seed:[be]os>|<SPECIAL_\d+>"
)
WORD = re.compile(r"w\d{8}")
TEMPLATE_ERRORS = (TemplateError, TypeError, ValueError, AttributeError)
PROPERTIES = {"room": {"type": "string", "description": "Room."}, "level": {"type": "integer", "description": "Level."}}
PARAMETERS = {"type": "object", "properties": PROPERTIES, "required": ["room"]}
TOOLS = [{"type": "function", "function": {"name": "lamp", "description": "Sets a lamp.", "parameters": PARAMETERS}}]


class Conversations:
    """Generates rows. Each text ends with a unique word, by which it is found again."""

    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.numbers = itertools.count()

    def word(self) -> str:
        return f"w{next(self.numbers):08d}"

    def text(self) -> str:
        return self.random.choice(["The ", "", "潮汐 é ", '"A"\nline, ', " spaced ", "\nlate ", "42 "]) + self.word()

    def answer(self, content: str, reasoning: str) -> Json:
        if reasoning == "inline":
            content = f"{OPEN}\nSo {self.word()}\n{CLOSE}\n\n{content.lstrip()}"
        field = {"reasoning_content": f"So {self.word()}"} if reasoning == "field" else {}
        return {"role": "assistant", "content": content, **field}

    def calls(self, count: int, content: str, reasoning: str) -> list[Json]:
        ids = [self.word().replace("w", "c") for _ in range(count)]
        functions = [{"name": "lamp", "arguments": {"room": self.word(), "level": 7}} for _ in ids]
        calls = [{"id": i, "type": "function", "function": f} for i, f in zip(ids, functions, strict=True)]
        results = [{"role": "tool", "content": self.word(), "tool_call_id": i, "name": "lamp"} for i in ids]
        return [self.answer(content, reasoning) | {"tool_calls": calls}, *results]

    def row(self, system: bool, turns: int, tools: bool, reasoning: str) -> Json:
        messages = [{"role": "system", "content": self.text()}] if system else []
        for turn in range(turns):
            messages.append({"role": "user", "content": self.text()})
            if tools and (turn == 0 or self.random.random() < 0.5):
                content = self.random.choice(["", "", self.text()])
                messages += self.calls(self.random.choice([1, 1, 1, 2]), content, reasoning)
            messages.append(self.answer(self.text(), reasoning))
        return {"messages": messages, **({"tools": TOOLS} if tools else {})}

    def rows(self) -> list[Json]:
        shapes = itertools.product([False, True], [1, 3], [False, True], ["", "inline", "field"])
        return [*(self.row(*shape) for shape in shapes), self.row(True, 16, False, "")]


def compact(value: Json) -> str:
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False)


def with_string_arguments(message: Json) -> Json:
    copy: Json = json.loads(json.dumps(message))
    for call in copy.get("tool_calls", []):
        call["function"]["arguments"] = json.dumps(call["function"]["arguments"])
    return copy


class Rule:
    """The rule of docs/reference/chat-templates.md for one tokenizer and its template."""

    def __init__(self, folder: Path) -> None:
        self.tokenizer = AutoTokenizer.from_pretrained(folder)
        special = [token.content for token in self.tokenizer.added_tokens_decoder.values() if token.special]
        self.special = re.compile("|".join(map(re.escape, sorted(special, key=len, reverse=True))))
        user, answer = {"role": "user", "content": "Q"}, {"role": "assistant", "content": "ANSWER"}
        call, result = Conversations(0).calls(1, "", "")
        arguments = call["tool_calls"][0]["function"]["arguments"]
        as_object, as_string = self.probe([user, call]), self.probe([user, with_string_arguments(call)])
        is_unfit = arguments["room"] not in as_object or str(arguments) in as_object
        self.needs_strings = is_unfit and json.dumps(arguments) in as_string
        call = with_string_arguments(call) if self.needs_strings else call
        self.has_tools = "Sets a lamp." in self.probe([user])
        self.has_calls = arguments["room"] in self.probe([user, call])
        self.has_results = result["content"] in self.probe([user, call if self.has_calls else answer, result])
        end = self.special.match(self.probe([user, answer]).rpartition("ANSWER")[2].lstrip())
        self.end = end[0] if end else None
        chat_ml = r"(?:<\|im_start\|>system\n(.*)<\|im_end\|>\n)?<\|im_start\|>user\nQ<\|im_end\|>\n"
        self.chat_ml = re.fullmatch(chat_ml, self.probe([user]))
        if self.chat_ml and not self.render([user, answer], None, True).endswith("<|im_start|>assistant\n"):
            self.chat_ml = None

    def render(self, messages: list[Json], tools: list[Json] | None, prompt: bool) -> str:
        options = {"tools": tools, "add_generation_prompt": prompt, "strftime_now": date(2000, 1, 1).strftime}
        text = str(self.tokenizer.apply_chat_template(messages, tokenize=False, **options))
        # Qwen1.5's first template leaves the last message open.
        is_open = not prompt and text.endswith("<|im_start|>{role}\n{content}".format(**messages[-1]))
        return text + "<|im_end|>\n" if is_open and messages[-1]["content"] else text

    def probe(self, messages: list[Json]) -> str:
        for tools in (TOOLS, None):
            try:
                return self.render(messages, tools, False)
            except TEMPLATE_ERRORS:
                continue
        return ""

    def adapt(self, row: Json) -> tuple[list[Json], list[Json] | None]:
        """Writes the tools, calls and results that the template would drop as message text."""
        messages: list[Json] = []
        for original in row["messages"]:
            message = with_string_arguments(original) if self.needs_strings else dict(original)
            if "tool_calls" in message and not self.has_calls:
                calls = [f"<tool_call>\n{compact(c['function'])}\n</tool_call>" for c in message.pop("tool_calls")]
                message["content"] = "\n".join(filter(None, [message["content"], *calls]))
            if message["role"] == "tool" and not self.has_results:
                text = messages.pop()["content"] + "\n" if messages[-1]["role"] == "user" else ""
                text += f"<tool_response>\n{message['content']}\n</tool_response>"
                messages.append({"role": "user", "content": text})
            else:
                messages.append(message)
        if self.has_tools or "tools" not in row:
            return messages, row.get("tools")
        if self.chat_ml and messages[0]["role"] != "system":
            messages.insert(0, {"role": "system", "content": self.chat_ml[1] or ""})
        text = f"# Tools\n\n<tools>\n{compact(TOOLS[0])}\n</tools>\n\nTo use one, write:\n"
        text += '<tool_call>\n{"name": …, "arguments": {…}}\n</tool_call>'
        parts = [messages[0]["content"], text]
        messages[0]["content"] = "\n\n".join(filter(None, parts if messages[0]["role"] == "system" else parts[::-1]))
        return messages, None

    def turn(self, messages: list[Json], tools: list[Json] | None, opened: str) -> str:
        """The rendering of the last message, after the text `opened` of its prompt."""
        whole = self.render(messages, tools, False)
        if whole.startswith(opened):
            return whole[len(opened) :]
        tail = opened[opened.rindex(WORD.findall(opened)[-1]) :]
        return whole[whole.index(tail) + len(tail) :]

    def target(self, before: list[Json], answer: Json, tools: list[Json] | None, prompt: str) -> str:
        opened = re.sub(rf"({OPEN}\s*)?({CLOSE}\s*)?\Z", "", prompt)
        block, empty = prompt[len(opened) :], rf"\A\s*({OPEN}\s*)?{CLOSE}\s*"
        inline = re.fullmatch(rf"{OPEN}\n(.*)\n{CLOSE}\n\n(.*)", answer["content"], re.DOTALL)
        reasoning, content = inline.groups() if inline else (answer.get("reasoning_content", ""), answer["content"])
        bare = {key: value for key, value in answer.items() if key != "reasoning_content"}
        if CLOSE in block:
            turn = self.turn([*before, bare | {"content": content.lstrip() if inline else content}], tools, opened)
            return turn[len(block) :] if turn.startswith(block) else re.sub(empty, "", turn)
        turn, restored = self.turn([*before, answer], tools, opened), f"{OPEN}\n{reasoning}\n{CLOSE}\n\n"
        if reasoning not in turn:
            turn = self.turn([*before, bare | {"content": restored + content}], tools, opened)
        if reasoning not in turn:
            lead = self.turn([*before, {"role": "assistant", "content": "TEXT"}], tools, opened).partition("TEXT")[0]
            lead = lead if turn.startswith(lead) and not block and CLOSE not in lead else ""
            restored += content.removesuffix(content.lstrip())
            turn = lead + restored + re.sub(empty, "", turn[len(lead) :]).lstrip()
        if block and CLOSE not in turn:
            return (f"\n{CLOSE}\n\n" if block.endswith("\n") else CLOSE) + turn
        return turn[len(block) :] if turn.startswith(block) else re.sub(rf"\A\s*{OPEN}\s*", "", turn)

    def through_end(self, text: str) -> str:
        tokens = list(self.special.finditer(text))
        return text[: next((token for token in tokens if token[0] == self.end), tokens[-1]).end()]

    def ids(self, text: str) -> list[int]:
        return list(self.tokenizer.encode(text, add_special_tokens=False))

    def continuation(self, prompt: str, target: str) -> list[int]:
        """A token may not cross the end of the prompt. SentencePiece would add a space to the target alone."""
        adds_space = self.ids("\na") != self.ids("\n") + self.ids("a")
        for start in (prompt, "\n" if adds_space else ""):
            known, whole = self.ids(start), self.ids(start + target)
            if whole[: len(known)] == known:
                return whole[len(known) :]
        return self.ids(target)

    def learnt(self, row: Json) -> Learnt:
        """The context and the target of each answer."""
        # A template that fails on the tools has no expected result, although they could be written as text.
        self.render([{"role": "user", "content": "Q"}], row.get("tools"), True)
        messages, tools = self.adapt(row)
        learnt = []
        for index, message in enumerate(messages):
            if message["role"] == "assistant":
                prompt = self.render(messages[:index], tools, True)
                target = self.through_end(self.target(messages[:index], message, tools, prompt))
                learnt.append((self.ids(prompt), self.continuation(prompt, target)))
        return learnt


def write_model(source: Path, folder: Path) -> None:
    """A tiny model with the template and the tokenizer."""
    if source.is_dir():
        tokenizer = AutoTokenizer.from_pretrained(source)
    else:
        tokenizer = AutoTokenizer.from_pretrained(HOME / "data-actors/src/main/resources/quickstart/tokenizer")
        tokenizer.chat_template = source.read_text(encoding="utf-8")
        spelled = sorted({"<|system|>", "<|user|>", "<|assistant|>", *SPECIAL.findall(tokenizer.chat_template)})
        tokenizer.add_special_tokens({"bos_token": "<s>", "eos_token": "</s>", "additional_special_tokens": spelled})
    tokenizer.save_pretrained(folder)
    sizes = {"hidden_size": 16, "intermediate_size": 16, "num_hidden_layers": 1, "num_attention_heads": 2}
    config = {"model_type": "llama", "vocab_size": len(tokenizer), "max_position_embeddings": 32768, **sizes}
    (folder / "config.json").write_text(json.dumps(config))
    products = [*(f"self_attn.{name}" for name in "qkvo"), "mlp.gate", "mlp.up", "mlp.down"]
    shapes = {f"model.layers.0.{name}_proj": [16, 16] for name in products}
    shapes |= {f"model.layers.0.{name}_layernorm": [16] for name in ("input", "post_attention")}
    shapes |= {"model.norm": [16], "model.embed_tokens": [len(tokenizer), 16], "lm_head": [len(tokenizer), 16]}
    weights = {f"{name}.weight": numpy.zeros(shape, "float32") for name, shape in shapes.items()}
    save_file(weights, folder / "model.safetensors")


def show(steel: str, folder: Path, rows: list[Json]) -> tuple[list[Learnt], str]:
    """What Steelworks learns from each row, and its report."""
    (folder / "rows.jsonl").write_text("".join(json.dumps(row) + "\n" for row in rows))
    data = {"train": [{"path": "rows.jsonl"}], "sequence_length": 32000, "template": "model"}
    train = {"steps": 1, "global_batch": 1, "micro_batch": 1}
    recipe = folder / "recipe.yaml"
    recipe.write_text(json.dumps({"kind": "sft", "model": {"init": "./model"}, "data": data, "train": train}))
    done = subprocess.run([steel, "data", "show", str(recipe), "--json"], capture_output=True, text=True, check=False)
    learnt: list[Learnt] = [[] for _ in rows]
    for sample in map(json.loads, done.stdout.splitlines()):
        start = 0
        for masked, group in itertools.groupby(sample["labels"], lambda label: label == NO_LOSS):
            labels = list(group)
            if not masked:
                learnt[sample["line"] - 1].append((sample["ids"][:start], labels))
            start += len(labels)
    return learnt, done.stderr


def unreported(row: Json, seen: str, report: str) -> list[str]:
    """The fields with text that is in no sample, and that the report does not list as unused."""
    unused = "".join(re.findall(r"not used: .*", report))
    texts = [(key, json.dumps(value)) for message in row["messages"] for key, value in message.items()]
    lost = {key for key, text in texts if any(word not in seen for word in WORD.findall(text))}
    return [key for key in lost if f"messages[].{key}" not in unused]


def judge(rule: Rule, row: Json, ours: Learnt, report: str) -> tuple[str, str]:
    """The verdict on a row, with details."""
    try:
        expected = rule.learnt(row)
    except (*TEMPLATE_ERRORS, IndexError) as error:
        return ("no reference", f"transformers fails: {error}") if ours else ("refused by both", "")
    if not ours:
        reasons = re.findall(r"^(?:first invalid record|steel): .*", report, re.MULTILINE)
        return ("refused", reasons[0]) if reasons else ("DIFFERENT", "the row is missing")
    decode = rule.tokenizer.decode
    for mine, theirs in itertools.zip_longest(itertools.chain(*ours), itertools.chain(*expected)):
        if mine != theirs:
            return "DIFFERENT", f"ours {decode(mine or [])!r}, expected {decode(theirs or [])!r}"
    lost = unreported(row, "".join(map(decode, itertools.chain(*ours))), report)
    return ("DIFFERENT", f"lost without a report: {lost}") if lost else ("equal", "")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--strict", action="store_true")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--steel", default=str(HOME / "steel"), help="the launcher")
    options = parser.parse_args()
    rows = Conversations(options.seed).rows()
    total: Counter[str] = Counter()
    for source in sorted(path for path in options.folder.iterdir() if path.is_dir() or path.suffix == ".jinja"):
        with tempfile.TemporaryDirectory() as temporary:
            folder = Path(temporary)
            write_model(source, folder / "model")
            learnt, report = show(options.steel, folder, rows)
            rule = Rule(folder / "model")
            verdicts = [judge(rule, row, ours, report) for row, ours in zip(rows, learnt, strict=True)]
        counts = Counter(verdict for verdict, _ in verdicts)
        total += counts
        print(f"{source.name}: {dict(counts)}", flush=True)
        for verdict, detail in dict(reversed(verdicts)).items():
            if detail:
                print(f"    {verdict}: {detail}")
    print(f"all rows: {dict(total)}")
    one_sided = total["refused"] + total["no reference"]
    return int(not total["equal"] or total["DIFFERENT"] > 0 or (options.strict and one_sided > 0))


if __name__ == "__main__":
    sys.exit(main())
