#!/usr/bin/env python3
"""Exports models as GGUF and checks them in llama.cpp, which runs with an f32 KV cache.

    pip install torch transformers xllamacpp
    python tools/check_gguf.py [FOLDER...] [--perplexity TEXT_FILE] [--steel ./steel]
    python tools/check_gguf.py --random [CASE...] [--tokenizer FOLDER]...

Every model must give the same token ids and chat prompts as in transformers. A FOLDER must give the same 64 greedy
tokens as `steel generate`, and its chat must end by itself with the same answer. --perplexity compares q8_0 in
llama.cpp with float32 in transformers on the first 512 tokens of an ASCII text.

--random makes the small models of gguf_models.py, which must give the log-probabilities of transformers. It skips
those whose architecture the installed llama.cpp lacks. --tokenizer adds a small model with that tokenizer.
Exit code 0 if every check passes, and 1 otherwise.
"""

import argparse
import copy
import json
import math
import mmap
import multiprocessing
import os
import re
import shutil
import subprocess
import sys
import tempfile
import urllib.request
from pathlib import Path
from typing import Any

import torch
import transformers
import xllamacpp
from gguf_models import CASES, config_of
from tokenizers import AddedToken, Regex, Tokenizer, decoders, models, normalizers, pre_tokenizers, processors, trainers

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
# Single steps beyond every window, and a prompt with several chunks of the delta rule.
LENGTHS = [*range(12, 36), 150]
# llama.cpp takes GELU from a table of f16 numbers. A wrong name, order or constant changes far more than this.
TOLERANCE, GELU_TOLERANCE = 1e-3, 2e-2
ENDINGS = r"(?i:'s|'t|'re|'ve|'m|'ll|'d)"
START, SPACES = r"[^\r\n\p{L}\p{N}]?", r"\s*[\r\n]+|\s+(?!\S)|\s+"
WORDS = ENDINGS + "|" + START + r"\p{L}+|%s| ?[^\s\p{L}\p{N}]+[\r\n]*|" + SPACES
UPPER, LOWER = r"[\p{Lu}\p{Lt}\p{Lm}\p{Lo}\p{M}]", r"[\p{Ll}\p{Lm}\p{Lo}\p{M}]"
CASED = rf"{START}{UPPER}*{LOWER}+%s|{START}{UPPER}+{LOWER}*%s|%s| ?[^\s\p{{L}}\p{{N}}]+[\r\n/]*|{SPACES}"
# pattern, and ignore_merges together with a BOS token
SPLITS = {
    "gpt-2": (None, False),
    "qwen2": (WORDS % r"\p{N}", False),
    "qwen35": (ENDINGS + "|" + START + r"[\p{L}\p{M}]+|\p{N}| ?[^\s\p{L}\p{M}\p{N}]+[\r\n]*|" + SPACES, False),
    "llama-bpe": (WORDS % r"\p{N}{1,3}", True),
    "smaug-bpe": (WORDS % r"\p{N}{1,3}", False),
    "dbrx": (WORDS % r"\p{N}{1,3}", False),
    "lfm2": (
        "'(?i:[sdmt]|ll|ve|re)|" + START + r"\p{L}+|\p{N}{1,3}| ?[^\s\p{L}\p{N}]+[\r\n]*|\s*[\r\n]|\s+(?!\S)|\s",
        True,
    ),
    "tekken": (CASED % ("", "", r"\p{N}"), True),
    "gpt-4o": (CASED % (ENDINGS + "?", ENDINGS + "?", r"\p{N}{1,3}"), False),
}
# with the prefix that fine-tuning writes for data.system
TEMPLATE = (
    "{%- if messages[0]['role'] != 'system' %}"
    "{%- set messages = [{'role': 'system', 'content': 'It\\'s \"{x}\".\\nBe brief.'}] + messages %}{%- endif %}\n"
    "{{ bos_token or '' }}{% for m in messages %}<|im_start|>{{ m.role }}\n{{ m.content }}<|im_end|>\n{% endfor %}"
    "{% if add_generation_prompt %}<|im_start|>assistant\n{% endif %}"
)


