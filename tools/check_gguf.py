#!/usr/bin/env python3
"""Exports models as GGUF and checks them in llama.cpp, which runs with an f32 KV cache.

    pip install torch transformers xllamacpp
    python tools/check_gguf.py [FOLDER...] [--random [CASE...]] [--perplexity TEXT_FILE] [--steel ./steel]

Every model must give the same token ids and chat prompts as in transformers, and the same 64 greedy tokens as
`steel generate`. The chat of a FOLDER must end by itself with the same answer. --random makes small models with each
supported option. --perplexity compares q8_0 in llama.cpp with float32 in transformers on the first 512 tokens of an
ASCII text. Exit code 0 if every check passes, and 1 otherwise.
"""

import argparse
import json
import math
import subprocess
import sys
import tempfile
import urllib.request
from pathlib import Path
from typing import Any

import torch
import transformers
import xllamacpp
from tokenizers import Regex, Tokenizer, decoders, models, pre_tokenizers, processors, trainers

NEW_TOKENS = 64
CHAT_TOKENS = 200
PERPLEXITY_TOKENS = 512
PROMPT = "The history of the city begins with a bridge, and"
TEXTS = [
    "I'm sure THEY'LL say it's 1234567 or 3.14159, won't they?  No...\n\n\tYes!\r\n",
    "def f(x):\n    return {'a': x**2}  # 100%\n\n\n        pass   ",
    "北京是中国的首都，有2189万人。こんにちは、世界！ 안녕하세요",
    "Größe, café, ÉCOLE; Привет, мир! مرحبا ١٢٣ नमस्ते ½ x²",
    "🙂👩‍👩‍👧 a\u00a0b\u3000c https://example.org/a/b?c=12&d=e camelCaseWord",
    "<|im_start|>user\nHi <think> there<|im_end|>\n<|endoftext|>",
    " ",
]
WORDS = r"(?i:'s|'t|'re|'ve|'m|'ll|'d)|[^\r\n\p{L}\p{N}]?\p{L}+|%s| ?[^\s\p{L}\p{N}]+[\r\n]*|\s*[\r\n]+|\s+(?!\S)|\s+"
# pattern, and ignore_merges together with a BOS token
SPLITS = {
    "gpt-2": (None, False),
    "qwen2": (WORDS % r"\p{N}", False),
    "llama-bpe": (WORDS % r"\p{N}{1,3}", True),
    "smaug-bpe": (WORDS % r"\p{N}{1,3}", False),
}
ORIGINAL = {"factor": 4.0, "original_max_position_embeddings": 256}
LLAMA3 = ORIGINAL | {"rope_type": "llama3", "low_freq_factor": 1.0, "high_freq_factor": 4.0}
YARN = ORIGINAL | {"rope_type": "yarn"}
CASES: dict[str, tuple[str, str, dict[str, Any]]] = {
    "qwen3": ("qwen3", "qwen2", {"head_dim": 32, "tie_word_embeddings": True}),
    "qwen3-yarn": ("qwen3", "smaug-bpe", {"head_dim": 16, "rope_scaling": YARN | {"attention_factor": 1.4}}),
    "qwen2-yarn": ("qwen2", "gpt-2", {"rope_scaling": YARN}),
    "qwen2-as-llama": ("qwen2", "qwen2", {"head_dim": 32, "rope_scaling": LLAMA3}),
    "llama3-biases": ("llama", "llama-bpe", {"attention_bias": True, "mlp_bias": True, "rope_scaling": LLAMA3}),
    "mistral": ("mistral", "gpt-2", {"sliding_window": 512, "rope_scaling": {"rope_type": "linear", "factor": 2.0}}),
}
# with the prefix that fine-tuning writes for data.system
TEMPLATE = (
    "{%- if messages[0]['role'] != 'system' %}"
    "{%- set messages = [{'role': 'system', 'content': 'It\\'s \"{x}\".\\nBe brief.'}] + messages %}{%- endif %}\n"
    "{{ bos_token or '' }}{% for m in messages %}<|im_start|>{{ m.role }}\n{{ m.content }}<|im_end|>\n{% endfor %}"
    "{% if add_generation_prompt %}<|im_start|>assistant\n{% endif %}"
)


