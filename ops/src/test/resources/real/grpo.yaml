kind: grpo
model: {init: HuggingFaceTB/SmolLM2-135M-Instruct}
data:
  train: [{path: prompts.jsonl}]
  validation: [{path: validation-prompts.jsonl}]
  order: sequential
grpo: {completions: 4, prompt_tokens: 64, new_tokens: 16, reward: {command: [sh, reward.sh]}}
train:
  steps: 2
  global_batch: 1
  micro_batch: 1
  precision: fp32
  optimizer: {lr: 1.0e-5}
  schedule: {name: constant, warmup_steps: 0}
