#!/usr/bin/env python3
"""Writes TRL's distillation loss and its gradients on small random models, for DistillGoldenTest.

    python tools/make_distill_cases.py gpu-actors/src/test/resources/goldens/distill

Needs PyTorch, transformers 5, peft and trl 1.9. Each example is one row of a padded batch.
No weights are stored: they follow from their names, as in make_family_cases.py.
A case has the loss, the cross-entropy and the divergence, and then samples of each gradient.
"""

import argparse
import copy
import json
import random
from pathlib import Path
from typing import Any

import peft
import torch
import transformers
import trl
from make_family_cases import CASES as FAMILIES
from make_family_cases import SMALL, Config, error, sampled, set_weights, weights
from make_lora_cases import ALL, own_name, trained
from safetensors.torch import save_file
from torch.nn import functional
from trl.experimental.distillation import DistillationTrainer

IGNORED = -100
# The lengths of an example's prompt and answer. All prompts start with the same two tokens.
EXAMPLES = [(5, 9), (3, 1), (4, 12), (7, 3)]
MODELS: dict[str, Config] = {
    name: {"model_type": FAMILIES[family][0]} | SMALL | FAMILIES[family][1] | changes
    for name, (family, changes) in dict[str, tuple[str, Config]](
        mistral=("mistral", {}),
        wide_qwen3=("qwen3", {"hidden_size": 40, "head_dim": 16}),
        padded_qwen3=("qwen3", {"vocab_size": SMALL["vocab_size"] + 5, "head_dim": 8}),
        gemma3=("gemma3_tied", {"head_dim": 8}),
        granite=("granite", {"hidden_size": 32}),
    ).items()
}
DEFAULTS: Config = {"student": "mistral", "teacher": "wide_qwen3", "rank": 0, "weight": 1, "beta": 0, "temperature": 1}
CASES: dict[str, Config] = {
    **{f"beta{beta}_t{t}": {"beta": beta, "temperature": t} for beta in (0, 0.5, 1) for t in (1, 2)},
    "mixed": {"weight": 0.25, "beta": 0.2, "temperature": 0.5},
    "lora": {"rank": 2, "weight": 0.5, "beta": 1},
    "general_block": {"student": "gemma3", "teacher": "granite", "weight": 0.75, "beta": 0.5},
    "padded_teacher": {"teacher": "padded_qwen3", "beta": 0.5},
    "padded_student": {"student": "padded_qwen3", "weight": 0.5},
    "moved_end": {"teacher_ends": [5], "student_ends": [3]},
    "moved_ends_reverse": {"teacher_ends": [9, 2, 5], "student_ends": [3, 2], "beta": 1, "temperature": 2, "rank": 2},
    "moved_end_mixed": {"teacher_ends": [5], "student_ends": [3], "beta": 0.5, "weight": 0.5},
}


def make_examples() -> list[Config]:
    rng = random.Random(1)
    tokens = range(SMALL["vocab_size"])
    return [
        {"prompt": [7, 11, *rng.choices(tokens, k=prompt - 2)], "answer": rng.choices(tokens, k=answer)}
        for prompt, answer in EXAMPLES
    ]


def model(name: str, rank: int) -> Any:
    config = transformers.AutoConfig.for_model(**copy.deepcopy(MODELS[name]))
    network: Any = transformers.AutoModelForCausalLM.from_config(config)
    set_weights(network)
    if rank:
        network = peft.get_peft_model(network, peft.LoraConfig(r=rank, lora_alpha=rank, target_modules=ALL))
        for key, parameter in trained(network).items():
            parameter.data.copy_(weights(own_name(key), parameter.numel()).view_as(parameter))
    return network


def with_moved_ends(logits: torch.Tensor, case: Config) -> torch.Tensor:
    """The teacher's logits, after the student's first end token got the probability of those that the student lacks."""
    moved = [token for token in case.get("teacher_ends", []) if token not in case["student_ends"]]
    if not moved:
        return logits
    p = (logits / case["temperature"]).softmax(-1)
    lowest = p.amin(-1, keepdim=True)
    p[..., case["student_ends"][0]] += p[..., moved].sum(-1)
    p[..., moved] = lowest
    result: torch.Tensor = p.log() * case["temperature"]
    return result


def end_choice(logits: torch.Tensor, teacher_logits: torch.Tensor, case: Config) -> torch.Tensor:
    """The forward KL of the choice between the student's end token and all others, at each position."""
    q, p = ((x / case["temperature"]).softmax(-1)[..., case["student_ends"][0]] for x in (logits, teacher_logits))
    return p * (p / q).log() + (1 - p) * ((1 - p) / (1 - q)).log()


def step(case: Config, examples: list[Config], bf16: bool) -> tuple[list[float], dict[str, torch.Tensor]]:
    """The loss with both its parts, and its gradients by parameter name."""

    def padded(rows: list[list[int]], value: int) -> torch.Tensor:
        return torch.nn.utils.rnn.pad_sequence([torch.tensor(row) for row in rows], True, value)

    ids = padded([example["prompt"] + example["answer"] for example in examples], 0)[:, :-1]
    labels = padded([[IGNORED] * len(example["prompt"]) + example["answer"] for example in examples], IGNORED)[:, 1:]
    student, teacher = model(case["student"], case["rank"]), model(case["teacher"], 0)
    with torch.autocast("cpu", torch.bfloat16, enabled=bf16):
        logits, teacher_logits = student(ids).logits.float(), teacher(ids).logits.float().detach()
    shared = min(logits.size(2), teacher_logits.size(2))
    teacher_logits = with_moved_ends(teacher_logits[..., :shared], case)
    divergence = DistillationTrainer.generalized_jsd_loss(
        logits[..., :shared], teacher_logits, labels, case["beta"], case["temperature"]
    )
    if "teacher_ends" in case:
        choice = end_choice(logits[..., :shared], teacher_logits, case)
        divergence = divergence + case["beta"] * choice[labels != IGNORED].mean()
    cross_entropy = functional.cross_entropy(logits.flatten(0, 1), labels.flatten())
    loss = (1 - case["weight"]) * cross_entropy + case["weight"] * divergence
    loss.backward()
    gradients = {name: torch.as_tensor(p.grad).flatten().double() for name, p in trained(student).items()}
    return [loss.item(), cross_entropy.item(), divergence.item()], gradients


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("out", type=Path)
    arguments = parser.parse_args()
    torch.set_num_threads(1)
    examples = make_examples()
    lines, tensors = [], {}
    for name, given in CASES.items():
        case = DEFAULTS | given
        losses, gradients = step(case, examples, bf16=False)
        bf16_error = error(step(case, examples, bf16=True)[1], gradients)
        lines.append(f"{json.dumps(name)}: {json.dumps(case | {'bf16_error': float(f'{bf16_error:.2g}')})}")
        tensors[name] = torch.cat([torch.tensor(losses), *(sampled(gradients[key]) for key in sorted(gradients))])
    arguments.out.mkdir(parents=True, exist_ok=True)
    (arguments.out / "inputs.json").write_text(json.dumps({"models": MODELS, "examples": examples}) + "\n")
    (arguments.out / "cases.json").write_text("{\n" + ",\n".join(lines) + "\n}\n")
    versions = {"trl": trl.__version__, "transformers": transformers.__version__, "peft": peft.__version__}
    save_file(tensors, arguments.out / "expected.safetensors", metadata=versions)


if __name__ == "__main__":
    main()
