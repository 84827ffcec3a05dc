"""Computes with transformers what the tests of `./steel test --real` expect.

    pip install torch==2.7.1 transformers==4.57.6
    python tools/make_real_model_cases.py

Reads the examples in ops/src/test/resources/real and writes expected.json there. The training settings below repeat
those of the recipes in that folder. Takes about a minute.
"""

import csv
import json
from pathlib import Path
from typing import Any

import torch
import transformers
from torch.nn import functional

MODEL = "HuggingFaceTB/SmolLM2-135M-Instruct"
GRANITE = "ibm-granite/granite-4.0-350m"
FOLDER = Path(__file__).resolve().parent.parent / "ops/src/test/resources/real"
QUESTION = "Explain in one sentence why the sky is blue."
TUNED_QUESTION = "Who keeps the lighthouse of Orvell?"
GRANITE_QUESTION = "Name the largest planet in one short sentence."
MAX_NEW_TOKENS = 48
BLOCK = 33
# Greedy tokens can be compared exactly only where rounding cannot change the most likely one.
MIN_MARGIN = 0.005

Json = dict[str, Any]
Messages = list[dict[str, str]]


def rows(name: str) -> list[Json]:
    return [json.loads(line) for line in (FOLDER / name).read_text(encoding="utf-8").splitlines()]


def user(text: str) -> Messages:
    return [{"role": "user", "content": text}]


class Model:
    """A fresh copy of the model in fp32, with the optimizer of the recipes."""

    def __init__(self, learning_rate: float = 0.0, name: str = MODEL) -> None:
        self.tokenizer = transformers.AutoTokenizer.from_pretrained(name)
        self.network = transformers.AutoModelForCausalLM.from_pretrained(name, torch_dtype=torch.float32)
        self.optimizer = torch.optim.AdamW(
            self.network.parameters(), lr=learning_rate, betas=(0.9, 0.95), eps=1e-8, weight_decay=0.0
        )

    def log_probs(self, ids: list[int]) -> torch.Tensor:
        """Log-probability of each token but the first."""
        tokens = torch.tensor(ids)
        return -functional.cross_entropy(self.network(tokens[None]).logits[0, :-1], tokens[1:], reduction="none")

    def answer_log_probs(self, messages: Messages) -> torch.Tensor:
        """Log-probabilities of the assistant's tokens, through the end token of each answer."""
        ids = self.tokenizer.apply_chat_template(messages)
        learnt: list[int] = []
        for turn, message in enumerate(messages):
            if message["role"] == "assistant":
                start = len(self.tokenizer.apply_chat_template(messages[:turn], add_generation_prompt=True))
                learnt += range(start - 1, len(self.tokenizer.apply_chat_template(messages[: turn + 1])) - 2)
        return self.log_probs(ids)[learnt]

    def step(self, loss: torch.Tensor) -> Json:
        loss.backward()
        norm = torch.nn.utils.clip_grad_norm_(self.network.parameters(), 1.0)
        self.optimizer.step()
        self.optimizer.zero_grad()
        return {"loss": loss.item(), "grad_norm": norm.item()}

    def answer(self, question: str) -> Json:
        prompt = self.tokenizer.apply_chat_template(user(question), add_generation_prompt=True)
        output = self.network.generate(
            torch.tensor([prompt]),
            attention_mask=torch.ones(1, len(prompt)),
            do_sample=False,
            max_new_tokens=MAX_NEW_TOKENS,
            output_logits=True,
            return_dict_in_generate=True,
        )
        margin = min(-logits[0].topk(2).values.diff().item() for logits in output.logits)
        if margin < MIN_MARGIN:
            raise ValueError(f"two tokens of the answer to {question!r} differ by only {margin}: ask another question")
        ids = output.sequences[0, len(prompt) :].tolist()
        text = self.tokenizer.decode(ids, skip_special_tokens=True)
        return {"question": question, "prompt_ids": prompt, "ids": ids, "text": text}


def sft() -> Json:
    model = Model(5e-5)
    examples = rows("train.jsonl")

    def validation_loss() -> float:
        return -model.answer_log_probs(rows("validation.jsonl")[0]["messages"]).mean().item()

    before = validation_loss()
    steps = []
    for step in range(1, 7):
        log_probs = torch.cat([model.answer_log_probs(row["messages"]) for row in examples[2 * step - 2 : 2 * step]])
        steps.append(model.step(-log_probs.mean()) | {"learnt_tokens": len(log_probs)})
        if step % 3 == 0:
            steps[-1]["validation_loss"] = validation_loss()
    steps[0]["validation_loss_before"] = before
    return {"steps": steps, "answer": model.answer(TUNED_QUESTION)}


def dpo() -> Json:
    model = Model(1e-6)

    def scores(side: str) -> torch.Tensor:
        chats = [user(row["prompt"]) + [{"role": "assistant", "content": row[side]}] for row in rows("pairs.jsonl")]
        return torch.stack([model.answer_log_probs(chat).sum() for chat in chats])

    with torch.no_grad():
        reference = scores("chosen") - scores("rejected")
    steps = []
    for _ in range(2):
        chosen, rejected = scores("chosen"), scores("rejected")
        loss = -functional.logsigmoid(0.1 * (chosen - rejected - reference)).mean()
        steps.append(model.step(loss) | {"logp_chosen": chosen.mean().item(), "logp_rejected": rejected.mean().item()})
    return {"steps": steps}


@torch.no_grad()
def evaluation(model: Model) -> Json:
    """The loss of one block of text, and the log-probabilities of the four letters after lm-eval's MMLU prompt."""
    block = model.tokenizer.encode(rows("text.jsonl")[0]["text"])[:BLOCK]
    letters = []
    with open(FOLDER / "astronomy_test.csv", encoding="utf-8") as file:
        for question, a, b, c, d, _ in csv.reader(file):
            prompt = (
                "The following are multiple choice questions (with answers) about astronomy.\n\n"
                f"{question}\nA. {a}\nB. {b}\nC. {c}\nD. {d}\nAnswer:"
            )
            letters.append([model.log_probs(model.tokenizer.encode(f"{prompt} {x}"))[-1].item() for x in "ABCD"])
    return {"block": BLOCK, "loss": -model.log_probs(block).mean().item(), "letters": letters}


def main() -> None:
    model = Model()
    expected = {
        "model": MODEL,
        "commit": model.network.config._commit_hash,
        "transformers": transformers.__version__,
        "max_new_tokens": MAX_NEW_TOKENS,
        "parameters": model.network.num_parameters(),
        "answer": model.answer(QUESTION),
        "eval": evaluation(model),
        "grpo": {"validation_answer": model.answer(rows("validation-prompts.jsonl")[0]["prompt"])["text"]},
        "sft": sft(),
        "dpo": dpo(),
        "granite": {"model": GRANITE, "answer": Model(name=GRANITE).answer(GRANITE_QUESTION)},
    }
    rounded = json.loads(json.dumps(expected), parse_float=lambda text: round(float(text), 6))
    lines = ",\n".join(f"{json.dumps(key)}: {json.dumps(value)}" for key, value in rounded.items())
    (FOLDER / "expected.json").write_text("{\n" + lines + "\n}\n", encoding="utf-8")


if __name__ == "__main__":
    main()
