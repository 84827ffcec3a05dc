"""Prints the CPU seconds of a decoding step of transformers on the counting stand-in, for gpu_step.py.

Argument: the config.json of a Qwen3 model. The step has one row, in bf16. The stand-in computes nothing, so all of its
time is the host's.
"""

import os
import sys
import time

import torch
from transformers import DynamicCache, Qwen3Config, Qwen3ForCausalLM

STEPS = 30


def main() -> None:
    # Users of transformers do not set this variable, with which libtorch takes much longer to launch a product.
    os.environ.pop("CUBLAS_WORKSPACE_CONFIG", None)
    torch.set_default_dtype(torch.bfloat16)
    with torch.device("cuda"):
        model = Qwen3ForCausalLM(Qwen3Config.from_json_file(sys.argv[1])).eval()
        token = torch.ones(1, 1, dtype=torch.long)
    cache = DynamicCache()
    seconds = []
    with torch.no_grad():
        for _ in range(STEPS):
            start = time.thread_time()
            model(token, past_key_values=cache)
            seconds.append(time.thread_time() - start)
    print(min(seconds))


if __name__ == "__main__":
    main()
