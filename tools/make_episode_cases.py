#!/usr/bin/env python3
"""Writes what TRL's GRPOTrainer makes of episodes with tools: token ids, masks, and one step's loss and gradients.

    python tools/make_episode_cases.py gpu-actors/src/test/resources/goldens/episodes

Needs PyTorch, transformers 5.27, peft, bitsandbytes and trl 1.21. Only the model's turns and the rewards are scripted.
The trainer renders the prompts, parses the calls, runs the tool, appends its replies and computes the loss.
The tokenizer and the chat templates are invented. The weights and the gradients' samples follow make_grpo_cases.py.
EpisodesGoldenTest checks the ids and the masks, and GrpoGoldenTest the loss and the gradients.
"""

import argparse
import json
import tempfile
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import datasets
import peft
import tokenizers
import torch
import transformers
import trl
from make_family_cases import Config, error, sampled
from make_grpo_cases import DEFAULTS, MODEL, POLICY_FACTOR, fill, trainer_config
from make_lora_cases import ALL, trained
from safetensors.torch import save_file
from trl import chat_template_utils

NEW_TOKENS, TURNS, VOCABULARY = 160, 4, 384
CONFIG: Config = MODEL | {"vocab_size": VOCABULARY, "max_position_embeddings": 512}
BEGIN, START, END, PAD = "<|begin|>", "<|im_start|>", "<|im_end|>", "<|pad|>"
REPLIES = {"Ada": '{"name": "Jo"}', "Jo": '{"room": 21}', "Zoë": '{"room": 7}\n', "Kim": "far " * NEW_TOKENS}
QUESTIONS = ["Find Ada's room.", "Where are Jo and Zoë?", "Who is in room 21?", "Find Jo's room, and say it."]
# The last group has no signal.
REWARDS: list[list[float]] = [[9, 0, 2.5, 8], [-4, 3, 3, -1], [6, -2, 0, 5], [1, 1, 1, 1]]
# name: the template, the rank of the adapter or 0, and keys of a recipe's section grpo
CASES: dict[str, tuple[str, int, Config]] = {
    "token_mean": ("json", 0, {"temperature": 1}),
    "token_mean_kl": ("xml", 0, {"temperature": 0.7, "kl": 0.5}),
    "sequence_mean": ("python", 0, {"temperature": 1.3, "kl": 0.5, "mean": "sequence"}),
    "constant_mean": ("xml", 0, {"temperature": 2, "mean": "constant", "scale_rewards": "none"}),
    "lora_kl": ("json", 2, {"temperature": 0.7, "kl": 0.5}),
    "entropy": ("python", 0, {"temperature": 0.7, "entropy": 0.5}),
}


@dataclass(frozen=True)
class Style:
    """A chat template, the model's text for lookups of some names, and the parser that TRL uses for that text."""

    template: str
    calls: Callable[[list[str]], str]
    parser: Config


def template(calls: str, result: str, beginning: str = "") -> str:
    return (
        beginning + "{% if tools %}<|im_start|>system\nTools:{% for t in tools %} {{ t | tojson }}{% endfor %}"
        "<|im_end|>\n{% endif %}{% for m in messages %}{% if m.role == 'tool' %}" + result + "{% else %}"
        "<|im_start|>{{ m.role }}\n{{ m.content }}{% if m.tool_calls %}" + calls + "{% endif %}<|im_end|>\n{% endif %}"
        "{% endfor %}{% if add_generation_prompt %}<|im_start|>assistant\n{% endif %}"
    )


