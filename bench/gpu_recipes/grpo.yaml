# For gpu_step.py --card 4090, which reads neither weights nor data.
kind: grpo
model: {init: qwen2.5-1.5b}
lora: {rank: 16, targets: all-linear}
data: {train: [{path: unused.jsonl}]}
grpo: {completions: 8, prompt_tokens: 128, new_tokens: 300, reward: {name: gsm8k}}
train: {device: cuda, precision: bf16-mixed, reduce_dtype: bf16, global_batch: 64, micro_batch: 64}
