"""Writes the token ids that transformers gives the prompts and replies of episodes, for ChatEpisodeFormatTest.

    pip install transformers==5.27.1 trl==1.21.0
    python tools/make_reply_cases.py ops/run/src/test/resources/episode/cases.json

All templates are our own. Each has the traits of one family. The tokenizer is the tests' TinyTokenizer with more added
tokens. A reply's ids are cut from the whole conversation, and must equal those of TRL wherever TRL can derive them.
"""

import json
import os
import sys
from dataclasses import dataclass, field
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from tokenizers import AddedToken, Tokenizer, decoders, models, pre_tokenizers
from transformers import PreTrainedTokenizerFast
from trl import GRPOTrainer

Json = dict[str, Any]

TOOLS = [{"type": "function", "function": {"name": "tide", "parameters": {"properties": {"at": {"type": "string"}}}}}]
START = [{"role": "system", "content": "Be brief."}, {"role": "user", "content": "hello"}]
OBSERVATION = "You are at the shore."
IM_END = "<|im_end|>"


@dataclass
class Family:
    """`rewrites` names the kinds of episode in which the template changes earlier turns."""

    name: str
    template: str
    special: list[str] = field(default_factory=list)
    ordinary: list[str] = field(default_factory=list)
    end: str = IM_END
    call_end: str | None = None
    calls_per_turn: int = 2
    reasons: bool = False
    rewrites: tuple[str, ...] = ()


def chat_ml(answer: str, prompt: str = "") -> str:
    """A template in which consecutive results share one user turn."""
    return (
        "{{ tools | tojson if tools }}{% set ns = namespace(asked=0) %}"
        "{% for m in messages %}{% if m.role == 'user' %}{% set ns.asked = loop.index0 %}{% endif %}{% endfor %}"
        "{% for m in messages %}{% if m.role == 'tool' %}{{ '<|im_start|>user' if loop.previtem.role != 'tool' }}"
        "{{ '\\n<tool_response>\\n' + m.content + '\\n</tool_response>' }}"
        "{{ '<|im_end|>\\n' if loop.last or loop.nextitem.role != 'tool' }}"
        "{% else %}{{ '<|im_start|>' + m.role + '\\n' }}{% if m.role == 'assistant' %}" + answer + "{% else %}"
        "{{ m.content }}{% endif %}{{ '<|im_end|>\\n' }}{% endif %}{% endfor %}"
        "{{ '<|im_start|>assistant\\n" + prompt + "' if add_generation_prompt }}"
    )


JSON_CALLS = (
    "{{ m.content.split('</think>')[-1] }}{% for c in m.tool_calls %}{{ '\\n' if not loop.first }}"
    "{{ '<tool_call>\\n' + c.function | tojson + '\\n</tool_call>' }}{% endfor %}"
)
XML_CALLS = (
    "{{ m.content.split('</think>')[-1] }}{% for c in m.tool_calls %}{{ '\\n' if not loop.first }}"
    "{{ '<tool_call>\\n<function=' + c.function.name + '>\\n' }}{% for k, v in c.function.arguments | items %}"
    "{{ '<parameter=' + k + '>\\n' + v + '\\n</parameter>\\n' }}{% endfor %}"
    "{{ '</function>\\n</tool_call>' }}{% endfor %}"
)
THOUGHT = (
    "{% if loop.index0 > ns.asked and (loop.last or m.reasoning_content) %}"
    "{{ '<think>\\n' + m.reasoning_content | default('') + '\\n</think>\\n\\n' }}{% endif %}"
)
TAGS = ["<tool_call>", "</tool_call>", "<tool_response>", "</tool_response>", "<think>", "</think>"]
TURNS = (
    "{{ tools | tojson if tools }}{% for m in messages %}{{ '<|im_start|>' + m.role + '\\n' }}BODY<|im_end|>"
    "{% endfor %}{{ '<|im_start|>assistant\\n' if add_generation_prompt }}"
)
PYTHON_CALL = (
    "{{ c.function.name }}({% for k, v in c.function.arguments | items %}{{ k }}={{ v | tojson }}{% endfor %})"
)
TEMPLATES = Path(__file__).parents[1] / "data-actors/text/src/test/resources/chat"
THINKING = "{% set enable_thinking = true %}"
CHANNEL = (TEMPLATES / "channel.jinja").read_text(encoding="utf-8")
CHANNEL_TOKENS = [
    *(
        tag
        for name in ("turn", "channel", "tool", "tool_call", "tool_response")
        for tag in (f"<|{name}>", f"<{name}|>")
    ),
    "<|think|>",
    '<|"|>',
]