STYLES = {
    # The results of a turn share one user message.
    "json": Style(
        template(
            "{% for c in m.tool_calls %}{{ '' if loop.first else '\\n' }}<tool_call>\n"
            '{"name": "{{ c.function.name }}", "arguments": {{ c.function.arguments | tojson }}}\n</tool_call>'
            "{% endfor %}",
            "{% if messages[loop.index0 - 1].role != 'tool' %}<|im_start|>user{% endif %}"
            "{{ '\\n' }}<result>{{ m.content }}</result>"
            "{% if loop.last or messages[loop.index0 + 1].role != 'tool' %}<|im_end|>\n{% endif %}",
        ),
        lambda names: "\n".join(
            f'<tool_call>\n{{"name": "lookup", "arguments": {{"name": "{name}"}}}}\n</tool_call>' for name in names
        ),
        chat_template_utils.qwen3_template,
    ),
    # Each result is a message that must name its tool. The prompt starts with a BOS token.
    "xml": Style(
        template(
            "{% for c in m.tool_calls %}<tool_call><function={{ c.function.name }}>"
            "{% for key, value in c.function.arguments | items %}<parameter={{ key }}>{{ value }}</parameter>"
            "{% endfor %}</function></tool_call>{% endfor %}",
            "{% if not m.name %}{{ raise_exception('a result needs a name') }}{% endif %}"
            "<|im_start|>tool {{ m.name }}\n{{ m.content }}<|im_end|>\n",
            "{{ bos_token }}",
        ),
        lambda names: "".join(
            f"<tool_call><function=lookup><parameter=name>{name}</parameter></function></tool_call>" for name in names
        ),
        chat_template_utils.qwen3_5_template,
    ),
    # Each result is a message, which the template trims and quotes.
    "python": Style(
        template(
            "<function_calls>{% for c in m.tool_calls %}{{ '' if loop.first else '\\n' }}{{ c.function.name }}("
            "{% for key, value in c.function.arguments | items %}{{ key }}={{ value | tojson }}{% endfor %})"
            "{% endfor %}</function_calls>",
            "<|im_start|>environment\n{{ m.content | trim | tojson }}<|im_end|>\n",
        ),
        lambda names: "<function_calls>" + "\n".join(f'lookup(name="{name}")' for name in names) + "</function_calls>",
        chat_template_utils.olmo3_template,
    ),
}


def lookup(name: str) -> str:
    """Get a person's room.

    Args:
        name: The person.
    """
    if name not in REPLIES:
        raise ValueError("unknown name")
    return REPLIES[name]


def train_tokenizer() -> Any:
    """Byte-level BPE, in which the tags of calls are added tokens that are not special, as in real models."""
    bpe = tokenizers.Tokenizer(tokenizers.models.BPE())
    bpe.pre_tokenizer = tokenizers.pre_tokenizers.ByteLevel(add_prefix_space=False)
    bpe.decoder = tokenizers.decoders.ByteLevel()
    texts = [style.calls(["Ada", "Jo"]) for style in STYLES.values()] + QUESTIONS + list(REPLIES.values())
    texts += [json.dumps(transformers.utils.get_json_schema(lookup)), "assistant\nuser\nresult\nenvironment"]
    special, tags = [BEGIN, START, END, PAD], ["<tool_call>", "</tool_call>"]
    size = VOCABULARY - len(special) - len(tags)
    alphabet = tokenizers.pre_tokenizers.ByteLevel.alphabet()
    bpe.train_from_iterator(
        texts, tokenizers.trainers.BpeTrainer(vocab_size=size, initial_alphabet=alphabet, show_progress=False)
    )
    bpe.add_special_tokens(special)
    bpe.add_tokens(tags)
    return bpe