def byte_level(split: str) -> Any:
    pattern, whole_words = SPLITS[split]
    words = Tokenizer(models.BPE(ignore_merges=whole_words))
    behavior = "removed" if split == "dbrx" else "isolated"
    steps = [pre_tokenizers.Split(Regex(pattern), behavior, invert=split == "dbrx")] if pattern else []
    # trained on whole lines, so that merges cross every border at which a wrong pre-tokenizer would differ
    words.pre_tokenizer = pre_tokenizers.ByteLevel(add_prefix_space=False, use_regex=False)
    alphabet = pre_tokenizers.ByteLevel.alphabet()
    trainer = trainers.BpeTrainer(vocab_size=700, initial_alphabet=alphabet, max_token_length=6, show_progress=False)
    words.train_from_iterator([*TEXTS[:5], PROMPT], trainer)
    words.pre_tokenizer = pre_tokenizers.Sequence(
        [*steps, pre_tokenizers.ByteLevel(add_prefix_space=False, use_regex=not pattern)]
    )
    words.decoder = decoders.ByteLevel()
    words.add_special_tokens(["<|endoftext|>", "<|im_start|>", "<|im_end|>", "<s>"])
    words.add_tokens(["<think>"])
    return words


def sentence_piece(kind: str) -> Any:
    """Shaped like the tokenizer of Gemma 3 or Phi-3. As there, every pair of pieces that forms a piece is a merge."""
    trained = Tokenizer(models.BPE())
    trained.normalizer = spaces = normalizers.Replace(" ", "▁")
    trainer = trainers.BpeTrainer(vocab_size=300, max_token_length=6, show_progress=False)
    trained.train_from_iterator([*TEXTS[:2], TEXTS[3], PROMPT], trainer)
    pieces = sorted(trained.get_vocab(), key=trained.token_to_id)
    merges = [(p[:at], p[at:]) for p in pieces for at in range(1, len(p)) if p[:at] in pieces and p[at:] in pieces]
    texts = ["<unk>", "<s>", *(f"<0x{byte:02X}>" for byte in range(256)), *pieces]
    vocabulary = {text: at for at, text in enumerate(texts)}
    words = Tokenizer(models.BPE(vocabulary, merges, unk_token="<unk>", byte_fallback=True, fuse_unk=True))
    words.decoder = decoders.Sequence([decoders.Replace("▁", " "), decoders.ByteFallback(), decoders.Fuse()])
    words.add_special_tokens(["<unk>", "<s>", "<|endoftext|>"])
    strips = kind == "phi3"
    words.add_special_tokens([AddedToken(text, rstrip=strips) for text in ("</s>", "<|im_start|>", "<|im_end|>")])
    if strips:
        words.normalizer = normalizers.Sequence([normalizers.Prepend("▁"), spaces])
    else:
        words.normalizer = spaces
        words.pre_tokenizer = pre_tokenizers.Split(" ", "merged_with_previous")
        words.add_tokens([AddedToken(text, normalized=False) for text in ("\n", "\n\n", "▁▁")])
    return words


def random_tokenizer(kind: str, folder: Path) -> None:
    words = byte_level(kind) if kind in SPLITS else sentence_piece(kind)
    names = {"eos_token": "<|endoftext|>"}
    if kind not in SPLITS or SPLITS[kind][1]:
        names["bos_token"] = "<s>"
        bos = [("<s>", words.token_to_id("<s>"))]
        words.post_processor = processors.TemplateProcessing(single="<s> $A", special_tokens=bos)
    saved = transformers.PreTrainedTokenizerFast(tokenizer_object=words, chat_template=TEMPLATE, **names)
    saved.save_pretrained(folder)