def random_model(case: str, folder: Path) -> Path:
    family, split, options = CASES[case]
    pattern, whole_words = SPLITS[split]
    words = Tokenizer(models.BPE(ignore_merges=whole_words))
    steps = [pre_tokenizers.Split(Regex(pattern), "isolated")] if pattern else []
    # trained on whole lines, so that merges cross every border at which a wrong pre-tokenizer would differ
    words.pre_tokenizer = pre_tokenizers.ByteLevel(add_prefix_space=False, use_regex=False)
    alphabet = pre_tokenizers.ByteLevel.alphabet()
    trainer = trainers.BpeTrainer(vocab_size=700, initial_alphabet=alphabet, max_token_length=6, show_progress=False)
    words.train_from_iterator([*TEXTS[:5], PROMPT], trainer)
    words.pre_tokenizer = pre_tokenizers.Sequence(
        [*steps, pre_tokenizers.ByteLevel(add_prefix_space=False, use_regex=not pattern)]
    )
    words.decoder = decoders.ByteLevel()
    words.add_special_tokens(["<|endoftext|>", "<|im_start|>", "<|im_end|>", "<|bos|>"])
    words.add_tokens(["<think>"])
    names = {"eos_token": "<|endoftext|>"}
    if whole_words:
        names["bos_token"] = "<|bos|>"
        bos = [("<|bos|>", words.token_to_id("<|bos|>"))]
        words.post_processor = processors.TemplateProcessing(single="<|bos|> $A", special_tokens=bos)
    saved = transformers.PreTrainedTokenizerFast(tokenizer_object=words, chat_template=TEMPLATE, **names)
    saved.save_pretrained(folder)
    sizes = {"hidden_size": 64, "intermediate_size": 96, "num_attention_heads": 4, "num_key_value_heads": 2}
    config = transformers.AutoConfig.for_model(
        family,
        vocab_size=words.get_vocab_size() + 7,
        num_hidden_layers=2,
        max_position_embeddings=1024,
        eos_token_id=words.token_to_id("<|endoftext|>"),
        **sizes,
        **options,
    )
    torch.manual_seed(1)
    model = transformers.AutoModelForCausalLM.from_config(config)
    for name, parameter in model.named_parameters():
        # large enough that attention, and with it every position and bias, changes the tokens
        parameter.data.normal_(1.0 if "norm" in name else 0.0, 0.2)
    model.save_pretrained(folder)
    return folder


class LlamaCpp:
    def __init__(self, file: Path) -> None:
        params = xllamacpp.CommonParams()
        params.model.path = str(file)
        params.port, params.verbosity, params.n_parallel, params.n_ctx = 0, 0, 1, 1024
        params.cache_type_k = params.cache_type_v = xllamacpp.ggml_type.GGML_TYPE_F32
        params.flash_attn_type = xllamacpp.llama_flash_attn_type.LLAMA_FLASH_ATTN_TYPE_DISABLED
        params.cpuparams.n_threads = params.cpuparams_batch.n_threads = 1
        self.server = xllamacpp.Server(params)

    def ask(self, route: str, **request: Any) -> Any:
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(self.server.listening_address + route, json.dumps(request).encode()) as response:
            return json.load(response)

    def greedy(self, prompt: list[int]) -> list[int]:
        """Continues after end tokens, which the server's ignore_eos would forbid instead."""
        ids: list[int] = []
        while len(ids) < NEW_TOKENS:
            request = {"n_predict": NEW_TOKENS - len(ids), "temperature": 0, "return_tokens": True}
            ids += self.ask("/completion", prompt=prompt + ids, **request)["tokens"]
        return ids[:NEW_TOKENS]

    def perplexity(self, ids: list[int]) -> float:
        """The server scores only tokens that it generates. The bias forces each one and does not change its score."""
        total = 0.0
        for at in range(1, len(ids)):
            forced = {"n_predict": 1, "temperature": 0, "n_probs": 1, "logit_bias": [[ids[at], 1000]]}
            token = self.ask("/completion", prompt=ids[:at], **forced)["completion_probabilities"][0]
            assert token["id"] == ids[at], token
            total -= token["logprob"]
        return math.exp(total / (len(ids) - 1))


