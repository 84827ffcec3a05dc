# For gpu_step.py --card 4090 --decoding, which reads neither weights nor data. A step decodes 64 rows.
kind: grpo
model: {init: qwen3-0.6b}
lora: {rank: 16, targets: all-linear}
data: {train: [{path: unused.jsonl}]}
grpo: {completions: 8, prompt_tokens: 128, new_tokens: 256, reward: {name: gsm8k}}
train: {device: cuda, precision: bf16-mixed, reduce_dtype: bf16, global_batch: 8, micro_batch: 8}
