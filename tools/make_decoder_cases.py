#!/usr/bin/env python3
"""Writes what transformers computes for twenty prompts with SmolLM2-135M-Instruct, for RealModelDecoderTest.

    python tools/make_decoder_cases.py > ops/src/test/resources/real/decoder.jsonl

A line has a prompt's ids, every 768th logit after it in fp64, the largest error of those logits in fp32, the greedy
tokens, and for each of them its lead over the second token.
"""

import json

import torch
from transformers import AutoModelForCausalLM, AutoTokenizer

MODEL = "HuggingFaceTB/SmolLM2-135M-Instruct"
STRIDE = 768
NEW_TOKENS = 24
PROMPTS = [
    "Why does iron rust?",
    "Write a Python function that reverses a string.",
    "What is 17 times 23?",
    "Translate into French: the bridge is closed today.",
    "Name three rivers in Asia.",
    "Who painted the Mona Lisa, and when?",
    "Write a haiku about a lighthouse.",
    "How do I boil an egg?",
    "Explain a hash table to a child.",
    "钢是什么？",
    "Fix the grammar: me and him goes to school yesterday.",
    'Return JSON for: two coffees and one tea. Use {"items": [...]}.',
    "What is the difference between weather and climate?",
    "SELECT name FROM users WHERE",
    "Give me a title for a story about a lost dog. 🐕",
    "Is a tomato a fruit? Answer yes or no.",
    "Wie spät ist es in Berlin?",
    "List the planets in order.",
    "Write a polite email that moves a meeting to Friday.",
    "Summarize: " + "The furnace ran all night, and by morning the crew had poured forty tons of steel. " * 8,
]


@torch.inference_mode()
def main() -> None:
    tokenizer = AutoTokenizer.from_pretrained(MODEL)
    model = AutoModelForCausalLM.from_pretrained(MODEL, torch_dtype=torch.float32)
    wide = AutoModelForCausalLM.from_pretrained(MODEL, torch_dtype=torch.float64)
    for prompt in PROMPTS:
        ids = tokenizer.apply_chat_template([{"role": "user", "content": prompt}], add_generation_prompt=True)
        tokens = torch.tensor([ids])
        exact = wide(tokens, logits_to_keep=1).logits[0, -1, ::STRIDE]
        settings = {"do_sample": False, "output_logits": True, "return_dict_in_generate": True}
        written = model.generate(tokens, attention_mask=torch.ones_like(tokens), max_new_tokens=NEW_TOKENS, **settings)
        best = [step[0].topk(2).values for step in written.logits]
        case = {
            "prompt": ids,
            "logits": [round(value, 8) for value in exact.tolist()],
            "fp32_error": (written.logits[0][0, ::STRIDE] - exact).abs().max().item(),
            "greedy": written.sequences[0, len(ids) :].tolist(),
            "leads": [round((two[0] - two[1]).item(), 5) for two in best],
        }
        print(json.dumps(case, separators=(",", ":")))


if __name__ == "__main__":
    main()
