"""Writes the models, data and recipes of the cases into a work folder. What exists there already is kept."""

import json
import random
import shutil
import subprocess
import sys
import sysconfig
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .cases import ANSWERS, NEW_TOKENS, SHAPES, Case

HOME = Path(__file__).resolve().parents[2]
STEEL = HOME / "steel"
TOKENIZER = HOME / "data-actors/src/main/resources/quickstart/tokenizer"
WORDS = "the is a of and in it to red green apple river city cat dog has can big small".split()
REWARD = "import sys, zlib\nfor line in sys.stdin: print(zlib.crc32(line.encode()) % 5, flush=True)\n"


def random_model(name: str, device: str, layers: int | None = None) -> Any:
    """Returns the model of transformers, in bf16."""
    import torch
    import transformers

    shape = SHAPES[name] | ({"num_hidden_layers": layers} if layers else {})
    config = transformers.AutoConfig.for_model(shape.pop("model_type"), **shape)
    torch.manual_seed(1)
    with torch.device(device):
        return transformers.AutoModelForCausalLM.from_config(config, dtype=torch.bfloat16)


def write_rows(path: Path, rows: Iterable[dict[str, str]]) -> None:
    path.write_text("".join(json.dumps(row) + "\n" for row in rows))


@dataclass(frozen=True)
class Inputs:
    work: Path
    device: str

    def model(self, name: str) -> Path:
        return self.work / "models" / name

    def write_model(self, name: str) -> None:
        """Takes GPU memory until the process ends."""
        folder = self.model(name)
        if (folder / "tokenizer_config.json").exists():
            return
        model = random_model(name, self.device)
        # The tokenizer has 4,096 tokens, and its special ones come last.
        for settings in (model.config, model.generation_config):
            settings.bos_token_id, settings.eos_token_id, settings.pad_token_id = None, 4095, 4093
        model.save_pretrained(folder)
        shutil.copytree(TOKENIZER, folder, dirs_exist_ok=True)

    def shards(self, length: int) -> Path:
        """Real text: the sources of this Python's standard library."""
        folder = self.work / f"shards-{length}"
        if not folder.exists():
            library = Path(sysconfig.get_paths()["stdlib"])
            files = [file for file in sorted(library.rglob("*.py")) if not {"site-packages", "test"} & set(file.parts)]
            text = self.work / "sources.jsonl"
            write_rows(text, ({"text": file.read_text("utf-8", "replace")} for file in files))
            options = [f"--in={text}", f"--tokenizer={TOKENIZER}", f"--block={length + 1}", f"--out={folder}.part"]
            subprocess.run([STEEL, "pack", "-q", *options], check=True, capture_output=True)
            Path(f"{folder}.part").rename(folder)
        return folder

    def examples(self, kind: str) -> Path:
        """Chats of 130 to 500 tokens, most of them in the answer, or prompts of about 128 tokens."""
        path = self.work / f"{kind}.jsonl"
        draw = random.Random(1)

        def text(words: int) -> str:
            return " ".join(draw.choices(WORDS, k=words))

        if kind == "grpo":
            write_rows(path, ({"prompt": text(70), "answer": "1"} for _ in range(600)))
        else:
            write_rows(path, ({"prompt": text(10), "completion": text(draw.randint(70, 330))} for _ in range(3000)))
        return path

    def write_recipe(self, case: Case) -> Path:
        """The run does not end by itself. Fine-tuning needs `write_model` too."""
        train = {
            "device": self.device,
            "precision": "bf16-mixed",
            "steps": 100_000,
            "global_batch": case.rows,
            "micro_batch": case.micro_batch,
            "accumulate": case.micro_batches,
            "validate_every": 0,
            "schedule": {"name": "constant", "warmup_steps": 10},
        }
        recipe: dict[str, Any] = {"kind": case.kind, "train": train | case.train}
        if case.kind == "pretrain":
            config = self.work / f"{case.model}.json"
            config.write_text(json.dumps(SHAPES[case.model]))
            recipe["model"] = {"config": str(config)}
            recipe["data"] = {"train": [{"path": str(self.shards(case.length))}], "sequence_length": case.length}
        else:
            recipe["model"] = {"init": str(self.model(case.model))}
            recipe["data"] = {"train": [{"path": str(self.examples(case.kind))}], "template": "qwen"}
        if case.kind == "sft":
            recipe["data"] |= {"sequence_length": case.length, "packing": "apart"}
        if case.kind == "grpo":
            (self.work / "reward.py").write_text(REWARD)
            reward = {"command": [sys.executable, str(self.work / "reward.py")]}
            recipe["grpo"] = {"completions": ANSWERS, "prompt_tokens": 256, "new_tokens": NEW_TOKENS, "reward": reward}
        if case.base:
            recipe["lora"] = {"rank": 16, "targets": "all-linear", "base": case.base}
        path = self.work / f"{case.name}.yaml"
        path.write_text(json.dumps(recipe, indent=2))
        return path
