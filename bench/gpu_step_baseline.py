"""Prints the stand-in's report on one micro-batch of eager transformers, for gpu_step.py.

Arguments: a config.json, the rows and their length. As in bf16-mixed, weights are fp32 and autocast computes in bf16.
"""

import ctypes
import sys

import torch
from transformers import LlamaConfig, LlamaForCausalLM


def main() -> None:
    config, rows, length = sys.argv[1:]
    stand_in = ctypes.CDLL("libcuda.so.1")
    stand_in.stand_in_report.restype = ctypes.c_char_p
    traffic = ctypes.CDLL("libtraffic.so")
    with torch.device("cuda"):
        model = LlamaForCausalLM(LlamaConfig.from_json_file(config))
        tokens = torch.ones(int(rows), int(length), dtype=torch.long)
    stand_in.stand_in_reset_counters()
    traffic.start_counting_traffic()
    with torch.autocast("cuda", torch.bfloat16):
        # With use_cache=False, transformers would build a mask, which rules out flash attention.
        loss = model(tokens, labels=tokens, use_cache=True).loss
    loss.backward()
    traffic.stop_counting_traffic()
    print(stand_in.stand_in_report().decode())


if __name__ == "__main__":
    main()
