#!/usr/bin/env python3
"""Writes the loss and the gradients of one step of TRL's GRPOTrainer on a small random model, for GrpoGoldenTest.

    python tools/make_grpo_cases.py gpu-actors/src/test/resources/goldens/grpo

Needs PyTorch, transformers 4.57, peft and trl 1.9. The trainer gets fixed completions and rewards.
No weights are stored: they follow from their names, as in make_family_cases.py. The reference model has those weights.
The policy has POLICY_FACTOR times them, or adds an adapter to them, so that the KL term has a gradient.
A case has the loss, and then samples of each gradient.
"""

import argparse
import json
import os
import random
import tempfile
from pathlib import Path
from typing import Any

import datasets
import peft
import tokenizers
import torch
import transformers
import trl
from make_family_cases import CASES as FAMILIES
from make_family_cases import SMALL, Config, error, sampled, weights
from make_lora_cases import ALL, own_name, trained
from safetensors.torch import save_file

POLICY_FACTOR = 1.125
NEW_TOKENS = 7
MODEL: Config = {"model_type": "mistral"} | SMALL | FAMILIES["mistral"][1]
# The lengths of a prompt and of its completions, and their rewards. The last group has no signal.
GROUPS = [(5, [7, 1, 4, 3], [9, 0, 2.5, 8]), (2, [2, 6, 7, 5], [-4, 3, 3, -1]), (3, [3, 2, 5, 1], [1, 1, 1, 1])]
LOSS_TYPES = {"token": "dapo", "sequence": "grpo", "constant": "dr_grpo"}
DEFAULTS: Config = {"kl": 0, "entropy": 0, "mean": "token", "scale_rewards": "group", "new_tokens": NEW_TOKENS}
# name: the rank of the adapter or 0, and keys of a recipe's section grpo
CASES: dict[str, tuple[int, Config]] = {
    **{f"t{t}_kl{kl}": (0, {"temperature": t, "kl": kl}) for t in (0.5, 1, 2) for kl in (0, 0.5)},
    "lora": (2, {"temperature": 2}),
    "lora_kl": (2, {"temperature": 0.7, "kl": 0.5}),
    "entropy": (0, {"temperature": 0.7, "entropy": 0.5}),
    "sequence_mean": (0, {"temperature": 1.3, "kl": 0.5, "mean": "sequence"}),
    "dr_grpo": (0, {"temperature": 2, "mean": "constant", "scale_rewards": "none"}),
}


def make_groups() -> list[Config]:
    rng = random.Random(1)

    def tokens(count: int) -> list[int]:
        return rng.choices(range(MODEL["vocab_size"]), k=count)

    return [
        {"prompt": tokens(prompt), "completions": [tokens(length) for length in lengths], "rewards": rewards}
        for prompt, lengths, rewards in GROUPS
    ]


def fill(parameters: dict[str, torch.Tensor], factor: float) -> None:
    for name, parameter in parameters.items():
        parameter.data.copy_(factor * weights(own_name(name), parameter.numel()).view_as(parameter))


def tokenizer() -> Any:
    """The trainer only pads and decodes with it."""
    words = tokenizers.models.WordLevel({str(token): token for token in range(MODEL["vocab_size"])}, "0")
    return transformers.PreTrainedTokenizerFast(tokenizer_object=tokenizers.Tokenizer(words), eos_token="1")


def trainer_config(folder: str, keys: Config, groups: list[Config], bf16: bool) -> Any:
    # An earlier configuration leaves its precision there.
    os.environ.pop("ACCELERATE_MIXED_PRECISION", None)
    return trl.GRPOConfig(
        folder,
        temperature=keys["temperature"],
        beta=keys["kl"],
        use_bias_correction_kl=False,
        entropy_coef=keys["entropy"],
        loss_type=LOSS_TYPES[keys["mean"]],
        scale_rewards=keys["scale_rewards"],
        max_completion_length=keys["new_tokens"],
        num_generations=len(groups[0]["rewards"]),
        per_device_train_batch_size=sum(len(group["rewards"]) for group in groups),
        shuffle_dataset=False,
        max_steps=1,
        max_grad_norm=0,
        gradient_checkpointing=False,
        bf16=bf16,
        use_cpu=True,
        save_strategy="no",
        report_to="none",
        disable_tqdm=True,
    )


def step(rank: int, keys: Config, groups: list[Config], bf16: bool) -> tuple[float, dict[str, torch.Tensor]]:
    """The loss, and its gradients by parameter name."""

    def rollouts(_prompts: list[str], _trainer: Any) -> Config:
        return {
            "prompt_ids": [group["prompt"] for group in groups for _ in group["completions"]],
            "completion_ids": [completion for group in groups for completion in group["completions"]],
            "logprobs": None,
        }

    def rewards(**_: Any) -> list[float]:
        return [float(reward) for group in groups for reward in group["rewards"]]

    gradients: dict[str, torch.Tensor] = {}

    def record(*_: Any, model: Any, **__: Any) -> None:
        gradients.update({name: torch.as_tensor(p.grad).flatten().double() for name, p in trained(model).items()})

    recorder = transformers.TrainerCallback()
    recorder.on_pre_optimizer_step = record
    with tempfile.TemporaryDirectory() as folder:
        reference: Any = transformers.AutoModelForCausalLM.from_config(transformers.AutoConfig.for_model(**MODEL))
        fill(trained(reference), 1)
        # The trainer loads its reference model from the folder of the policy.
        reference.save_pretrained(folder)
        trainer = trl.GRPOTrainer(
            transformers.AutoModelForCausalLM.from_pretrained(folder),
            rewards,
            trainer_config(folder, keys, groups, bf16),
            datasets.Dataset.from_list([{"prompt": str(index)} for index in range(len(groups))]),
            processing_class=tokenizer(),
            callbacks=[recorder],
            peft_config=peft.LoraConfig(r=rank, lora_alpha=rank, target_modules=ALL) if rank else None,
            rollout_func=rollouts,
        )
        fill(trained(trainer.model), 1 if rank else POLICY_FACTOR)
        return trainer.train().training_loss, gradients


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("out", type=Path)
    arguments = parser.parse_args()
    torch.set_num_threads(1)
    groups = make_groups()
    lines, tensors = [], {}
    for name, (rank, given) in CASES.items():
        keys = DEFAULTS | given
        loss, gradients = step(rank, keys, groups, bf16=False)
        bf16_error = error(step(rank, keys, groups, bf16=True)[1], gradients)
        case = {"rank": rank, "grpo": keys, "bf16_error": float(f"{bf16_error:.2g}")}
        lines.append(f"{json.dumps(name)}: {json.dumps(case)}")
        tensors[name] = torch.cat([torch.tensor([loss]), *(sampled(gradients[key]) for key in sorted(gradients))])
    arguments.out.mkdir(parents=True, exist_ok=True)
    inputs = {"config": MODEL, "policy_factor": POLICY_FACTOR, "groups": groups}
    (arguments.out / "inputs.json").write_text(json.dumps(inputs) + "\n")
    (arguments.out / "cases.json").write_text("{\n" + ",\n".join(lines) + "\n}\n")
    versions = {"trl": trl.__version__, "transformers": transformers.__version__, "peft": peft.__version__}
    save_file(tensors, arguments.out / "expected.safetensors", metadata=versions)


if __name__ == "__main__":
    main()