FAMILIES = [
    Family("JSON in tags, as Qwen2.5 and Granite", chat_ml(JSON_CALLS), ordinary=TAGS),
    Family(
        "reasoning after the last question, as Qwen3",
        chat_ml(THOUGHT + JSON_CALLS),
        ordinary=TAGS,
        reasons=True,
        rewrites=("game",),
    ),
    Family(
        "XML after an opened block, as Qwen3.5",
        chat_ml(THOUGHT + XML_CALLS, "<think>\\n"),
        special=TAGS,
        reasons=True,
        rewrites=("game",),
    ),
    Family(
        "one bare call and the role ipython, as Llama 3",
        "<|begin|>{{ tools | tojson if tools }}{% for m in messages %}"
        "{{ '<|head|>' + ('ipython' if m.role == 'tool' else m.role) + '<|body|>\\n\\n' }}{% if m.tool_calls %}"
        "{{ raise_exception('one call') if m.tool_calls | length > 1 }}{% set f = m.tool_calls[0].function %}"
        "{{ {'name': f.name, 'parameters': f.arguments} | tojson }}"
        "{% else %}{{ m.content | tojson if m.role == 'tool' else m.content }}{% endif %}<|eot|>{% endfor %}"
        "{{ '<|head|>assistant<|body|>\\n\\n' if add_generation_prompt }}",
        special=["<|begin|>", "<|head|>", "<|body|>", "<|eot|>", "<|python_tag|>"],
        end="<|eot|>",
        calls_per_turn=1,
    ),
    Family(
        "call ids and a system text that moves, as Mistral",
        "{% set has_system = messages[0].role == 'system' %}{% for m in messages if m.role != 'system' %}"
        "{% if m.role == 'user' %}{% if m == (messages | selectattr('role', 'eq', 'user') | list)[-1] %}"
        "{{ '[TOOLS]' + tools | tojson if tools }}[INST]{{ messages[0].content + '\\n\\n' if has_system }}"
        "{% else %}[INST]{% endif %}{{ m.content }}[/INST]{% elif m.role == 'tool' %}"
        "{{ raise_exception('id') if m.tool_call_id | length != 9 }}"
        "[RESULT]{{ {'content': m.content, 'call_id': m.tool_call_id} | tojson }}[/RESULT]"
        "{% else %}{{ m.content }}{% for c in m.tool_calls %}{{ '[TOOL_CALLS][' if loop.first }}"
        "{{ dict(name=c.function.name, arguments=c.function.arguments, id=c.id) | tojson }}"
        "{{ ']' if loop.last else ', ' }}{% endfor %}</s>{% endif %}{% endfor %}",
        special=["[TOOLS]", "[INST]", "[/INST]", "[RESULT]", "[/RESULT]", "[TOOL_CALLS]", "</s>"],
        end="</s>",
        rewrites=("game",),
    ),
    Family(
        "a Python list, and results with names",
        TURNS.replace(
            "BODY",
            "{{ m.name + ': ' if m.role == 'tool' }}{{ m.content }}{% for c in m.tool_calls %}"
            "{{ '<|calls|>[' if loop.first }}" + PYTHON_CALL + "{{ ']<|/calls|>' if loop.last else ', ' }}{% endfor %}",
        ),
        special=["<|calls|>", "<|/calls|>"],
    ),
    Family(
        "Python lines, the role environment and another last end token, as OLMo 3",
        TURNS.replace("m.role + ", "m.role.replace('tool', 'environment') + ")
        .replace(IM_END, "{{ '<|endoftext|>' if loop.last and m.role == 'assistant' else '<|im_end|>' }}")
        .replace(
            "BODY",
            "{{ m.content }}{% for c in m.tool_calls %}{{ '<calls>' if loop.first }}"
            + PYTHON_CALL
            + "{{ '</calls>' if loop.last else '\\n' }}{% endfor %}",
        ),
        ordinary=["<calls>", "</calls>"],
    ),
    Family(
        "results in the model's turn, as Gemma 4", CHANNEL, CHANNEL_TOKENS, end="<turn|>", call_end="<|tool_response>"
    ),
    Family(
        "a channel that results reopen, as a thinking Gemma 4",
        THINKING + CHANNEL,
        CHANNEL_TOKENS,
        end="<turn|>",
        call_end="<|tool_response>",
        reasons=True,
        rewrites=("game",),
    ),
    Family(
        "a closed block before every answer, as EXAONE 4",
        (TEMPLATES / "brackets.jinja").read_text(encoding="utf-8"),
        ["[|system|]", "[|user|]", "[|assistant|]", "[|tool|]", "[|endofturn|]"],
        ["<think>", "</think>", "<tool_call>", "</tool_call>", "<tool_result>", "</tool_result>"],
        end="[|endofturn|]",
    ),
]


