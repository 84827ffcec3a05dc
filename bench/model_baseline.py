#!/usr/bin/env python3
"""Other programs beside `steel bench generate|eval|serve|sft|rollout`, with the same exported model.

    pip install -r bench/requirements.txt
    python bench/model_baseline.py --case transformers --model DIR --texts 1 8    transformers' generate
    python bench/model_baseline.py --case lm-eval --model DIR --exam DIR          lm-eval with transformers
    python bench/model_baseline.py --case sft --model DIR --rows FILE             fine-tuning with transformers
    python bench/model_baseline.py --case llama.cpp --model DIR --gguf FILE       llama.cpp
    python bench/model_baseline.py --case known                                   which programs are installed

One JSON object on the last line of standard output. Loading is not timed, and everything runs once before it is.
"""

import argparse
import csv
import importlib.util
import json
import sys
import time
from pathlib import Path

NEEDS = {"transformers": ["transformers"], "lm-eval": ["lm_eval", "transformers"], "llama.cpp": ["xllamacpp"]}


def arguments():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--case", required=True, choices=["known", "sft", *NEEDS])
    parser.add_argument("--model", help="folder of the exported model")
    parser.add_argument("--gguf", help="the same model from steel export --format gguf")
    parser.add_argument("--threads", type=int, default=1)
    parser.add_argument("--texts", type=int, nargs="+", default=[1], help="written side by side")
    parser.add_argument("--seq", type=int, default=64, help="tokens of a prompt")
    parser.add_argument("--new-tokens", type=int, default=64)
    parser.add_argument("--exam", help="folder with dev/sums.csv and test/sums.csv")
    parser.add_argument("--description", default="", help="stands before the examples")
    parser.add_argument("--examples", type=int, default=5)
    parser.add_argument("--rows", help="lines of steel data show --json: ids and labels")
    parser.add_argument("--micro", type=int, default=4, help="rows of a forward pass")
    parser.add_argument("--batch", type=int, default=32, help="rows of a step")
    parser.add_argument("--lora", type=int, default=0, help="rank of an adapter that peft trains; 0: all weights")
    parser.add_argument("--dtype", default="float32", choices=["float32", "bfloat16"], help="type of the weights")
    return parser.parse_args()


def known(_):
    return {"known": [case for case, names in NEEDS.items() if all(map(importlib.util.find_spec, names))]}


def load(a):
    import torch
    import transformers

    torch.set_num_threads(a.threads)
    # models with mixtures come with their own modelling file, which steel export wrote;
    # sft may be given a downloaded model, whose code is never run
    return transformers.AutoModelForCausalLM.from_pretrained(
        a.model, trust_remote_code=a.case != "sft", torch_dtype=getattr(torch, a.dtype)
    ).eval()


def pace(write, new_tokens):
    """write(n) writes n tokens of each text; seconds until the first and until all, and those that processors worked."""
    write(new_tokens)
    began = time.perf_counter()
    write(1)
    first = time.perf_counter() - began
    began, worked = time.perf_counter(), time.process_time()
    write(new_tokens)
    return {"first": first, "all": time.perf_counter() - began, "processor": time.process_time() - worked}


def generate(a):
    import torch
    from transformers import GenerationConfig

    model = load(a)
    draw = torch.Generator().manual_seed(1)
    paces = {}
    for texts in a.texts:
        prompt = torch.randint(0, model.config.vocab_size, (texts, a.seq), generator=draw)

        def write(count, prompt=prompt):
            # without an end token each text has all its tokens
            config = GenerationConfig(do_sample=False, max_new_tokens=count, pad_token_id=0)
            written = model.generate(prompt, attention_mask=torch.ones_like(prompt), generation_config=config)
            assert written.shape[1] == a.seq + count

        model.generation_config = GenerationConfig()
        with torch.inference_mode():
            paces[texts] = pace(write, a.new_tokens)
    return {"seconds": paces}


def llama(a):
    import random
    from concurrent.futures import ThreadPoolExecutor

    import xllamacpp

    draw, paces = random.Random(1), {}
    vocabulary = json.loads(Path(a.model, "config.json").read_text())["vocab_size"]
    for texts in a.texts:
        params = xllamacpp.CommonParams()
        params.model.path = a.gguf
        params.port = 0
        params.n_parallel = texts
        params.n_ctx = texts * (a.seq + a.new_tokens)
        params.cpuparams.n_threads = params.cpuparams_batch.n_threads = a.threads
        server = xllamacpp.Server(params)

        def ask(count, server=server):
            prompt = draw.sample(range(vocabulary), a.seq)
            order = {"prompt": prompt, "max_tokens": count, "temperature": 0, "ignore_eos": True}
            answer = server.handle_completions(order)
            assert answer["usage"]["completion_tokens"] == count, answer

        with ThreadPoolExecutor(texts) as clients:
            paces[texts] = pace(lambda count: list(clients.map(ask, [count] * texts)), a.new_tokens)
        del server
    return {"seconds": paces}