def scripts(trainer: Any, style: Style) -> dict[str, list[list[int]]]:
    """The ids of each episode's turns, without the limits of tokens and turns. Four episodes are a group."""

    def encode(text: str) -> list[int]:
        return trainer.processing_class.encode(text, add_special_tokens=False)

    def say(text: str) -> list[int]:
        return encode(text + END)

    def call(*names: str) -> list[int]:
        return say(style.calls(list(names)))

    def spelled(ids: list[int]) -> list[int]:
        """The same text with one token for each byte, which encoding it again would merge."""
        tokenizer = trainer.processing_class
        added = tokenizer.get_added_vocab()
        pieces = [[token] if token in added else token for token in tokenizer.convert_ids_to_tokens(ids)]
        result = tokenizer.convert_tokens_to_ids([part for piece in pieces for part in piece])
        assert encode(tokenizer.decode(result)) == ids != result
        return result

    def padded(ids: list[int], length: int) -> list[int]:
        return encode(".") * (length - len(ids)) + ids

    reply = len(trainer._get_tool_suffix_ids([{"role": "tool", "name": "lookup", "content": REPLIES["Jo"]}]))
    return {
        "no call": [say("I do not know.")],
        "one call": [call("Jo"), say("Room 21.")],
        "calls in two turns": [call("Ada"), call("Jo"), say("21")],
        "cut off in the first turn": [say("far " * NEW_TOKENS)],
        "two calls in a turn": [call("Jo", "Zoë"), say("21 and 7.")],
        "a tool error": [call("Bob"), call("Zoë"), say("Zoë is in room 7.")],
        "ids that are not canonical": [spelled(call("Jo")), spelled(say("The room is 21."))],
        "cut off in a later turn": [encode("Let me look.") + call("Jo"), say("far " * NEW_TOKENS)],
        "a reply beyond the budget": [call("Ada"), call("Kim"), say("Never.")],
        "a reply that fills the budget": [padded(call("Jo"), NEW_TOKENS - reply), say("Never.")],
        "a reply that leaves one token": [padded(call("Jo"), NEW_TOKENS - reply - 1), say("Jo is.")],
        "cut off after a whole call": [padded(call("Jo"), NEW_TOKENS + 1), say("Never.")],
        "a call in the last turn": [call("Jo")] * (TURNS + 1),
        "an empty answer": [say("")],
        "an empty last turn": [call("Zoë"), say("")],
        "an unknown tool": [say(style.calls(["Ada", "Jo"]).replace("lookup", "find", 1)), say("21")],
    }


class ScriptedTrainer(trl.GRPOTrainer):
    """Takes the turns from scripts, and keeps what the trainer's loss receives."""

    scripts: list[list[list[int]]]
    prompts: list[list[int]] | None = None
    batch: Config

    def _generate_single_turn(self, prompt_ids: list[list[int]], *_: Any, **__: Any) -> tuple[Any, None, None]:
        if self.prompts is None:
            self.prompts = prompt_ids
            self.pending = [iter(script) for script in self.scripts]
            episodes = list(range(len(prompt_ids)))
        else:
            episodes = [self.episode_of(ids) for ids in prompt_ids]
        return [next(self.pending[episode])[:NEW_TOKENS] for episode in episodes], None, None

    def episode_of(self, ids: list[int]) -> int:
        starts = [prompt + script[0] for prompt, script in zip(self.prompts or [], self.scripts, strict=True)]
        (episode,) = (index for index, start in enumerate(starts) if ids[: len(start)] == start)
        return episode

    def _generate_and_score_completions(self, inputs: Any) -> Config:
        self.batch = super()._generate_and_score_completions(inputs)
        return self.batch


def groups_of(trainer: ScriptedTrainer, names: list[str]) -> list[Config]:
    batch, size = trainer.batch, len(REWARDS[0])

    def episode(index: int) -> Config:
        present = batch["completion_mask"][index].bool()
        return {
            "name": names[index],
            "turns": [turn[: NEW_TOKENS + 1] for turn in trainer.scripts[index]],
            "completion": batch["completion_ids"][index][present].tolist(),
            "mask": "".join(map(str, batch["tool_mask"][index][present].tolist())),
        }

    return [
        {
            "question": question,
            "prompt": batch["prompt_ids"][group * size][batch["prompt_mask"][group * size].bool()].tolist(),
            "rewards": REWARDS[group],
            "episodes": [episode(group * size + index) for index in range(size)],
        }
        for group, question in enumerate(QUESTIONS)
    ]