class Check:
    def __init__(self, steel: str, folder: Path, scratch: Path) -> None:
        self.command, self.folder, self.scratch = steel, folder, scratch
        self.words = transformers.AutoTokenizer.from_pretrained(folder)
        self.passed = True

    def steel(self, *arguments: object) -> str:
        command = [self.command, *map(str, arguments)]
        return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout

    def export(self, dtype: str) -> LlamaCpp:
        file = self.scratch / f"{dtype}.gguf"
        self.steel("export", self.folder, "--format", "gguf", "--dtype", dtype, "--out", file)
        return LlamaCpp(file)

    def generate(self, *arguments: object) -> Any:
        return json.loads(self.steel("generate", "--model", self.folder, "--greedy", "--json", *arguments))

    def same(self, what: str, found: object, expected: object) -> None:
        self.passed &= found == expected
        verdict = "equal" if found == expected else f"NOT EQUAL\n  llama.cpp {found!r}\n  expected  {expected!r}"
        print(f"{self.folder.name}: {what}: {verdict}", flush=True)

    def f32(self, question: str | None) -> None:
        llama = self.export("f32")
        found = [llama.ask("/tokenize", content=text, add_special=True)["tokens"] for text in TEXTS]
        self.same(f"ids of {len(TEXTS)} texts", found, [self.words.encode(text) for text in TEXTS])
        ours = self.generate("--prompt", PROMPT, "--ignore-eos", "--max-new-tokens", NEW_TOKENS)
        self.same(f"{NEW_TOKENS} greedy tokens", llama.greedy(ours["prompt_ids"]), ours["ids"])
        if not self.words.chat_template:
            return
        turns = [{"role": role, "content": f"Text of {role}."} for role in ("system", "user", "assistant", "user")]
        for messages in (turns, turns[1:]):
            prompt = llama.ask("/apply-template", messages=messages)["prompt"]
            ids = llama.ask("/tokenize", content=prompt, add_special=True)["tokens"]
            expected = self.words.apply_chat_template(messages, add_generation_prompt=True)
            self.same(f"chat prompt of {len(messages)} messages", ids, expected)
        if question:
            ours = self.generate("--chat", "--prompt", question, "--max-new-tokens", CHAT_TOKENS)
            request = {"messages": [{"role": "user", "content": question}], "temperature": 0, "max_tokens": CHAT_TOKENS}
            answer = llama.ask("/v1/chat/completions", **request)["choices"][0]
            found_end = [answer["message"]["content"], answer["finish_reason"]]
            self.same(f"chat ends after {ours['text']!r}", found_end, [ours["text"], "stop"])

    def q8_0(self, text: str) -> None:
        ids = self.words.encode(text)[:PERPLEXITY_TOKENS]
        model = transformers.AutoModelForCausalLM.from_pretrained(self.folder, torch_dtype=torch.float32)
        with torch.no_grad():
            exact = math.exp(model(torch.tensor([ids]), labels=torch.tensor([ids])).loss.item())
        quantized = self.export("q8_0").perplexity(ids)
        change = quantized / exact - 1
        self.passed &= abs(change) <= 0.01
        print(f"{self.folder.name}: perplexity {exact:.3f}, q8_0 {quantized:.3f}: {change:+.2%}, limit 1%", flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("folders", nargs="*", type=Path)
    parser.add_argument("--random", nargs="*", choices=list(CASES))
    parser.add_argument("--perplexity", type=Path)
    parser.add_argument("--question", default="What is the capital of France?")
    parser.add_argument("--steel", default=str(Path(__file__).resolve().parent.parent / "steel"))
    a = parser.parse_args()
    if not a.folders and a.random is None:
        parser.error("give a model folder or --random")
    torch.set_num_threads(1)
    passed = True
    for model in [*a.folders, *([] if a.random is None else a.random or CASES)]:
        with tempfile.TemporaryDirectory() as scratch:
            trained = isinstance(model, Path)
            check = Check(a.steel, model if trained else random_model(model, Path(scratch, model)), Path(scratch))
            check.f32(a.question if trained else None)
            if trained and a.perplexity:
                check.q8_0(a.perplexity.read_text(encoding="ascii"))
            passed &= check.passed
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