def tune(a):
    """Eager transformers with scaled_dot_product_attention, rows padded to the longest of their micro-batch."""
    import resource

    import torch
    from torch.nn import functional as F

    model = load(a).train()
    if a.lora:
        import peft

        model = peft.get_peft_model(model, peft.LoraConfig(r=a.lora, target_modules="all-linear"))
    trained = [parameter for parameter in model.parameters() if parameter.requires_grad]
    optimizer = torch.optim.AdamW(trained, lr=1e-5, betas=(0.9, 0.95), weight_decay=0.0, fused=True)
    with open(a.rows, encoding="utf-8") as file:
        rows = [json.loads(line) for line in file]
    losses, learnt, seconds = [], [], []
    for first in range(0, len(rows) - a.batch + 1, a.batch):
        began, total = time.perf_counter(), 0.0
        step = rows[first : first + a.batch]
        count = sum(label != -100 for row in step for label in row["labels"][1:])
        for at in range(0, a.batch, a.micro):
            micro = step[at : at + a.micro]
            width = -(-max(len(row["ids"]) for row in micro) // 8) * 8
            ids, labels = torch.zeros(a.micro, width, dtype=torch.long), torch.full((a.micro, width), -100)
            mask = torch.zeros(a.micro, width, dtype=torch.long)
            for i, row in enumerate(micro):
                length = len(row["ids"])
                ids[i, :length], labels[i, :length] = torch.tensor(row["ids"]), torch.tensor(row["labels"])
                mask[i, :length] = 1
            logits = model(input_ids=ids, attention_mask=mask, use_cache=False).logits.float()
            loss = F.cross_entropy(logits[:, :-1].flatten(0, 1), labels[:, 1:].flatten(), reduction="sum") / count
            loss.backward()
            total += loss.item()
        torch.nn.utils.clip_grad_norm_(trained, 1.0)
        optimizer.step()
        optimizer.zero_grad()
        seconds.append(time.perf_counter() - began)
        losses.append(total)
        learnt.append(count)
    return {
        "learnt_tokens_per_second": sum(learnt[1:]) / sum(seconds[1:]),
        "seconds": sum(seconds[1:]),
        "first_loss": losses[0],
        "peak_rss_mb": resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024,
    }


def rows(a, part):
    with open(Path(a.exam, part, "sums.csv"), encoding="utf-8") as file:
        return list(csv.DictReader(file))


def evaluate(a):
    import datasets
    from lm_eval import evaluator
    from lm_eval.api.task import ConfigurableTask
    from lm_eval.models.huggingface import HFLM
    from transformers import AutoTokenizer

    lm = HFLM(load(a), tokenizer=AutoTokenizer.from_pretrained(a.model), backend="causal", batch_size=1)
    task = ConfigurableTask(
        config={
            "task": "sums",
            "custom_dataset": lambda **_: {part: datasets.Dataset.from_list(rows(a, part)) for part in ("dev", "test")},
            "test_split": "test",
            "fewshot_split": "dev",
            "fewshot_config": {"sampler": "first_n"},
            "num_fewshot": a.examples,
            "output_type": "multiple_choice",
            "description": a.description,
            "doc_to_text": "{{Question}}\nA. {{A}}\nB. {{B}}\nC. {{C}}\nD. {{D}}\n答案：",
            "doc_to_choice": list("ABCD"),
            "doc_to_target": "{{'ABCD'.index(Answer)}}",
        }
    )

    def ask(limit):
        return evaluator.evaluate(lm, {"sums": task}, limit=limit, bootstrap_iters=0, log_samples=True)

    ask(1)
    began, worked = time.perf_counter(), time.process_time()
    samples = ask(None)["samples"]["sums"]
    seconds, worked = time.perf_counter() - began, time.process_time() - worked
    samples = sorted(samples, key=lambda sample: sample["doc_id"])
    scores = [float(score[0]) for sample in samples for score in sample["filtered_resps"]]
    return {"seconds": seconds, "processor_seconds": worked, "scores": scores}


def main():
    a = arguments()
    done = {"known": known, "transformers": generate, "lm-eval": evaluate, "llama.cpp": llama, "sft": tune}[a.case](a)
    print(json.dumps({"case": a.case, **done}), flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