def random_model(case: str, folder: Path) -> Any:
    """Saves a model for the tokenizer in the folder."""
    words = transformers.PreTrainedTokenizerFast.from_pretrained(folder)
    ids = {"vocab_size": len(words) + 7, "bos_token_id": None, "eos_token_id": words.eos_token_id}
    config = transformers.AutoConfig.for_model(**copy.deepcopy(config_of(case)), **ids)
    torch.manual_seed(1)
    model = transformers.AutoModelForCausalLM.from_config(config)
    for name, parameter in model.named_parameters():
        # large enough that attention, and with it every position and bias, changes the tokens
        parameter.data.normal_(1.0 if "norm" in name else -2.0 if "A_log" in name else 0.0, 0.2)
        if model.config.model_type == "gemma4_text" and ("q_norm" in name or "post_" in name):
            # Its attention scores have no scale, so its layers would amplify the rounding of llama.cpp's GELU.
            parameter.data *= 0.375
    for name, buffer in model.named_buffers():
        if name.endswith("layer_scalar"):
            buffer.normal_(1.0, 0.2)
    model.save_pretrained(folder)
    return model.eval()


class LlamaCpp:
    def __init__(self, file: Path, context: int = 1024) -> None:
        """A context of 0 is that of the file."""
        params = xllamacpp.CommonParams()
        params.model.path = str(file)
        params.port, params.verbosity, params.n_parallel, params.n_ctx = 0, 0, 1, context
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

    def scores(self, prompt: list[int], following: int, likeliest: int) -> Any:
        """The server scores only tokens that it generates. The bias forces one and does not change the scores."""
        forced = {"n_predict": 1, "temperature": 0, "n_probs": likeliest, "logit_bias": [[following, 1000]]}
        token = self.ask("/completion", prompt=prompt, **forced)["completion_probabilities"][0]
        assert token["id"] == following, token
        return token

    def perplexity(self, ids: list[int]) -> float:
        total = sum(self.scores(ids[:at], ids[at], 1)["logprob"] for at in range(1, len(ids)))
        return math.exp(-total / (len(ids) - 1))


class Check:
    def __init__(self, steel: str, folder: Path, scratch: Path, words: Any) -> None:
        self.command, self.folder, self.scratch = steel, folder, scratch
        self.words = words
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

    def texts(self, llama: LlamaCpp) -> None:
        # llama.cpp only approximates a pattern that splits at capitals, as the export warns
        approximate = "p{Lu}" in self.words.backend_tokenizer.to_str()
        texts = [text for text in TEXTS if not (approximate and "ÉCOLE" in text)]
        found = [llama.ask("/tokenize", content=text, add_special=True)["tokens"] for text in texts]
        self.same(f"ids of {len(texts)} texts", found, [self.words.encode(text) for text in texts])
        code = self.words.encode(TEXTS[1], add_special_tokens=False)
        self.same("decoded text", llama.ask("/detokenize", tokens=code)["content"].lstrip(), TEXTS[1])
        if not self.words.chat_template:
            return
        turns = [{"role": role, "content": f"Text of {role}."} for role in ("system", "user", "assistant", "user")]
        for messages in (turns, turns[1:]):
            prompt = llama.ask("/apply-template", messages=messages)["prompt"]
            ids = llama.ask("/tokenize", content=prompt, add_special=True)["tokens"]
            expected = self.words.apply_chat_template(messages, add_generation_prompt=True, return_dict=False)
            self.same(f"chat prompt of {len(messages)} messages", ids, expected)

    def log_probabilities(self, llama: LlamaCpp, model: Any) -> None:
        """Compares the eight likeliest tokens after each of LENGTHS."""
        ids = torch.randint(len(self.words), (LENGTHS[-1],), generator=torch.Generator().manual_seed(2)).tolist()
        with torch.no_grad():
            expected = model(torch.tensor([ids]), use_cache=False).logits[0].log_softmax(-1)
        letter = self.words.convert_tokens_to_ids("a")
        error = max(
            abs(token["logprob"] - expected[length - 1, token["id"]].item())
            for length in LENGTHS
            for token in llama.scores(ids[:length], letter, 8)["top_logprobs"]
        )
        limit = GELU_TOLERANCE if model.config.model_type.startswith("gemma") else TOLERANCE
        self.passed &= error <= limit
        print(f"{self.folder.name}: log-probabilities differ by {error:.1e}, limit {limit:.0e}", flush=True)

    def f32(self, question: str) -> None:
        llama = self.export("f32")
        self.texts(llama)
        ours = self.generate("--prompt", PROMPT, "--ignore-eos", "--max-new-tokens", NEW_TOKENS)
        self.same(f"{NEW_TOKENS} greedy tokens", llama.greedy(ours["prompt_ids"]), ours["ids"])
        if self.words.chat_template:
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


