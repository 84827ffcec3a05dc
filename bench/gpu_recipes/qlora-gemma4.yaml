# For gpu_step.py --card 4090, which reads neither weights nor data.
kind: sft
model: {init: gemma4-e2b}
lora: {rank: 16, targets: all-linear, base: nf4}
data: {train: [{path: unused.jsonl}], sequence_length: 1024}
train: {device: cuda, precision: bf16-mixed, reduce_dtype: bf16, global_batch: 1, micro_batch: 1, recompute_layers: 35}