def tiny_tokenizer(family: Family) -> Any:
    printable = [*range(33, 127), *range(0xA1, 0xAD), *range(0xAE, 256)]
    others = [byte for byte in range(256) if byte not in printable]
    vocabulary = {chr(byte if byte in printable else 256 + others.index(byte)): byte for byte in range(256)}
    merges = [("h", "e"), ("l", "l"), ("he", "ll")]
    backend = Tokenizer(models.BPE({**vocabulary, "he": 256, "ll": 257, "hell": 258}, merges))
    backend.pre_tokenizer = pre_tokenizers.ByteLevel(add_prefix_space=False)
    backend.decoder = decoders.ByteLevel()
    backend.add_special_tokens(["<|endoftext|>", "<|im_start|>", IM_END, *family.special])
    backend.add_tokens([AddedToken(token, normalized=False) for token in family.ordinary])
    return PreTrainedTokenizerFast(tokenizer_object=backend, eos_token=family.end, chat_template=family.template)


def exchange(family: Family, turn: int, has_tools: bool) -> tuple[Json, list[Json]]:
    """Returns a turn of the model and its replies."""
    answer: Json = {"role": "assistant", "content": "" if has_tools else f"Go {turn}."}
    if family.reasons:
        answer["reasoning_content"] = "Hm."
    if not has_tools:
        return answer, [{"role": "user", "content": f"Wave {turn} says hello."}]
    ids = [f"k3Jd9sL{turn}{call}" for call in range(family.calls_per_turn if turn == 0 else 1)]
    function = {"name": "tide", "arguments": {"at": "Oslo"}}
    answer["tool_calls"] = [{"id": id_, "type": "function", "function": function} for id_ in ids]
    return answer, [
        {"role": "tool", "name": "tide", "tool_call_id": id_, "content": f'Tide {turn}{call} is "é"'}
        for call, id_ in enumerate(ids)
    ]


def trl_ids(tokenizer: Any, replies: list[Json]) -> list[int] | None:
    trainer = SimpleNamespace(
        _is_vlm=False,
        processing_class=tokenizer,
        _tokenizer=tokenizer,
        chat_template=None,
        chat_template_kwargs={},
        eos_token_ids=[tokenizer.eos_token_id],
    )
    try:
        return GRPOTrainer._get_tool_suffix_ids(trainer, replies)
    except Exception as error:
        print(f"  TRL has no ids: {error}", file=sys.stderr)
        return None


def episode(family: Family, tokenizer: Any, has_tools: bool) -> Json:
    def render(messages: list[Json], is_prompt: bool) -> str:
        tools = TOOLS if has_tools else None
        return tokenizer.apply_chat_template(messages, tools=tools, add_generation_prompt=is_prompt, tokenize=False)

    def encode(text: str) -> list[int]:
        return tokenizer.encode(text, add_special_tokens=False)

    messages: list[Json] = [START[0], {"role": "user", "content": f"{START[1]['content']}\n\n{OBSERVATION}"}]
    prompt = encode(render(messages, True))
    end = family.call_end if has_tools and family.call_end else family.end
    turns = []
    for turn in range(2):
        answer, replies = exchange(family, turn, has_tools)
        answered = render([*messages, answer], False)
        sampled = answered[len(os.path.commonprefix([render(messages, True), answered])) :].rstrip()
        messages += [answer, *replies]
        whole = render(messages, True)
        reply_start = whole.index(replies[0]["content"][:6])
        ids = encode(whole[whole.rindex(end, 0, reply_start) :])[1:]
        if has_tools and trl_ids(tokenizer, replies) not in (None, ids):
            raise ValueError(f"{family.name}: TRL has other ids")
        turns.append(
            {
                "sampled": encode(sampled),
                "reasoning": answer.get("reasoning_content", ""),
                "content": answer["content"],
                "calls": [call["function"] for call in answer.get("tool_calls", [])],
                "replies": [reply["content"] for reply in replies],
                "ids": ids,
            }
        )
    return {
        "name": f"{family.name}: {'tools' if has_tools else 'game'}",
        "template": family.template,
        "special": family.special,
        "ordinary": family.ordinary,
        "end": family.end,
        "messages": START,
        "observation": OBSERVATION,
        "tools": TOOLS if has_tools else [],
        "rewrites": ("tools" if has_tools else "game") in family.rewrites,
        "prompt": prompt,
        "turns": turns,
    }


def write(cases: list[Json], file: Path) -> None:
    lines = [json.dumps(case, ensure_ascii=False, separators=(",", ":")) for case in cases]
    file.write_text("[\n" + ",\n".join(lines) + "\n]\n", encoding="utf-8")


def main() -> None:
    cases = []
    for family in FAMILIES:
        print(family.name, file=sys.stderr)
        cases += [episode(family, tiny_tokenizer(family), has_tools) for has_tools in (True, False)]
    write(cases, Path(sys.argv[1]))


if __name__ == "__main__":
    main()