def has_architecture(model_type: str) -> bool:
    """Only LFM3 is missing from some versions of llama.cpp that know the other families."""
    with open(xllamacpp.xllamacpp.__file__, "rb") as library:
        return model_type != "lfm3" or mmap.mmap(library.fileno(), 0, prot=mmap.PROT_READ).find(b"lfm3\0") >= 0


def run_java(steel: str, source: str, arguments: list[Path]) -> None:
    """Runs a Java file of this folder with the classes of steel."""
    environment = {**os.environ, "STEEL_JVM_FLAGS": "-XshowSettings:properties"}
    shown = subprocess.run([steel, "--version"], env=environment, capture_output=True, text=True, check=True).stderr
    entries = re.findall(r"java\.class\.path = (.*(?:\n {8}.*)*)", shown)[0]
    java = ["java", "-XX:TieredStopAtLevel=1", "-cp", ":".join(line.strip() for line in entries.splitlines())]
    java += [f"--add-opens=java.base/{name}=ALL-UNNAMED" for name in ("jdk.internal.misc", "java.nio", "sun.nio.ch")]
    offline = {**os.environ, "DJL_OFFLINE": "true", "OPT_OUT_TRACKING": "true"}
    subprocess.run([*java, Path(__file__).with_name(source), *arguments], env=offline, check=True)


def check_random(folder: Path, model: Any) -> None:
    check = Check("", folder, folder, transformers.PreTrainedTokenizerFast.from_pretrained(folder))
    llama = LlamaCpp(folder / "model.gguf", 0)
    check.texts(llama)
    check.log_probabilities(llama, model)
    sys.exit(0 if check.passed else 1)


def check_all_random(steel: str, cases: list[str], tokenizers: list[Path], scratch: Path) -> bool:
    made = {}
    for case in cases:
        if has_architecture(CASES[case][0]):
            random_tokenizer(CASES[case][1], scratch / case)
            made[scratch / case] = random_model(case, scratch / case)
        else:
            print(f"{case}: SKIPPED, because this llama.cpp lacks the architecture", flush=True)
    for source in tokenizers:
        folder = scratch / f"tokenizer-{source.name}"
        shutil.copytree(source, folder, ignore=shutil.ignore_patterns("*.safetensors*", "generation_config.json"))
        made[folder] = random_model("granite4", folder)
    run_java(steel, "ExportGguf.java", list(made))
    passed = True
    for folder, model in made.items():
        # llama.cpp aborts its process on some bad files
        child = multiprocessing.get_context("fork").Process(target=check_random, args=(folder, model))
        child.start()
        child.join()
        if child.exitcode:
            print(f"{folder.name}: FAILED with exit code {child.exitcode}", flush=True)
            passed = False
    return passed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("folders", nargs="*", type=Path)
    parser.add_argument("--random", nargs="*", choices=list(CASES))
    parser.add_argument("--tokenizer", action="append", default=[], type=Path)
    parser.add_argument("--perplexity", type=Path)
    parser.add_argument("--question", default="What is the capital of France?")
    parser.add_argument("--steel", default=str(Path(__file__).resolve().parent.parent / "steel"))
    a = parser.parse_args()
    if not a.folders and a.random is None and not a.tokenizer:
        parser.error("give a model folder, --random or --tokenizer")
    torch.set_num_threads(1)
    transformers.logging.disable_progress_bar()
    passed = True
    if a.random is not None or a.tokenizer:
        with tempfile.TemporaryDirectory() as scratch:
            cases = [] if a.random is None else a.random or list(CASES)
            passed &= check_all_random(a.steel, cases, a.tokenizer, Path(scratch))
    for folder in a.folders:
        with tempfile.TemporaryDirectory() as scratch:
            check = Check(a.steel, folder, Path(scratch), transformers.AutoTokenizer.from_pretrained(folder))
            check.f32(a.question)
            if a.perplexity:
                check.q8_0(a.perplexity.read_text(encoding="ascii"))
            passed &= check.passed
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
