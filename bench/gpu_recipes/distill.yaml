# For gpu_step.py --card 4090, which reads neither weights nor data. It packs 64 examples of 64 tokens into the 4 rows.
kind: sft
model: {init: qwen3-0.6b}
distill: {teacher: qwen3-1.7b}
lora: {rank: 16, targets: all-linear}
data: {train: [{path: unused.jsonl}], sequence_length: 1024, packing: apart}
train: {device: cuda, precision: bf16-mixed, reduce_dtype: bf16, global_batch: 4, micro_batch: 4}
