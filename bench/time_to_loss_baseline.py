"""The PyTorch side of time_to_loss.py: `DATA train TRIAL_JSON` or `DATA score MODEL_FOLDER`. Prints JSON."""

import json
import math
import statistics
import sys
import time
from pathlib import Path

import tokenizers
import torch
import transformers
from time_to_loss import BATCH, DECAY_FRACTION, LENGTH, WARMUP, WEIGHT_DECAY, Trial


def blocks(data: Path, split: str) -> tuple[torch.Tensor, float]:
    """Returns rows of LENGTH + 1 tokens, and the bytes per token."""
    cached = data / f"{split}.pt"
    if not cached.exists():
        lines = (data / f"{split}.jsonl").read_text(encoding="utf-8").splitlines()
        documents = [json.loads(line)["text"] for line in lines]
        tokenizer = tokenizers.Tokenizer.from_file(str(data / "tokenizer/tokenizer.json"))
        ids = torch.tensor([token for encoded in tokenizer.encode_batch(documents) for token in encoded.ids])
        whole_rows = ids[: len(ids) - len(ids) % (LENGTH + 1)].view(-1, LENGTH + 1)
        torch.save((whole_rows, sum(len(document.encode()) for document in documents) / len(ids)), cached)
    rows, bytes_per_token = torch.load(cached)
    return rows, bytes_per_token


def loss(model: torch.nn.Module, rows: torch.Tensor) -> torch.Tensor:
    return torch.nn.functional.cross_entropy(model(rows[:, :-1]).logits.flatten(0, 1), rows[:, 1:].flatten())


def score(model: torch.nn.Module, data: Path) -> dict[str, float]:
    rows, bytes_per_token = blocks(data, "held-out")
    with torch.no_grad():
        nats = sum(loss(model, batch).item() * len(batch) for batch in rows.split(BATCH)) / len(rows)
    return {"bits_per_byte": nats / math.log(2) / bytes_per_token}


def muon_step(weight: torch.Tensor, momentum: torch.Tensor, rate: float, beta: float) -> None:
    """Muon with fp32 products. torch.optim.Muon multiplies in bf16, which is much slower on most CPUs."""
    momentum.lerp_(weight.grad, 1 - beta)
    tall = weight.shape[0] > weight.shape[1]
    update = weight.grad.lerp(momentum, beta)
    x = (update.T if tall else update) / update.norm().clamp(min=1e-7)
    for _ in range(5):
        gram = x @ x.T
        x = torch.addmm(x, torch.addmm(gram, gram, gram, beta=-4.775, alpha=2.0315), x, beta=3.4445)
    weight.data.mul_(1 - rate * WEIGHT_DECAY).add_(x.T if tall else x, alpha=-rate * 0.2 * max(weight.shape) ** 0.5)


def train(trial: Trial, data: Path) -> dict[str, float]:
    torch.manual_seed(trial.seed)
    model = transformers.Qwen3ForCausalLM(transformers.Qwen3Config.from_json_file(data / "config.json"))
    matrices = [p for p in model.model.layers.parameters() if p.dim() == 2 and trial.optimizer == "muon"]
    momenta = {matrix: torch.zeros_like(matrix) for matrix in matrices}
    groups = [
        {"params": [p for p in model.parameters() if p not in momenta and p.dim() == dim], "weight_decay": decay}
        for dim, decay in ((1, 0), (2, WEIGHT_DECAY))
    ]
    adamw = torch.optim.AdamW(groups, betas=(0.9 if matrices else trial.momentum, 0.95), fused=True)
    rows, _ = blocks(data, "train")
    order = torch.cat([torch.randperm(len(rows)) for _ in range(math.ceil(trial.steps * BATCH / len(rows)))])
    seconds = []
    for step in range(trial.steps):
        start = time.perf_counter()
        rate = trial.rate * min(1, (step + 1) / WARMUP, (trial.steps - step) / (trial.steps * DECAY_FRACTION))
        loss(model, rows[order[step * BATCH : (step + 1) * BATCH]]).backward()
        torch.nn.utils.clip_grad_norm_(model.parameters(), 1)
        for group in adamw.param_groups:
            group["lr"] = rate
        adamw.step()
        for matrix, momentum in momenta.items():
            muon_step(matrix, momentum, rate, trial.momentum)
        model.zero_grad()
        seconds.append(time.perf_counter() - start)
    return score(model, data) | {"step_seconds": statistics.median(seconds)}


def main() -> None:
    torch.set_num_threads(1)
    data, task, argument = sys.argv[1:]
    if task == "train":
        result = train(Trial(**json.loads(argument)), Path(data))
    else:
        result = score(transformers.AutoModelForCausalLM.from_pretrained(argument), Path(data))
    print(json.dumps(result))


if __name__ == "__main__":
    main()