def step(bpe: Any, style: Style, rank: int, keys: Config, bf16: bool) -> tuple[list[Config], float, Config]:
    """The groups of episodes, their loss, and its gradients by parameter name."""
    gradients: dict[str, torch.Tensor] = {}

    def rewards(**_: Any) -> list[float]:
        return [float(reward) for group in REWARDS for reward in group]

    def record(*_: Any, model: Any, **__: Any) -> None:
        gradients.update({name: torch.as_tensor(p.grad).flatten().double() for name, p in trained(model).items()})

    recorder = transformers.TrainerCallback()
    recorder.on_pre_optimizer_step = record
    tokenizer = transformers.PreTrainedTokenizerFast(
        tokenizer_object=bpe, bos_token=BEGIN, eos_token=END, pad_token=PAD, chat_template=style.template
    )
    tokenizer.response_template = style.parser
    with tempfile.TemporaryDirectory() as folder:
        reference: Any = transformers.AutoModelForCausalLM.from_config(transformers.AutoConfig.for_model(**CONFIG))
        fill(trained(reference), 1)
        reference.save_pretrained(folder)
        config = trainer_config(folder, keys, [{"rewards": group} for group in REWARDS], bf16)
        config.max_tool_calling_iterations = TURNS - 1
        trainer = ScriptedTrainer(
            transformers.AutoModelForCausalLM.from_pretrained(folder),
            rewards,
            config,
            datasets.Dataset.from_list([{"prompt": [{"role": "user", "content": text}]} for text in QUESTIONS]),
            processing_class=tokenizer,
            callbacks=[recorder],
            peft_config=peft.LoraConfig(r=rank, lora_alpha=rank, target_modules=ALL) if rank else None,
            tools=[lookup],
        )
        named = scripts(trainer, style)
        trainer.scripts = list(named.values())
        fill(trained(trainer.model), 1 if rank else POLICY_FACTOR)
        loss = trainer.train().training_loss
        return groups_of(trainer, list(named)), loss, gradients


def compact(value: Any) -> str:
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("out", type=Path)
    out = parser.parse_args().out
    out.mkdir(parents=True, exist_ok=True)
    torch.set_num_threads(1)
    bpe = train_tokenizer()
    lines, tensors = [], {}
    for name, (style, rank, given) in CASES.items():
        keys = DEFAULTS | {"new_tokens": NEW_TOKENS} | given
        groups, loss, gradients = step(bpe, STYLES[style], rank, keys, bf16=False)
        bf16_error = error(step(bpe, STYLES[style], rank, keys, bf16=True)[2], gradients)
        case = {"inputs": f"{style}.json", "rank": rank, "grpo": keys, "bf16_error": float(f"{bf16_error:.2g}")}
        lines.append(f"{json.dumps(name)}: {json.dumps(case)}")
        tensors[name] = torch.cat([torch.tensor([loss]), *(sampled(gradients[key]) for key in sorted(gradients))])
        inputs = {
            "config": CONFIG,
            "policy_factor": POLICY_FACTOR,
            "tokenizer_config": {"bos_token": BEGIN, "eos_token": END, "chat_template": STYLES[style].template},
            "tools": [transformers.utils.get_json_schema(lookup)],
            "lookup": REPLIES,
            "limits": {"new_tokens": NEW_TOKENS, "turns": TURNS},
            "groups": groups,
        }
        (out / f"{style}.json").write_text(compact(inputs).replace('{"name":"', '\n{"name":"') + "\n", encoding="utf-8")
    (out / "tokenizer.json").write_text(bpe.to_str() + "\n", encoding="utf-8")
    (out / "cases.json").write_text("{\n" + ",\n".join(lines) + "\n}\n")
    versions = {"trl": trl.__version__, "transformers": transformers.__version__, "peft": peft.__version__}
    save_file(tensors, out / "expected.safetensors", metadata=versions)


if __name__ == "__main__":
    main()
