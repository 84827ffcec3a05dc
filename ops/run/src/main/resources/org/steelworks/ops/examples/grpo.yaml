# Step 3: learn from rewards for answers of its own.
kind: grpo
model: {init: dpo}
data:
  train: [{path: prompts.jsonl}]
  validation: [{path: prompts-held-out.jsonl}]
grpo: {completions: 8, prompt_tokens: 112, new_tokens: 16, entropy: 0.01, reward: {name: choice_zh}}
train:
  steps: 80
  global_batch: 16
  micro_batch: 4
  precision: fp32
  validate_every: 20
  optimizer: {lr: 5.0e-4, weight_decay: 0.0}
  schedule: {warmup_steps: 5}
checkpoint: {every_steps: 30, keep: 1}
cluster: {workers: {max: 2}}
